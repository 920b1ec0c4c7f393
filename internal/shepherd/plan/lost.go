package plan

import (
	"fmt"
	"maps"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// idle reports whether the shard may be changed: it is not frozen and not in a transfer. A transfer from or to a lost
// peer never ends by itself, so it does not count; dropping that peer's replica ends it.
func (d *draft) idle(s *shard) bool {
	willEnd := func(t clusterapi.Transfer) bool {
		if d.goal.GivenUp[s.name] && (d.gone(t.From) || d.gone(t.To)) {
			return false
		}
		return !d.lost[t.From] && !d.lost[t.To]
	}
	return s.frozen == "" && !slices.ContainsFunc(s.Transfers, willEnd)
}

// gone reports whether the peer is away and not expected back.
func (d *draft) gone(id clusterapi.PeerID) bool { return !d.staying(id) && !d.answers(id) }

// replaceLost drops the replicas of lost peers if another good replica exists, and gives up shards whose loss a
// person has accepted.
func (d *draft) replaceLost() {
	for _, lost := range d.joined(d.goal.Lost) {
		if d.answers(lost) {
			d.block(Block{Peer: lost, Cause: NotLost, Reason: fmt.Sprintf("%s should be lost, but answers", d.picture.Name(lost))})
			continue
		}
		for _, s := range d.shards {
			_, holds := s.On(lost)
			if holds && s.frozen != "" {
				d.hinder(s, lost, Frozen, fmt.Sprintf("the copy of shard %s on %s, whose data is lost, is not dropped now: %s",
					s.name, d.picture.Name(lost), s.frozen))
			}
			if !holds || !d.idle(s) {
				continue
			}
			if d.lasting(s) > 0 && d.replaceable(s) {
				continue // the repair copies it first: without this replica nothing says that a copy is missing
			}
			if d.lasting(s) > 0 {
				d.do(s, Move{Kind: DropReplica, From: lost, Why: WhyLost})
				continue
			}
			if _, leaving := d.source(s); leaving {
				continue // the drain moves it to a peer that stays first
			}
			d.giveUp(s, lost, OnlyCopy, fmt.Sprintf("shard %s has its last Active copy on %s, whose data is lost: accept the loss with shepherd accept-loss to continue",
				s.name, d.picture.Name(lost)))
		}
	}
}

// replaceable reports whether a repair can replace lost copies of a keyed shard before they are dropped. It cannot if
// every target has a copy, one of which replaces another: then there are enough without the lost one.
func (d *draft) replaceable(s *shard) bool {
	lacks := func(id clusterapi.PeerID) bool { _, holds := s.On(id); return !holds }
	mayCopy := s.keyed && d.goal.Repair && len(s.Transfers) == 0
	return mayCopy && d.kept(s) < min(d.wanted(s), len(d.targets)) && slices.ContainsFunc(d.targets, lacks)
}

// giveUp abandons the copies of a shard that has no Active copy on a live peer, if a person has accepted that and no
// other copy is or may be good, because the copy that takes over replaces them all. Otherwise it blocks the shard with
// the given reason.
func (d *draft) giveUp(s *shard, gone clusterapi.PeerID, cause Cause, reason string) {
	for _, r := range s.Replicas {
		switch {
		case d.gone(r.Peer):
		case r.State == clusterapi.Active:
			d.hinder(s, r.Peer, CopyAway, fmt.Sprintf("shard %s waits for its Active copy on %s, which does not answer or does not take part in the consensus",
				s.name, d.picture.Name(r.Peer)))
			return
		case r.State == topology.Unknown:
			d.hinder(s, r.Peer, CopyUnreported, fmt.Sprintf("shard %s waits for %s, which answers, but does not report its shards: its copy may be good",
				s.name, d.picture.Name(r.Peer)))
			return
		}
	}
	if !d.goal.GivenUp[s.name] || !d.gone(gone) {
		d.hinder(s, gone, cause, reason)
		return
	}
	for _, r := range s.Replicas {
		if r.State == topology.Dummy && !d.gone(r.Peer) && !d.goal.Overwrite[s.name] {
			d.hinder(s, r.Peer, CopyUnloaded, fmt.Sprintf("shard %s is given up, but %s has a copy that it could not load, whose files are still on its volume: "+
				"restore that copy, or give it up too with shepherd accept-loss", s.name, d.picture.Name(r.Peer)))
			return
		}
	}
	to, found := d.heir(s)
	if !found {
		d.hinder(s, gone, NoTarget, fmt.Sprintf("shard %s is given up, but no peer can receive it now", s.name))
		return
	}
	m := Move{Kind: Abandon, From: d.abandoned(s, gone), To: to, Overwrites: d.goal.Overwrite[s.name], Why: WhyLost}
	if _, holds := s.On(to); !holds {
		m.Instead = m.From
	}
	d.do(s, m)
}

// heir returns the peer that takes over a shard that is given up: the peer that the previous attempt chose, otherwise
// the live peer with the most points in an unfinished copy, otherwise a target. It is never a peer with a dummy, whose
// data may be on its volume still.
func (d *draft) heir(s *shard) (clusterapi.PeerID, bool) {
	for _, t := range s.Transfers {
		if d.gone(t.From) && d.live[t.To] {
			return t.To, true
		}
	}
	best := topology.Replica{Points: -2}
	for _, r := range s.Replicas {
		if d.live[r.Peer] && r.State != topology.Dummy && r.Points > best.Points {
			best = r
		}
	}
	if best.Peer != 0 {
		return best.Peer, true
	}
	return d.target(s, 0)
}

// abandoned returns the peer whose copy is given up. Its replica must still be Active for the server, because only
// such a replica can be replicated.
func (d *draft) abandoned(s *shard, otherwise clusterapi.PeerID) clusterapi.PeerID {
	for _, t := range s.Transfers {
		if d.gone(t.From) {
			return t.From
		}
	}
	for _, r := range s.Replicas {
		if r.State == clusterapi.Active && d.gone(r.Peer) {
			return r.Peer
		}
	}
	return otherwise
}

// joined returns the peers of the set that are members, in order of their ids.
func (d *draft) joined(set map[clusterapi.PeerID]bool) []clusterapi.PeerID {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(set)), func(id clusterapi.PeerID) bool { return !set[id] || !d.picture.Joined(id) })
}

// forget removes lost and leaving peers once they have no replicas, and their pods do not go on running.
func (d *draft) forget() {
	unwanted := maps.Clone(d.lost)
	maps.Copy(unwanted, d.goal.Leaving)
	for _, id := range d.joined(unwanted) {
		if d.goal.Lost[id] && d.answers(id) || d.goal.Running[id] || d.picture.Involves(id) {
			continue
		}
		if working, voters := d.picture.Voters(id); 2*working <= voters {
			d.block(Block{Peer: id, Cause: NoQuorum, Reason: fmt.Sprintf("without %s only %d of %d voters would answer, and the cluster would have no quorum",
				d.picture.Name(id), working, voters)})
			continue
		}
		removePeer(&d.picture, id)
		d.live[id] = false
		d.moves = append(d.moves, Move{Kind: RemovePeer, From: id, Why: WhyForget})
	}
}
