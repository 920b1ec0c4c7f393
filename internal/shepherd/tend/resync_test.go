package tend

import (
	"context"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdranttest"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/decide"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// states is a server that reports a state.
type states struct {
	Peer
	state clusterapi.State
}

func (s states) State(context.Context) (clusterapi.State, error) { return s.state, nil }

func TestPeersThatStayBehind(t *testing.T) {
	t.Parallel()
	replica := func(shard clusterapi.ShardID, peer clusterapi.PeerID, state clusterapi.ReplicaState) clusterapi.Replica {
		return clusterapi.Replica{Shard: shard, Peer: peer, State: state}
	}
	const active, dead, partial = clusterapi.Active, clusterapi.Dead, clusterapi.Partial
	// The leader is peer 101; the peer that is behind is 103, in view 2. Shard c/0 is on 101 and 102.
	for _, c := range []struct {
		name         string
		change       func(s *scene)
		lacks, keeps []string
	}{
		{name: "all agree", change: func(*scene) {}},
		{name: "a collection is unknown to it", change: func(s *scene) { s.Views[2].State.Collections = nil }, lacks: []string{"collection c"}},
		{name: "it knows a collection that the leader does not know", change: func(s *scene) {
			s.Views[2].State.Collections = append(slices.Clone(s.Views[2].State.Collections), clusterapi.CollectionState{
				Name: "d", Shards: []clusterapi.ShardID{0}, Replicas: []clusterapi.Replica{replica(0, 103, active)},
			})
		}, lacks: []string{"collection d"}, keeps: []string{"collection d", "shard d/0"}},
		{name: "it has not heard that a copy is dead", change: func(s *scene) {
			for ordinal := range 2 {
				s.Views[ordinal].State.Collections[0].Replicas = []clusterapi.Replica{replica(0, 101, active), replica(0, 102, dead)}
			}
		}, lacks: []string{"shard c/0"}},
		{name: "it has not heard of a copy of its own", change: func(s *scene) {
			for ordinal := range 2 {
				s.Views[ordinal].State.Collections[0].Replicas = []clusterapi.Replica{replica(0, 101, active), replica(0, 102, active), replica(0, 103, active)}
			}
		}, lacks: []string{"shard c/0"}},
		{name: "it has a copy that the leader does not know", change: func(s *scene) {
			s.Views[2].State.Collections[0].Replicas = []clusterapi.Replica{replica(0, 101, active), replica(0, 102, active), replica(0, 103, active)}
		}, lacks: []string{"shard c/0"}, keeps: []string{"shard c/0"}},
		{name: "it takes its own copy for good, and the leader for dead", change: func(s *scene) {
			for ordinal := range 3 {
				s.Views[ordinal].State.Collections[0].Replicas = []clusterapi.Replica{replica(0, 101, active), replica(0, 103, dead)}
			}
			s.Views[2].State.Collections[0].Replicas = []clusterapi.Replica{replica(0, 101, active), replica(0, 103, active)}
		}, lacks: []string{"shard c/0"}},
		{name: "the leader takes its copy for better than it does", change: func(s *scene) {
			for ordinal := range 3 {
				s.Views[ordinal].State.Collections[0].Replicas = []clusterapi.Replica{replica(0, 101, active), replica(0, 103, active)}
			}
			s.Views[2].State.Collections[0].Replicas = []clusterapi.Replica{replica(0, 101, active), replica(0, 103, partial)}
		}, lacks: []string{"shard c/0"}, keeps: []string{"shard c/0"}},
		{name: "it holds the only copy of another shard", change: func(s *scene) {
			for ordinal := range 3 {
				s.Views[ordinal].State.Collections[0].Replicas = append(slices.Clone(s.Views[ordinal].State.Collections[0].Replicas), replica(1, 103, active))
			}
			s.Views[2].State.Collections[0].ReplicationFactor = 1
		}, lacks: []string{"the settings of collection c"}, keeps: []string{"shard c/1"}},
		{name: "the other copy of what it holds is not good in its own view", change: func(s *scene) {
			for ordinal := range 3 {
				s.Views[ordinal].State.Collections[0].Replicas = []clusterapi.Replica{replica(0, 102, active), replica(0, 103, active)}
			}
			s.Views[1].State.Collections[0].Replicas = []clusterapi.Replica{replica(0, 102, partial), replica(0, 103, active)}
			s.Views[2].State.Collections[0].ReplicationFactor = 1
		}, lacks: []string{"the settings of collection c"}, keeps: []string{"shard c/0"}},
		{name: "it asks for more acknowledgements than the leader", change: func(s *scene) {
			s.Views[2].State.Collections[0].WriteConsistencyFactor = 2
		}, lacks: []string{"the settings of collection c"}},
		{name: "it sees a transfer that is over", change: func(s *scene) {
			s.Views[2].State.Collections[0].Transfers = []clusterapi.Transfer{{Shard: 0, From: 101, To: 102}}
		}, lacks: []string{"shard c/0"}},
		{name: "it does not list a peer", change: func(s *scene) {
			s.Views[2].Cluster.Peers = slices.DeleteFunc(s.Views[2].Cluster.Peers, func(p clusterapi.Peer) bool { return p.ID == 102 })
		}, lacks: []string{"the list of peers"}},
		{name: "it has another collection of the same name, which the server would delete", change: func(s *scene) {
			for ordinal := range 3 {
				s.Views[ordinal].State.Collections[0].UUID = []string{"one", "one", "another"}[ordinal]
			}
		}, lacks: []string{"collection c"}, keeps: []string{"collection c"}},
		{name: "it does not answer", change: func(s *scene) { s.Views[2].State.Collections = nil; s.Silence(2) }},
		{name: "its consensus has stopped", change: func(s *scene) {
			s.Views[2].State.Collections = nil
			s.Views[2].Cluster.Consensus.Status = "stopped"
		}},
		{name: "it follows nobody", change: func(s *scene) { s.Views[2].State.Collections = nil; s.Views[2].Cluster.Raft.Leader = 0 }},
		{name: "it is in another term", change: func(s *scene) { s.Views[2].State.Collections = nil; s.Views[2].Cluster.Raft.Term = 2 }},
		{name: "the leader does not answer", change: func(s *scene) { s.Views[2].State.Collections = nil; s.Silence(0) }},
		{name: "the leader is behind, which the others must not become", change: func(s *scene) { s.Views[0].State.Collections = nil },
			lacks: []string{"collection c"}, keeps: []string{"collection c"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			s := wellScene(3)
			s.State() // fills the views
			for ordinal := range s.Views {
				collections := slices.Clone(s.Views[ordinal].State.Collections)
				collections[0].Replicas = slices.Clone(collections[0].Replicas)
				s.Views[ordinal].State.Collections = collections
			}
			c.change(s)
			l := &loop{pods: map[clusterapi.PeerID]string{101: "q-0", 102: "q-1", 103: "q-2"}}
			l.options.Peer = func(pod string) Peer {
				return states{state: s.Views[slices.IndexFunc(s.Views, func(v topology.View) bool { return v.Pod == pod })].State}
			}
			find := func(after time.Duration) []decide.LaggingPeer {
				list := l.findLagging(t.Context(), topology.Draw(now.Add(after), s.Views))
				return slices.DeleteFunc(slices.Clone(list), func(b decide.LaggingPeer) bool { return b.Peer.ID != 103 })
			}
			assert.Empty(t, find(0))
			assert.Empty(t, find(lastingDisagreement-time.Second), "it may still catch up")
			assert.Empty(t, find(lastingDisagreement), "one reading is not of one moment")
			list := find(lastingDisagreement + readAgain)
			if c.lacks == nil {
				assert.Empty(t, list)
				return
			}
			require.Len(t, list, 1)
			assert.Equal(t, c.lacks, list[0].Lacks)
			assert.Equal(t, c.keeps, list[0].Keeps)
			assert.Len(t, decide.LaggingNotes(list), min(len(c.keeps), 1))
			caughtUp := s.Views[2].State
			s.Views[2].State, s.Views[2].Cluster.Peers = s.Views[0].State, s.Views[0].Cluster.Peers
			assert.Empty(t, find(lastingDisagreement+2*readAgain))
			s.Views[2].State = caughtUp
			assert.Empty(t, find(lastingDisagreement+3*readAgain), "the time starts over")
		})
	}
}

// staged has a loop that reads the given collections from the peers 101, 102, … of a scene.
func staged(s *scene, collections ...[]clusterapi.CollectionState) *loop {
	s.State() // fills the views
	l := &loop{pods: map[clusterapi.PeerID]string{}}
	for i, list := range collections {
		s.Views[i].State.Collections = list
		l.pods[s.Views[i].Cluster.PeerID] = s.Views[i].Pod
	}
	l.options.Peer = func(pod string) Peer {
		return states{state: s.Views[slices.IndexFunc(s.Views, func(v topology.View) bool { return v.Pod == pod })].State}
	}
	return l
}

func collectionOn(name string, holders ...clusterapi.PeerID) clusterapi.CollectionState {
	c := clusterapi.CollectionState{Name: name, ReplicationFactor: 2, Shards: []clusterapi.ShardID{0}}
	for _, id := range holders {
		c.Replicas = append(c.Replicas, clusterapi.Replica{Peer: id, State: clusterapi.Active})
	}
	return c
}

// TestAVerdictCountsForOneLeader: a peer that lacks something of one leader may have something that the next leader
// lacks, and would lose that if it took over its state.
func TestAVerdictCountsForOneLeader(t *testing.T) {
	t.Parallel()
	s := wellScene(4)
	c, d, e := collectionOn("c", 101, 103), collectionOn("d", 101, 103), collectionOn("e", 101, 104)
	type list = []clusterapi.CollectionState
	l := staged(s, list{c, d, e}, list{c, e}, list{c, d}, list{c, d, e}) // 102 has missed d, and 103 has missed e
	find := func(after time.Duration) map[clusterapi.PeerID][]string {
		keeps := map[clusterapi.PeerID][]string{}
		for _, b := range l.findLagging(t.Context(), topology.Draw(now.Add(after), s.Views)) {
			keeps[b.Peer.ID] = b.Keeps
		}
		return keeps
	}
	find(0)
	find(lastingDisagreement)
	require.Equal(t, map[clusterapi.PeerID][]string{102: nil, 103: nil}, find(lastingDisagreement+readAgain))
	for i := range s.Views {
		s.Views[i].Cluster.Raft.Leader, s.Views[i].Cluster.Raft.Term = 102, 2
	}
	assert.Empty(t, find(lastingDisagreement+readAgain+time.Second), "nothing is known of this leader yet")
	assert.Equal(t, []string{"collection d", "shard d/0"}, find(lastingDisagreement + 2*readAgain + time.Second)[103])
}

// TestTheNoteNamesALeaderThatIsBehind: a person who took the followers for the faulty ones would have them delete the
// only copies of a collection.
func TestTheNoteNamesALeaderThatIsBehind(t *testing.T) {
	t.Parallel()
	type list = []clusterapi.CollectionState
	c, d := collectionOn("c", 102, 103), collectionOn("d", 103)
	notes := func(collections ...list) []decide.Note {
		s := wellScene(3)
		l := staged(s, collections...)
		var found []decide.LaggingPeer
		for _, after := range []time.Duration{0, lastingDisagreement, lastingDisagreement + readAgain} {
			found = l.findLagging(t.Context(), topology.Draw(now.Add(after), s.Views))
		}
		return decide.LaggingNotes(found)
	}
	got := notes(nil, list{c}, list{c})
	require.Len(t, got, 1)
	assert.Contains(t, got[0].Text, "the leader, peer 101 (q-0), differs from most peers in collection c: another peer must lead")

	got = notes(list{c}, list{c}, list{c, d})
	require.Len(t, got, 1)
	assert.Contains(t, got[0].Text, "peer 103 (q-2) has not had the leader's state of collection d", "most peers agree with the leader")

	assert.Empty(t, notes(list{collectionOn("e", 101)}, nil, nil), "the followers lose nothing, so tend corrects them")
}

// counts counts the requests to take over the leader's state, and says which leader the server follows.
type counts struct {
	Peer
	asked *[]clusterapi.PeerID
	id    clusterapi.PeerID
	raft  clusterapi.Raft
}

func (c counts) RecoverState(context.Context) error {
	*c.asked = append(*c.asked, c.id)
	return nil
}

func (c counts) Cluster(context.Context) (clusterapi.Cluster, error) {
	return clusterapi.Cluster{Enabled: true, PeerID: c.id, Raft: c.raft}, nil
}

// TestPeersThatRelyOnEachOtherDoNotBothTakeOverTheLeadersState: each has the other good copy of a shard, which the
// first one loses for a while.
func TestPeersThatRelyOnEachOtherDoNotBothTakeOverTheLeadersState(t *testing.T) {
	t.Parallel()
	for _, elected := range []uint64{0, 1} {
		w := newFixture(t, 1, qdranttest.Options{}) // for the StatefulSet
		s := wellScene(4)
		c, d := collectionOn("c", 102, 103), collectionOn("d", 101, 104)
		type list = []clusterapi.CollectionState
		reader := staged(s, list{c, d}, list{c}, list{c}, list{c, d}) // 102 and 103 have missed d
		var asked []clusterapi.PeerID
		options := w.options()
		options.Peer = func(pod string) Peer {
			i := slices.IndexFunc(s.Views, func(v topology.View) bool { return v.Pod == pod })
			raft := s.Views[i].Cluster.Raft
			raft.Term += elected
			return counts{reader.options.Peer(pod), &asked, s.Views[i].Cluster.PeerID, raft}
		}
		l, err := newLoop(options)
		require.NoError(t, err)
		l.pods, l.snapshot.StatefulSet = reader.pods, w.set
		look := func(after time.Duration) {
			p := topology.Draw(now.Add(after), s.Views)
			l.resync(t.Context(), p, l.findLagging(t.Context(), p))
		}
		look(0)
		look(lastingDisagreement)
		look(lastingDisagreement + readAgain)
		if elected > 0 {
			assert.Empty(t, asked, "another leader has been elected since")
			continue
		}
		assert.Equal(t, []clusterapi.PeerID{102}, asked)
		for after := time.Second; after <= readAgain; after += time.Second {
			look(lastingDisagreement + readAgain + after)
		}
		assert.Equal(t, []clusterapi.PeerID{102}, asked, "what the first one has is not known yet")
	}
}

// recovers is a server that catches up if it is asked to.
type recovers struct {
	Peer
	asked *atomic.Int32
	catch func()
}

func (r recovers) RecoverState(context.Context) error {
	r.asked.Add(1)
	r.catch()
	return nil
}

func TestAPeerThatStaysBehindTakesOverTheLeadersState(t *testing.T) {
	t.Parallel()
	stage := func(t *testing.T, catch func(release func())) (w *fixture, asked *atomic.Int32) {
		w = newFixture(t, 3, qdranttest.Options{NoHealing: true})
		w.cluster.Place("c", 0, 0, 1)
		release := w.cluster.Server(2).Freeze()
		w.cluster.Place("d", 0, 0, 1)
		asked = &atomic.Int32{}
		options := w.options()
		options.Interval = 5 * time.Second
		options.Settings.Strategy = plan.None
		options.Peer = func(pod string) Peer {
			if pod == "q-2" {
				return recovers{w.peer(pod), asked, func() { catch(release) }}
			}
			return w.peer(pod)
		}
		w.run(options)
		return w, asked
	}
	t.Run("once", func(t *testing.T) {
		t.Parallel()
		synctest.Test(t, func(t *testing.T) {
			w, asked := stage(t, func(release func()) { release() })
			time.Sleep(lastingDisagreement / 2)
			assert.Zero(t, asked.Load(), "it may still catch up")
			time.Sleep(lastingDisagreement + readAgain)
			assert.EqualValues(t, 1, asked.Load())
			assert.True(t, w.told("StateRecovered: peer 1003 (q-2) takes over the state of the cluster from the leader: for a minute it did not have the leader's state of collection d"))
			time.Sleep(10 * time.Minute)
			assert.EqualValues(t, 1, asked.Load())
			assert.Empty(t, w.clusterState().Doubts)
		})
	})
	t.Run("later each time if it does not help", func(t *testing.T) {
		t.Parallel()
		synctest.Test(t, func(t *testing.T) {
			w, asked := stage(t, func(func()) {})
			time.Sleep(lastingDisagreement + readAgain + 3*recoverFirst + 45*time.Second)
			assert.EqualValues(t, 3, asked.Load())
			w.edit(func() { w.set.Paused = true })
			time.Sleep(10 * time.Minute)
			assert.EqualValues(t, 3, asked.Load(), "not while paused")
		})
	})
}
