package tend

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/decide"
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

// lagDetector is what is known of lasting disagreements.
type lagDetector struct {
	// disagreements has when each current one was first seen.
	disagreements map[topology.Doubt]time.Time
	// leader and term are those of the readings: what a peer lacks of one leader says nothing about the next one.
	leader clusterapi.PeerID
	term   uint64
	// read is when all states were last read; lacked is what each peer lacked then, and lagging is what came of it.
	read    time.Time
	lacked  map[clusterapi.PeerID][]string
	lagging []decide.LaggingPeer
}

// findLagging returns the peers that have been behind the leader for a long time. It is called at every observation, and
// reads the states of the peers only while they have disagreed for long.
func (l *loop) findLagging(ctx context.Context, p topology.ClusterState) []decide.LaggingPeer {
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
	leader, found := decide.Leader(p)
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
			keeps := append(slices.Clone(r.Extra), decide.OnlyOn(p, theirs, reports, m.ID)...)
			l.lag.lagging = append(l.lag.lagging, decide.LaggingPeer{Peer: m, Lacks: still, Keeps: keeps, Leader: leader})
		}
	}
	return l.lag.lagging
}

// readStates reads the states of all peers that are live and have reported their shards, one after another, so that
// at most two whole states are in memory. ok is false if one cannot be read.
func (l *loop) readStates(ctx context.Context, p topology.ClusterState, leader topology.Member) (
	theirs map[string]clusterapi.CollectionState, reports map[clusterapi.PeerID]decide.StateDiff, ok bool,
) {
	ctx, cancel := context.WithTimeout(ctx, readFor)
	defer cancel()
	state, err := l.options.Peer(l.pods[leader.ID]).State(ctx)
	if err != nil {
		return nil, nil, false
	}
	theirs = decide.CollectionsOf(state)
	reports = map[clusterapi.PeerID]decide.StateDiff{leader.ID: decide.CompareStates(leader, leader, theirs, theirs)}
	for _, m := range p.Members {
		if m.ID == leader.ID || !p.Live(m.ID) || !m.Reported {
			continue
		}
		state, err := l.options.Peer(l.pods[m.ID]).State(ctx)
		if err != nil || state.PeerID != 0 && state.PeerID != m.ID {
			return nil, nil, false
		}
		reports[m.ID] = decide.CompareStates(leader, m, theirs, decide.CollectionsOf(state))
	}
	return theirs, reports, true
}

// resync has one peer that has been behind for a long time take over the leader's state, if the states were read
// at this observation. All readings start over then: another peer may rely on the copies of this one, which it may lose for a
// while.
func (l *loop) resync(ctx context.Context, p topology.ClusterState, list []decide.LaggingPeer) {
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
				b.Peer, decide.FirstNames(b.Lacks, decide.MostNames)))
		}
		return
	}
}
