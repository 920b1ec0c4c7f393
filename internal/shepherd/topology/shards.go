package topology

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// States that no server reports. Both are worse than all others, Unknown the worst.
const (
	// Unknown is the state of a replica that some answering peers do not know, because it is being created or dropped,
	// and of one whose own peer answers, but does not report its shards.
	Unknown clusterapi.ReplicaState = "Unknown"
	// Dummy is the state of a replica that its peer could not load, or runs without in recovery mode. It has no data,
	// and the consensus may still call it Active.
	Dummy clusterapi.ReplicaState = "Dummy"
)

// ShardReplica is a replica with the name of its shard.
type ShardReplica struct {
	Collection string
	Shard      clusterapi.ShardID
	Replica
}

// Shard returns a shard by its collection and id.
func (p ClusterState) Shard(collection string, id clusterapi.ShardID) (Shard, bool) {
	if s := p.Find(collection, id); s != nil {
		return *s, true
	}
	return Shard{}, false
}

// Find returns the picture's own entry of a shard, which the caller may change, or nil.
func (p ClusterState) Find(collection string, id clusterapi.ShardID) *Shard {
	i, found := slices.BinarySearchFunc(p.Collections, collection, func(c Collection, name string) int { return cmp.Compare(c.Name, name) })
	if !found {
		return nil
	}
	return p.Collections[i].find(id)
}

func (c Collection) find(id clusterapi.ShardID) *Shard {
	i, found := slices.BinarySearchFunc(c.Shards, id, func(s Shard, id clusterapi.ShardID) int { return cmp.Compare(s.ID, id) })
	if !found {
		return nil
	}
	return &c.Shards[i]
}

// On returns the replica on a peer.
func (s Shard) On(id clusterapi.PeerID) (Replica, bool) {
	i := slices.IndexFunc(s.Replicas, func(r Replica) bool { return r.Peer == id })
	if i < 0 {
		return Replica{}, false
	}
	return s.Replicas[i], true
}

// Involves reports whether any shard has a replica on the peer, or a transfer from or to it.
func (p ClusterState) Involves(id clusterapi.PeerID) bool {
	for _, c := range p.Collections {
		for _, s := range c.Shards {
			if _, holds := s.On(id); holds || slices.ContainsFunc(s.Transfers, func(t clusterapi.Transfer) bool { return t.From == id || t.To == id }) {
				return true
			}
		}
	}
	return false
}

// Replicas returns the replicas on a peer, in order of collections and shards.
func (p ClusterState) Replicas(id clusterapi.PeerID) []ShardReplica {
	var held []ShardReplica
	for _, c := range p.Collections {
		for _, s := range c.Shards {
			if r, found := s.On(id); found {
				held = append(held, ShardReplica{Collection: c.Name, Shard: s.ID, Replica: r})
			}
		}
	}
	return held
}

// Wanted returns how many copies a shard of the collection should have on so many peers: as many as the replication
// factor says. A shard key can have a factor of its own, which the server does not report. So a shard of a key should
// have as many copies as it has, and at least one or MinReplicas.
func (c Collection) Wanted(s Shard, peers int) int {
	if c.Keyed {
		return min(max(1, c.MinReplicas, len(s.Replicas)), peers)
	}
	return min(c.ReplicationFactor, peers)
}

// WholeWithout reports whether the shard has an Active replica on a peer that answers and has joined, other than the
// excepted peers. The server reports a lost peer's replicas as Active until a write to them fails, so the state alone
// is not enough.
func (p ClusterState) WholeWithout(shard Shard, except ...clusterapi.PeerID) bool {
	return slices.ContainsFunc(shard.Replicas, func(r Replica) bool {
		member, known := p.Member(r.Peer)
		return r.State == clusterapi.Active && known && member.Answers && p.Joined(r.Peer) && !slices.Contains(except, r.Peer)
	})
}

// Whole reports whether all shards are whole, and the reasons why not: each replica is Active on a peer that answers,
// each shard has as many replicas as it should have (see Wanted), and no transfer or resharding is in progress.
func (p ClusterState) Whole() (bool, []string) {
	var reasons []string
	joined := p.Size()
	for _, c := range p.Collections {
		if c.Resharding {
			reasons = append(reasons, fmt.Sprintf("collection %s is being resharded", c.Name))
		}
		for _, s := range c.Shards {
			reasons = append(reasons, p.missing(c, s, c.Wanted(s, joined))...)
		}
	}
	for _, doubt := range p.Doubts {
		reasons = append(reasons, doubt.Text)
	}
	return len(reasons) == 0, reasons
}

// missing returns what a shard lacks to be whole.
func (p ClusterState) missing(c Collection, s Shard, wanted int) []string {
	name := fmt.Sprintf("shard %s/%d", c.Name, s.ID)
	var reasons []string
	for _, r := range s.Replicas {
		switch member, known := p.Member(r.Peer); {
		case r.State == clusterapi.Dead && member.Quota.Full() != "":
			reasons = append(reasons, fmt.Sprintf("%s is %s on %s, which is over its quota of %s", name, r.State, member, member.Quota.Full()))
		case r.State != clusterapi.Active:
			reasons = append(reasons, fmt.Sprintf("%s is %s on %s", name, r.State, p.Name(r.Peer)))
		case !known || !member.Answers:
			reasons = append(reasons, fmt.Sprintf("%s has a replica on %s, which does not answer", name, p.Name(r.Peer)))
		case !p.Joined(r.Peer):
			reasons = append(reasons, fmt.Sprintf("%s has a replica on %s, which is not in the cluster", name, p.Name(r.Peer)))
		}
	}
	for _, t := range s.Transfers {
		reasons = append(reasons, fmt.Sprintf("%s is being transferred from %s to %s", name, p.Name(t.From), p.Name(t.To)))
	}
	switch {
	case len(s.Replicas) == 0:
		reasons = append(reasons, name+" has no replica on any peer")
	case len(s.Replicas) < wanted:
		reasons = append(reasons, fmt.Sprintf("%s has %d of %d replicas", name, len(s.Replicas), wanted))
	}
	return reasons
}
