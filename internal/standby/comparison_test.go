package standby

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/clusterstub"
)

// loseStaleSource leaves the replica on peer 2, which has always had the point 5 and lacked the point 1.
func (s *scene) loseStaleSource(state clusterapi.ReplicaState) {
	s.original().Replica(2).IDs = []int{2, 3, 4, 5}
	s.mature()
	s.from.Commit++
	s.original().Replica(1).State = state
}

func TestANewSourceIsCompared(t *testing.T) {
	t.Parallel()
	unnamed := func(s *scene) { fill(s.original(), 7, 2, 3, 4, 5) }
	for name, change := range map[string]func(*scene){
		"another replica":           func(s *scene) { s.loseStaleSource(clusterapi.Dead) },
		"the same, after a restart": func(s *scene) { unnamed(s); s.from.Restarts[1]++ },
		"the same, after a failed write": func(s *scene) {
			s.original().Replica(1).Status = "red"
			s.catchUp()
			unnamed(s)
			s.original().Replica(1).Status = "green"
		},
		"that of an earlier release": func(s *scene) { unnamed(s); s.changeRecord(func(r *record) { r.Started = time.Time{} }) },
	} {
		play(t, name, func(s *scene) {
			change(s)
			require.NoError(s.t, s.Cycle(s.t.Context()))
			s.requireCopied(2, 3, 4, 5)
			s.requireNone(overwrites)
			assert.True(s.t, s.to.Changes("")[0].Matches("^PATCH.*uncompared"), "the record comes before the points")
			assert.Zero(s.t, s.age())
			assert.Empty(s.t, s.warnings())
		})
	}
	play(t, "by the next follower too", func(s *scene) {
		s.loseStaleSource(clusterapi.Dead)
		s.from.Fail("/changes/digests", 0)
		s.catchUp()
		s.from.Before = nil
		s.restart()
		s.catchUp()
		s.requireCopied(2, 3, 4, 5)
	})
}

func TestAComparisonDestroysNothing(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]refusal{
		"the record cannot be stored": {unavailable, func(s *scene) { s.to.Fail("^PATCH", 0) }},
		"the source has lost most":    {"less than half", func(s *scene) { s.original().Replica(2).IDs = []int{4} }},
		"it has not caught up":        {"queued writes", func(s *scene) { s.original().Replica(2).Queued = 1 }},
		"nor for the next follower": {"queued writes", func(s *scene) {
			s.original().Replica(2).Queued = 1
			require.Error(s.t, s.Cycle(s.t.Context()))
			s.restart()
		}},
		"it is recovered meanwhile": {"no longer Active", func(s *scene) {
			s.duringTheRead(func() { s.original().Replica(2).State, s.original().Replica(2).IDs = clusterapi.Recovery, nil })
		}},
	} {
		play(t, name, func(s *scene) {
			s.loseStaleSource(clusterapi.Partial)
			c.arrange(s)
			assert.ErrorContains(s.t, s.Cycle(s.t.Context()), c.why)
			s.requireNone(destroys + "|" + writes)
		})
	}
}

func TestWhatWaitsForAComparison(t *testing.T) {
	t.Parallel()
	for state, holdsAge := range map[clusterapi.ReplicaState]bool{clusterapi.Dead: false, clusterapi.Partial: true} {
		play(t, string(state), func(s *scene) {
			s.loseStaleSource(state)
			s.from.Fail("/changes/digests", 0)
			time.Sleep(time.Second)
			assert.Equal(s.t, holdsAge, s.Cycle(s.t.Context()) != nil)
			assert.Equal(s.t, holdsAge, s.age() > 0)
			assert.Contains(s.t, s.warnings(), "may lack a repair of c/0")

			s.closeGate()
			require.ErrorContains(s.t, s.promote(Promotion{}), "nothing is promoted")
			s.requireNone(promotes)
			require.NoError(s.t, s.promote(Promotion{AllowDifferingReplicas: true}))
			assert.Contains(s.t, s.said, "Warning: the standby may lack a repair of c/0")
			assert.NotContains(s.t, s.said, "all of them")
		})
	}
	play(t, "a source that changes after the promotion's own comparison", func(s *scene) {
		s.mature()
		s.closeGate()
		changed := false
		s.from.Before = func(r clusterstub.Request) int {
			if r.Matches("/scroll") && !changed {
				changed = true
				s.from.Commit++
				s.original().Replica(1).State = clusterapi.Dead
			}
			return map[bool]int{true: http.StatusServiceUnavailable}[r.Matches("/changes/digests")]
		}
		require.ErrorContains(s.t, s.promote(Promotion{}), "nothing is promoted")
	})
}

func TestADisputedPointStaysUntilTheReplicasAgree(t *testing.T) {
	t.Parallel()
	play(t, "", func(s *scene) {
		s.original().Replica(1).IDs = []int{2, 3, 4}
		s.from.Restarts[1]++
		s.AuditEvery = 0
		for range 3 {
			time.Sleep(time.Second)
			s.catchUp()
		}
		s.requireCopied(1, 2, 3, 4)
		assert.Zero(s.t, s.age())
		assert.Contains(s.t, s.warnings(), "replicas of shard c/0 differ")
		asked := requests(s.from)
		s.catchUp()
		assert.Zero(s.t, asked["POST /changes/digests"], "it rests until the next observation")

		s.from.Commit++
		delete(s.original().Shards[0].Replicas, 2)
		s.catchUp()
		s.requireCopied(2, 3, 4)
		assert.False(s.t, s.stored().Uncompared)
	})
}

func TestAPointStaysWhileItsActiveReplicaIsAway(t *testing.T) {
	t.Parallel()
	play(t, "", func(s *scene) {
		s.loseStaleSource(clusterapi.Active)
		s.from.Peers, s.from.Away[1] = []peerID{2, 3, 1}, true
		s.Primary = s.from.Client()
		for range 3 {
			time.Sleep(time.Second)
			s.catchUp()
		}
		s.requireCopied(1, 2, 3, 4)
		assert.Equal(s.t, peerID(2), s.stored().Peer)

		s.from.Commit++
		s.original().Replica(1).State = clusterapi.Dead
		s.catchUp()
		s.requireCopied(2, 3, 4, 5)
	})
}

func TestARepairArrivesAlthoughReplicasMayDiffer(t *testing.T) {
	t.Parallel()
	play(t, "", func(s *scene) {
		s.loseStaleSource(clusterapi.Partial)
		s.closeGate()
		require.NoError(s.t, s.promote(Promotion{AllowDifferingReplicas: true}))
		s.requireCopied(2, 3, 4, 5)
	})
}

func TestHowAPassGoesOnAfterADispute(t *testing.T) {
	t.Parallel()
	second, third := new(clusterapi.NumID(2)), new(clusterapi.NumID(3))
	p, r := pass{}, record{Uncompared: true, Suspect: true}
	for i, c := range []struct {
		next     *clusterapi.PointID
		disputed bool
		pass     pass
		record   record
	}{
		{second, false, pass{}, record{Uncompared: true, Suspect: true, NextCompared: second}},
		{third, true, pass{disputed: true, ahead: third}, record{Uncompared: true, Suspect: true, NextCompared: second}},
		{nil, false, pass{disputed: true, passed: true, restsIn: 2}, record{Uncompared: true, NextCompared: second}},
		{third, true, pass{disputed: true, passed: true, restsIn: 3}, record{Uncompared: true, NextCompared: second}},
		{third, false, pass{passed: true, restsIn: 3}, record{Uncompared: true, NextCompared: third}},
		{nil, false, pass{passed: true, restsIn: 3}, record{}},
	} {
		p.turnPage(&r, c.next, c.disputed, uint64(i))
		require.Equal(t, c.pass, p, i)
		require.Equal(t, c.record, r, i)
	}
}

func TestWhenAFormerSourceWasOverwritten(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		state        clusterapi.ReplicaState
		cut, suspect bool
	}{
		"it restarts":         {clusterapi.Active, false, false},
		"it is Dead":          {clusterapi.Dead, false, false},
		"it has moved":        {"", false, false},
		"it gets a stream":    {clusterapi.Partial, false, true},
		"it gets a snapshot":  {clusterapi.Recovery, false, true},
		"it has got one then": {clusterapi.Active, true, true},
	} {
		r, states := record{Peer: 1, Logs: ends{1: {}}, Within: 5}, map[peerID]clusterapi.ReplicaState{}
		if c.state != "" {
			states[1] = c.state
		}
		if c.cut {
			r.Logs = nil
		}
		changeSource(&r, 2, time.Time{}, states)
		assert.Equal(t, record{Peer: 2, Logs: r.Logs, Uncompared: true, Suspect: c.suspect}, r, name)
	}
}

func TestOnlyWhatBothPagesCoverIsCompared(t *testing.T) {
	t.Parallel()
	page := func(next *clusterapi.PointID, digests map[uint64]uint64) clusterapi.DigestPage {
		p := clusterapi.DigestPage{Next: next}
		for id, digest := range digests {
			p.Points = append(p.Points, clusterapi.PointDigest{ID: clusterapi.NumID(id), Digest: digest})
		}
		return p
	}
	end := new(clusterapi.NumID(5))
	differing, next := differingDigests(page(nil, map[uint64]uint64{1: 0, 2: 7, 3: 0, 5: 1, 6: 1}), page(end, map[uint64]uint64{1: 0, 2: 8, 4: 0}))
	assert.Equal(t, []clusterapi.PointID{{Num: 2}, {Num: 3}, {Num: 4}}, differing)
	assert.Equal(t, end, next)
}
