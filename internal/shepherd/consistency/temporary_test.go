package consistency

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/clustertest"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

func TestWhenATemporaryReplicaIsDropped(t *testing.T) {
	t.Parallel()
	const original, second, none clusterapi.PeerID = 101, 102, 0
	const active, dead = clusterapi.Active, clusterapi.Dead
	const stored = `{"temporaries": [{"shard": {"collection": "c", "id": 0}, "from": 101, "to": 102}]}`
	state := func(factor int, first, other clusterapi.ReplicaState) topology.ClusterState {
		c := clustertest.New(3)
		c.Factor, c.Replicas["c"][0].State, c.Replicas["c"][1].State = factor, first, other
		return c.State()
	}
	back := state(1, active, active)
	comparing := Parse(stored).endTemporaries(back, nil)
	compared := func(r result) State { return comparing.conclude(back, comparing.Transfers[0].job(back), r, true) }
	copied := State{}.Begin(back, plan.Move{
		Kind: plan.ReplicateShard, Shard: comparing.Temporaries[0].Shard, From: original, To: second, Why: plan.WhyRestart, Method: clusterapi.StreamRecords,
	}).observe(back, true)
	for name, c := range map[string]struct {
		State
		p                 topology.ClusterState
		stopping, dropped clusterapi.PeerID
	}{
		"before the stop":                        {Parse(stored), back, original, none},
		"its copy has failed":                    {Parse(stored), state(1, active, dead), original, second},
		"its copy differs":                       {copied.conclude(back, copied.Transfers[0].job(back), result{points: 1}, true), back, original, second},
		"the original was Dead without a quorum": {comparing.observe(state(1, dead, active), true), back, none, none},
		"the original is away":                   {Parse(stored), state(1, dead, active), none, none},
		"before the comparison":                  {comparing, back, none, none},
		"it dies before that":                    {comparing, state(1, active, dead), none, none},
		"the original dies again":                {comparing, state(1, dead, active), none, none},
		"they differ":                            {compared(result{points: 1, returned: 1}), back, none, none},
		"they are equal":                         {compared(result{}), back, none, second},
		"the original stops again":               {compared(result{}), back, original, none},
		"two replicas are required":              {compared(result{}), state(2, active, active), none, none},
	} {
		s, dropped := c.observe(c.p, true).endTemporaries(c.p, map[clusterapi.PeerID]bool{c.stopping: true}), none
		for _, m := range plan.Make(c.p, plan.Goal{
			Targets: map[clusterapi.PeerID]bool{101: true, 102: true, 103: true}, Strategy: plan.Count, DropSurplus: true,
			Received: s.Received(), Differing: s.Differing(), Temporaries: s.Temporaries,
		}).Moves {
			assert.Equal(t, plan.DropReplica, m.Kind, name)
			dropped = m.From
		}
		assert.Equal(t, c.dropped, dropped, name)
	}
}
