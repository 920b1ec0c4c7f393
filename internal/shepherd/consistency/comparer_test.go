package consistency

import (
	"log/slog"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
)

func TestNoComparisonIsConcludedOnARecalledPicture(t *testing.T) {
	t.Parallel()
	c, err := New(Settings{}, slog.New(slog.DiscardHandler), prometheus.NewRegistry())
	require.NoError(t, err)
	whole := picture("Active Active")
	s := State{}.observe(picture("Active Recovery snapshot"), false).observe(whole, false)
	equal := &run{job: s.Transfers[0].job(whole), done: make(chan struct{})}
	close(equal.done)
	c.runs[copies] = equal

	recalled := whole
	recalled.Recalled = true
	s = c.Reconcile(t.Context(), s, Observation{Cluster: recalled, Began: time.Now()})
	require.Len(t, s.Transfers, 1)
	assert.Equal(t, plan.Comparing, s.Transfers[0].Stage)
	assert.Same(t, equal, c.runs[copies], "its result waits for the next picture")
}
