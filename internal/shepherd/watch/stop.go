package watch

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

// Reason is one word for why a stop is allowed or held; metrics have it as a label.
type Reason string

// Reasons to allow a stop.
const (
	NotDeleted  Reason = "not_deleted"   // only the container restarts
	Gone        Reason = "gone"          // the pod is gone, or the release is being deleted or scaled to 0
	Unclustered Reason = "not_clustered" // the server runs without cluster mode
	NotServing  Reason = "not_serving"   // nothing accepts connections, so nobody loses the server
	Drained     Reason = "drained"       // the peer has no replicas left
	Removed     Reason = "removed"       // the peer is not a member of the cluster and has no shards in it
	Permitted   Reason = "permitted"     // the other peers can serve all shards, and the pod holds the permit
	Heals       Reason = "heals"         // the consensus has stopped here and of a majority, and a restart starts it again
	KeyRefused  Reason = "key_refused"   // the server refuses the API key, so nobody can tell what a stop loses
	APIAway     Reason = "api_away"      // the same without a permit, because the API server does not answer
	Refused     Reason = "refused"       // the API server denies access: the role was deleted with the release
	Overridden  Reason = "stop_now"      // a person gave up the reason for the hold, by an annotation of the pod
	Survives    Reason = "survives"      // a person makes the peer the only voter, which its next start does
	MaxWait     Reason = "max_wait"      // the wait for the other peers was as long as it may be, and it is this pod's turn
	GraceEnds   Reason = "grace_period"  // the hold lasted as long as the grace period allows
)

// releases lists all reasons to allow a stop.
var releases = []Reason{NotDeleted, Gone, Unclustered, NotServing, Drained, Removed, Permitted, Heals, KeyRefused, APIAway, Refused, Overridden, Survives, MaxWait, GraceEnds}

// Reasons to hold a stop.
const (
	ForMinHold    Reason = "min_hold"   // clients must notice the stop first
	ForKubernetes Reason = "kubernetes" // the API server, which knows why the pod stops, does not answer
	ForDrain      Reason = "draining"   // the peer leaves for good and still has shards
	ForShards     Reason = "shards"     // a shard would have no Active copy
	ForVoters     Reason = "voters"     // the cluster would have no majority
	ForTrial      Reason = "trial"      // the first server of another version has just started
	ForPermit     Reason = "permit"     // another pod is restarting
	ForKey        Reason = "key"        // the server refuses the API key, so it is unknown what a stop would lose
)

// Limits bound a hold.
type Limits struct {
	MinHold   time.Duration
	MaxWait   time.Duration
	Grace     time.Duration
	APIWait   time.Duration
	PermitFor time.Duration
	CopyWait  time.Duration
}

// StopCase holds everything that decides whether a pod may stop.
type StopCase struct {
	// Held is how long the stop has been held.
	Held    time.Duration
	Limits  Limits
	Pod     string
	Ordinal int
	Self    Self
	Picture topology.ClusterState
	// APIAway is how long reads from the API server have failed, PermitAway how long taking the permit has failed; 0
	// if they succeed. While reads fail, StatefulSet, OwnPod and Claim are the last answers of this stop, or zero if
	// there were none.
	APIAway     time.Duration
	PermitAway  time.Duration
	StatefulSet kube.StatefulSet
	OwnPod      kube.Pod
	Claim       kube.Claim
	// Replaced is true if the pod does not exist any more, or another one has its name.
	Replaced bool
	// Denied is how long the API server has denied access to this pod; 0 if it does not.
	Denied time.Duration
	// KeyRefused is how long the server has refused the API key; 0 if it does not.
	KeyRefused time.Duration
	// Fenced is true if the server was fenced at any time during this stop.
	Fenced bool
	// Permitted is true if the pod holds the stop permit.
	Permitted bool
	// WereOnly are the shards whose only replica was on this peer at any time during this stop.
	WereOnly map[plan.ShardName]bool
	// CrashLoops are the pods that have crashed on an old revision during this stop, and whose successors are not ready yet.
	CrashLoops []string
	// ListsOnly is true if the peers were not asked for their shards. Nothing is released on such a picture.
	ListsOnly bool
}

// StopVerdict is the decision whether the pod may stop.
type StopVerdict struct {
	Release bool
	// NeedPermit is true if only the permit is missing. Unpermitted is true if the stop is allowed without the permit
	// because it is not available; it must be requested once more before.
	NeedPermit  bool
	Unpermitted bool
	Reason      Reason
	Why         string // a sentence
}

// MayStop decides whether a server may stop now.
func MayStop(c StopCase) StopVerdict {
	if v, over := c.deadline(); over {
		return v
	}
	if c.APIAway == 0 && c.orphaned() && c.Held < c.Limits.APIWait {
		return hold(ForKubernetes, "the StatefulSet was deleted without its pods; waiting up to %s for the next one", c.Limits.APIWait)
	}
	if c.APIAway == 0 {
		if v, atOnce := c.atOnce(); atOnce {
			return v
		}
	}
	v := c.linger(c.decide())
	if !v.Release && c.overridden(v.Reason) {
		return release(Overridden, "the annotation %s of the pod names the reason %s; it would be held: %s", protocol.AnnotationStopNow, v.Reason, v.Why)
	}
	return v
}

// orphaned reports whether the StatefulSet was deleted without the pod. An upgrade does so for a moment, to change the
// claim templates, and the release does not end.
func (c StopCase) orphaned() bool {
	set := c.StatefulSet
	return !set.NamespaceEnding && !c.Replaced && (set.Orphaning || set.Gone && c.OwnPod.UID != "" && c.OwnPod.OwnerUID == "")
}

// overridden reports whether a person no longer wants the stop to be held for this reason.
func (c StopCase) overridden(reason Reason) bool {
	return slices.Contains(c.OwnPod.StopNow, string(reason))
}

// deadline ends every hold in time for the server's shutdown. A drain may take until then; what it has not moved leaves
// with the pod.
func (c StopCase) deadline() (StopVerdict, bool) {
	if c.Held < c.lastMoment() {
		return StopVerdict{}, false
	}
	return release(GraceEnds, "the grace period ends in %s: stopping, %s", max(0, c.grace()-c.Held), c.givenUp()), true
}

// atOnce handles the cases in which waiting helps nobody.
func (c StopCase) atOnce() (StopVerdict, bool) {
	set, pod := c.StatefulSet, c.OwnPod
	switch {
	case set.NamespaceEnding:
		return release(Gone, "the namespace is being deleted"), true
	case set.Gone:
		return release(Gone, "the StatefulSet is gone"), true
	case set.Deleting:
		return release(Gone, "the StatefulSet is being deleted"), true
	case c.Replaced:
		return release(Gone, "the pod no longer exists in Kubernetes: it was deleted by force"), true
	case pod.OwnerUID != "" && set.UID != pod.OwnerUID:
		return release(Gone, "another StatefulSet has replaced the one that owns the pod"), true
	case set.Replicas == 0:
		return release(Gone, "the StatefulSet is scaled to 0: the data stays on its volumes"), true
	// The decision is obsolete if a majority has come back before this restart.
	case c.Claim.Survivor.Peer != 0 && c.Claim.Survivor.Peer == c.Self.Peer && !c.Claim.Survived && !consensusWorks(c.Picture):
		return release(Survives, "a person makes peer %s the only voter, because the peers %s are lost; its next start does that", c.Self.Peer, c.Claim.Survivor.Lost), true
	// The kubelet restarts a container whose liveness probe failed, or stops all pods of a node that shuts down, which
	// are not deleted. Only the first server does not answer, and not just once.
	case !pod.Deleting && (c.Self.Silent() || c.Self.Down()):
		return release(NotDeleted, "the pod is not being deleted, and its server does not answer: only its container restarts"), true
	default:
		return StopVerdict{}, false
	}
}

// linger holds an allowed stop until clients have noticed it.
func (c StopCase) linger(v StopVerdict) StopVerdict {
	if v.Release && !c.Self.Down() && c.Held < c.Limits.MinHold {
		return hold(ForMinHold, "answering for at least %s, until proxies and clients notice that this pod stops; then: %s", c.Limits.MinHold, v.Why)
	}
	return v
}

func (c StopCase) decide() StopVerdict {
	switch {
	case c.Self.Single:
		return release(Unclustered, "the server runs without cluster mode")
	// Each ordinal waits longer than the one below: an account that is wrong for a while must not end all pods together.
	case c.Denied > 0 && c.Denied >= c.Limits.APIWait*time.Duration(2+c.Ordinal):
		return release(Refused, "the API server has denied this pod access for %s: its role is gone, as after the deletion of a release or a namespace", c.Denied.Round(time.Second))
	case c.leavesNothing() && (c.APIAway == 0 || c.leaves()):
		return release(Removed, "no peer of this pod is a member of the cluster or has shards in it")
	case c.leaves():
		return c.leave()
	case c.APIAway > 0 && c.APIAway < c.Limits.APIWait:
		return hold(ForKubernetes, "the API server does not answer, so it is unknown why this pod stops; waiting up to %s for it", c.Limits.APIWait)
	// A fenced server starts again, and its pod may be one that leaves for good, with the only replica of a shard.
	case c.Fenced && c.Self.Down() && c.APIAway > 0 && c.StatefulSet.UID == "" && c.Held < c.waiver():
		return hold(ForKubernetes, "the server is fenced and the API server does not answer, so it is unknown whether this pod has to be drained; waiting up to %s", c.waiver())
	default:
		return c.restart()
	}
}

// leaves reports whether the peer will not come back, according to the last answer of the API server. Each StatefulSet
// has a UID, so one without a UID has not been read.
func (c StopCase) leaves() bool {
	return c.StatefulSet.UID != "" && !c.Self.Single && (c.Ordinal >= c.StatefulSet.Replicas || c.retired())
}

// retired reports whether the peer is being replaced. A server that accepts no connections cannot help with its removal.
func (c StopCase) retired() bool {
	return c.Claim.Retired != 0 && c.Claim.Retired == c.Self.Peer && !c.Self.Down()
}

// peers returns the ids of this pod's peers: from its server, from its claim, and from other peers that list its
// address.
func (c StopCase) peers() []clusterapi.PeerID {
	var ids []clusterapi.PeerID
	if c.Self.Peer != 0 {
		ids = append(ids, c.Self.Peer)
	}
	if c.Claim.Marked() && c.Claim.Peer != protocol.Founding {
		ids = append(ids, c.Claim.Peer)
	}
	for _, member := range c.Picture.ByPod(c.Pod) {
		ids = append(ids, member.ID)
	}
	return ids
}

// leavesNothing reports whether no peer of this pod is a member or has shards: it was removed or never joined. Only a
// cluster with a quorum can tell.
func (c StopCase) leavesNothing() bool {
	if quorum, _ := c.Picture.Quorum(); !quorum {
		return false
	}
	for _, id := range c.peers() {
		if c.Picture.Joined(id) || len(c.Picture.Replicas(id)) > 0 {
			return false
		}
	}
	return true
}

// leave decides for a pod that will not come back: it runs until it is drained.
func (c StopCase) leave() StopVerdict {
	peer := c.Self.Peer
	if peer == 0 && c.Claim.Peer != protocol.Founding {
		peer = c.Claim.Peer
	}
	if peer != 0 && c.Claim.Drained == peer {
		return release(Drained, "peer %s was drained and removed", peer)
	}
	if c.Ordinal < c.StatefulSet.Replicas {
		return hold(ForDrain, "peer %s is being replaced: waiting for shepherd tend to remove it from the cluster; to keep the peer, run shepherd replace --cancel", peer)
	}
	replicas := 0
	for _, id := range c.peers() {
		replicas = max(replicas, len(c.Picture.Replicas(id)))
	}
	return hold(ForDrain, "the pod leaves for good, and its peer is still in the cluster with %d shard replicas: waiting for shepherd tend to drain and remove it; to keep the pod, scale up to %d",
		replicas, c.Ordinal+1)
}

// restart decides for a pod that will come back: the other peers must be able to work without it, and no other pod
// may be away. After the longest wait only the latter counts: a cluster that is not whole loses more if all its pods
// stop together.
func (c StopCase) restart() StopVerdict {
	if c.Self.Down() {
		return release(NotServing, "nothing accepts connections, so stopping the server changes nothing")
	}
	// A picture without the own peer does not show its shards, unless a cluster with a quorum says that the peer is not
	// a member.
	if quorum, _ := c.Picture.Quorum(); quorum && c.Self.Peer != 0 && !c.Picture.Joined(c.Self.Peer) {
		return release(Removed, "peer %s is not a member of the cluster, so stopping it loses nothing", c.Self.Peer)
	}
	if v, held := c.waitsForCopies(); held {
		return v
	}
	waits := c.waitsForPeers()
	if c.heals() {
		waits = release(Heals, "the consensus has stopped here, and no majority's works; a restart starts it again, and this pod holds the stop permit")
	}
	switch {
	case !waits.Release && c.Held < c.waiver() && !c.overridden(waits.Reason):
		return waits
	case c.Permitted:
		return waits.orWaived(c)
	case c.mayGoUnpermitted(waits.Reason == Permitted):
		v := waits.orWaived(c)
		if v.Reason == Permitted {
			v = release(APIAway, "every shard has a copy on another peer; the stop permit is not available, because the API server does not answer")
		}
		v.Unpermitted = true
		return v
	default:
		v := hold(ForPermit, "waiting for the stop permit")
		v.NeedPermit = true
		return v
	}
}

// orWaived turns a hold into the release of a pod whose turn it is after the longest wait.
func (v StopVerdict) orWaived(c StopCase) StopVerdict {
	switch {
	case v.Release:
		return v
	case c.overridden(v.Reason):
		return release(Overridden, "the annotation %s of the pod names the reason %s, and it is this pod's turn: stopping, %s", protocol.AnnotationStopNow, v.Reason, c.givenUp())
	case c.Held >= c.Limits.MaxWait:
		return release(MaxWait, "the maximum hold of %s is over, and it is this pod's turn: stopping, %s", c.Limits.MaxWait, c.givenUp())
	default:
		return release(GraceEnds, "the grace period ends in %s, and it is this pod's turn: stopping, %s", max(0, c.grace()-c.Held), c.givenUp())
	}
}

// mayGoUnpermitted reports whether it is this pod's turn while the permit is not available. Each ordinal waits longer
// than the one below, so that pods do not all stop at the same time. If the other peers can work without this one, a
// short step is enough: each pod sees that the one before it is down. Otherwise only a whole turn keeps them apart.
func (c StopCase) mayGoUnpermitted(whole bool) bool {
	if c.PermitAway == 0 {
		return false
	}
	away, steps := max(c.APIAway, c.PermitAway), time.Duration(c.Ordinal)
	if whole {
		return away >= c.Limits.APIWait*(1+steps)
	}
	begins := c.waiver()
	if c.heals() {
		begins = 0
	}
	return away >= c.Limits.APIWait && c.Held >= begins+steps*c.turn()
}

func release(reason Reason, format string, args ...any) StopVerdict {
	return StopVerdict{Release: true, Reason: reason, Why: fmt.Sprintf(format, args...)}
}

func hold(reason Reason, format string, args ...any) StopVerdict {
	return StopVerdict{Reason: reason, Why: fmt.Sprintf(format, args...)}
}
