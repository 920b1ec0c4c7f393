package tend

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// A peer that has missed a change and does not catch up stays behind for good: the consensus sends a change once, and
// a peer that could not apply it goes on. The server has a call for that: the peer takes over the leader's state. It
// also deletes each collection, shard and replica of the peer that the leader does not know, so a peer with anything
// of its own that the leader or another peer does not have is left to an operator.

const (
	// lastingDisagreement is how long peers must disagree on the same thing before their states are read and compared. The
	// consensus catches up within seconds, and after a restart of a peer within the time that its collections take to
	// load, before which it does not answer.
	lastingDisagreement = time.Minute
	// readAgain is the time between two readings of all states. What a peer lacks must be the same in two of them,
	// because the states of one reading are not of one moment. A reading takes at most readFor.
	readAgain = 30 * time.Second
	readFor   = 20 * time.Second
	// recoverFirst and recoverMost are the waits between two attempts at one peer. What an attempt brings shows at
	// once, so a second one seldom helps.
	recoverFirst = 2 * time.Minute
	recoverMost  = time.Hour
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
	if theirs.ReplicationFactor != own.ReplicationFactor {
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
	for _, shard := range slices.Sorted(maps.Keys(lacks)) {
		d.Lacks = append(d.Lacks, "shard "+plan.ShardName{Collection: own.Name, Shard: shard}.String())
	}
	for _, shard := range slices.Sorted(maps.Keys(more)) {
		d.Extra = append(d.Extra, "shard "+plan.ShardName{Collection: own.Name, Shard: shard}.String())
	}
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
			elsewhere = elsewhere || key.shard == shard.Shard && key.peer != id && state == clusterapi.Active &&
				p.Live(key.peer) && reports[key.peer].own[shard] == clusterapi.Active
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

// lagDetector is what is known of lasting disagreements.
type lagDetector struct {
	// disagreements are the present doubts, and since when there are.
	disagreements map[topology.Doubt]time.Time
	// leader and term are those of the readings: what a peer lacks of one leader says nothing about the next one.
	leader clusterapi.PeerID
	term   uint64
	// read is when all states were last read; lacked is what each peer lacked then, and lagging is what came of it.
	read    time.Time
	lacked  map[clusterapi.PeerID][]string
	lagging []LaggingPeer
}

// findLagging returns the peers that have been behind the leader for a long time. It is called at every observation, and
// reads the states of the peers only while they have disagreed for long.
func (l *loop) findLagging(ctx context.Context, p topology.ClusterState) []LaggingPeer {
	lasting := false
	doubts := map[topology.Doubt]time.Time{}
	for _, doubt := range p.Doubts {
		since, known := l.lag.disagreements[doubt]
		if !known {
			since = p.At
		}
		doubts[doubt] = since
		lasting = lasting || p.At.Sub(since) >= lastingDisagreement
	}
	leader, found := Leader(p)
	if ok, _ := p.Quorum(); !ok || !found || !lasting {
		l.lag = lagDetector{disagreements: doubts}
		return nil
	}
	l.lag.disagreements = doubts
	if l.lag.leader != leader.ID || l.lag.term != leader.Raft.Term {
		l.lag = lagDetector{disagreements: doubts, leader: leader.ID, term: leader.Raft.Term}
	}
	if p.At.Sub(l.lag.read) < readAgain {
		return l.lag.lagging
	}
	before := l.lag.lacked
	l.lag.read, l.lag.lacked, l.lag.lagging = p.At, map[clusterapi.PeerID][]string{}, nil
	theirs, reports, ok := l.readStates(ctx, p, leader)
	if !ok {
		return nil
	}
	for _, m := range p.Members {
		r, there := reports[m.ID]
		if !there || m.ID == leader.ID || m.Raft.Leader != leader.ID || m.Raft.Term != leader.Raft.Term {
			continue
		}
		lacked := append(slices.Clone(r.Lacks), r.Extra...)
		l.lag.lacked[m.ID] = lacked
		still := slices.DeleteFunc(slices.Clone(lacked), func(subject string) bool { return !slices.Contains(before[m.ID], subject) })
		if len(still) > 0 {
			keeps := append(slices.Clone(r.Extra), OnlyOn(p, theirs, reports, m.ID)...)
			l.lag.lagging = append(l.lag.lagging, LaggingPeer{Peer: m, Lacks: still, Keeps: keeps, Leader: leader})
		}
	}
	return l.lag.lagging
}

// readStates reads the states of all peers that are live and have reported their shards, one after another, so that
// at most two whole states are in memory. ok is false if one cannot be read.
func (l *loop) readStates(ctx context.Context, p topology.ClusterState, leader topology.Member) (
	theirs map[string]clusterapi.CollectionState, reports map[clusterapi.PeerID]StateDiff, ok bool,
) {
	ctx, cancel := context.WithTimeout(ctx, readFor)
	defer cancel()
	state, err := l.options.Peer(l.pods[leader.ID]).State(ctx)
	if err != nil {
		return nil, nil, false
	}
	theirs = CollectionsOf(state)
	reports = map[clusterapi.PeerID]StateDiff{leader.ID: CompareStates(leader, leader, theirs, theirs)}
	for _, m := range p.Members {
		if m.ID == leader.ID || !p.Live(m.ID) || !m.Reported {
			continue
		}
		state, err := l.options.Peer(l.pods[m.ID]).State(ctx)
		if err != nil || state.PeerID != 0 && state.PeerID != m.ID {
			return nil, nil, false
		}
		reports[m.ID] = CompareStates(leader, m, theirs, CollectionsOf(state))
	}
	return theirs, reports, true
}

// Leader returns the live peer that takes itself for the leader, in the highest term.
func Leader(p topology.ClusterState) (leader topology.Member, found bool) {
	for _, m := range p.Members {
		if p.Live(m.ID) && m.Reported && m.Raft.Leader == m.ID && (!found || m.Raft.Term > leader.Raft.Term) {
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
			if peers[subject]++; peers[subject] == len(b.Leader.Peers)/2+1 {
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

// resync has one peer that has been behind for a long time take over the leader's state, if the states were read
// at this observation. All readings start over then: another peer may rely on the copies of this one, which it may lose for a
// while.
func (l *loop) resync(ctx context.Context, p topology.ClusterState, list []LaggingPeer) {
	if !l.lag.read.Equal(p.At) {
		return
	}
	for _, b := range list {
		if len(b.Keeps) > 0 || l.executor.resyncs.waits(subject{aboutPeer, b.Peer.ID.String()}, time.Now()) {
			continue
		}
		l.lag = lagDetector{disagreements: l.lag.disagreements}
		// The readings may have taken seconds, in which another leader may have been elected.
		now, err := l.options.Peer(l.pods[b.Peer.ID]).Cluster(ctx)
		if err != nil || now.Raft.Leader != b.Peer.Raft.Leader || now.Raft.Term != b.Peer.Raft.Term {
			return
		}
		if l.executor.resync(ctx, b.Peer) {
			l.reporter.record(ctx, slog.LevelWarn, "StateRecovered", fmt.Sprintf("%s takes over the state of the cluster from the leader: for a minute it did not have the leader's state of %s",
				b.Peer, FirstNames(b.Lacks, MostNames)))
		}
		return
	}
}
