package decide

import (
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// marks records the peers of live members on their claims. A mark shows that a cluster was formed on the volume,
// which prevents another founding.
//
// A claim without a mark belongs to a peer that ran before shepherd was used. While some claims are marked, a state
// on an unmarked claim counts as an old volume, and its pod waits. So all first marks are set together, when every
// pod runs and none is starting.
func marks(f Snapshot, p topology.ClusterState) []Task {
	var list []Task
	together := allThere(f, p)
	for _, m := range p.Members {
		claim, found := f.claim(m.Ordinal)
		pod, running := f.Pod(m.Ordinal)
		live := running && !pod.Starting && p.Live(m.ID)
		unmarked := found && claim.Peer != m.ID
		if !live || !unmarked || moreThanOne(p, m) {
			continue
		}
		if claim.Peer == 0 && !together {
			continue
		}
		// A mark of a peer that no member lists is stale: its state was set aside or lost with its volume.
		if claim.Peer > protocol.Founding && knownByAny(p, claim.Peer) {
			continue
		}
		annotations := map[string]*string{protocol.AnnotationPeer: new(protocol.PeerText(m.ID))}
		if claim.Drained != 0 && claim.Drained != m.ID {
			annotations[protocol.AnnotationDrained] = nil
		}
		list = append(list, annotateClaim{claim.Ordinal, annotations, describe("marking claim %s as belonging to peer %d", claim.Name, m.ID)})
	}
	return list
}

// allThere reports whether all members are live, and each wanted pod runs one of them on its own claim.
func allThere(f Snapshot, p topology.ClusterState) bool {
	there := 0
	for _, m := range p.Members {
		if !p.Joined(m.ID) {
			continue
		}
		if !p.Live(m.ID) {
			return false
		}
		if m.Ordinal < 0 || m.Ordinal >= f.StatefulSet.Replicas {
			continue
		}
		pod, running := f.Pod(m.Ordinal)
		started := running && !pod.Starting && !pod.Deleting
		_, claimed := f.claim(m.Ordinal)
		if !claimed || !started || moreThanOne(p, m) {
			return false
		}
		there++
	}
	return there == f.StatefulSet.Replicas
}

// moreThanOne reports whether two members answer from one pod, which can happen for a moment when a pod is replaced.
func moreThanOne(p topology.ClusterState, m topology.Member) bool {
	answering := 0
	for _, other := range p.ByPod(m.Pod) {
		if other.Answers {
			answering++
		}
	}
	return answering > 1
}

// drained marks the claims of peers that have left the cluster, so that their pods may stop and the next start knows
// that the volume has no data that is needed. The cluster removes a peer only if it has no replicas, but that says
// nothing about the copies that remain: a removal may be forced, and the other copy of a shard may be dead. So no
// claim is marked until every shard is whole without its peer.
func drained(f Snapshot, p topology.ClusterState) []Task {
	var list []Task
	for _, claim := range f.Claims {
		if claim.Ordinal < f.StatefulSet.Replicas || claim.Peer <= protocol.Founding || claim.Drained == claim.Peer {
			continue
		}
		if KnownByOthers(p, claim.Peer) || len(p.Replicas(claim.Peer)) > 0 || !wholeWithout(p, claim.Peer) {
			continue
		}
		list = append(list, annotateClaim{
			claim.Ordinal, map[string]*string{protocol.AnnotationDrained: new(protocol.PeerText(claim.Peer))},
			describe("marking claim %s as drained: peer %d has left the cluster", claim.Name, claim.Peer),
		})
	}
	return list
}

// wholeWithout reports whether the data of a peer is not needed: every shard is Active, in every view, on another peer
// that is live and that has reported its shards. That holds for shards that were given up too: this peer may have the
// last copy of one. If no peer has reported its shards, it is unknown which there are.
func wholeWithout(p topology.ClusterState, id clusterapi.PeerID) bool {
	if !slices.ContainsFunc(p.Members, func(m topology.Member) bool { return p.Live(m.ID) && m.Reported }) {
		return false
	}
	for _, c := range p.Collections {
		for _, s := range c.Shards {
			if !wholeElsewhere(p, s, id) {
				return false
			}
		}
	}
	return true
}

// wholeElsewhere reports whether the shard is Active, in every view, on a live peer other than id.
func wholeElsewhere(p topology.ClusterState, s topology.Shard, id clusterapi.PeerID) bool {
	return slices.ContainsFunc(s.Replicas, func(r topology.Replica) bool {
		m, known := p.Member(r.Peer)
		reports := known && p.Live(r.Peer) && m.Reported
		return r.Peer != id && r.State == clusterapi.Active && reports
	})
}

// KnownByOthers reports whether another live member lists the peer.
func KnownByOthers(p topology.ClusterState, id clusterapi.PeerID) bool {
	return slices.ContainsFunc(p.Members, func(m topology.Member) bool { return m.ID != id && p.Live(m.ID) && m.Lists(id) })
}

func knownByAny(p topology.ClusterState, id clusterapi.PeerID) bool {
	_, known := p.Member(id)
	return known
}
