package decide

import (
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/consistency"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

// Snapshot holds the state that Kubernetes reports.
type Snapshot struct {
	StatefulSet kube.StatefulSet
	Pods        []kube.Pod
	// Claims are the claims whose annotations can be read; Unreadable are the others. What depends on the annotations
	// of an unreadable claim is unknown, so nothing is done about its ordinal that needs them.
	Claims, Unreadable []kube.Claim
	// Volumes are those of all claims, not only of the data claims.
	Volumes []kube.Volume
	// Replacement is nil unless a peer is to be replaced.
	Replacement *protocol.Replacement
	// Stranded may be a pod whose node is lost. NoNode says why that node could not be read.
	Stranded Stranded
	NoNode   string
	// GivenUp are the shards whose loss an operator has accepted, and Overwrite those of them of which also copies that a
	// peer could not load are given up; Unread are the invalid lines of the first list.
	GivenUp, Overwrite map[plan.ShardName]bool
	Unread             []string
	// Scale is what an operator has asked for with `shepherd scale`; zero if there is no such request.
	Scale protocol.ScaleRequest
	// DesiredReplicas is the smaller number of pods that the autoscaler wants and that the guard has refused; 0 if there is none.
	// NoAutoscaler says why the autoscaler could not be read.
	DesiredReplicas int
	NoAutoscaler    string
	// PendingReplacements are copies that shepherd made to replace others that still exist.
	PendingReplacements plan.PendingReplacements
	// Comparisons are the replicas that have yet to be compared, and those that differ.
	Comparisons consistency.State
	// State is the data of the state ConfigMap; nil if it could not be read.
	State map[string]string
	// NoState says why the state ConfigMap could not be read. Then it is unknown which losses are accepted, and none
	// is.
	NoState string
}

// Pod returns the pod of an ordinal.
func (f Snapshot) Pod(ordinal int) (kube.Pod, bool) {
	for _, p := range f.Pods {
		if p.Ordinal == ordinal {
			return p, true
		}
	}
	return kube.Pod{}, false
}

// claim returns the claim of an ordinal if its annotations can be read.
func (f Snapshot) claim(ordinal int) (kube.Claim, bool) {
	for _, c := range f.Claims {
		if c.Ordinal == ordinal {
			return c, true
		}
	}
	return kube.Claim{}, false
}

// dataVolume returns the volume of the data claim of an ordinal.
func (f Snapshot) dataVolume(ordinal int) (kube.Volume, bool) {
	for _, v := range f.Volumes {
		if v.Ordinal == ordinal && v.Template == kube.DataTemplate {
			return v, true
		}
	}
	return kube.Volume{}, false
}

// unreadable returns why the annotations of an ordinal's claim cannot be read, or "".
func (f Snapshot) unreadable(ordinal int) string {
	for _, c := range f.Unreadable {
		if c.Ordinal == ordinal {
			return c.Unreadable
		}
	}
	return ""
}

// zonesKnown reports whether the zones of all pods could be read.
func (f Snapshot) zonesKnown() bool {
	return !slices.ContainsFunc(f.Pods, func(p kube.Pod) bool { return p.ZoneUnknown != "" })
}
