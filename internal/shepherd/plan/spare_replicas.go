package plan

import (
	"slices"
	"strings"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// A spare replica is one beyond the replication factor of a collection whose writes would otherwise need every replica.
// It is not required: drains and repairs go by the factor, and the spare one is added again after them.

// withSpares returns how many replicas the shards of a collection should have with their spare ones, or 0 if they get none.
func withSpares(c topology.Collection, upTo int, except []string) int {
	needsAll := c.WriteConsistencyFactor >= max(2, c.ReplicationFactor)
	// A shard key may be confined to some peers on purpose, and the server does not report that.
	exempt := c.Keyed || slices.Contains(except, c.Name) || strings.HasPrefix(c.Name, marks.SmokePrefix)
	if !needsAll || exempt {
		return 0
	}
	// With fewer, the writes would still need all replicas, and so depend on even more pods.
	wanted := c.WriteConsistencyFactor + 1
	if wanted > upTo {
		return 0
	}
	return wanted
}

// reconcileSpareReplicas drops those that are in the way. If nothing else is to be done, it adds the missing ones, and
// returns the shards for which they do not fit.
func (d *draft) reconcileSpareReplicas() (unfit []ShardName) {
	d.dropUnfinishedSpares()
	d.dropSparesForRoom()
	if len(d.moves) > 0 || !d.goal.Search.MayAdd || !d.settled() {
		return nil
	}
	for _, s := range d.shards {
		missing := s.withSpares - len(s.Replicas)
		inDoubt := s.frozen != "" || d.goal.Differing[s.name] || d.awaitsAnyComparison(s)
		if missing <= 0 || inDoubt || s.withSpares > len(d.targets) {
			continue
		}
		fitting := d.fitting(s)
		if len(fitting) < missing {
			unfit = append(unfit, s.name)
			continue
		}
		d.addSpareReplicas(s, missing, fitting)
	}
	return unfit
}

// fitting returns the targets without a replica of the shard that have memory and disk space for one.
func (d *draft) fitting(s *shard) []clusterapi.PeerID {
	return slices.DeleteFunc(slices.Clone(d.targets), func(id clusterapi.PeerID) bool {
		_, holds := s.On(id)
		return holds || !d.fitsMore(id, s.size(), d.arriving[id], toAdd)
	})
}

// addSpareReplicas adds all that are missing, or none.
func (d *draft) addSpareReplicas(s *shard, missing int, fitting []clusterapi.PeerID) {
	candidates := slices.DeleteFunc(fitting, func(id clusterapi.PeerID) bool { return d.goal.avoids(s.name, id) })
	if len(candidates) < missing {
		return
	}
	for range missing {
		from, _ := d.source(s) // all replicas of a settled cluster are Active
		to, _ := d.bestTarget(s, 0, candidates)
		candidates = without(candidates, to)
		d.do(s, Move{Kind: ReplicateShard, From: from, To: to, Why: WhySpare})
	}
}

// dropUnfinishedSpares drops those whose transfers have failed, and those whose transfers would hold up a drain or a repair.
// The drop aborts the transfer.
func (d *draft) dropUnfinishedSpares() {
	urgent := d.drainsOrRepairs()
	for _, s := range d.shards {
		if !d.mayHaveSpares(s) {
			continue
		}
		for _, r := range slices.Clone(s.Replicas) {
			copied := r.State == clusterapi.Partial || r.State == clusterapi.Recovery
			failed := d.goal.Avoid[s.name][r.Peer] && (copied || r.State == clusterapi.Dead)
			inTheWay := urgent && copied && d.isNew(s, r.Peer)
			if (failed || inTheWay) && d.dispensable(s, r.Peer) {
				d.do(s, Move{Kind: DropReplica, From: r.Peer, Why: WhySpare})
			}
		}
	}
}

// mayHaveSpares leaves out a shard with a temporary replica, which is beyond the replication factor too.
func (d *draft) mayHaveSpares(s *shard) bool {
	hasTemporary := slices.ContainsFunc(d.goal.Temporaries, func(t Temporary) bool { return t.Shard == s.name })
	return s.withSpares > 0 && !hasTemporary
}

// isNew reports whether a peer receives its replica whole. One that catches up after a restart is soon Active again.
func (d *draft) isNew(s *shard, id clusterapi.PeerID) bool {
	return slices.ContainsFunc(d.goal.Received, func(r Received) bool { return r.Shard == s.name && r.To == id && r.Why == "" })
}

// dropSparesForRoom drops those of one peer, if that makes room there for a shard that finds none. They have fitted once,
// but grow with their collections.
func (d *draft) dropSparesForRoom() {
	if !slices.ContainsFunc(d.blocked, func(b Block) bool { return b.Cause == NoRoom }) {
		return
	}
	byName, spares := map[ShardName]*shard{}, d.sparesByPeer()
	for _, s := range d.shards {
		byName[s.name] = s
	}
	for _, b := range d.blocked {
		if b.Cause != NoRoom {
			continue
		}
		waiting := byName[b.Shard]
		id, found := d.peerToFree(waiting, d.receivers(waiting, b.Peer), spares)
		if !found {
			continue
		}
		for _, s := range spares[id].shards {
			d.do(s, Move{Kind: DropReplica, From: id, Why: WhySpare})
		}
		return
	}
}

// receivers returns the peers on which room would end a shard's wait. A replica that could not load is recreated in place.
func (d *draft) receivers(waiting *shard, blocked clusterapi.PeerID) []clusterapi.PeerID {
	if r, holds := waiting.On(blocked); holds && d.mayRecreate(r) {
		return []clusterapi.PeerID{blocked}
	}
	return slices.DeleteFunc(slices.Clone(d.targets), func(id clusterapi.PeerID) bool {
		_, holds := waiting.On(id)
		return holds || d.hasRoom(id, waiting)
	})
}

// peerToFree returns the first receiver that would have room for the shard without its spare replicas. It returns none
// if one has made that room already, and has yet to measure it.
func (d *draft) peerToFree(waiting *shard, receivers []clusterapi.PeerID, spares sparesOfPeers) (first clusterapi.PeerID, found bool) {
	fitsWithout := func(id clusterapi.PeerID, bytes int64) bool {
		room := d.goal.Room[id]
		room.Free += bytes
		return room.Holds(d.arriving[id] + waiting.size())
	}
	for _, id := range receivers {
		freed := d.goal.Room[id].Freed
		if !fitsWithout(id, 0) && fitsWithout(id, freed) {
			return 0, false
		}
		if !found && len(spares[id].shards) > 0 && fitsWithout(id, freed+spares[id].bytes) {
			first, found = id, true
		}
	}
	return first, found
}

// sparesOfPeers has the shards that have their replication factor without their replica on a peer, and the size of those replicas.
type sparesOfPeers map[clusterapi.PeerID]struct {
	shards []*shard
	bytes  int64
}

func (d *draft) sparesByPeer() sparesOfPeers {
	all := sparesOfPeers{}
	for _, s := range d.shards {
		if !d.mayHaveSpares(s) {
			continue
		}
		for _, r := range s.Replicas {
			if d.confirmed(s, r.Peer) && d.dispensable(s, r.Peer) {
				spares := all[r.Peer]
				spares.shards = append(spares.shards, s)
				spares.bytes += s.size()
				all[r.Peer] = spares
			}
		}
	}
	return all
}

// outgrownSpares returns the collections that have spare replicas on a peer which is beyond its bounds. A new collection is
// empty, so its spare replicas always fit at first.
func (d *draft) outgrownSpares() (collections []string) {
	for id, spares := range d.sparesByPeer() {
		if d.fitsMore(id, 0, 0, toKeep) {
			continue
		}
		for _, s := range spares.shards {
			collections = append(collections, s.name.Collection)
		}
	}
	slices.Sort(collections)
	return slices.Compact(collections)
}
