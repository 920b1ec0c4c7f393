package plan

import (
	"fmt"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// repair copies shards that have fewer replicas than they should. An unhealthy replica counts, because the server heals
// it by itself. A replica on a peer that does not answer also counts, unless the goal says that the peer is lost.
func (d *draft) repair() {
	if !d.goal.Repair {
		return
	}
	for _, s := range d.shards {
		wanted := min(d.wanted(s), len(d.targets))
		if d.goal.Restoring {
			wanted = min(wanted, d.declared(s))
		}
		if s.frozen != "" && d.kept(s) < wanted {
			d.hinder(s, 0, Frozen, fmt.Sprintf("shard %s has %d of %d copies, and gets no more now: %s", s.name, d.kept(s), wanted, s.frozen))
		}
		if s.frozen != "" || len(s.Transfers) > 0 {
			continue
		}
		d.replicate(s, wanted)
	}
}

// replicate copies a shard until it has the wanted replicas, or says why it cannot.
func (d *draft) replicate(s *shard, wanted int) {
	for d.kept(s) < wanted {
		from, found := d.source(s)
		if !found && d.hindered[s.name] {
			break
		}
		if !found {
			d.hinder(s, 0, NoSource, fmt.Sprintf("shard %s has %d of %d copies, and none is Active on a peer that answers",
				s.name, d.kept(s), wanted))
			break
		}
		to, found := d.target(s, 0)
		if !found {
			if full := d.full(s); full != "" {
				d.hinder(s, 0, NoRoom, fmt.Sprintf("shard %s has %d of %d copies: %s", s.name, d.kept(s), wanted, full))
			}
			break
		}
		d.do(s, Move{Kind: ReplicateShard, From: from, To: to, Instead: d.unreplaced(s), Why: WhyRepair})
	}
}

// unreplaced returns the lost peer whose copy of a keyed shard the next copy replaces. Of other shards the replication
// factor says how many copies are missing, so it returns 0.
func (d *draft) unreplaced(s *shard) clusterapi.PeerID {
	if !s.keyed {
		return 0
	}
	replaced := map[clusterapi.PeerID]bool{}
	for _, group := range d.surplus(s) {
		kept := slices.ContainsFunc(group, func(id clusterapi.PeerID) bool { return !d.lost[id] })
		for _, id := range group {
			replaced[id] = kept
		}
	}
	for _, r := range s.Replicas {
		if d.lost[r.Peer] && !replaced[r.Peer] {
			return r.Peer
		}
	}
	return 0
}

// kept counts the replicas on peers that are not lost. Of copies of a keyed shard that replace one another, it counts
// one.
func (d *draft) kept(s *shard) int {
	count := 0
	for _, r := range s.Replicas {
		if !d.lost[r.Peer] {
			count++
		}
	}
	if !s.keyed {
		return count
	}
	for _, group := range d.surplus(s) {
		kept := slices.DeleteFunc(slices.Clone(group), func(id clusterapi.PeerID) bool { return d.lost[id] })
		count -= max(0, len(kept)-1)
	}
	return count
}

// drain moves all replicas off the peers that leave.
func (d *draft) drain() {
	for _, leaver := range d.joined(d.goal.Leaving) {
		if d.goal.Lost[leaver] {
			continue // replaceLost has planned its replicas or blocked them
		}
		for _, s := range d.shards {
			_, holds := s.On(leaver)
			switch {
			case holds && s.frozen != "":
				d.hinder(s, leaver, Frozen, fmt.Sprintf("shard %s stays on %s: %s", s.name, d.picture.Name(leaver), s.frozen))
			case holds && d.idle(s) && !s.uncompared:
				d.vacate(s, leaver)
			}
		}
	}
}

// vacate plans the removal of the leaver's replica of the shard. It drops the replica only if enough others remain:
// as many as the shard should have, or as the peers that stay. If there are enough, but some are not Active on a
// live peer yet, it waits for them.
func (d *draft) vacate(s *shard, leaver clusterapi.PeerID) {
	wanted := min(d.wanted(s), d.remaining)
	if lasting := d.lasting(s); lasting > 0 && lasting >= wanted {
		d.dropLeaver(s, leaver)
		return
	}
	from, found := d.source(s)
	if !found {
		cause, reason := d.stranded(s, leaver)
		d.giveUp(s, leaver, cause, reason)
		return
	}
	if len(s.Transfers) > 0 {
		return
	}
	if wanted > 0 && d.copiesStaying(s) >= wanted {
		cause, reason := d.unplaceable(s, leaver)
		d.hinder(s, leaver, cause, reason)
		return
	}
	m := Move{Kind: ReplicateShard, From: from, Instead: leaver, Why: WhyDrain}
	if own, _ := s.On(leaver); own.State == clusterapi.Active && d.live[leaver] {
		m = Move{Kind: MoveShard, From: leaver, Why: WhyDrain}
	}
	to, found := d.target(s, leaver)
	if !found {
		cause, reason := d.unplaceable(s, leaver)
		d.hinder(s, leaver, cause, reason)
		return
	}
	m.To = to
	d.do(s, m)
}

// copiesStaying counts the replicas on peers that stay, in any state.
func (d *draft) copiesStaying(s *shard) int {
	count := 0
	for _, r := range s.Replicas {
		if d.staying(r.Peer) {
			count++
		}
	}
	return count
}

// stranded returns why a leaver's replica cannot be copied from any peer.
func (d *draft) stranded(s *shard, leaver clusterapi.PeerID) (Cause, string) {
	if !d.answers(leaver) {
		return OnlyCopy, fmt.Sprintf("shard %s has its only copy on %s, which does not answer: scale up again, or accept the loss with shepherd accept-loss",
			s.name, d.picture.Name(leaver))
	}
	own, _ := s.On(leaver)
	return NoSource, fmt.Sprintf("shard %s has no Active copy on a peer that answers; the one on %s is %s", s.name, d.picture.Name(leaver), own.State)
}

// unplaceable returns why a leaver's replica can neither move to another peer nor be dropped.
func (d *draft) unplaceable(s *shard, leaver clusterapi.PeerID) (Cause, string) {
	for _, r := range s.Replicas {
		switch {
		case !d.staying(r.Peer):
		case !d.live[r.Peer]:
			return CopyAway, fmt.Sprintf("shard %s stays on %s until its copy on %s is available again; that peer does not answer or does not take part in the consensus",
				s.name, d.picture.Name(leaver), d.picture.Name(r.Peer))
		case r.State != clusterapi.Active:
			return CopyUnsound, fmt.Sprintf("shard %s stays on %s until its copy on %s is Active; it is %s",
				s.name, d.picture.Name(leaver), d.picture.Name(r.Peer), r.State)
		}
	}
	if full := d.full(s); full != "" {
		return NoRoom, fmt.Sprintf("shard %s stays on %s: %s", s.name, d.picture.Name(leaver), full)
	}
	return NoTarget, fmt.Sprintf("shard %s stays on %s: no peer is ready to receive it", s.name, d.picture.Name(leaver))
}
