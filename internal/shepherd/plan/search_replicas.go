package plan

import (
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// SearchReplica is a replica beyond the replication factor, which tend has made so that its peer answers searches by
// itself. docs/adr/0012-search-replicas.md has the rule.
type SearchReplica struct {
	Shard ShardName         `json:"shard"`
	Peer  clusterapi.PeerID `json:"peer"`
}

// SearchReplicas are recorded, because the cluster does not tell them from replicas that a user has added.
type SearchReplicas []SearchReplica

// After returns the records that hold once the move has begun.
func (all SearchReplicas) After(m Move) SearchReplicas {
	made := SearchReplica{Shard: m.Shard, Peer: m.To}
	if m.Kind != ReplicateShard || m.Why != WhySearch || slices.Contains(all, made) {
		return all
	}
	return append(slices.Clone(all), made)
}

// SearchGoal is the part of a goal that concerns search replicas.
type SearchGoal struct {
	// Wanted is true while the cluster has more pods than its minimum. MayAdd is false while shards are not to be copied.
	Wanted, MayAdd bool
	// Memory is that of each peer, in bytes.
	Memory int64
	// Except are the collections that get none.
	Except   []string
	Replicas SearchReplicas
	// Uncompared are all replicas that await a comparison, also after a WAL delta.
	Uncompared []Received
}

func (d *draft) findSearchReplicas() {
	d.multiplied = map[string]bool{}
	recorded := map[ShardName][]clusterapi.PeerID{}
	for _, r := range d.goal.Search.Replicas {
		recorded[r.Shard] = append(recorded[r.Shard], r.Peer)
	}
	for _, s := range d.shards {
		// A shard key has its own factor, so none of its replicas is known to be beyond it.
		if s.keyed || len(s.Replicas) <= s.factor {
			continue
		}
		s.forSearch = s.holdersAmong(recorded[s.name])
		if len(s.forSearch) > 0 {
			d.multiplied[s.name.Collection] = true
		}
	}
}

func (s *shard) holdersAmong(peers []clusterapi.PeerID) []clusterapi.PeerID {
	return slices.DeleteFunc(slices.Clone(peers), func(id clusterapi.PeerID) bool {
		_, holds := s.On(id)
		return !holds
	})
}

// reconcileSearchReplicas drops those that are not wanted or are in the way. If nothing else is to be done, it adds the
// missing ones.
func (d *draft) reconcileSearchReplicas() {
	if !d.goal.Search.Wanted && len(d.multiplied) == 0 {
		return
	}
	collections := d.searchedCollections()
	urgent := d.drainsOrRepairs()
	for _, c := range collections {
		if !d.multiplied[c.Name] {
			continue
		}
		keep := d.suits(c)
		for _, s := range c.shards {
			d.dropUnfinished(s, urgent || !keep)
			if !keep {
				d.dropSearchReplicas(s)
			}
		}
	}
	if len(d.moves) > 0 || !d.goal.Search.MayAdd || !d.settled() {
		return
	}
	for _, c := range collections {
		if d.suits(c) {
			d.addSearchReplicas(c)
		}
	}
}

// drainsOrRepairs reports whether a peer is to go, or a missing replica is to be copied.
func (d *draft) drainsOrRepairs() bool {
	peerGoes := len(d.joined(d.goal.Leaving)) > 0 || len(d.joined(d.goal.Lost)) > 0
	repairs := func(m Move) bool { return m.Why == WhyRepair && !m.Overwrites }
	return peerGoes || slices.ContainsFunc(d.moves, repairs)
}

// addSearchReplicas takes the shards in turn, so that their first transfers can run side by side.
func (d *draft) addSearchReplicas(c searchedCollection) {
	for range d.targets {
		for _, s := range c.shards {
			if s.frozen != "" || d.goal.Differing[s.name] || d.goal.Indexing[s.name] || d.awaitsAnyComparison(s) {
				continue
			}
			from, hasSource := d.source(s)
			to, hasTarget := d.target(s, 0)
			if hasSource && hasTarget && !d.goal.avoids(s.name, to) {
				d.do(s, Move{Kind: ReplicateShard, From: from, To: to, Why: WhySearch})
			}
		}
	}
}

func (d *draft) awaitsAnyComparison(s *shard) bool {
	return slices.ContainsFunc(d.goal.Search.Uncompared, func(r Received) bool { return r.Shard == s.name })
}

// dropUnfinished drops the search replicas whose transfers have failed, or all that are not confirmed yet. The drop
// aborts their transfers.
func (d *draft) dropUnfinished(s *shard, all bool) {
	for _, id := range s.holdersAmong(s.forSearch) {
		failed := d.goal.Avoid[s.name][id]
		if (all || failed) && !d.confirmed(s, id) && d.dispensable(s, id) {
			d.do(s, Move{Kind: DropReplica, From: id, Why: WhySearch})
		}
	}
}

func (d *draft) dropSearchReplicas(s *shard) {
	for {
		candidates := slices.DeleteFunc(s.holdersAmong(s.forSearch), func(id clusterapi.PeerID) bool { return !d.dispensable(s, id) })
		if len(candidates) == 0 {
			return
		}
		d.do(s, Move{Kind: DropReplica, From: d.leastNeeded(s, candidates), Why: WhySearch})
	}
}

// confirmed reports whether the replica of a peer serves, and awaits no comparison.
func (d *draft) confirmed(s *shard, id clusterapi.PeerID) bool {
	uncompared := func(r Received) bool { return r.Shard == s.name && r.To == id }
	return d.serves(s, id) && !slices.ContainsFunc(d.goal.Search.Uncompared, uncompared)
}

// dispensable reports whether the declared number of replicas stay Active and compared without that of a peer. The
// source of a transfer is needed until the comparison, and of replicas that differ, each may be the right one.
func (d *draft) dispensable(s *shard, id clusterapi.PeerID) bool {
	sends := slices.ContainsFunc(s.Transfers, func(t clusterapi.Transfer) bool { return t.From == id })
	hasSent := slices.ContainsFunc(d.goal.Search.Uncompared, func(r Received) bool { return r.Shard == s.name && r.From == id })
	// One that was recovered from a WAL can have writes that it has acknowledged alone.
	recovered := slices.Contains(d.goal.Search.Uncompared, Received{Shard: s.name, To: id, Stage: Comparing})
	neededForComparison := sends || hasSent || recovered
	if neededForComparison || s.frozen != "" || d.goal.Differing[s.name] {
		return false
	}
	others := 0
	for _, r := range s.Replicas {
		if r.Peer != id && d.staying(r.Peer) && d.confirmed(s, r.Peer) {
			others++
		}
	}
	return others >= s.factor
}
