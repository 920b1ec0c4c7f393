package plan

import (
	"math"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// passes bounds Make: a loss, its repair, the drain, and the drop that depends on them take four. The next plan
// continues one that reaches the bound.
const passes = 10

// Make returns a plan with the moves that lead from the picture to the goal. The same input gives the same plan. A
// plan is valid only for its picture: the caller begins the moves that Now returns, observes the cluster again, and
// makes a new plan. Without a quorum the plan has no moves. Of a long rebalance it has the first part.
func Make(p topology.ClusterState, w Goal) Plan { return plan(p, w, mostBalancing) }

// mostBalancing bounds the moves for balance in one plan. It is several times what begins before the next plan, and
// each such move costs a search through all shards: 7,500 of them took 15 seconds with 5,000 collections of 3 shards.
const mostBalancing = 100

// plan is Make with a bound for the moves for balance.
func plan(p topology.ClusterState, w Goal, balancing int) Plan {
	if ok, why := p.Quorum(); !ok {
		return Plan{Blocked: []Block{{Cause: NoQuorum, Reason: why}}}
	}
	d := newDraft(p, w)
	d.finishTransfers()
	d.keepTemporaries()
	// A pass can enable moves of the next one: a lost replica can be dropped once a leaving peer's only Active
	// replica has moved.
	for range passes {
		d.blocked, d.hindered = nil, map[ShardName]bool{}
		before := len(d.moves)
		d.replaceLost()
		d.recreate()
		d.repair()
		d.relieve()
		d.drain()
		d.forget()
		if len(d.moves) == before {
			break
		}
	}
	d.addTemporaries()
	outgrown := d.outgrownSpares()
	unfit := d.reconcileSpareReplicas()
	d.reconcileSearchReplicas()
	if len(d.moves) == 0 {
		d.balance(balancing)
	}
	return Plan{Moves: d.moves, Blocked: gathered(d.blocked), Unfit: unfit, Outgrown: outgrown}
}

// rounds bounds Ahead: one for drains, one for surplus and balance, one that finds nothing to do, and as many again
// for safety.
const rounds = 6

// Ahead plans to the end: it makes a plan, applies it to the picture, and plans again until nothing is left to do. It
// returns all moves in order with the remaining blocks, and the resulting picture.
func Ahead(p topology.ClusterState, w Goal) (Plan, topology.ClusterState) {
	var whole Plan
	p, w.PendingReplacements = clone(p), w.PendingReplacements.Clone()
	w.Temporaries = nil // they end by themselves
	for range rounds {
		next := plan(p, w, math.MaxInt)
		whole.Blocked = next.Blocked
		if len(next.Moves) == 0 {
			break
		}
		for _, m := range next.Moves {
			apply(&p, m)
			w.PendingReplacements.Add(m)
			w.Search.Replicas = w.Search.Replicas.After(m)
		}
		w.Received, w.Restarting = nil, nil
		w.Search.Uncompared = nil
		whole.Moves = append(whole.Moves, next.Moves...)
	}
	return whole, p
}

// Now returns the moves that may begin at once, because no earlier move of the plan must precede them. Of each shard
// that is the first move. Of the removals it is the first, if no earlier move involves that peer: whether the
// remaining voters have a quorum depends on earlier removals.
func (p Plan) Now() []Move {
	var now []Move
	shards := map[ShardName]bool{}
	busy := map[clusterapi.PeerID]bool{}
	removing := false
	for _, m := range p.Moves {
		if m.Kind == RemovePeer {
			if !removing && !busy[m.From] {
				now = append(now, m)
			}
			removing = true
			continue
		}
		if !shards[m.Shard] {
			now = append(now, m)
		}
		shards[m.Shard], busy[m.From], busy[m.To] = true, true, true
	}
	return now
}
