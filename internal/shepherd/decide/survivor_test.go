package decide

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/act"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// survivorScene has three peers, of which 101 is left: its start has made it the only voter.
func survivorScene() *scene {
	s := wellScene(3)
	s.Hold("c", 101, 102, 103)
	s.Factor = 3
	s.Silence(1)
	s.Silence(2)
	s.f.Claims[0].Survivor, s.f.Claims[0].Survived = protocol.Survivor{Asked: 7, Peer: 101, Lost: "102,103"}, true
	return s
}

func (s *scene) seen() topology.ClusterState { return s.f.WithoutLostVoters(s.State()) }

func TestASurvivorGoesOnAlone(t *testing.T) {
	t.Parallel()
	s := survivorScene()
	o := Next(s.f, s.seen(), s.h, Settings{Strategy: plan.Count})
	assert.Empty(t, o.Held)
	assert.Equal(t, peers(102, 103), o.Goal.Lost, "whatever recovery.replaceLostVolumes says")
	kinds := map[plan.Kind]int{}
	for _, m := range o.Plan.Moves {
		assert.NotEqual(t, clusterapi.PeerID(101), m.From, "nothing of the survivor goes")
		kinds[m.Kind]++
	}
	assert.Equal(t, map[plan.Kind]int{plan.DropReplica: 2, plan.RemovePeer: 2}, kinds)
	assert.Empty(t, settledSurvivor(s.f, s.seen()), "the lost peers are still members")
}

func TestASurvivorOfAnotherDay(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(s *scene){
		"its start has not carried it out": func(s *scene) { s.f.Claims[0].Survived = false },
		"its claim is another peer's":      func(s *scene) { s.f.Claims[0].Peer = 999 },
		"no decision":                      func(s *scene) { s.f.Claims[0].Survivor, s.f.Claims[0].Survived = protocol.Survivor{}, false },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := survivorScene()
			change(s)
			o := Next(s.f, s.seen(), s.h, Settings{Strategy: plan.Count})
			assert.NotEmpty(t, o.Held)
			assert.Empty(t, o.Plan.Moves)
		})
	}
}

// TestAShardThatIsLostWithTheMajority is given up only if a person has accepted it.
func TestAShardThatIsLostWithTheMajority(t *testing.T) {
	t.Parallel()
	s := survivorScene()
	s.Hold("gone", 102, 103)
	o := Next(s.f, s.seen(), s.h, Settings{Strategy: plan.Count})
	for _, m := range o.Plan.Moves {
		assert.NotEqual(t, "gone", m.Shard.Collection)
	}
	s = survivorScene()
	s.Hold("gone", 102, 103)
	s.f.GivenUp = map[plan.ShardName]bool{{Collection: "gone"}: true}
	o = Next(s.f, s.seen(), s.h, Settings{Strategy: plan.Count})
	abandoned := 0
	for _, m := range o.Plan.Moves {
		if m.Kind == plan.Abandon {
			abandoned++
			assert.Equal(t, clusterapi.PeerID(101), m.To)
		}
	}
	assert.Equal(t, 1, abandoned)
}

// TestDropsThatWaitHoldNothingUp: the replicas of the lost peers can go only when the shard that nobody has was created again, and
// drops begin one at a time.
func TestDropsThatWaitHoldNothingUp(t *testing.T) {
	t.Parallel()
	s := survivorScene()
	s.Remove(102)
	s.Remove(103)
	s.Hold("gone", 102, 103)
	s.f.GivenUp = map[plan.ShardName]bool{{Collection: "gone"}: true}
	p := s.seen()
	moves := Next(s.f, p, s.h, Settings{Strategy: plan.Count}).Plan.Now()
	assert.Equal(t, plan.DropReplica, moves[0].Kind, "drops come first")
	now := act.Schedule(act.Possible(p, moves), nil, act.LimitsFor(1, 3))
	assert.Len(t, now, 1)
	assert.Equal(t, plan.Abandon, now[0].Kind)
}

func TestTheDecisionIsForgotten(t *testing.T) {
	t.Parallel()
	s := survivorScene()
	s.Remove(102)
	s.Remove(103)
	s.Hold("c", 101)
	tasks := settledSurvivor(s.f, s.seen())
	assert.Len(t, tasks, 1)
	assert.Equal(t, map[string]*string{protocol.AnnotationSurvivor: nil, protocol.AnnotationSurvived: nil, protocol.AnnotationUnfencedUntil: nil}, tasks[0].(annotateClaim).annotations)
	assert.Zero(t, tasks[0].(annotateClaim).ordinal)
}

// TestADecisionThatIsObsolete: the lost peers came back before the survivor was restarted. Without a majority the decision
// stands.
func TestADecisionThatIsObsolete(t *testing.T) {
	t.Parallel()
	s := wellScene(3)
	s.f.Claims[0].Survivor = protocol.Survivor{Asked: 7, Peer: 101, Lost: "102,103"}
	s.Silence(2)
	list := tasks(s.f, s.seen(), Settings{})
	assert.Len(t, list, 1)
	assert.Equal(t, map[string]*string{protocol.AnnotationSurvivor: nil, protocol.AnnotationSurvived: nil, protocol.AnnotationUnfencedUntil: nil}, list[0].(annotateClaim).annotations)
	s.Silence(1)
	assert.Empty(t, tasks(s.f, s.seen(), Settings{}))
}

func TestALostMajorityIsSaid(t *testing.T) {
	t.Parallel()
	said := func(s *scene) bool {
		for _, note := range Next(s.f, s.seen(), s.h, Settings{}).Notes {
			if note.Reason == MajorityLost {
				assert.Contains(t, note.Text, "2 of 3 peers lost their volumes, and the others are not a majority")
				return note.Warning
			}
		}
		return false
	}
	s := wellScene(3)
	s.loseVolume(1)
	assert.False(t, said(s), "one of three")
	s = wellScene(3)
	s.loseVolume(1)
	s.Silence(2)
	assert.False(t, said(s), "a peer that does not answer may come back")
	s = wellScene(3)
	s.loseVolume(1)
	s.loseVolume(2)
	assert.True(t, said(s))
	s.f.Claims[0].Survivor, s.f.Claims[0].Survived = protocol.Survivor{Asked: 7, Peer: 101, Lost: "102,103"}, true
	assert.False(t, said(s), "a person has decided")
}
