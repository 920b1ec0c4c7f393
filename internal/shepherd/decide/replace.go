package decide

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// replacement adds the rules to a request.
type replacement struct{ protocol.Replacement }

// NewReplacement returns the request to replace the peer of an ordinal. It returns an error if that is not safe now.
func NewReplacement(f Snapshot, p topology.ClusterState, ordinal int) (protocol.Replacement, error) {
	if ok, why := p.Quorum(); !ok {
		return protocol.Replacement{}, fmt.Errorf("the cluster cannot decide: %s", why)
	}
	r, found := replacementAt(f, p, ordinal)
	switch {
	case f.NoState != "":
		return protocol.Replacement{}, fmt.Errorf("it is unknown whether another peer is being replaced: %s", f.NoState)
	case f.Replacement != nil:
		return protocol.Replacement{}, fmt.Errorf("the peer of pod %s is being replaced, and only one can be at a time", f.Replacement.Pod)
	case f.Scale.To != 0:
		return protocol.Replacement{}, fmt.Errorf("the StatefulSet is being scaled down from %s", f.Scale)
	case !found:
		return protocol.Replacement{}, fmt.Errorf("the StatefulSet has no pod %d with one peer and a readable claim; shepherd status shows the peers", ordinal)
	case p.Size() == 1 && p.Joined(r.Peer):
		return protocol.Replacement{}, fmt.Errorf("pod %s has the only peer; add a pod first", r.Pod)
	}
	if why := r.otherAway(f, p, false); why != "" {
		return r.Replacement, fmt.Errorf("%s, and no peer is replaced while another one is away", why)
	}
	if why := r.otherShardBroken(p); why != "" {
		return r.Replacement, errors.New(why)
	}
	if key := keyOnAllPeers(p); key != "" && p.Joined(r.Peer) {
		return r.Replacement, fmt.Errorf("%s has a copy on every peer, and the server does not report how many a shard key should have, so it would lose one for good; add a pod first", key)
	}
	return r.Replacement, nil
}

// replacementAt names the peer and the claims of an ordinal. The peer may have left the cluster already, such as after a
// replacement that was canceled late.
func replacementAt(f Snapshot, p topology.ClusterState, ordinal int) (replacement, bool) {
	claim, claimed := f.claim(ordinal)
	pod, _ := f.Pod(ordinal)
	r := replacement{protocol.Replacement{Pod: pod.Name, Ordinal: ordinal, Peer: claim.Peer}}
	for _, v := range f.Volumes {
		// A claim without a template is from an earlier release: no pod uses it, and nothing would create it again.
		if v.Ordinal == ordinal && f.StatefulSet.Template(v.Template).Name != "" {
			r.Claims = append(r.Claims, v.UID)
		}
	}
	switch members := membersAt(p, ordinal); {
	case !claimed || ordinal >= f.StatefulSet.Replicas || len(members) > 1:
		return r, false
	case len(members) == 1:
		r.Pod, r.Peer = members[0].Pod, members[0].ID
		return r, true
	default:
		return r, pod.Starting && r.Peer > protocol.Founding && !r.inCluster(p)
	}
}

// membersAt returns the members of the cluster whose address is that of an ordinal.
func membersAt(p topology.ClusterState, ordinal int) []topology.Member {
	return slices.DeleteFunc(slices.Clone(p.Members), func(m topology.Member) bool { return m.Ordinal != ordinal || !p.Joined(m.ID) })
}

// keyOnAllPeers names a shard key with a shard that no peer could take another copy of, or returns "".
func keyOnAllPeers(p topology.ClusterState) string {
	peers := p.Size()
	for _, c := range p.Collections {
		for _, s := range c.Shards {
			if c.Keyed && len(s.Replicas) >= peers {
				return fmt.Sprintf("shard key %s of collection %s", s.Key, c.Name)
			}
		}
	}
	return ""
}

// otherAway names a peer other than the replaced one that does not take part in full, or returns "". A pod without a peer,
// such as a new one that finds no node, does not count. With held, neither does a peer that still works in a pod that stops.
func (r replacement) otherAway(f Snapshot, p topology.ClusterState, held bool) string {
	for _, m := range p.Members {
		switch pod, _ := f.Pod(m.Ordinal); {
		case m.ID == r.Peer || !p.Joined(m.ID):
		case !p.Live(m.ID):
			return fmt.Sprintf("%s does not take part in the cluster", m)
		case m.Ordinal >= f.StatefulSet.Replicas:
			return fmt.Sprintf("%s is leaving the cluster", m)
		case m.Ordinal == r.Ordinal, held && pod.Deleting:
		case !pod.Ready || pod.Deleting:
			return fmt.Sprintf("the pod of %s is not ready", m)
		}
	}
	return ""
}

// otherShardBroken names a shard that the peer does not have and that has no Active copy, or returns "". No claim is deleted
// while there is one, so the peer must not leave the cluster either.
func (r replacement) otherShardBroken(p topology.ClusterState) string {
	for _, c := range p.Collections {
		for _, s := range c.Shards {
			held := slices.ContainsFunc(s.Replicas, func(replica topology.Replica) bool { return replica.Peer == r.Peer })
			if !held && !wholeElsewhere(p, s, r.Peer) {
				return fmt.Sprintf("shard %s/%d has no Active copy; repair it first", c.Name, s.ID)
			}
		}
	}
	return ""
}

// old returns the volumes of the request whose claims still exist.
func (r replacement) old(f Snapshot) []kube.Volume {
	return slices.DeleteFunc(slices.Clone(f.Volumes), func(v kube.Volume) bool { return v.Ordinal != r.Ordinal || !slices.Contains(r.Claims, v.UID) })
}

// ClaimsGone reports whether no claim of the request exists any more.
func (f Snapshot) ClaimsGone(r protocol.Replacement) bool { return len(replacement{r}.old(f)) == 0 }

// inCluster reports whether any peer still lists the replaced one, or a shard still involves it.
func (r replacement) inCluster(p topology.ClusterState) bool {
	return p.Joined(r.Peer) || KnownByOthers(p, r.Peer) || p.Involves(r.Peer)
}

// Cancelable reports whether the request can be taken back. While its claims are being deleted it cannot: a new peer might
// start on one of them.
func (f Snapshot) Cancelable(r protocol.Replacement) bool {
	return !slices.ContainsFunc(replacement{r}.old(f), func(v kube.Volume) bool { return v.Deleting })
}

// step is what a replacement needs at one observation.
type step struct {
	// leaving, running and lost are the peer's entries in the goal.
	leaving, running, lost bool
	tasks                  []Task
	notes                  []Note
}

// enter puts the peer into the goal. It is never a target.
func (s step) enter(w plan.Goal, id clusterapi.PeerID) {
	if s.leaving {
		w.Leaving[id], w.Running[id] = true, s.running
	}
	if s.lost {
		w.Lost[id] = true
	}
}

// nextStep returns the next step of the replacement that is requested, or the task to request one for a lost node.
func nextStep(f Snapshot, p topology.ClusterState, s Settings) step {
	if ok, _ := p.Quorum(); !ok || f.NoState != "" {
		return step{}
	}
	if f.Replacement == nil {
		next := lostNode(f, p, s)
		next.tasks = append(next.tasks, unretire(f)...)
		return next
	}
	r := replacement{*f.Replacement}
	claim, readable := f.claim(r.Ordinal)
	claimed := readable && slices.Contains(r.Claims, claim.UID)
	switch {
	case !s.DeleteClaims:
		return r.end("recovery.deleteClaims is off")
	case r.Ordinal >= f.StatefulSet.Replicas:
		return r.end("the StatefulSet no longer has the pod")
	case f.unreadable(r.Ordinal) != "":
		return r.blocked(f.unreadable(r.Ordinal))
	case r.inCluster(p) && !claimed:
		return r.end("somebody else has deleted its claim")
	case claimed && claim.Marked() && claim.Peer != r.Peer:
		return r.end("another peer has started on its claim")
	case f.ClaimsGone(r.Replacement):
		return r.awaitSuccessor(f, p)
	}
	return r.advance(f, p, s, claimed, claim.Retired == r.Peer)
}

// advance returns the next step of a request that still holds. claimed is true while its data claim exists, and retired once
// that is marked.
func (r replacement) advance(f Snapshot, p topology.ClusterState, s Settings, claimed, retired bool) step {
	m, _ := p.Member(r.Peer)
	// The stop of another pod may be held until this peer has left the cluster.
	if why := r.otherAway(f, p, r.inCluster(p) && (retired || !m.Answers)); why != "" {
		return r.blocked(why)
	}
	if !r.inCluster(p) {
		return r.deleteClaims(f, p, s, claimed && !retired)
	}
	if why := r.otherShardBroken(p); why != "" && !retired {
		return r.blocked(why)
	}
	if !m.Answers {
		return r.giveUp(f, p, s, m, retired)
	}
	return r.drain(f, p, retired)
}

// drain empties a peer that answers. It is removed only while its pod is being deleted, so that no Service sends it
// requests then.
func (r replacement) drain(f Snapshot, p topology.ClusterState, retired bool) step {
	if r.Unattended && !retired {
		return r.end("the peer answers again")
	}
	pod, found := f.Pod(r.Ordinal)
	next := r.doing("its shards move to the other peers while it runs")
	next.leaving, next.running = true, !retired || found && !pod.Deleting
	switch {
	case p.Involves(r.Peer):
	case !retired:
		next.tasks = []Task{r.retire()}
	case next.running:
		next.tasks = []Task{deletePod{pod: pod, description: describe("deleting pod %s, whose peer is drained and is being replaced", pod.Name)}}
	}
	return next
}

// giveUp drops the replicas of a peer that does not answer, if it is certain that it does not run and that no shard needs it.
func (r replacement) giveUp(f Snapshot, p topology.ClusterState, s Settings, m topology.Member, retired bool) step {
	if !retired && f.Fenced(r.Ordinal, p.At) {
		return r.blocked("it is fenced, and starts again when its pod reaches its peers")
	}
	if !retired && !f.stopped(r.Ordinal, p.At) && !f.nodeLost(r.Ordinal, p.At, s) {
		return r.blocked("it does not answer, and it may still run: if its node will not come back, delete the Node or taint it with node.kubernetes.io/out-of-service")
	}
	if only := onlyCopies(f, p, m); len(only) > 0 {
		return r.blocked(fmt.Sprintf("no other peer has an Active copy of %s: bring the peer back, or give the shards up with shepherd accept-loss %s",
			FirstNames(only, MostNames), strings.Join(only, " ")))
	}
	next := r.doing("it does not run, so its replicas are dropped and copied from the other peers")
	next.lost = retired
	if !retired {
		next.tasks = []Task{r.retire()}
	}
	return next
}

// stoppedFor is how long a pod must have been without a running server. An ordinary restart takes less.
const stoppedFor = time.Minute

// stopped reports whether Kubernetes says that the server of an ordinal does not run, and is not about to. The status of a
// pod on a node that does not report still says that it runs.
func (f Snapshot) stopped(ordinal int, now time.Time) bool {
	pod, found := f.Pod(ordinal)
	lasted := min(now.Sub(pod.Created), now.Sub(pod.Changed))
	crashLoop := pod.Crashing && pod.Restarts >= crashRestarts
	noServer := pod.Starting || crashLoop
	return found && !pod.Deleting && noServer && lasted >= stoppedFor
}

// deleteClaims deletes the claims of a peer that has left the cluster. unmarked is true if a new peer could still start on them.
func (r replacement) deleteClaims(f Snapshot, p topology.ClusterState, s Settings, unmarked bool) step {
	next := r.doing("it has left the cluster, and its claims are deleted")
	left := slices.DeleteFunc(r.old(f), func(v kube.Volume) bool { return v.Deleting })
	pod, _ := f.Pod(r.Ordinal)
	switch {
	case unmarked:
		next.tasks = []Task{r.retire()}
	case len(left) > 0:
		if why := r.undeletable(f, p, s); why != "" {
			return r.blocked(why)
		}
		// The guard holds for tend too, and must have been told.
		if f.State[protocol.KeyDeletable] == strings.Join(r.Claims, " ") {
			next.tasks = []Task{deleteClaims{r.Replacement, left, describe("deleting the claims of pod %s: peer %d has left the cluster", r.Pod, r.Peer)}}
		}
	// Only a pod on a node keeps a claim from going.
	case pod.Node == "":
	case f.nodeLost(r.Ordinal, p.At, s):
		next.tasks = []Task{deletePod{pod: pod, force: true, description: describe("deleting pod %s by force: its node is lost, and its peer has left the cluster", pod.Name)}}
	case !pod.Deleting:
		next.tasks = []Task{deletePod{pod: pod, description: describe("deleting pod %s, so that its claims can go", pod.Name)}}
	}
	return next
}

// undeletable returns why the claims of the request must not be deleted now, or "". It checks all rules by itself, because
// the guard decides by it.
func (r replacement) undeletable(f Snapshot, p topology.ClusterState, s Settings) string {
	switch {
	case !s.DeleteClaims:
		return "recovery.deleteClaims is off"
	case r.inCluster(p) || len(membersAt(p, r.Ordinal)) > 0:
		return "the pod has a peer in the cluster"
	case !wholeWithout(p, r.Peer):
		return "a shard has no Active copy on the other peers, and its last one may be on the volume"
	case r.Unattended && len(protocol.UnattendedInLastDay(f.State[protocol.KeyUnattended], p.At)) > unattendedPerDay:
		return "too many peers were replaced without a person in the last day"
	}
	return r.otherAway(f, p, false)
}

// deletable returns the UIDs of the claims that the guard lets tend delete now, separated by spaces.
func deletable(f Snapshot, p topology.ClusterState, s Settings) string {
	if r := f.Replacement; r != nil && (replacement{*r}).undeletable(f, p, s) == "" {
		return strings.Join(r.Claims, " ")
	}
	return ""
}

func (r replacement) awaitSuccessor(f Snapshot, p topology.ClusterState) step {
	pod, found := f.Pod(r.Ordinal)
	if successors := membersAt(p, r.Ordinal); found && pod.Ready && len(successors) == 1 && p.Live(successors[0].ID) {
		return step{tasks: []Task{updateState{"ReplacementEnded", r.Forget, describe("ending the replacement of peer %d: %s has taken its place", r.Peer, successors[0])}}}
	}
	return r.doing("its claims are gone, and the new pod has yet to join")
}

func (r replacement) retire() Task {
	return annotateClaim{
		r.Ordinal, map[string]*string{protocol.AnnotationRetired: new(protocol.PeerText(r.Peer))},
		describe("marking the claim of pod %s as retired: no shard needs peer %d", r.Pod, r.Peer),
	}
}

// unretire removes the marks that a canceled replacement has left. No server may start on a claim that is being deleted.
func unretire(f Snapshot) []Task {
	var list []Task
	for _, claim := range f.Claims {
		if v, found := f.dataVolume(claim.Ordinal); claim.Retired != 0 && found && !v.Deleting {
			list = append(list, annotateClaim{
				claim.Ordinal, map[string]*string{protocol.AnnotationRetired: nil},
				describe("marking claim %s as in use again: its peer is no longer being replaced", claim.Name),
			})
		}
	}
	return list
}

func (r replacement) doing(what string) step {
	return step{notes: []Note{{Reason: Replacing, Text: fmt.Sprintf("replacing peer %d (%s): %s", r.Peer, r.Pod, what)}}}
}

func (r replacement) blocked(why string) step {
	return step{notes: []Note{{Reason: ReplaceBlocked, Text: fmt.Sprintf("the replacement of peer %d (%s) waits: %s", r.Peer, r.Pod, why), Warning: true}}}
}

func (r replacement) end(why string) step {
	return step{tasks: []Task{updateState{"ReplacementEnded", r.Forget, describe("ending the replacement of peer %d (%s) early: %s", r.Peer, r.Pod, why)}}}
}
