package decide

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"pgregory.net/rapid"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/propertytest"
)

// garble has the claim of an ordinal have a mark that is no peer.
func (s *scene) garble(ordinal int) {
	claim, _ := s.f.claim(ordinal)
	s.f.Claims = slices.DeleteFunc(s.f.Claims, func(c kube.Claim) bool { return c.Ordinal == ordinal })
	s.f.Unreadable = append(s.f.Unreadable, kube.Claim{Name: claim.Name, Ordinal: ordinal, Unreadable: "reading claim " + claim.Name + ": so it is"})
}

// loseVolume has the pod of an ordinal wait for what becomes of its peer.
func (s *scene) loseVolume(ordinal int) {
	s.Silence(ordinal)
	s.f.Pods[ordinal].Starting, s.f.Pods[ordinal].Ready = true, false
	s.f.Claims[ordinal].Verdict = protocol.StartDecision{Verdict: protocol.WaitLostVolume, Peer: clusterapi.PeerID(101 + ordinal), Why: "empty"}.Annotation()
}

func peers(ids ...clusterapi.PeerID) map[clusterapi.PeerID]bool {
	set := map[clusterapi.PeerID]bool{}
	for _, id := range ids {
		set[id] = true
	}
	return set
}

func TestGoals(t *testing.T) {
	t.Parallel()
	replace := Settings{Strategy: plan.Count, ReplaceLostVolumes: true}
	cases := []struct {
		name                  string
		change                func(s *scene)
		settings              Settings
		leaving, lost, target map[clusterapi.PeerID]bool
		strategy              plan.Strategy
		repair                bool
		notes                 []string
	}{
		{
			name: "all is well", target: peers(101, 102, 103), strategy: plan.Count, repair: true,
		},
		{
			name: "a peer above the replica count leaves", change: func(s *scene) { s.f.StatefulSet.Replicas = 2 },
			leaving: peers(103), target: peers(101, 102), strategy: plan.Count, repair: true,
		},
		{
			name: "nobody leaves at replicas: 0", change: func(s *scene) { s.f.StatefulSet.Replicas = 0 }, strategy: plan.None,
		},
		{
			name: "nobody leaves when the StatefulSet is gone", strategy: plan.None,
			change: func(s *scene) { s.f.StatefulSet = kube.StatefulSet{Gone: true} },
		},
		{
			name: "nobody leaves when the StatefulSet is being deleted", strategy: plan.None,
			change: func(s *scene) { s.f.StatefulSet.Replicas, s.f.StatefulSet.Deleting = 2, true },
		},
		{
			name: "nobody leaves when the namespace ends", strategy: plan.None,
			change: func(s *scene) { s.f.StatefulSet.Replicas, s.f.StatefulSet.NamespaceEnding = 2, true },
		},
		{
			name: "a rollout is no time to even things out", strategy: plan.None, repair: true, target: peers(101, 102, 103),
			change: func(s *scene) { s.f.StatefulSet.Updating = true },
		},
		{
			name: "a pod that is not Ready is no target, nor is it lost", strategy: plan.None, repair: true, target: peers(101, 102),
			change: func(s *scene) { s.f.Pods[2].Ready = false },
		},
		{
			name: "a peer that does not report its shards is no target", strategy: plan.Count, repair: true, target: peers(101, 102),
			change: func(s *scene) { s.Views[2].StateErr = errors.New("no such host") },
		},
		{
			name: "a pod that is being deleted is no target", strategy: plan.None, repair: true, target: peers(101, 102),
			change: func(s *scene) { s.f.Pods[2].Deleting = true },
		},
		{
			name: "a wanted peer that does not answer is waited for", strategy: plan.Count, repair: true, target: peers(101, 102),
			settings: replace, change: func(s *scene) { s.Silence(2) },
		},
		{
			name: "a lost volume waits unless told otherwise", strategy: plan.None, repair: true, target: peers(101, 103),
			change: func(s *scene) { s.loseVolume(1) },
			notes:  []string{"LostVolume: peer 102 (q-1) lost its volume, and its pod waits: restore the volume, or set recovery.replaceLostVolumes to let shepherd replace the peer"},
		},
		{
			name: "a lost volume is replaced", strategy: plan.None, repair: true, settings: replace, lost: peers(102), target: peers(101, 103),
			change: func(s *scene) { s.loseVolume(1) },
			notes:  []string{"LostVolume: peer 102 (q-1) lost its volume and is being replaced"},
		},
		{
			name: "not when it is about another peer", strategy: plan.None, repair: true, settings: replace, target: peers(101, 103),
			change: func(s *scene) {
				s.loseVolume(1)
				s.f.Claims[1].Verdict = protocol.StartDecision{Verdict: protocol.WaitLostVolume, Peer: 999, Why: "empty"}.Annotation()
			},
		},
		{
			name: "not when the pod waits for something else", strategy: plan.None, repair: true, settings: replace, target: peers(101, 103),
			change: func(s *scene) {
				s.loseVolume(1)
				s.f.Claims[1].Verdict = protocol.StartDecision{Verdict: protocol.WaitOldVolume, Peer: 102, Why: "the volume is an old copy"}.Annotation()
			},
			notes: []string{"PodWaits: pod q-1 waits: the volume is an old copy"},
		},
		{
			name: "not by the verdict of an earlier pod", strategy: plan.None, repair: true, settings: replace, target: peers(101, 103),
			change: func(s *scene) {
				s.loseVolume(1)
				s.f.Claims[1].VerdictPod, s.f.Pods[1].UID, s.f.Pods[1].Created = "earlier", "later", now
			},
		},
		{
			name: "by the verdict of this pod", strategy: plan.None, repair: true, settings: replace, lost: peers(102), target: peers(101, 103),
			change: func(s *scene) {
				s.loseVolume(1)
				s.f.Claims[1].VerdictPod, s.f.Pods[1].UID = "this", "this"
			},
			notes: []string{"LostVolume: peer 102 (q-1) lost its volume and is being replaced"},
		},
		{
			name: "pods that a person wants to go are drained while they run", strategy: plan.Count, repair: true, leaving: peers(103), target: peers(101, 102),
			change: func(s *scene) { s.f.Scale = protocol.ScaleRequest{From: 3, To: 2} },
			notes:  []string{"Scaling: scaling down from 3 to 2: the pods above are drained first, and run until then"},
		},
		{
			name: "not if a collection needs them", strategy: plan.Count, repair: true, target: peers(101, 102, 103),
			change: func(s *scene) { s.f.Scale, s.Factor = protocol.ScaleRequest{From: 3, To: 1}, 2 },
			notes: []string{"ScaleBlocked: not scaling down from 3 to 1: a collection has a replication factor of 2, which needs as many peers; " +
				"cancel it with shepherd scale --cancel, or lower the factor"},
		},
		{
			name: "nor if somebody else has changed the number of pods", strategy: plan.Count, repair: true, target: peers(101, 102, 103),
			change: func(s *scene) { s.f.Scale = protocol.ScaleRequest{From: 5, To: 2} },
		},
		{
			name: "a stop that a person forces", strategy: plan.None, repair: true, target: peers(101, 103),
			change: func(s *scene) { s.f.Pods[1].Deleting, s.f.Pods[1].StopNow = true, []string{"shards", "permit"} },
			notes:  []string{"StopForced: the stop of pod q-1 is not held for shards, permit: its annotation qdrant-shepherd.io/stop-now says so"},
		},
		{
			name: "not by a verdict that is out of date", strategy: plan.None, repair: true, settings: replace, target: peers(101, 103),
			change: func(s *scene) { s.loseVolume(1); s.f.Pods[1].Starting = false },
		},
		{
			name: "not when the peer answers", strategy: plan.None, repair: true, settings: replace, target: peers(101, 103),
			change: func(s *scene) { s.loseVolume(1); s.Views[1].Err = nil },
		},
		{
			name: "not the only copy", strategy: plan.None, repair: true, settings: replace, target: peers(101, 103),
			change: func(s *scene) { s.Hold("c", 102); s.loseVolume(1) },
			notes: []string{"LostVolume: peer 102 (q-1) lost its volume, and no other peer that answers has an Active copy of c/0: " +
				"restore the volume or those peers, or give the shards up with shepherd accept-loss c/0"},
		},
		{
			name: "not when the other copy does not answer", strategy: plan.None, repair: true, settings: replace, target: peers(103, 104, 105),
			change: func(s *scene) { *s = *wellScene(5); s.loseVolume(1); s.Silence(0); s.f.Pods[0].Ready = false },
			notes: []string{"LostVolume: peer 102 (q-1) lost its volume, and no other peer that answers has an Active copy of c/0: " +
				"restore the volume or those peers, or give the shards up with shepherd accept-loss c/0"},
		},
		{
			name: "the only copy, if it is given up", strategy: plan.None, repair: true, settings: replace, lost: peers(102), target: peers(101, 103),
			change: func(s *scene) {
				s.Hold("c", 102)
				s.loseVolume(1)
				s.f.GivenUp = map[plan.ShardName]bool{{Collection: "c"}: true}
			},
			notes: []string{"LostVolume: peer 102 (q-1) lost its volume and is being replaced"},
		},
		{
			name: "a lost volume of a peer that leaves", strategy: plan.Count, repair: true, settings: replace, leaving: peers(103), target: peers(101, 102),
			change: func(s *scene) { s.loseVolume(2); s.f.StatefulSet.Replicas = 2 },
		},
		{
			name: "a peer elsewhere is told of, and stays", strategy: plan.Count, repair: true, target: peers(101, 102, 103),
			change: func(s *scene) {
				for i := range s.Views {
					s.Views[i].Cluster.Peers = append(s.Views[i].Cluster.Peers, clusterapi.Peer{ID: 900, URI: "http://elsewhere:6335"})
				}
			},
			notes: []string{"PeerWithoutPod: peer 900 at http://elsewhere:6335 does not belong to a pod of the StatefulSet, does not answer and has 0 replicas"},
		},
		{
			name: "a claim that cannot be read stops nothing else", strategy: plan.Count, repair: true, leaving: peers(104), target: peers(101, 102, 103),
			change: func(s *scene) { *s = *wellScene(4); s.f.StatefulSet.Replicas = 3; s.garble(1) },
			notes: []string{"Unreadable: reading claim qdrant-storage-q-1: so it is; correct the annotation: nothing is done that depends on it, " +
				"and shepherd status shows the peer of each pod"},
		},
		{
			name: "a peer whose claim cannot be read is not replaced", strategy: plan.None, repair: true, settings: replace, target: peers(101, 103),
			change: func(s *scene) { s.loseVolume(1); s.garble(1) },
			notes: []string{"Unreadable: reading claim qdrant-storage-q-1: so it is; correct the annotation: nothing is done that depends on it, " +
				"and shepherd status shows the peer of each pod"},
		},
		{
			name: "a zone that is unknown stops balancing, and no copy that is missing", strategy: plan.None, repair: true, target: peers(101, 102, 103),
			change: func(s *scene) { s.f.Pods[1].ZoneUnknown = "reading the zone of node n1: so it is" },
			notes:  []string{"Unreadable: reading the zone of node n1: so it is; nothing is balanced until the zone of pod q-1 is known"},
		},
		{
			name: "without the state ConfigMap no loss is accepted, and nobody knows who is being drained", strategy: plan.None, repair: true, target: peers(101, 102, 103),
			change: func(s *scene) { s.f.NoState = "reading configmap q: so it is" },
			notes:  []string{"Unreadable: reading configmap q: so it is; no loss counts as accepted, and nothing is balanced"},
		},
		{
			name: "lines that are no shard", strategy: plan.Count, repair: true, target: peers(101, 102, 103),
			change: func(s *scene) { s.f.Unread = []string{"c"} },
			notes:  []string{"AcceptLossUnread: acceptLoss has lines that are not of the form COLLECTION/SHARD: c"},
		},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			s := wellScene(3)
			if c.change != nil {
				c.change(s)
			}
			if c.settings.Strategy == "" {
				c.settings.Strategy = plan.Count
			}
			w, _, notes := Goals(s.f, s.State(), s.h, c.settings)
			assert.Equal(t, orEmpty(c.leaving), w.Leaving, "leaving")
			assert.Equal(t, orEmpty(c.lost), w.Lost, "lost")
			assert.Equal(t, orEmpty(c.target), w.Targets, "targets")
			assert.Equal(t, c.strategy, w.Strategy)
			assert.Equal(t, c.repair, w.Repair)
			var told []string
			for _, note := range notes {
				told = append(told, note.Reason+": "+note.Text)
			}
			assert.Equal(t, c.notes, told)
		})
	}
}

func orEmpty(set map[clusterapi.PeerID]bool) map[clusterapi.PeerID]bool {
	if set == nil {
		return map[clusterapi.PeerID]bool{}
	}
	return set
}

func TestZones(t *testing.T) {
	t.Parallel()
	s := wellScene(3)
	s.f.Pods[0].Zone, s.f.Pods[2].Zone = "a", "b"
	w, _, _ := Goals(s.f, s.State(), s.h, Settings{})
	assert.Equal(t, map[clusterapi.PeerID]string{101: "a", 103: "b"}, w.Zones)
}

func TestTasks(t *testing.T) {
	t.Parallel()
	cases := []struct {
		name   string
		change func(s *scene)
		want   []string
	}{
		{name: "none while all is well"},
		{
			name: "a live peer's claim is marked", change: func(s *scene) { s.f.Claims[1].Peer = 0 },
			want: []string{"marking claim qdrant-storage-q-1 as belonging to peer 102"},
		},
		{
			name:   "the first marks are made together",
			change: func(s *scene) { s.f.Claims[0].Peer, s.f.Claims[1].Peer, s.f.Claims[2].Peer = 0, 0, 0 },
			want: []string{
				"marking claim qdrant-storage-q-0 as belonging to peer 101", "marking claim qdrant-storage-q-1 as belonging to peer 102", "marking claim qdrant-storage-q-2 as belonging to peer 103",
			},
		},
		{name: "none while a peer is away, whose pod would start unmarked", change: func(s *scene) {
			s.f.Claims[0].Peer, s.f.Claims[1].Peer, s.f.Claims[2].Peer = 0, 0, 0
			s.Silence(2)
		}},
		{name: "none while a pod is about to restart", change: func(s *scene) { s.f.Claims[1].Peer = 0; s.f.Pods[2].Deleting = true }},
		{name: "none while a pod starts", change: func(s *scene) { s.f.Claims[1].Peer = 0; s.f.Pods[2].Starting = true }},
		{name: "none while a pod is missing", change: func(s *scene) { s.f.Claims[1].Peer = 0; s.f.StatefulSet.Replicas = 4 }},
		{name: "none while a claim is missing", change: func(s *scene) { s.f.Claims[1].Peer = 0; s.f.Claims = s.f.Claims[:2] }},
		{name: "none while a peer that leaves is away", change: func(s *scene) { s.f.Claims[1].Peer = 0; s.f.StatefulSet.Replicas = 2; s.Silence(2) }},
		{
			name: "a new mark for a known claim waits for nobody", change: func(s *scene) { s.f.Claims[0].Peer = protocol.Founding; s.Silence(2) },
			want: []string{"marking claim qdrant-storage-q-0 as belonging to peer 101"},
		},
		{
			name: "so is one that a founder has marked", change: func(s *scene) { s.f.Claims[0].Peer = protocol.Founding },
			want: []string{"marking claim qdrant-storage-q-0 as belonging to peer 101"},
		},
		{
			name: "and one with a mark that nobody knows", change: func(s *scene) { s.f.Claims[1].Peer = 555 },
			want: []string{"marking claim qdrant-storage-q-1 as belonging to peer 102"},
		},
		{name: "not one with the mark of another member", change: func(s *scene) { s.f.Claims[1].Peer = 103 }},
		{name: "not of a peer that does not answer", change: func(s *scene) { s.f.Claims[1].Peer = 0; s.Silence(1) }},
		{name: "nothing without a quorum", change: func(s *scene) { s.f.Claims[0].Peer = 0; s.Silence(1); s.Silence(2) }},
		{
			name: "a drained peer's claim", change: func(s *scene) { s.f.StatefulSet.Replicas = 2; s.Remove(103) },
			want: []string{"marking claim qdrant-storage-q-2 as drained: peer 103 has left the cluster"},
		},
		{
			name: "also when its pod is gone", change: func(s *scene) {
				s.f.StatefulSet.Replicas = 2
				s.Remove(103)
				s.Silence(2)
				s.f.Pods = s.f.Pods[:2]
			},
			want: []string{"marking claim qdrant-storage-q-2 as drained: peer 103 has left the cluster"},
		},
		{name: "not before it is removed", change: func(s *scene) { s.f.StatefulSet.Replicas = 2 }},
		{
			name: "not while one peer still lists it",
			change: func(s *scene) {
				s.f.StatefulSet.Replicas = 2
				kept := slices.Clone(s.Views[1].Cluster.Peers)
				s.Remove(103)
				s.Views[1].Cluster.Peers = kept
			},
		},
		{name: "not twice", change: func(s *scene) { s.f.StatefulSet.Replicas = 2; s.Remove(103); s.f.Claims[2].Drained = 103 }},
		{name: "not while a replica is said to be on it", change: func(s *scene) { s.f.StatefulSet.Replicas = 2; s.Remove(103); s.Hold("c", 101, 103) }},
		{name: "not while the only other copy is dead", change: func(s *scene) {
			s.f.StatefulSet.Replicas = 2
			s.Remove(103)
			s.Hold("d", 102)
			s.Replicas["d"][0].State = clusterapi.Dead
		}},
		{name: "nor while it is on a peer that does not answer", change: func(s *scene) {
			*s = *wellScene(4)
			s.f.StatefulSet.Replicas = 3
			s.Remove(104)
			s.Hold("c", 101)
			s.Silence(0)
		}},
		{name: "nor while one view calls it something else", change: func(s *scene) {
			s.f.StatefulSet.Replicas = 2
			s.Remove(103)
			s.Hold("c", 101)
			s.State() // fills the views
			s.Views[1].State.Collections[0].Replicas = []clusterapi.Replica{{Peer: 101, State: clusterapi.Partial}}
		}},
		{name: "nor while one view does not know it", change: func(s *scene) {
			s.f.StatefulSet.Replicas = 2
			s.Remove(103)
			s.Hold("c", 101)
			s.State()
			s.Views[1].State.Collections = nil
		}},
		{name: "nor while a shard was given up", change: func(s *scene) {
			s.f.StatefulSet.Replicas = 2
			s.Remove(103)
			s.Hold("d", 102)
			s.Replicas["d"][0].State = clusterapi.Dead
			s.f.GivenUp = map[plan.ShardName]bool{{Collection: "d"}: true}
		}},
		{
			name: "a pod whose peer was removed starts anew", change: func(s *scene) { s.Remove(103) },
			want: []string{"deleting pod q-2 so that a new pod decides how to start: peer 103 was removed from the cluster"},
		},
		{name: "not without the mark", change: func(s *scene) { s.Remove(103); s.f.Claims[2].Peer = 0 }},
		{
			name: "also when it was not told, and goes on", change: func(s *scene) { s.RemoveUnnoticed(103) },
			want: []string{"deleting pod q-2 so that a new pod decides how to start: peer 103 was removed from the cluster"},
		},
		{name: "not one that is on another claim", change: func(s *scene) { s.RemoveUnnoticed(103); s.f.Claims[2].Peer = 102 }},
		{name: "not while one peer still lists it", change: func(s *scene) {
			kept := slices.Clone(s.Views[1].Cluster.Peers)
			s.RemoveUnnoticed(103)
			s.Views[1].Cluster.Peers = kept
		}},
		{
			name: "a claim of a peer that leaves and was not told of its removal", change: func(s *scene) { s.f.StatefulSet.Replicas = 2; s.RemoveUnnoticed(103) },
			want: []string{"marking claim qdrant-storage-q-2 as drained: peer 103 has left the cluster"},
		},
		{name: "not when it is on its way out", change: func(s *scene) { s.Remove(103); s.f.Pods[2].Deleting = true }},
		{name: "not of a claim that cannot be read", change: func(s *scene) { s.f.StatefulSet.Replicas = 2; s.Remove(103); s.garble(2) }},
		{
			name: "one that cannot be read keeps no other from it", change: func(s *scene) { s.f.StatefulSet.Replicas = 2; s.Remove(103); s.garble(0) },
			want: []string{"marking claim qdrant-storage-q-2 as drained: peer 103 has left the cluster"},
		},
		{name: "no first mark, because they are made together", change: func(s *scene) { s.f.Claims[1].Peer = 0; s.garble(2) }},
		{name: "no pod is deleted whose claim its next start could not read", change: func(s *scene) {
			s.Silence(2)
			s.f.Pods[2].Crashing, s.f.Pods[2].Restarts = true, 3
			s.garble(2)
		}},
		{
			name: "one pod at a time", change: func(s *scene) { *s = *wellScene(5); s.Remove(104); s.Remove(105) },
			want: []string{"deleting pod q-3 so that a new pod decides how to start: peer 104 was removed from the cluster"},
		},
		{
			name:   "a pod that crash-loops starts anew",
			change: func(s *scene) { s.Silence(2); s.f.Pods[2].Crashing, s.f.Pods[2].Restarts = true, 3 },
			want:   []string{"deleting pod q-2 so that a new pod decides how to start: its server has ended 3 times"},
		},
		{
			name: "not after its first failures", change: func(s *scene) { s.Silence(2); s.f.Pods[2].Crashing, s.f.Pods[2].Restarts = true, 2 },
		},
		{
			name: "nor soon again",
			change: func(s *scene) {
				s.Silence(2)
				s.f.Pods[2].Crashing, s.f.Pods[2].Restarts, s.f.Pods[2].Created = true, 9, now.Add(-time.Minute)
			},
		},
		{
			name: "an accepted loss that is settled", change: func(s *scene) {
				s.f.GivenUp = map[plan.ShardName]bool{{Collection: "c"}: true, {Collection: "gone"}: true}
			},
			want: []string{"removing shards from the accepted losses, because they are whole or gone: [c/0 gone/0]"},
		},
		{
			name: "not one that still counts",
			change: func(s *scene) {
				s.Hold("c", 103)
				s.Silence(2)
				s.f.GivenUp = map[plan.ShardName]bool{{Collection: "c"}: true}
			},
		},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			s := wellScene(3)
			if c.change != nil {
				c.change(s)
			}
			_, tasks, _ := Goals(s.f, s.State(), s.h, Settings{})
			var texts []string
			for _, task := range tasks {
				texts = append(texts, task.String())
			}
			assert.Equal(t, c.want, texts)
		})
	}
}

// TestAClaimIsMarkedAsDrainedOnlyIfEveryShardIsWhole draws what each peer says of each replica.
func TestAClaimIsMarkedAsDrainedOnlyIfEveryShardIsWhole(t *testing.T) {
	t.Parallel()
	states := []clusterapi.ReplicaState{clusterapi.Active, clusterapi.Active, clusterapi.Dead, clusterapi.Partial, clusterapi.Recovery}
	marked, kept := 0, 0
	check := func(t *rapid.T) {
		s := wellScene(4)
		s.f.StatefulSet.Replicas = 3
		s.Remove(104)
		s.State() // fills the views
		shards := rapid.IntRange(1, 3).Draw(t, "shards")
		calm := rapid.Bool().Draw(t, "calm") // otherwise hardly any cluster is whole
		holders := make([][]clusterapi.PeerID, shards)
		for shard := range holders {
			holders[shard] = rapid.SliceOfNDistinct(rapid.SampledFrom([]clusterapi.PeerID{101, 102, 103}), btoi(calm), 2, rapid.ID).Draw(t, "holders")
		}
		silent := rapid.SampledFrom([]int{-1, -1, 0, 1, 2}).Draw(t, "silent")
		for ordinal := range 3 {
			state := &s.Views[ordinal].State.Collections[0]
			state.Shards, state.Replicas = nil, nil
			for shard, peers := range holders {
				state.Shards = append(state.Shards, clusterapi.ShardID(shard))
				for _, peer := range peers {
					replica := clusterapi.Replica{Shard: clusterapi.ShardID(shard), Peer: peer, State: clusterapi.Active}
					if !calm {
						replica.State = rapid.SampledFrom(states).Draw(t, "state")
					}
					if calm || rapid.IntRange(0, 19).Draw(t, "unknown") > 0 {
						state.Replicas = append(state.Replicas, replica)
					}
				}
			}
		}
		if silent >= 0 {
			s.Silence(silent)
		}
		// whole says the same without a picture: all views that there are call one copy Active, on a peer of theirs.
		whole := true
		for shard, peers := range holders {
			whole = whole && slices.ContainsFunc(peers, func(peer clusterapi.PeerID) bool {
				for ordinal := range 3 {
					if ordinal == silent {
						continue
					}
					if !slices.Contains(s.Views[ordinal].State.Collections[0].Replicas, clusterapi.Replica{Shard: clusterapi.ShardID(shard), Peer: peer, State: clusterapi.Active}) {
						return false
					}
				}
				return int(peer)-101 != silent
			})
		}
		got := len(drained(s.f, s.State())) == 1
		assert.Equal(t, whole, got)
		if got {
			marked++
		} else {
			kept++
		}
	}
	propertytest.Fixed(t, 40, check)
	assert.Positive(t, marked)
	assert.Positive(t, kept)
	rapid.Check(t, check)
}

func TestAForcedRemovalMarksNothing(t *testing.T) {
	t.Parallel()
	s := wellScene(3)
	s.f.StatefulSet.Replicas = 2
	s.Remove(103)
	s.Hold("c") // its last copy went with the peer
	s.f.GivenUp = map[plan.ShardName]bool{{Collection: "c"}: true}
	p := s.State()
	assert.Empty(t, tasks(s.f, p, Settings{}), "neither a drained claim nor a settled loss")
	guard := Guarding(s.f, p, s.h, Settings{})
	assert.False(t, guard.Whole)
	assert.Contains(t, guard.Reason, "shards are not whole: shard c/0 has no replica on any peer")
	o := Next(s.f, p, s.h, Settings{Strategy: plan.Count})
	assert.Contains(t, o.Notes, Note{Reason: Blocked, Subject: "0 no-source", Text: "shard c/0 has 0 of 2 copies, and none is Active on a peer that answers", Warning: true, Count: 1})
}

func TestGuarding(t *testing.T) {
	t.Parallel()
	s := wellScene(3)
	assert.Equal(t, protocol.Guard{MinReplicas: 2, Whole: true, Reason: "collection c has a replication factor of 2, which needs as many peers", Drainable: 2}, Guarding(s.f, s.State(), s.h, Settings{}))
	s = wellScene(3)
	s.Factor = 1
	assert.Equal(t, protocol.Guard{MinReplicas: 1, Whole: true, Reason: "one peer is enough for all collections", Drainable: 2}, Guarding(s.f, s.State(), s.h, Settings{}))
	s = wellScene(3)
	s.Silence(1)
	assert.Equal(t, protocol.Guard{MinReplicas: 2, Whole: false, Reason: "shards are not whole: shard c/0 has a replica on peer 102 (q-1), which does not answer", Drainable: 3}, Guarding(s.f, s.State(), s.h, Settings{}))
	s = wellScene(3)
	s.Silence(1)
	s.Silence(2)
	guard := Guarding(s.f, s.State(), s.h, Settings{})
	assert.False(t, guard.Whole)
	assert.Contains(t, guard.Reason, "the cluster cannot decide: ")
	s = wellScene(3)
	s.garble(1)
	unknown := protocol.Guard{MinReplicas: 2, Whole: false, Reason: "it is unknown which peer a claim belongs to: reading claim qdrant-storage-q-1: so it is", Drainable: 0}
	assert.Equal(t, unknown, Guarding(s.f, s.State(), s.h, Settings{}))
	s.f.StatefulSet.Replicas = 1
	assert.Equal(t, unknown, Guarding(s.f, s.State(), s.h, Settings{}), "its pod leaves")
	s.f.Pods = s.f.Pods[:1]
	assert.True(t, Guarding(s.f, s.State(), s.h, Settings{}).Whole, "no pod has it")
	data := map[string]string{protocol.KeyMinReplicas: "2", protocol.KeyDrainable: "2"}
	ClosedGuard(protocol.Guard{}, errors.New("so it is")).Write(data)
	assert.Equal(t, map[string]string{protocol.KeyMinReplicas: "2", protocol.KeyWhole: "false", protocol.KeyReason: "shepherd cannot read the release: so it is"}, data)
}

func btoi(b bool) int {
	if b {
		return 1
	}
	return 0
}

// The space of a volume counts for the peer that the claim names.
func TestRoom(t *testing.T) {
	t.Parallel()
	s := wellScene(3)
	s.f.Claims[0].Free, s.f.Claims[0].Size = 10, 100
	s.f.Claims[1].Free, s.f.Claims[1].Size, s.f.Claims[1].Peer = 20, 100, 999
	w, _, _ := Goals(s.f, s.State(), s.h, Settings{})
	assert.Equal(t, map[clusterapi.PeerID]plan.Room{101: {Known: true, Free: 10, Size: 100}}, w.Room)
}

// TestWhatHasArrivedIsNoRoom: a pod measures the free space once a minute, and shards arrive in between.
func TestWhatHasArrivedIsNoRoom(t *testing.T) {
	t.Parallel()
	const gib = 1 << 30
	s := wellScene(3)
	s.Factor, s.f.StatefulSet.Replicas = 1, 2
	p := s.State()
	c := topology.Collection{Name: "c", ReplicationFactor: 1}
	for id := range clusterapi.ShardID(6) {
		c.Shards = append(c.Shards, topology.Shard{ID: id, Agreed: true, Replicas: []topology.Replica{{Peer: 103, State: clusterapi.Active, Bytes: 4 * gib}}})
	}
	p.Collections = []topology.Collection{c}
	for i, free := range []int64{12 * gib, 1 * gib, 50 * gib} {
		s.f.Claims[i].Free, s.f.Claims[i].Size = free, 100*gib
	}
	v := spaceHistory{}
	// move carries out all moves that there is room for, one after another.
	move := func() (moved int) {
		for {
			s.h.Arrived = v.arrived(s.f, p)
			now := Next(s.f, p, s.h, Settings{Strategy: plan.Count, Limit: 1}).Plan.Now()
			if len(now) == 0 {
				return moved
			}
			p.Find("c", now[0].Shard.Shard).Replicas[0].Peer = now[0].To
			moved++
		}
	}
	assert.Equal(t, 2, move(), "of 4 GiB to a volume with 12 GiB")
	assert.Equal(t, plan.Room{Known: true, Free: 50 * gib, Size: 100 * gib, Freed: 8 * gib}, room(s.f, p, s.h)[103], "what has left is no room yet")
	s.f.Claims[0].Free = 4 * gib
	assert.Zero(t, move())
	s.f.Claims[0].Free = 10 * gib // the volume has grown
	assert.Equal(t, 2, move(), "what was there before the measurement is not counted again")
}

// TestAVerdictOfAnotherVersion: the init container of a newer version waits for a reason that this tend does not know.
func TestAVerdictOfAnotherVersion(t *testing.T) {
	t.Parallel()
	for _, verdict := range []string{"wait-new-reason peer=102: no space is left", "wait-new-reason: no space is left", "hold", "", "wait-lost-volume peer=x: ?"} {
		s := wellScene(3)
		s.loseVolume(1)
		s.f.Claims[1].Verdict = verdict
		w, tasks, _ := Goals(s.f, s.State(), s.h, Settings{Strategy: plan.Count, ReplaceLostVolumes: true})
		assert.Empty(t, w.Lost, verdict)
		assert.Empty(t, tasks, verdict)
		o := Next(s.f, s.State(), s.h, Settings{Strategy: plan.Count, ReplaceLostVolumes: true})
		for _, m := range o.Plan.Moves {
			assert.NotEqual(t, clusterapi.PeerID(102), m.From, verdict)
		}
	}
}
