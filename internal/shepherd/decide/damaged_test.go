package decide

import (
	"regexp"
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

func TestSuspendedTwinsAreRestartedBeforeARestore(t *testing.T) {
	t.Parallel()
	for twin, restartFirst := range map[clusterapi.ReplicaState]bool{topology.Dummy: true, clusterapi.Dead: false} {
		p := topology.ClusterState{
			Members: []topology.Member{{ID: 1, Reported: true}, {ID: 2, Reported: true}},
			Collections: []topology.Collection{{Name: "words", Shards: []topology.Shard{
				{Replicas: []topology.Replica{{Peer: 1, State: topology.Dummy}, {Peer: 2, State: twin}}},
			}}},
		}
		notes := damagedShards(p, recreatingPeers(p, History{}))
		require.Len(t, notes, 1)
		advised := regexp.MustCompile("delete one of their pods alone.*shepherd restore").MatchString(notes[0].Text)
		assert.Equal(t, restartFirst, advised, notes[0].Text)
	}
}

func TestTheNotesNameADeadReplicaAndAStoppedConsensus(t *testing.T) {
	t.Parallel()
	p := topology.ClusterState{
		Members: []topology.Member{
			{ID: 1, Pod: "q-0", Answers: true, Reported: true, KnownBy: 1},
			{ID: 2, Pod: "q-1", Answers: true, Reported: true, KnownBy: 1, Working: true},
			{ID: 3, Pod: "removed", Answers: true},
		},
		Collections: []topology.Collection{{Name: "words", Shards: []topology.Shard{
			{Replicas: []topology.Replica{{Peer: 1, State: topology.Dummy}, {Peer: 2, State: clusterapi.Dead, Points: 900}}},
		}}},
	}
	notes := append(damagedShards(p, recreatingPeers(p, History{})), stoppedConsensus(p)...)
	require.Len(t, notes, 2)
	assert.Regexp(t, `\(q-1\) has a Dead replica of shard 0 with 900 points.* shepherd restore`, notes[0].Text)
	assert.Regexp(t, `\(q-0\) has stopped.*damaged-files.md`, notes[1].Text)
}

func TestASuspendedReplicaIsResyncedOnlyOnceItOrItsTwinIsDead(t *testing.T) {
	t.Parallel()
	view := func(own, twin clusterapi.ReplicaState) map[string]clusterapi.CollectionState {
		replicas := []clusterapi.Replica{{Peer: 1, State: own, Dummy: own == clusterapi.ManualRecovery}, {Peer: 3, State: twin}}
		return map[string]clusterapi.CollectionState{"words": {Name: "words", Replicas: replicas}}
	}
	lacks := func(own, twin clusterapi.ReplicaState) []string {
		suspended := view(clusterapi.ManualRecovery, clusterapi.Active)
		return CompareStates(topology.Member{ID: 2}, topology.Member{ID: 1}, view(own, twin), suspended).Lacks
	}
	assert.Empty(t, lacks(clusterapi.Active, clusterapi.Active))
	assert.Equal(t, []string{"shard words/0"}, lacks(clusterapi.Dead, clusterapi.Active))
	assert.Equal(t, []string{"shard words/0"}, lacks(clusterapi.Active, clusterapi.Dead))
}
