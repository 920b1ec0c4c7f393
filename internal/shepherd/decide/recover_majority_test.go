package decide

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

func TestMajorityRecoveryGivesUpOnlyWhatIsLost(t *testing.T) {
	t.Parallel()
	f := Snapshot{Pods: []kube.Pod{{Name: "q-0"}}, Claims: []kube.Claim{{Ordinal: 2}}}
	p := topology.ClusterState{
		Members: []topology.Member{
			{ID: 1, Pod: "q-0", KnownBy: 1, Answers: true, Reported: true, Peers: []clusterapi.Peer{{ID: 1}, {ID: 2}, {ID: 3}}},
			{ID: 2, Pod: "q-1", Ordinal: 1, KnownBy: 1},
			{ID: 3, Pod: "q-2", Ordinal: 2, KnownBy: 1},
		},
		Collections: []topology.Collection{{Name: "c", Shards: []topology.Shard{
			{ID: 0, Replicas: []topology.Replica{{Peer: 1, State: clusterapi.Active, Points: 7}}},
			{ID: 1, Replicas: []topology.Replica{{Peer: 1, State: clusterapi.Dead}, {Peer: 2, State: clusterapi.Active}}},
		}}},
	}
	_, err := PlanMajorityRecovery(f, p, "q-0", nil)
	require.ErrorContains(t, err, "peer 3 (q-2) does not answer, and nothing shows that its volume is lost")

	r, err := PlanMajorityRecovery(f, p, "q-0", []string{"q-2"})
	require.NoError(t, err)
	assert.Equal(t, []string{"c: 1 of 2 shards, with 7 points"}, r.Kept)
	assert.Equal(t, protocol.Survivor{Asked: 5, Peer: 1, Lost: "2,3"}, r.Request(time.Unix(5, 0)))
	data := map[string]string{}
	r.AcceptLosses(data)
	assert.Equal(t, map[string]string{"acceptLoss": "c/1\n"}, data)
	assert.True(t, r.Same(MajorityRecovery{Lost: r.Lost, Gone: r.Gone}))
	assert.False(t, r.Same(MajorityRecovery{Lost: r.Lost[:1], Gone: r.Gone}))
	assert.False(t, r.Same(MajorityRecovery{Lost: r.Lost}))
}
