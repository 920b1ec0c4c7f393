package ledger

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestARequestCountsInThePeriodInWhichItFellDue(t *testing.T) {
	t.Parallel()
	started := time.Now()
	at := func(seconds time.Duration) time.Time { return started.Add(seconds * time.Second) }
	writes := []request{
		{due: at(0), took: 30 * time.Millisecond},
		{due: at(21), took: time.Second},
		{due: at(9), took: 5 * time.Second, failed: true},
		{due: at(31), failed: true, abandoned: true},
		{due: at(5), took: 10 * time.Millisecond},
	}
	searches := []request{{due: at(1)}, {due: at(30), failed: true}}
	assert.Equal(t, []Period{
		{From: at(0), Writes: 3, FailedWrites: 1, MedianWrite: 30 * time.Millisecond},
		{From: at(10)},
		{From: at(20), Writes: 1, MedianWrite: time.Second},
		{From: at(30), FailedSearches: 1},
	}, periodsOf(started, 10*time.Second, writes, searches))
}
