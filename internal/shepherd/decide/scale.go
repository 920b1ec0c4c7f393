package decide

import (
	"fmt"
	"strconv"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// scaleDown reports whether the pods above the requested number are to be drained now, while they run, and returns the
// note for it.
func scaleDown(f Snapshot, p topology.ClusterState) (bool, []Note) {
	if f.Scale.To == 0 || f.StatefulSet.Replicas != f.Scale.From {
		return false, nil
	}
	if f.Replacement != nil {
		return false, []Note{{Reason: Scaling, Text: fmt.Sprintf("scaling down from %s waits until the peer of pod %s is replaced", f.Scale, f.Replacement.Pod)}}
	}
	if least, _ := MinReplicas(p); f.Scale.To < least {
		return false, []Note{{Reason: ScaleBlocked, Warning: true, Text: fmt.Sprintf(
			"not scaling down from %s: a collection has a replication factor of %d, which needs as many peers; cancel it with shepherd scale --cancel, or lower the factor",
			f.Scale, least)}}
	}
	if above, empty := emptyAbove(p, f.Scale.To); empty {
		if why := noQuorumWithout(p, above); why != "" {
			return true, []Note{{Reason: ScaleBlocked, Subject: "quorum", Text: fmt.Sprintf("the pods above are drained, and scaling down from %s waits: %s", f.Scale, why), Warning: true}}
		}
	}
	return true, []Note{{Reason: Scaling, Text: fmt.Sprintf("scaling down from %s: the pods above are drained first, and run until then", f.Scale)}}
}

// desiredFor is how long a desired replica count of the autoscaler holds after it was last seen. The autoscaler tries every 15 seconds, and
// shows none while it lacks metrics; shards must not move back and forth with each gap.
const desiredFor = 2 * time.Minute

// desiredReplicas is the last desired replica count of the autoscaler, and when it was seen.
type desiredReplicas struct {
	pods int
	at   time.Time
}

// last returns the desired number that holds now. seen is 0 if there is none at this observation.
func (w *desiredReplicas) last(seen int, now time.Time) int {
	if seen != 0 || now.Sub(w.at) >= desiredFor {
		*w = desiredReplicas{seen, now}
	}
	return w.pods
}

// drainAhead returns the number of pods to keep if the autoscaler wants fewer and the guard has refused that: the
// highest pod is drained, then the next one, until the guard lets the autoscaler through.
func drainAhead(f Snapshot, p topology.ClusterState) int {
	now := f.StatefulSet.Replicas
	least, _ := MinReplicas(p)
	if f.DesiredReplicas == 0 || max(f.DesiredReplicas, least) >= now || f.Replacement != nil {
		return now
	}
	for now--; now > max(f.DesiredReplicas, least); now-- {
		if _, empty := emptyAbove(p, now); !empty {
			break
		}
	}
	return now
}

// scaleTasks lowers the number of pods once all pods above it are drained, and removes a request that is done or
// obsolete. The drained peers are still members: they are removed when their pods are gone, as after any scaling down.
// A shard that is not whole elsewhere does not matter: no copy of it is on the pods that leave.
func scaleTasks(f Snapshot, p topology.ClusterState) []Task {
	switch {
	case f.Scale.To == 0:
		return nil
	case f.StatefulSet.Replicas == f.Scale.To:
		return []Task{updateState{"ScaleSettled", f.Scale.Forget, describe("scaled down from %s: removing the request", f.Scale)}}
	case f.StatefulSet.Replicas != f.Scale.From:
		return []Task{updateState{"ScaleSettled", f.Scale.Forget, describe("not scaling down from %s, because somebody has set the number of pods to %d: removing the request", f.Scale, f.StatefulSet.Replicas)}}
	}
	if scaling, _ := scaleDown(f, p); !scaling || !drainedAbove(p, f.Scale.To) || !guardAllows(f.State, f.Scale.To) {
		return nil
	}
	return []Task{scale{f.Scale, describe("scaling down from %s: the pods above are drained", f.Scale)}}
}

// guardAllows reports whether the guard, which holds for tend too, has been told that the pods above are drained.
func guardAllows(state map[string]string, pods int) bool {
	drainable, err := strconv.Atoi(state[protocol.KeyDrainable])
	return err == nil && drainable <= pods
}
