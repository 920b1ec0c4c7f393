package evidence

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/tests/internal/cluster"
	"github.com/qdrant-shepherd/shepherd/tests/internal/ledger"
)

func TestTimeline(t *testing.T) {
	t.Parallel()
	at := func(seconds int) time.Time { return time.Date(2027, 1, 1, 12, 0, seconds, 0, time.UTC) }
	var periods []ledger.Period
	for i := range 10 {
		periods = append(periods, ledger.Period{From: at(10 * i), Writes: 40, MedianWrite: 20 * time.Millisecond})
	}
	periods[4].FailedWrites, periods[4].MedianWrite = 31, 5*time.Second
	periods[5].FailedSearches = 2
	changes := []change{{at(-1), "q-0 is ready"}, {at(52), "q-2 is deleted"}, {at(59), "q-2 stops"}, {at(60), "q-2 is ready"}}
	samples := func(idle ...uint64) (samples []cpuSample) {
		var sum cluster.CPUTime
		for i, ticks := range append([]uint64{0}, idle...) {
			sum = cluster.CPUTime{Idle: sum.Idle + ticks, All: sum.All + 100}
			samples = append(samples, cpuSample{at(10*i + 1), sum})
		}
		return samples
	}

	var lines []string
	for line := range strings.Lines(timeline(periods, changes, samples(30, 30, 30, 9, 0, 25, 30))) {
		lines = append(lines, strings.TrimSpace(line))
	}
	assert.Equal(t, []string{
		"from      failed writes  median write  failed searches  idle CPU  pods",
		"12:00:00  0 of 40        20ms          0                30 %",
		"…",
		"12:00:30  0 of 40        20ms          0                9 %",
		"12:00:40  31 of 40       5s            0                0 %",
		"12:00:50  0 of 40        20ms          2                25 %      q-2 is deleted, q-2 stops",
		"12:01:00  0 of 40        20ms          0                30 %      q-2 is ready",
		"12:01:10  0 of 40        20ms          0                -",
		"…",
		"The nodes had no idle CPU in 1 of the 2 rows with failed requests, so this machine may be too slow or too busy: see docs/testing.md#the-machine.",
	}, lines)

	assert.NotContains(t, timeline(periods, changes, samples(0, 0, 0, 0, 20, 20, 0)), "no idle CPU", "no request failed while the nodes were busy")
	assert.NotContains(t, timeline(periods, changes, nil), "no idle CPU", "nothing is known of other machines' nodes")
}
