package tend

import (
	"cmp"
	"context"
	"errors"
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
// of its own that the leader or another peer does not have is left to a person.

const (
	// lastingDoubt is how long peers must disagree on the same thing before their states are read and compared. The
	// consensus catches up within seconds, and after a restart of a peer within the time that its collections take to
	// load, before which it does not answer.
	lastingDoubt = time.Minute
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
	// lacks are subjects of which the peer has not the leader's state; taking it over costs nothing.
	lacks []string
	// more are subjects of which the peer would lose something.
	more []string
}

// replicaKey is a replica in a collection.
type replicaKey struct {
	shard clusterapi.ShardID
	peer  clusterapi.PeerID
}

// report is what is kept of a peer's state when it has been compared.
type report struct {
	difference
	// own are the states of the peer's own replicas.
	own map[plan.ShardName]clusterapi.ReplicaState
}

// compareStates compares the state of a peer with the leader's.
func compareStates(leader, peer topology.Member, theirs, own map[string]clusterapi.CollectionState) report {
	r := report{own: map[plan.ShardName]clusterapi.ReplicaState{}}
	if peersOf(leader) != peersOf(peer) {
		r.lacks = append(r.lacks, "the list of peers")
	}
	for _, name := range slices.Sorted(maps.Keys(theirs)) {
		switch state, known := own[name]; {
		case !known:
			r.lacks = append(r.lacks, "collection "+name)
		case state.UUID != theirs[name].UUID:
			// Another collection of the same name. The server would delete it and create the leader's.
			r.more = append(r.more, "collection "+name)
		default:
			r.compareCollection(peer.ID, theirs[name], state)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(own)) {
		if _, known := theirs[name]; !known {
			r.more = append(r.more, "collection "+name)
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
		d.lacks = append(d.lacks, "the settings of collection "+own.Name)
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
	for shard := range symmetric(transfersOf(theirs), transfersOf(own)) {
		lacks[shard] = true
	}
	for _, shard := range slices.Sorted(maps.Keys(lacks)) {
		d.lacks = append(d.lacks, "shard "+plan.ShardName{Collection: own.Name, Shard: shard}.String())
	}
	for _, shard := range slices.Sorted(maps.Keys(more)) {
		d.more = append(d.more, "shard "+plan.ShardName{Collection: own.Name, Shard: shard}.String())
	}
}

func peersOf(m topology.Member) string {
	list := slices.Clone(m.Peers)
	slices.SortFunc(list, func(a, b clusterapi.Peer) int { return cmp.Compare(a.ID, b.ID) })
	return fmt.Sprint(list)
}

func collectionsOf(s clusterapi.State) map[string]clusterapi.CollectionState {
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

func transfersOf(c clusterapi.CollectionState) map[transferKey]bool {
	all := map[transferKey]bool{}
	for _, t := range c.Transfers {
		all[transferKey{c.Name, t.Shard, t.From, t.To}] = true
	}
	return all
}

// symmetric returns the shards of the transfers that only one of two views has.
func symmetric(a, b map[transferKey]bool) map[clusterapi.ShardID]bool {
	shards := map[clusterapi.ShardID]bool{}
	for key := range a {
		if !b[key] {
			shards[key.shard] = true
		}
	}
	for key := range b {
		if !a[key] {
			shards[key.shard] = true
		}
	}
	return shards
}

// needed returns the shards that the peer holds and that no other peer is known to have: neither the leader nor that
// other peer itself calls another copy Active. The states do not show all that a collection is, so a peer may lose a
// collection of the same name that only it has.
func needed(p topology.Picture, leader map[string]clusterapi.CollectionState, reports map[clusterapi.PeerID]report, id clusterapi.PeerID) []string {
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

// behind is a peer that has been behind the leader for a long time.
type behind struct {
	peer topology.Member
	// lacks is what it has lacked for so long; keeps is what it would lose.
	lacks, keeps []string
	// leader is the peer that it was compared with.
	leader topology.Member
}

// suspicion is what is known of lasting disagreements.
type suspicion struct {
	// doubts are the present doubts, and since when there are.
	doubts map[topology.Doubt]time.Time
	// leader and term are those of the readings: what a peer lacks of one leader says nothing about the next one.
	leader clusterapi.PeerID
	term   uint64
	// read is when all states were last read; lacked is what each peer lacked then, and behind is what came of it.
	read   time.Time
	lacked map[clusterapi.PeerID][]string
	behind []behind
}

// findBehind returns the peers that have been behind the leader for a long time. It is called at every look, and
// reads the states of the peers only while they have disagreed for long.
func (l *loop) findBehind(ctx context.Context, p topology.Picture) []behind {
	lasting := false
	doubts := map[topology.Doubt]time.Time{}
	for _, doubt := range p.Doubts {
		since, known := l.suspicion.doubts[doubt]
		if !known {
			since = p.At
		}
		doubts[doubt] = since
		lasting = lasting || p.At.Sub(since) >= lastingDoubt
	}
	leader, found := leads(p)
	if ok, _ := p.Quorum(); !ok || !found || !lasting {
		l.suspicion = suspicion{doubts: doubts}
		return nil
	}
	l.suspicion.doubts = doubts
	if l.suspicion.leader != leader.ID || l.suspicion.term != leader.Raft.Term {
		l.suspicion = suspicion{doubts: doubts, leader: leader.ID, term: leader.Raft.Term}
	}
	if p.At.Sub(l.suspicion.read) < readAgain {
		return l.suspicion.behind
	}
	before := l.suspicion.lacked
	l.suspicion.read, l.suspicion.lacked, l.suspicion.behind = p.At, map[clusterapi.PeerID][]string{}, nil
	theirs, reports, ok := l.readStates(ctx, p, leader)
	if !ok {
		return nil
	}
	for _, m := range p.Members {
		r, there := reports[m.ID]
		if !there || m.ID == leader.ID || m.Raft.Leader != leader.ID || m.Raft.Term != leader.Raft.Term {
			continue
		}
		lacked := append(slices.Clone(r.lacks), r.more...)
		l.suspicion.lacked[m.ID] = lacked
		still := slices.DeleteFunc(slices.Clone(lacked), func(subject string) bool { return !slices.Contains(before[m.ID], subject) })
		if len(still) > 0 {
			keeps := append(slices.Clone(r.more), needed(p, theirs, reports, m.ID)...)
			l.suspicion.behind = append(l.suspicion.behind, behind{peer: m, lacks: still, keeps: keeps, leader: leader})
		}
	}
	return l.suspicion.behind
}

// readStates reads the states of all peers that are live and have reported their shards, one after another, so that
// at most two whole states are in memory. ok is false if one cannot be read.
func (l *loop) readStates(ctx context.Context, p topology.Picture, leader topology.Member) (
	theirs map[string]clusterapi.CollectionState, reports map[clusterapi.PeerID]report, ok bool,
) {
	ctx, cancel := context.WithTimeout(ctx, readFor)
	defer cancel()
	state, err := l.o.Peer(l.pods[leader.ID]).State(ctx)
	if err != nil {
		return nil, nil, false
	}
	theirs = collectionsOf(state)
	reports = map[clusterapi.PeerID]report{leader.ID: compareStates(leader, leader, theirs, theirs)}
	for _, m := range p.Members {
		if m.ID == leader.ID || !p.Live(m.ID) || !m.Reported {
			continue
		}
		state, err := l.o.Peer(l.pods[m.ID]).State(ctx)
		if err != nil || state.PeerID != 0 && state.PeerID != m.ID {
			return nil, nil, false
		}
		reports[m.ID] = compareStates(leader, m, theirs, collectionsOf(state))
	}
	return theirs, reports, true
}

// leads returns the live peer that takes itself for the leader, in the highest term.
func leads(p topology.Picture) (leader topology.Member, found bool) {
	for _, m := range p.Members {
		if p.Live(m.ID) && m.Reported && m.Raft.Leader == m.ID && (!found || m.Raft.Term > leader.Raft.Term) {
			leader, found = m, true
		}
	}
	return leader, found
}

// leaderLacks returns the subjects in which most peers differ from the leader, and which they would lose by taking over
// its state. Raft elects a leader by its log alone, so a peer that has lost a collection from its volume can win.
func leaderLacks(list []behind) []string {
	var subjects []string
	peers := map[string]int{}
	for _, b := range list {
		for _, subject := range slices.Compact(slices.Sorted(slices.Values(b.keeps))) {
			if !slices.Contains(b.lacks, subject) {
				continue
			}
			if peers[subject]++; peers[subject] == len(b.leader.Peers)/2+1 {
				subjects = append(subjects, subject)
			}
		}
	}
	slices.Sort(subjects)
	return subjects
}

// behindNotes reports the peers that a person has to look at.
func behindNotes(list []behind) []Note {
	if subjects := leaderLacks(list); len(subjects) > 0 {
		leader := list[0].leader
		return []Note{{Reason: PeerBehind, Subject: "the leader " + leader.String(), Text: fmt.Sprintf("the leader, %s, differs from most peers in %s: "+
			"another peer must lead before it can be corrected; see docs/alerts/QdrantPeersDisagree.md", leader, FirstNames(subjects, mostNames)), Warning: true}}
	}
	var notes []Note
	for _, b := range list {
		if len(b.keeps) > 0 {
			notes = append(notes, Note{Reason: PeerBehind, Subject: b.peer.String(), Text: fmt.Sprintf("%s has not had the leader's state of %s for a minute, and would lose %s if it took that state over: "+
				"either of the two may be at fault; see docs/alerts/QdrantPeersDisagree.md", b.peer, FirstNames(b.lacks, mostNames), FirstNames(b.keeps, mostNames)), Warning: true})
		}
	}
	return notes
}

// recoverBehind has one peer that has been behind for a long time take over the leader's state, if the states were read
// at this look. All readings start over then: another peer may rely on the copies of this one, which it may lose for a
// while.
func (l *loop) recoverBehind(ctx context.Context, p topology.Picture, list []behind) {
	if !l.suspicion.read.Equal(p.At) {
		return
	}
	for _, b := range list {
		subject := peerSubject(b.peer.ID)
		if len(b.keeps) > 0 || l.recoveries.waits(subject, p.At) {
			continue
		}
		l.suspicion = suspicion{doubts: l.suspicion.doubts}
		// The readings may have taken seconds, in which another leader may have been elected.
		now, err := l.o.Peer(l.pods[b.peer.ID]).Cluster(ctx)
		if err != nil || now.Raft.Leader != b.peer.Raft.Leader || now.Raft.Term != b.peer.Raft.Term {
			return
		}
		l.recoveries.failed(subject, p.At)
		switch err := l.actor.RecoverState(ctx, b.peer); {
		case errors.Is(err, errHalt) || ctx.Err() != nil:
		case err != nil:
			l.once.say(ctx, "begin/"+subject, slog.LevelWarn, err.Error())
		default:
			l.record(ctx, slog.LevelWarn, "StateRecovered", fmt.Sprintf("%s takes over the state of the cluster from the leader: for a minute it did not have the leader's state of %s",
				b.peer, FirstNames(b.lacks, mostNames)))
		}
		return
	}
}
