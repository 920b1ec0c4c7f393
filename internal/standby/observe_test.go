package standby

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/clusterstub"
)

func TestTheCollectionsAreThoseOfTheLeader(t *testing.T) {
	t.Parallel()
	// The peers answer in any order, so each of them leads once.
	for _, peers := range [][]clusterapi.PeerID{{1, 2, 3}, {2, 3, 1}, {3, 1, 2}} {
		cluster := clusterstub.New(peers...)
		c := cluster.Add("c")
		cluster.Before = func(r clusterstub.Request) int {
			c.Config["uuid"] = r.Peer.String()
			return 0
		}
		seen, err := observe(t.Context(), cluster.Client())
		require.NoError(t, err)
		assert.Equal(t, peers[0].String(), collectionconfig.UUID(seen.config("c")))
	}
}

func TestAPeerWithoutItsReplicaIsNoSource(t *testing.T) {
	t.Parallel()
	listed := clusterapi.ShardDetails{States: clusterclient.States{1: clusterapi.Active}}
	seen := observation{views: map[clusterapi.PeerID]map[string]details{1: {"c": {Shards: []clusterapi.ShardDetails{listed}}}}}
	assert.Empty(t, seen.active(shardName{"c", 0}))
	assert.False(t, seen.optimizing(1, shardName{"c", 0}))
}
