package decide

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

func TestAShardWithoutReplicasCannotBeGivenUp(t *testing.T) {
	t.Parallel()
	p := topology.ClusterState{
		Members: []topology.Member{{
			ID: 1, KnownBy: 1, Answers: true, Working: true, Raft: clusterapi.Raft{Leader: 1, Term: 1, IsVoter: true}, Peers: []clusterapi.Peer{{ID: 1}},
		}},
		Collections: []topology.Collection{{Name: "c", ReplicationFactor: 1, Shards: []topology.Shard{{Agreed: true}}}},
	}
	_, err := AssessLoss(p, plan.ShardName{Collection: "c"})
	require.ErrorContains(t, err, "looking at shard c/0: no peer has a replica of it")
}

// TestWhatIsSaidOfEachCopy: a copy whose peer does not report it may be good, and the files of one that could not be
// loaded are still there. Nobody may read "0 points" of either.
func TestWhatIsSaidOfEachCopy(t *testing.T) {
	t.Parallel()
	member := topology.Member{KnownBy: 1, Answers: true, Working: true, Raft: clusterapi.Raft{Leader: 1, Term: 1, IsVoter: true}}
	member.ID, member.Pod, member.Peers = 1, "q-0", []clusterapi.Peer{{ID: 1}}
	for _, test := range []struct {
		replica   topology.Replica
		says      string
		overwrite bool
	}{
		{topology.Replica{State: topology.Unknown, Points: -1}, "which answers, but does not report its shards: this copy may be good, and is waited for", false},
		{topology.Replica{State: topology.Dummy}, "which could not load it: its files are still on the volume, and will be replaced", true},
		{topology.Replica{State: clusterapi.Dead, Points: -1}, "which answers and has an unknown number of points in state Dead", false},
		{topology.Replica{State: clusterapi.Dead, Points: 7}, "which answers and has 7 points in state Dead", false},
	} {
		test.replica.Peer = 1
		p := topology.ClusterState{
			Members:     []topology.Member{member},
			Collections: []topology.Collection{{Name: "c", ReplicationFactor: 1, Shards: []topology.Shard{{Agreed: true, Replicas: []topology.Replica{test.replica}}}}},
		}
		l, err := AssessLoss(p, plan.ShardName{Collection: "c"})
		require.NoError(t, err)
		assert.Equal(t, "c/0: its copies are on peer 1 (q-0), "+test.says, l.Text)
		assert.Equal(t, test.overwrite, l.unloaded)
	}
}

func TestLossesAreAddedOnce(t *testing.T) {
	t.Parallel()
	a, b := plan.ShardName{Collection: "c"}, plan.ShardName{Collection: "c", Shard: 1}
	data := map[string]string{}
	AcceptLosses(data, []ShardLoss{{name: a}, {name: b, unloaded: true}})
	assert.Equal(t, map[string]string{"acceptLoss": "c/0\nc/1\n", "acceptOverwrite": "c/1\n"}, data)
	AcceptLosses(data, []ShardLoss{{name: a, unloaded: true}})
	assert.Equal(t, map[string]string{"acceptLoss": "c/0\nc/1\n", "acceptOverwrite": "c/1\nc/0\n"}, data)
}
