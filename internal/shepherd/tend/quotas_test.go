package tend

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdranttest"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/decide"
)

// TestAFullServer: one of four servers is full, and its copies have missed writes. At first that is only explained.
// Then they are replaced, and none goes back when the server has room again.
func TestAFullServer(t *testing.T) {
	t.Parallel()
	inBubble(t, "for long", func(t *testing.T) {
		w := withData(t, 4, qdranttest.Options{StepEvery: time.Second})
		require.NoError(t, w.peer("q-0").SetQuotas(t.Context(), ninety))
		w.cluster.Server(0).SetUsage(0, 95)
		dead := 0
		for shard := range 10 {
			if _, holds := w.cluster.States("c", uint32(shard))[0]; holds && dead < 3 {
				w.cluster.SetState("c", uint32(shard), 0, "Dead")
				dead++
			}
		}
		options := w.options()
		options.Interval, options.Fast = 20*time.Second, time.Second
		w.run(options)
		<-time.After(10*time.Minute - time.Minute)
		assert.Len(t, w.cluster.Changes(), 1, "only the quotas were set: the server may recover its copies by itself")
		assert.InDelta(t, 1, w.metric("blocked", decide.PeerFull), 0)
		assert.True(t, w.told("PeerFull: peer 1001 (q-0) is over its quota of disk"))

		<-time.After(2 * time.Minute)
		assert.True(t, w.whole("c", 10, 2, 4), "they are whole elsewhere")
		assert.InDelta(t, dead, w.metric("moves_total", "replicate_shard", "repair", finished), 0)
		assert.InDelta(t, dead, w.metric("moves_total", "drop_replica", "repair", finished), 0)
		assert.Len(t, w.clusterState().Replicas(w.id(0)), 5-dead)

		w.cluster.Server(0).SetUsage(0, 50)
		<-time.After(time.Hour / 2)
		assert.Len(t, w.clusterState().Replicas(w.id(0)), 5-dead, "it could be full again")
		<-time.After(time.Hour)
		assert.Len(t, w.clusterState().Replicas(w.id(0)), 5, "then it takes its part")
	})
}

var ninety = clusterapi.Quotas{Enabled: true, Disk: 90}
