package tend

import (
	"fmt"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// A crash-looping pod is replaced, so that its start decides again, after crashRestarts restarts and at most once per
// crashAge.
const (
	crashRestarts = 3
	crashAge      = 5 * time.Minute
)

// tasks returns the tasks that the cluster state requires. It deletes at most one pod at a time.
func tasks(f Snapshot, p topology.ClusterState, s Settings) []Task {
	if ok, _ := p.Quorum(); !ok {
		return nil
	}
	list := append(marks(f, p), drained(f, p)...)
	if stale := slices.Concat(staleStarts(f, p), renewals(f, p), resizes(f, p, s)); len(stale) > 0 {
		list = append(list, stale[0])
	}
	list = append(list, scaleTasks(f, p)...)
	list = append(list, settledSurvivor(f, p)...)
	list = append(list, markVersions(f, p)...)
	list = append(list, keepQuotas(f, p, s.Quotas)...)
	return append(list, settledLosses(f, p)...)
}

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
		if !found || !running || pod.Starting || !p.Live(m.ID) || claim.Peer == m.ID || moreThanOne(p, m) {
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
		if _, found := f.claim(m.Ordinal); !found || !running || pod.Starting || pod.Deleting || moreThanOne(p, m) {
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
		return r.Peer != id && r.State == clusterapi.Active && known && p.Live(r.Peer) && m.Reported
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

// staleStarts returns tasks for pods whose start decided on facts that have changed. Init containers do not run again
// when the server restarts, so only a new pod decides again.
func staleStarts(f Snapshot, p topology.ClusterState) []Task {
	var list []Task
	for _, pod := range f.Pods {
		if pod.Deleting || pod.Starting || pod.Ordinal < 0 || pod.Ordinal >= f.StatefulSet.Replicas {
			continue
		}
		// The start of a new pod would wait, because it reads the same claim.
		if f.unreadable(pod.Ordinal) != "" {
			continue
		}
		if why := stale(f, p, pod); why != "" {
			list = append(list, deletePod{pod: pod, description: describe("deleting pod %s so that a new pod decides how to start: %s", pod.Name, why)})
		}
	}
	return list
}

func stale(f Snapshot, p topology.ClusterState, pod kube.Pod) string {
	if pod.Crashing && pod.Restarts >= crashRestarts && p.At.Sub(pod.Created) >= crashAge {
		return fmt.Sprintf("its server has ended %d times", pod.Restarts)
	}
	claim, found := f.claim(pod.Ordinal)
	for _, m := range p.ByPod(pod.Name) {
		// Without the mark the start could not tell the removed peer's volume from another peer's, and would only
		// wait. It does not matter whether the peer's consensus still runs: a peer that missed its removal never
		// learns of it, lists all peers, and keeps disturbing the leader by standing for election.
		if m.Answers && !p.Joined(m.ID) && !KnownByOthers(p, m.ID) && found && claim.Peer == m.ID {
			return fmt.Sprintf("peer %d was removed from the cluster", m.ID)
		}
	}
	return ""
}

// settledLosses removes shards from the list of accepted losses once they are whole or gone, so that an old
// acceptance does not give up the same shard again.
func settledLosses(f Snapshot, p topology.ClusterState) []Task {
	done := map[plan.ShardName]bool{}
	for name := range f.GivenUp {
		if shard, known := p.Shard(name.Collection, name.Shard); !known || p.WholeWithout(shard) {
			done[name] = true
		}
	}
	if len(done) == 0 {
		return nil
	}
	forget := func(data map[string]string) {
		for _, key := range []string{protocol.KeyAcceptLoss, protocol.KeyAcceptOverwrite} {
			if list, there := data[key]; there {
				data[key] = protocol.WithoutLosses(list, done)
			}
		}
	}
	return []Task{updateState{"LossSettled", forget, describe("removing shards from the accepted losses, because they are whole or gone: %v", protocol.ShardNames(done))}}
}
