package consistency

import (
	"cmp"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/clustertest"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

const (
	original, second, none clusterapi.PeerID = 101, 102, 0
	active, dead                             = clusterapi.Active, clusterapi.Dead
	stored                                   = `{"temporaries": [{"shard": {"collection": "c", "id": 0}, "from": 101, "to": 102}]}`
)

func state(factor int, first, other clusterapi.ReplicaState) topology.ClusterState {
	c := clustertest.New(3)
	c.Factor, c.Replicas["c"][0].State, c.Replicas["c"][1].State = factor, first, other
	return c.State()
}

func TestWhenATemporaryReplicaIsDropped(t *testing.T) {
	t.Parallel()
	back := state(1, active, active)
	comparing := Parse(stored).endTemporaries(back, nil)
	compared := func(r result) State { return comparing.conclude(back, comparing.Transfers[0].job(back), r, true) }
	requested := State{}.Begin(back, plan.Move{
		Kind: plan.ReplicateShard, Shard: comparing.Temporaries[0].Shard, From: original, To: second, Why: plan.WhyRestart, Method: clusterapi.StreamRecords,
	})
	delta := state(1, active, clusterapi.Recovery)
	delta.Find("c", 0).Transfers = []clusterapi.Transfer{{From: original, To: second, Method: clusterapi.WALDelta}}
	recovered := requested.observe(delta, true).endTemporaries(delta, map[clusterapi.PeerID]bool{original: true})
	for name, c := range map[string]struct {
		State
		p                 topology.ClusterState
		stopping, dropped clusterapi.PeerID
	}{
		"before the stop":                        {Parse(stored), back, original, none},
		"its copy has failed":                    {Parse(stored), state(1, active, dead), original, second},
		"the server has recovered its copy":      {recovered, back, original, second},
		"the original was Dead without a quorum": {comparing.observe(state(1, dead, active), true), back, none, none},
		"the original is away":                   {Parse(stored), state(1, dead, active), none, none},
		"before the comparison":                  {comparing, back, none, none},
		"it dies before that":                    {comparing, state(1, active, dead), none, none},
		"the original dies again":                {comparing, state(1, dead, active), none, none},
		"they differ":                            {compared(result{points: 1}), back, none, none},
		"they are equal":                         {compared(result{}), back, none, second},
		"an earlier tend found them equal":       {compared(result{}).Resumed(), back, none, none},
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

func TestAPodDoesNotStopInFavourOfAnUnconfirmedReplica(t *testing.T) {
	t.Parallel()
	p, stopping := state(1, active, active), map[clusterapi.PeerID]bool{original: true}
	// Another shard is not whole, and repairs are off: neither delays the repair of a temporary replica.
	p.Doubts = append(p.Doubts, topology.Doubt{Text: "another shard is being copied"})
	stream := plan.Move{
		Kind: plan.ReplicateShard, Shard: Parse(stored).Temporaries[0].Shard, From: original, To: second,
		Why: plan.WhyRestart, Method: clusterapi.StreamRecords,
	}
	repair := stream
	repair.Why, repair.Overwrites = plan.WhyRepair, true
	compared := func(s State, points int) State {
		return s.conclude(p, s.Transfers[0].job(p), result{points: points}, false)
	}
	copied := State{}.Begin(p, stream).observe(p, false)
	stale := compared(copied, 1)
	repairing := state(1, active, clusterapi.Partial)
	repairing.Find("c", 0).Transfers = []clusterapi.Transfer{{From: original, To: second, Method: clusterapi.StreamRecords}}
	repaired := stale.Begin(p, repair).observe(repairing, false).endTemporaries(repairing, stopping).observe(p, false)
	restarted := Parse(copied.String())
	restarted.Transfers[0].NoRepair = true

	const nothing = plan.Kind("")
	for name, c := range map[string]struct {
		State
		overdue bool
		next    plan.Kind
		waits   bool
	}{
		"it is being compared":             {copied, false, nothing, true},
		"it differs":                       {stale, false, plan.ReplicateShard, true},
		"it is equal after its repair":     {compared(repaired, 0), false, nothing, false},
		"it differs after its repair":      {compared(repaired, 1), false, plan.DropReplica, true},
		"no time is left to compare it":    {copied, true, plan.DropReplica, true},
		"no time is left to repair it":     {stale, true, plan.DropReplica, true},
		"no time is left, but it is equal": {compared(copied, 0), true, nothing, false},
		"it may have the only right data":  {restarted, true, nothing, true},
	} {
		s := c.observe(p, false).endTemporaries(p, stopping).giveUpTemporaries(p, map[clusterapi.PeerID]bool{original: c.overdue})
		next := nothing
		for _, m := range plan.Make(p, plan.Goal{Received: s.Received(), Differing: s.Differing(), Temporaries: s.Temporaries}).Moves {
			next = m.Kind
			assert.Equal(t, second, cmp.Or(m.To, m.From), "%s: the original is neither dropped nor overwritten", name)
		}
		assert.Equal(t, c.next, next, name)
		assert.Equal(t, c.waits, len(s.Received()) > 0, name)
		assert.Empty(t, s.Differences, name)
	}
}

func TestADrainKeepsATemporaryReplicaWhosePeerRestarts(t *testing.T) {
	t.Parallel()
	back := state(1, active, active)
	comparing := Parse(stored).endTemporaries(back, nil)
	c := clustertest.New(3)
	c.Factor = 1
	c.Silence(1)
	silent, leaving := c.State(), map[clusterapi.PeerID]bool{second: true}
	for name, s := range map[string]State{
		"before the comparison": comparing,
		"they differ":           comparing.conclude(back, comparing.Transfers[0].job(back), result{points: 1}, true),
	} {
		s = s.observe(silent, true).endTemporaries(silent, nil)
		goal := plan.Goal{
			Leaving: leaving, Running: leaving, Targets: map[clusterapi.PeerID]bool{101: true, 103: true},
			Received: s.Received(), Differing: s.Differing(), Temporaries: s.Temporaries,
		}
		assert.Empty(t, plan.Make(silent, goal).Moves, name)
		goal.Running = nil
		assert.NotEmpty(t, plan.Make(silent, goal).Moves, "%s: a peer that has left for good does not hold its drain", name)
	}
}
