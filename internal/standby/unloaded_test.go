package standby

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

func TestAnUnloadedReplicaIsNoSource(t *testing.T) {
	t.Parallel()
	view := func(variant string) map[string]details {
		shard := clusterapi.ShardDetails{
			Local:  &clusterapi.ReplicaStatus{Variant: variant, Status: "green"},
			States: map[clusterapi.PeerID]clusterapi.ReplicaState{1: clusterapi.Active, 2: clusterapi.Active},
		}
		return map[string]details{"words": {Shards: []clusterapi.ShardDetails{shard}}}
	}
	o := observation{views: map[clusterapi.PeerID]map[string]details{1: view("dummy shard"), 2: view("")}}
	assert.Equal(t, []clusterapi.PeerID{2}, o.active(shardName{"words", 0}))
}
