package plan

import (
	"cmp"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// balance distributes replicas evenly over the targets, if nothing is missing, in transfer or in doubt, and no peer
// leaves or is lost. First it drops surplus replicas, which an interrupted drain can leave behind. Frozen shards stay
// where they are, and the others are balanced around them. It moves at most so many replicas.
func (d *draft) balance(most int) {
	if d.goal.Strategy != Count && d.goal.Strategy != Size || !d.settled() {
		return
	}
	for _, s := range d.shards {
		if !d.fixed(s) && s.frozen == "" && !d.goal.Differing[s.name] {
			d.dropSurplus(s)
		}
	}
	l := newLayout(d)
	l.left = most
	if d.goal.Strategy == Size {
		l.evenBytes()
	} else {
		l.evenCounts()
	}
	for _, i := range l.items {
		d.arrange(i)
	}
}

// settled reports whether nothing is to be done before balancing: all shards that are not frozen are whole, no peer is
// to go, and there is no doubt about peers. Shards that are in doubt themselves are frozen.
func (d *draft) settled() bool {
	if len(d.joined(d.goal.Leaving)) > 0 || len(d.joined(d.goal.Lost)) > 0 {
		return false
	}
	if slices.ContainsFunc(d.picture.Doubts, func(doubt topology.Doubt) bool { return doubt.Collection == "" }) {
		return false
	}
	return !slices.ContainsFunc(d.shards, func(s *shard) bool {
		if s.frozen != "" {
			return false
		}
		changing := s.uncompared || len(s.Transfers) > 0
		unhealthy := len(s.Replicas) == 0 || d.lasting(s) < len(s.Replicas)
		tooFew := !s.keyed && len(s.Replicas) < min(s.factor, d.remaining)
		return changing || unhealthy || tooFew
	})
}

// fixed reports whether balancing leaves the shard as it is.
func (d *draft) fixed(s *shard) bool {
	return s.keyed || d.goal.Untouched[s.name.Collection] || d.multiplied[s.name.Collection]
}

// dropSurplus drops replicas beyond the replication factor and the spare ones, if the goal asks for it or shepherd made them.
func (d *draft) dropSurplus(s *shard) {
	for len(s.Replicas) > max(s.factor, s.withSpares) && d.lasting(s) > 1 {
		candidates := peersOf(s)
		if !d.goal.DropSurplus {
			candidates = slices.Concat(d.surplus(s)...)
		}
		if len(candidates) == 0 {
			return
		}
		d.do(s, Move{Kind: DropReplica, From: d.leastNeeded(s, candidates), Why: WhyBalance})
	}
}

// leastNeeded returns the candidate whose replica is dropped first: one that is no target, then one that shares a zone
// with another replica, then the fullest.
func (d *draft) leastNeeded(s *shard, candidates []clusterapi.PeerID) clusterapi.PeerID {
	holders := peersOf(s)
	return slices.MaxFunc(candidates, func(a, b clusterapi.PeerID) int {
		return cmp.Or(
			compareBool(!slices.Contains(d.targets, a), !slices.Contains(d.targets, b)),
			cmp.Compare(crowding(d.goal.Zones, without(holders, b)), crowding(d.goal.Zones, without(holders, a))),
			d.loads.compare(d.goal.Strategy, s.name.Collection, a, b),
			cmp.Compare(a, b))
	})
}

// arrange plans the moves that bring an item's replicas to their peers in the layout. It knows all old and all new
// peers, so no replica moves twice. It prefers moves within a zone, so that copies never share a zone in between that
// they did not share before.
func (d *draft) arrange(i *item) {
	for {
		m, found := d.leastCrowding(i)
		if !found {
			return
		}
		d.do(i.shard, m)
	}
}

// leastCrowding returns the next move of arrange.
func (d *draft) leastCrowding(i *item) (best Move, found bool) {
	holders := peersOf(i.shard)
	least := 0
	for _, from := range holders {
		if slices.Contains(i.holders, from) {
			continue
		}
		for _, to := range i.holders {
			if slices.Contains(holders, to) {
				continue
			}
			crowded := 2 * crowding(d.goal.Zones, append(without(holders, from), to))
			if d.goal.Zones[from] != d.goal.Zones[to] {
				crowded++
			}
			if !found || crowded < least {
				best = Move{Kind: MoveShard, From: from, To: to, Why: WhyBalance}
				least, found = crowded, true
			}
		}
	}
	return best, found
}

func peersOf(s *shard) []clusterapi.PeerID {
	var ids []clusterapi.PeerID
	for _, r := range s.Replicas {
		ids = append(ids, r.Peer)
	}
	return ids
}

func without(ids []clusterapi.PeerID, id clusterapi.PeerID) []clusterapi.PeerID {
	return slices.DeleteFunc(slices.Clone(ids), func(other clusterapi.PeerID) bool { return other == id })
}

func compareBool(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	default:
		return -1
	}
}
