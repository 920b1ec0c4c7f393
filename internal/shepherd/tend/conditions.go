package tend

import (
	"fmt"
	"maps"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/act"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/decide"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// condition is one fact that a change depends on. It is small, so that a flapping peer or pod delays only the changes
// that depend on it.
type condition struct {
	kind  conditionKind
	peer  clusterapi.PeerID
	shard plan.ShardName
	text  string
}

type conditionKind int

// Kinds of conditions. Only an observation that sees a leader can confirm the first two.
const (
	conditionMove    conditionKind = iota // a move of the plan: its reason and shard; its peers are separate conditions
	conditionTask                         // a task, by its text
	conditionRelease                      // the StatefulSet and its number of replicas
	conditionWhole                        // the whole situation, by its text
	conditionLeaves                       // the peer leaves
	conditionStays                        // the peer does not leave
	conditionTarget                       // the peer may receive replicas
	conditionLive                         // the peer answers and takes part in the consensus
	conditionAway                         // the peer does not answer
	conditionLost                         // the peer is lost: it will not come back with its data
	conditionActive                       // the peer is live and has an Active replica of the shard
	conditionEmpty                        // the peer has no replica and no transfer
	conditionStuck                        // a transfer of the shard, by its text, has a peer that is not live
)

// holds reports whether the cluster state confirms a condition. It does not handle moves and tasks.
func (g condition) holds(f decide.Snapshot, p topology.ClusterState, w plan.Goal) bool {
	switch g.kind {
	case conditionRelease:
		return g == releaseOf(f)
	case conditionWhole:
		return g == wholeOf(f, p, w)
	case conditionLeaves:
		return w.Leaving[g.peer]
	case conditionStays:
		return !w.Leaving[g.peer]
	case conditionTarget:
		return w.Targets[g.peer]
	case conditionLive:
		return p.Live(g.peer)
	case conditionAway:
		member, known := p.Member(g.peer)
		return !known || !member.Answers
	case conditionLost:
		return w.Lost[g.peer]
	case conditionActive:
		shard, _ := p.Shard(g.shard.Collection, g.shard.Shard)
		replica, there := shard.On(g.peer)
		return there && replica.State == clusterapi.Active && p.Live(g.peer)
	case conditionEmpty:
		return !p.Involves(g.peer)
	case conditionStuck:
		return slices.Contains(stuckTransfers(p), g)
	default:
		return false
	}
}

func releaseOf(f decide.Snapshot) condition {
	return condition{kind: conditionRelease, text: fmt.Sprint(f.StatefulSet.UID, " ", f.StatefulSet.Replicas)}
}

// wholeOf returns the condition for changes that depend on all peers at once.
func wholeOf(f decide.Snapshot, p topology.ClusterState, w plan.Goal) condition {
	var joined, silent []clusterapi.PeerID
	for _, m := range p.Members {
		if p.Joined(m.ID) {
			joined = append(joined, m.ID)
			if !m.Answers {
				silent = append(silent, m.ID)
			}
		}
	}
	return condition{kind: conditionWhole, text: fmt.Sprint(releaseOf(f).text, joined, silent, sorted(w.Leaving), sorted(w.Lost), sorted(w.Targets), protocol.ShardNames(f.GivenUp))}
}

func sorted(set map[clusterapi.PeerID]bool) []clusterapi.PeerID { return slices.Sorted(maps.Keys(set)) }

func stuckTransfers(p topology.ClusterState) []condition {
	var list []condition
	for _, key := range transferKeys(p) {
		if !p.Live(key.from) || !p.Live(key.to) {
			list = append(list, key.stuck())
		}
	}
	return list
}

func (k transferKey) stuck() condition {
	return condition{kind: conditionStuck, shard: k.name(), text: fmt.Sprint(k.from, " ", k.to)}
}

// balancing is the condition of every move for balance: the plan contains such moves.
var balancing = condition{kind: conditionMove, text: plan.WhyBalance}

// preconditions returns the conditions that a move depends on: it needs all of all, and a drop needs one of keepers.
//
// One condition is that the plan contains the move: after an observation whose plan does not contain it, the count starts
// over. Each peer of the move is another condition. The target of a move may differ between observations, because the plan
// adapts to changes; but it must have been a possible target at enough observations, and the source must have had its Active
// replica at as many. The shard that is moved for balance may also differ between observations.
//
// A change that is made because a peer is lost depends on that, also at observations without a leader: if the peer answers
// after all, the change must wait.
func preconditions(f decide.Snapshot, p topology.ClusterState, w plan.Goal, m plan.Move) (all, keepers []condition) {
	kind, from := string(m.Kind), m.From
	if m.Kind == plan.ReplicateShard || m.Kind == plan.MoveShard {
		kind, from = "copy", 0
	}
	wanted := condition{kind: conditionMove, peer: from, shard: m.Shard, text: kind + " " + m.Why}
	if m.Why == plan.WhyBalance {
		wanted = balancing
	}
	all = []condition{releaseOf(f), wanted}
	switch m.Kind {
	case plan.ReplicateShard, plan.MoveShard:
		all = append(all, condition{kind: conditionActive, peer: m.From, shard: m.Shard}, receiverCondition(p, m))
	case plan.Abandon:
		all = append(all, condition{kind: conditionLive, peer: m.To}, condition{kind: conditionAway, peer: m.From})
	case plan.RemovePeer:
		all = append(all, condition{kind: conditionEmpty, peer: m.From})
	case plan.DropReplica:
		shard, _ := p.Shard(m.Shard.Collection, m.Shard.Shard)
		for _, r := range shard.Replicas {
			if r.Peer != m.From {
				keepers = append(keepers, condition{kind: conditionActive, peer: r.Peer, shard: m.Shard})
			}
		}
	}
	if w.Lost[m.From] {
		all = append(all, condition{kind: conditionLost, peer: m.From}, condition{kind: conditionAway, peer: m.From})
	}
	if w.Leaving[m.From] {
		all = append(all, condition{kind: conditionLeaves, peer: m.From})
	}
	if m.Why == plan.WhyBalance {
		all = append(all, wholeOf(f, p, w)) // balance depends on all peers
	}
	return all, keepers
}

// conditions confirms the conditions of changes by several consecutive observations.
//
// An observation that does not reach Kubernetes or sees no leader plans nothing. Such observations may alternate with others while a
// removed peer stands for election, and only a change ends that. So they do not reset the counts of the observations between
// them. That is safe: a change is made only on an observation that sees a leader and agreement, after as many such observations as
// usual, all of which planned the change. What an observation without a leader does see still counts against a change, and at
// most a few such observations lie between two that count.
type conditions struct {
	confirm   act.Confirm[condition]
	confirmed map[condition]bool
}

// observe counts an observation that can plan changes. drains are the known drains. While a shard moves for balance, nothing else
// is planned, so moving counts as a planned move.
func (g *conditions) observe(f decide.Snapshot, p topology.ClusterState, d decide.Decision, drains map[clusterapi.PeerID]*drain, moving bool) {
	now := map[condition]bool{releaseOf(f): true, wholeOf(f, p, d.Goal): true, balancing: moving}
	// The peers of a move may differ at the next observation, so count all peers that are possible.
	for _, m := range p.Members {
		for _, one := range []condition{
			{kind: conditionTarget, peer: m.ID}, {kind: conditionLive, peer: m.ID}, {kind: conditionAway, peer: m.ID}, {kind: conditionLost, peer: m.ID},
		} {
			now[one] = one.holds(f, p, d.Goal)
		}
	}
	for _, m := range d.Plan.Moves {
		shard, _ := p.Shard(m.Shard.Collection, m.Shard.Shard)
		for _, r := range shard.Replicas {
			one := condition{kind: conditionActive, peer: r.Peer, shard: m.Shard}
			now[one] = one.holds(f, p, d.Goal)
		}
		all, _ := preconditions(f, p, d.Goal, m)
		for _, one := range all {
			now[one] = one.kind == conditionMove || one.holds(f, p, d.Goal)
		}
	}
	for _, task := range d.Tasks {
		now[condition{kind: conditionTask, text: task.String()}] = true
	}
	for id := range d.Goal.Leaving {
		now[condition{kind: conditionLeaves, peer: id}] = true
	}
	for id := range drains {
		if !d.Goal.Leaving[id] {
			now[condition{kind: conditionStays, peer: id}] = true
		}
	}
	for _, one := range stuckTransfers(p) {
		now[one] = true
	}
	maps.DeleteFunc(now, func(_ condition, holds bool) bool { return !holds })
	g.confirmed = g.confirm.Observe(slices.Collect(maps.Keys(now))...)
}

// leaderless counts an observation that sees no leader.
func (g *conditions) leaderless(f decide.Snapshot, p topology.ClusterState, w plan.Goal) {
	g.confirmed = nil
	g.confirm.Blind(func(one condition) bool {
		return one.kind != conditionMove && one.kind != conditionTask && !one.holds(f, p, w)
	})
}

// onAPIError counts an observation that does not reach Kubernetes.
func (g *conditions) onAPIError() {
	g.confirmed = nil
	g.confirm.Blind(func(condition) bool { return false })
}

// none counts an observation at which no change is allowed.
func (g *conditions) none() { g.confirmed = g.confirm.Observe() }

// moves returns the moves of the last plan that may begin now: no other move must precede them, and their conditions
// are confirmed.
func (g *conditions) moves(f decide.Snapshot, p topology.ClusterState, d decide.Decision) []plan.Move {
	return slices.DeleteFunc(d.Plan.Now(), func(m plan.Move) bool {
		all, keepers := preconditions(f, p, d.Goal, m)
		unconfirmed := func(one condition) bool { return !g.confirmed[one] }
		return slices.ContainsFunc(all, unconfirmed) || m.Kind == plan.DropReplica && !slices.ContainsFunc(keepers, func(one condition) bool { return g.confirmed[one] })
	})
}

// tasks returns the confirmed tasks of the list.
func (g *conditions) tasks(f decide.Snapshot, list []decide.Task) []decide.Task {
	return slices.DeleteFunc(slices.Clone(list), func(c decide.Task) bool {
		return !g.confirmed[releaseOf(f)] || !g.confirmed[condition{kind: conditionTask, text: c.String()}]
	})
}

// receiverCondition returns what must hold for the peer that receives a shard.
func receiverCondition(p topology.ClusterState, m plan.Move) condition {
	shard, _ := p.Shard(m.Shard.Collection, m.Shard.Shard)
	replica, _ := shard.On(m.To)
	switch {
	case m.Overwrites: // also on a peer that leaves
		return condition{kind: conditionActive, peer: m.To, shard: m.Shard}
	case replica.State == topology.Dummy: // its pod is ready only after this transfer
		return condition{kind: conditionLive, peer: m.To}
	default:
		return condition{kind: conditionTarget, peer: m.To}
	}
}
