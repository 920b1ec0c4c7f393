// Package kube reads and writes the objects that shepherd uses in the Kubernetes API, all by name: one StatefulSet,
// its pods and claims by ordinal, two Leases and one ConfigMap. It makes no decisions.
package kube

import (
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/serverversion"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/certs"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

// Names are the names of a release's objects.
type Names struct {
	Namespace   string
	StatefulSet string
	// Lease is the Lease of the stop permit, Leader the Lease of tend.
	Lease  string
	Leader string
	// State is tend's ConfigMap: values for the guard, and settings of people for tend.
	State string
}

// Pod returns the name of the pod of an ordinal.
func (n Names) Pod(ordinal int) string { return fmt.Sprintf("%s-%d", n.StatefulSet, ordinal) }

// Claim returns the name of the data claim of an ordinal.
func (n Names) Claim(ordinal int) string { return DataTemplate + "-" + n.Pod(ordinal) }

// Ordinal returns the ordinal in the name of a pod or claim, or -1 if it does not belong to this StatefulSet.
func (n Names) Ordinal(name string) int {
	text, found := strings.CutPrefix(strings.TrimPrefix(name, DataTemplate+"-"), n.StatefulSet+"-")
	if !found {
		return -1
	}
	ordinal, err := strconv.Atoi(text)
	if err != nil || strconv.Itoa(ordinal) != text || ordinal < 0 {
		return -1
	}
	return ordinal
}

// OrdinalAt returns the ordinal of the pod that the URI of a peer names, or -1.
func (n Names) OrdinalAt(uri string) int {
	parsed, err := url.Parse(uri)
	if err != nil {
		return -1
	}
	pod, _, _ := strings.Cut(parsed.Hostname(), ".")
	return n.Ordinal(pod)
}

// StatefulSet has the properties of a StatefulSet that shepherd uses.
type StatefulSet struct {
	UID      string
	Replicas int
	// Gone: the StatefulSet does not exist. Deleting: it has a deletion timestamp. NamespaceEnding: its namespace has
	// one.
	Gone            bool
	Deleting        bool
	NamespaceEnding bool
	// Orphaning: it is being deleted without its pods.
	Orphaning bool
	Paused    bool
	// Updating: some pods are not ready or do not have the latest revision yet.
	Updating bool
	// Revision is the latest one; it is empty until the controller has seen the latest spec. Pods below Partition keep theirs,
	// and with OnDelete all do until somebody deletes them.
	Revision  string
	Partition int
	OnDelete  bool
	// Templates is an array, so that StatefulSets can be compared. Template finds one.
	Templates [len(templateNames)]Template
}

// Pod has the properties of a pod that shepherd uses.
type Pod struct {
	Name     string
	UID      string
	OwnerUID string // of the StatefulSet that owns the pod; empty for an orphan
	Revision string
	Ordinal  int
	Ready    bool
	Deleting bool
	// Version is that in the tag of the server's image; it is unknown if the tag has none.
	Version serverversion.Minor
	// Grace is the grace period that the pod is created with.
	Grace time.Duration
	// DeletionGrace is the grace period of a pod that is being deleted, which the deletion can shorten; otherwise 0.
	DeletionGrace time.Duration
	// StopNow has the reasons for which a person no longer wants its stop to be held.
	StopNow []string
	// Starting: its init container has not ended, so the server has not run yet.
	Starting bool
	// Restarts counts restarts of the server's container. Crashing: the container has failed and waits to be
	// restarted.
	Restarts int
	Crashing bool
	// Waiting: the kubelet has yet to start the server's container.
	Waiting bool
	// Loading: that container runs, and has yet to pass its startup probe.
	Loading bool
	// Cause is the result of Diagnose.
	Cause string
	IP    string
	Node  string
	Zone  string
	// ZoneUnknown says why the zone could not be read; Zone is empty then.
	ZoneUnknown string
	Created     time.Time
	// Changed is when its readiness last changed or an init container last began to run, as after a reboot of the node. It
	// is zero if neither has happened.
	Changed time.Time
}

// ServerAway reports whether Kubernetes shows that the server does not run, or still loads its collections. The status of a pod on
// a node that does not report still says that it runs.
func (p Pod) ServerAway() bool { return p.Starting || p.Waiting || p.Crashing || p.Loading }

// Claim has the properties of a data claim that shepherd uses.
type Claim struct {
	Name    string
	UID     string
	Ordinal int
	// Peer and Starts are 0 without their annotations.
	Peer   clusterapi.PeerID
	Starts int
	// Verdict is of the pod with the UID VerdictPod, which is empty if an older version of shepherd wrote the verdict.
	Verdict    string
	VerdictPod string
	Drained    clusterapi.PeerID
	Retired    clusterapi.PeerID
	// Restored is nil without its annotation.
	Restored *protocol.Restored
	// Unreadable says which annotation has an invalid value. Then the fields from Peer on are unknown.
	Unreadable string
	// Free are the bytes that were free on the volume when its pod last measured them, Size are those that it has; Size
	// is 0 if nobody has measured them.
	Free, Size int64
	// Certificates is zero without its annotation.
	Certificates certs.Report
	// Version is unknown without its annotation.
	Version serverversion.Minor
	// Held: a person wants no server to start on the volume.
	Held bool
	// Survivor is zero without its annotation. Survived is true once a start has carried it out.
	Survivor protocol.Survivor
	Survived bool
	// Forced and HeldStop are zero without their annotations.
	Forced   protocol.ForcedStop
	HeldStop protocol.HeldStop
	// So are these.
	Isolation     protocol.Isolation
	UnfencedUntil time.Time
	CopiedFor     string
	// LoneWrites is what the pod has reported. An operator has cleared the spans that had ended by LoneWritesCleared.
	LoneWrites        protocol.LoneWrites
	LoneWritesCleared time.Time
	// LostPeers, MutePeers and UncleanStart are zero without their annotations.
	LostPeers, MutePeers protocol.LostPeers
	UncleanStart         time.Time
	// PendingEntry is zero without its annotation.
	PendingEntry protocol.Entry
}

// OpenLoneWrites returns the spans that no operator has cleared.
func (c Claim) OpenLoneWrites() protocol.LoneWrites { return c.LoneWrites.After(c.LoneWritesCleared) }

// Pod returns the name of the pod that the claim is for.
func (c Claim) Pod() string { return strings.TrimPrefix(c.Name, DataTemplate+"-") }

// Marked reports whether a cluster was formed on the claim's volume.
func (c Claim) Marked() bool { return c.Peer != 0 }
