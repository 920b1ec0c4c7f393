package decide

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// StoppingPeers returns the peers whose pods are being deleted and will come back.
func (f Snapshot) StoppingPeers(p topology.ClusterState) map[clusterapi.PeerID]bool {
	stopping := map[clusterapi.PeerID]bool{}
	for _, m := range p.Members {
		if pod, _ := f.Pod(m.Ordinal); pod.Deleting && m.Ordinal < f.StatefulSet.Replicas && p.Joined(m.ID) {
			stopping[m.ID] = true
		}
	}
	return stopping
}

// dropTime is the least time that tend leaves itself to drop temporary replicas before a pod stops without its answer.
const dropTime = 10 * time.Second

// giveUpAt returns when tend drops the temporary replicas of a stop that have not compared equal.
func giveUpAt(held protocol.HeldStop) time.Time {
	return held.Until.Add(-max(dropTime, held.Until.Sub(beginBy(held))/2))
}

// beginBy returns the time after which no more temporary replicas begin. A sidecar of an earlier release names only Until.
func beginBy(held protocol.HeldStop) time.Time { return cmp.Or(held.BeginBy, held.Until) }

// requestForCopies returns the request of a peer's pod for temporary replicas, unless it has none or tend has answered it.
func (f Snapshot) requestForCopies(m topology.Member) (held protocol.HeldStop, open bool) {
	pod, _ := f.Pod(m.Ordinal)
	claim, _ := f.claim(m.Ordinal)
	held = claim.HeldStop
	return held, held.Pod == pod.UID && held.Reason == protocol.HeldForCopies && claim.CopiedFor != pod.UID
}

// OverduePeers returns the stopping peers that cannot wait any longer for their temporary replicas.
func (f Snapshot) OverduePeers(p topology.ClusterState) map[clusterapi.PeerID]bool {
	overdue := map[clusterapi.PeerID]bool{}
	for id := range f.StoppingPeers(p) {
		m, _ := p.Member(id)
		held, open := f.requestForCopies(m)
		// A stop that has gone on to wait for something else no longer waits for tend.
		overdue[id] = !open || p.At.After(giveUpAt(held))
	}
	return overdue
}

// waitingStop is a stop that waits for tend's answer about temporary replicas.
type waitingStop struct {
	peer clusterapi.PeerID
	pod  kube.Pod
	// single counts the shards that have their only replica there. refusal says why they get no second one.
	single  int
	refusal string
	// disputed is true while the peers disagree on one of its shards. The plan leaves such a shard out, and an answer is final.
	disputed bool
	// late is true when the time for new temporary replicas is over.
	late bool
}

func waitingStops(f Snapshot, p topology.ClusterState, h History, s Settings) (stops []waitingStop) {
	for _, id := range slices.Sorted(maps.Keys(f.StoppingPeers(p))) {
		m, _ := p.Member(id)
		pod, _ := f.Pod(m.Ordinal)
		held, open := f.requestForCopies(m)
		if !open {
			continue
		}
		left := min(beginBy(held).Sub(p.At), giveUpAt(held).Sub(p.At))
		stop, bytes, unknown := waitingStop{peer: id, pod: pod, late: left < 0}, int64(0), false
		for _, r := range p.Replicas(id) {
			shard, _ := p.Shard(r.Collection, r.Shard)
			stop.disputed = stop.disputed || !shard.Agreed
			if len(shard.Replicas) == 1 {
				stop.single, bytes, unknown = stop.single+1, bytes+r.Bytes, unknown || r.Bytes < 0
			}
		}
		// Copying only some would not help: writes to a collection wait for any of its shards.
		switch {
		case s.TemporaryBytes == 0:
			stop.refusal = "they are turned off"
		case h.Restoring: // an upload that ends after the drop would bring the replica back
			stop.refusal = "a restore runs"
		case time.Duration(stop.single)*time.Second > left: // a copy takes a second at least
			stop.refusal = "too little is left of rollout.temporaryReplicas.maxWait"
		case bytes > s.TemporaryBytes/int64(f.StatefulSet.Replicas):
			stop.refusal = "its shards exceed its share of rollout.temporaryReplicas.maxBytes"
		case unknown:
			continue // the bound in bytes cannot be checked yet
		}
		stops = append(stops, stop)
	}
	return stops
}

func restarting(stops []waitingStop) map[clusterapi.PeerID]bool {
	peers := map[clusterapi.PeerID]bool{}
	for _, stop := range stops {
		peers[stop.peer] = stop.refusal == ""
	}
	return peers
}

// waitsFor reports whether a stop waits for a temporary replica. The pod of the original waits until it is compared. The pod
// that holds it waits for its end: once it has missed a write, nothing can check the original. That wait is bounded, because
// two stopping pods may each hold one for the other.
func (stop waitingStop) waitsFor(f Snapshot, t plan.Temporary) bool {
	if t.To == stop.peer {
		return !stop.late && !f.Comparisons.Differing()[t.Shard]
	}
	transferred := slices.ContainsFunc(f.Comparisons.Received(), func(r plan.Received) bool { return r.Shard == t.Shard })
	return t.From == stop.peer && transferred
}

// waitsForMove reports whether the other end of a move is no second replica for a stop: a source is about to be dropped,
// and a receiver may have missed updates. For the move back from a temporary replica, see waitsFor.
func (stop waitingStop) waitsForMove(r plan.Received) bool {
	if r.Why == "" {
		return false
	}
	sends := r.From == stop.peer && r.Why != plan.WhyRestart
	return sends || r.To == stop.peer
}

// answerStops lets the pods stop for which nothing is left to copy or to compare.
func answerStops(f Snapshot, stops []waitingStop, moves []plan.Move) (tasks []Task) {
	for _, stop := range stops {
		planned := slices.ContainsFunc(moves, func(m plan.Move) bool { return m.Why == plan.WhyRestart && m.From == stop.peer })
		pending := slices.ContainsFunc(f.Comparisons.Temporaries, func(t plan.Temporary) bool { return stop.waitsFor(f, t) })
		unsettled := stop.disputed || slices.ContainsFunc(f.Comparisons.Received(), stop.waitsForMove)
		if planned || pending || stop.refusal == "" && unsettled {
			continue
		}
		text := describe("letting pod %s stop: each of its shards has another replica", stop.pod.Name)
		if stop.single > 0 {
			text = describe("letting pod %s stop without temporary replicas of %d shards: %s", stop.pod.Name, stop.single, cmp.Or(stop.refusal, "no peer is ready and has room for them"))
		}
		tasks = append(tasks, answerStop{annotateClaim{stop.pod.Ordinal, map[string]*string{protocol.AnnotationCopiedFor: &stop.pod.UID}, text}})
	}
	return tasks
}

type answerStop struct{ annotateClaim }

func (answerStop) Reason() string { return "TemporaryReplicas" }
