package decide

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// difference is how a peer's view differs from the leader's.
type difference struct {
	// Lacks are subjects of which the peer has not the leader's state; taking it over costs nothing.
	Lacks []string
	// Extra are subjects of which the peer would lose something.
	Extra []string
}

// replicaKey is a replica in a collection.
type replicaKey struct {
	shard clusterapi.ShardID
	peer  clusterapi.PeerID
}

// StateDiff is what is kept of a peer's state when it has been compared.
type StateDiff struct {
	difference
	// own are the states of the peer's own replicas.
	own map[plan.ShardName]clusterapi.ReplicaState
}

// CompareStates compares the state of a peer with the leader's.
func CompareStates(leader, peer topology.Member, theirs, own map[string]clusterapi.CollectionState) StateDiff {
	r := StateDiff{own: map[plan.ShardName]clusterapi.ReplicaState{}}
	if peersOf(leader) != peersOf(peer) {
		r.Lacks = append(r.Lacks, "the list of peers")
	}
	for _, name := range slices.Sorted(maps.Keys(theirs)) {
		switch state, known := own[name]; {
		case !known:
			r.Lacks = append(r.Lacks, "collection "+name)
		case state.UUID != theirs[name].UUID:
			// Another collection of the same name. The server would delete it and create the leader's.
			r.Extra = append(r.Extra, "collection "+name)
		default:
			r.compareCollection(peer.ID, theirs[name], state)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(own)) {
		if _, known := theirs[name]; !known {
			r.Extra = append(r.Extra, "collection "+name)
		}
		for key, state := range replicasOf(own[name]) {
			if key.peer == peer.ID {
				r.own[plan.ShardName{Collection: name, Shard: key.shard}] = state
			}
		}
	}
	return r
}

func (d *difference) compareCollection(self clusterapi.PeerID, theirs, own clusterapi.CollectionState) {
	// A new peer that replays the creation of a collection fills in its own defaults for both.
	if theirs.ReplicationFactor != own.ReplicationFactor || theirs.WriteConsistencyFactor != own.WriteConsistencyFactor {
		d.Lacks = append(d.Lacks, "the settings of collection "+own.Name)
	}
	ours := replicasOf(own)
	lacks, more := map[clusterapi.ShardID]bool{}, map[clusterapi.ShardID]bool{}
	for key, state := range replicasOf(theirs) {
		was, known := ours[key]
		switch {
		case known && was == state:
		case known && key.peer == self && state != clusterapi.Dead:
			// The leader takes the copy for better than the peer itself does.
			more[key.shard] = true
		default:
			lacks[key.shard] = true
		}
		delete(ours, key)
	}
	for key := range ours {
		if key.peer == self {
			more[key.shard] = true
		} else {
			lacks[key.shard] = true
		}
	}
	for _, t := range append(onlyIn(theirs.Transfers, own.Transfers), onlyIn(own.Transfers, theirs.Transfers)...) {
		lacks[t.Shard] = true
	}
	for _, shard := range exemptShards(theirs, own) {
		delete(lacks, shard)
	}
	for _, shard := range slices.Sorted(maps.Keys(lacks)) {
		d.Lacks = append(d.Lacks, "shard "+plan.ShardName{Collection: own.Name, Shard: shard}.String())
	}
	for _, shard := range slices.Sorted(maps.Keys(more)) {
		d.Extra = append(d.Extra, "shard "+plan.ShardName{Collection: own.Name, Shard: shard}.String())
	}
}

// exemptShards returns the shards for which a peer must not take over the leader's state, because that would end or spread
// a suspension. A peer that reads from an outdated twin takes it all the same, and its start script suspends the replica again.
func exemptShards(theirs, own clusterapi.CollectionState) []clusterapi.ShardID {
	shards := suspendedShards(own, theirs)
	ours := replicasOf(own)
	for key, state := range replicasOf(theirs) {
		if ours[key] == clusterapi.Active && state != clusterapi.Active {
			shards = slices.DeleteFunc(shards, func(shard clusterapi.ShardID) bool { return shard == key.shard })
		}
	}
	return append(shards, suspendedShards(theirs, own)...)
}

// suspendedShards returns the shards on which two views differ on purpose: one has suspended its replica, and the other
// counts it as Active.
func suspendedShards(view, other clusterapi.CollectionState) (shards []clusterapi.ShardID) {
	states := replicasOf(other)
	for _, r := range view.Replicas {
		if r.Suspended() && states[replicaKey{r.Shard, r.Peer}] == clusterapi.Active {
			shards = append(shards, r.Shard)
		}
	}
	return shards
}

func peersOf(m topology.Member) string {
	list := slices.Clone(m.Peers)
	slices.SortFunc(list, func(a, b clusterapi.Peer) int { return cmp.Compare(a.ID, b.ID) })
	return fmt.Sprint(list)
}

// CollectionsOf returns the collections of a state by name.
func CollectionsOf(s clusterapi.State) map[string]clusterapi.CollectionState {
	byName := map[string]clusterapi.CollectionState{}
	for _, c := range s.Collections {
		byName[c.Name] = c
	}
	return byName
}

func replicasOf(c clusterapi.CollectionState) map[replicaKey]clusterapi.ReplicaState {
	states := map[replicaKey]clusterapi.ReplicaState{}
	for _, r := range c.Replicas {
		if !r.Dummy { // it has no data, whatever its state
			states[replicaKey{r.Shard, r.Peer}] = r.State
		}
	}
	return states
}

// onlyIn returns the transfers of one view that another one lacks.
func onlyIn(view, other []clusterapi.Transfer) []clusterapi.Transfer {
	return slices.DeleteFunc(slices.Clone(view), func(t clusterapi.Transfer) bool {
		return slices.ContainsFunc(other, func(o clusterapi.Transfer) bool { return o.Shard == t.Shard && o.From == t.From && o.To == t.To })
	})
}

// OnlyOn returns the shards that the peer holds and that no other peer is known to have: neither the leader nor that
// other peer itself calls another copy Active. The states do not show all that a collection is, so a peer may lose a
// collection of the same name that only it has.
func OnlyOn(p topology.ClusterState, leader map[string]clusterapi.CollectionState, reports map[clusterapi.PeerID]StateDiff, id clusterapi.PeerID) []string {
	var names []string
	for shard := range reports[id].own {
		elsewhere := false
		for key, state := range replicasOf(leader[shard.Collection]) {
			other := key.shard == shard.Shard && key.peer != id
			active := state == clusterapi.Active && reports[key.peer].own[shard] == clusterapi.Active
			if other && active && p.Live(key.peer) {
				elsewhere = true
			}
		}
		if !elsewhere {
			names = append(names, "shard "+shard.String())
		}
	}
	slices.Sort(names)
	return names
}

// LaggingPeer is a peer that has been behind the leader for a long time.
type LaggingPeer struct {
	Peer topology.Member
	// Lacks is what it has lacked for so long; Keeps is what it would lose.
	Lacks, Keeps []string
	// Leader is the peer that it was compared with.
	Leader topology.Member
}

// Leader returns the live peer that takes itself for the leader, in the highest term.
func Leader(p topology.ClusterState) (leader topology.Member, found bool) {
	for _, m := range p.Members {
		leads := p.Live(m.ID) && m.Reported && m.Raft.Leader == m.ID
		if leads && (!found || m.Raft.Term > leader.Raft.Term) {
			leader, found = m, true
		}
	}
	return leader, found
}

// leaderLacks returns the subjects in which most peers differ from the leader, and which they would lose by taking over
// its state. Raft elects a leader by its log alone, so a peer that has lost a collection from its volume can win.
func leaderLacks(list []LaggingPeer) []string {
	var subjects []string
	peers := map[string]int{}
	for _, b := range list {
		for _, subject := range slices.Compact(slices.Sorted(slices.Values(b.Keeps))) {
			if !slices.Contains(b.Lacks, subject) {
				continue
			}
			peers[subject]++
			if peers[subject] == len(b.Leader.Peers)/2+1 {
				subjects = append(subjects, subject)
			}
		}
	}
	slices.Sort(subjects)
	return subjects
}

// LaggingNotes reports the peers that an operator has to look at.
func LaggingNotes(list []LaggingPeer) []Note {
	if subjects := leaderLacks(list); len(subjects) > 0 {
		leader := list[0].Leader
		return []Note{{Reason: PeerBehind, Subject: "the leader " + leader.String(), Text: fmt.Sprintf("the leader, %s, differs from most peers in %s: "+
			"another peer must lead before it can be corrected; see docs/alerts/QdrantPeersDisagree.md", leader, FirstNames(subjects, MostNames)), Warning: true}}
	}
	var notes []Note
	for _, b := range list {
		if len(b.Keeps) > 0 {
			notes = append(notes, Note{Reason: PeerBehind, Subject: b.Peer.String(), Text: fmt.Sprintf("%s has not had the leader's state of %s for a minute, and would lose %s if it took that state over: "+
				"either of the two may be at fault; see docs/alerts/QdrantPeersDisagree.md", b.Peer, FirstNames(b.Lacks, MostNames), FirstNames(b.Keeps, MostNames)), Warning: true})
		}
	}
	return notes
}
