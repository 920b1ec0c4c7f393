package tend

import (
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/decide"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// A forced stop is on the claim, because the pod that stopped exports nothing any more.
func TestForcedStopsAreExported(t *testing.T) {
	t.Parallel()
	m, err := newMetrics(prometheus.NewRegistry())
	require.NoError(t, err)
	forced := protocol.ForcedStop{Reason: "max_wait", At: time.Unix(1800000000, 0)}
	m.show(decide.Snapshot{Claims: []kube.Claim{{Name: "qdrant-storage-q-0"}, {Name: "qdrant-storage-q-1", Forced: forced}}}, topology.ClusterState{}, decide.Decision{}, nil)
	assert.Equal(t, 1, testutil.CollectAndCount(m.forced))
	assert.InDelta(t, 1800000000, testutil.ToFloat64(m.forced.WithLabelValues("q-1", "max_wait")), 0)
}
