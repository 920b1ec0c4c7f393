package decide

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

func TestOnlyDamagedReplicasAreRecreatedOrReported(t *testing.T) {
	t.Parallel()
	p := topology.ClusterState{
		Members: []topology.Member{{ID: 1, Reported: true}, {ID: 2, Reported: true, RecoveryMode: true}, {ID: 3}},
		Collections: []topology.Collection{{Name: "words", Shards: []topology.Shard{
			{ID: 0, Replicas: []topology.Replica{{Peer: 1, State: topology.Dummy}}},
			{ID: 1, Replicas: []topology.Replica{{Peer: 2, State: topology.Dummy}}},
		}}},
	}
	peers := recreatingPeers(p, History{})
	assert.Equal(t, map[clusterapi.PeerID]bool{1: true, 2: false, 3: false}, peers)
	assert.False(t, recreatingPeers(p, History{Restoring: true})[1])
	p.Members[0].Version, p.Members[1].Version = "1.18.3", "1.19.0"
	assert.False(t, recreatingPeers(p, History{})[1], "a rollback")

	notes := damagedShards(p, peers)
	require.Len(t, notes, 1)
	assert.Regexp(t, `^shards \[0\] of collection words .* shepherd restore --collections words `, notes[0].Text)
}
