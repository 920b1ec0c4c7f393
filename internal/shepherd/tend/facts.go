package tend

import (
	"context"
	"fmt"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/consistency"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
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
	// NoWish says why the autoscaler could not be read.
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

// Gather reads the snapshot from Kubernetes.
func Gather(ctx context.Context, k Kubernetes, store Store, ordinals int) (Snapshot, error) {
	var f Snapshot
	var err error
	if f.StatefulSet, err = k.StatefulSet(ctx); err != nil {
		return f, fmt.Errorf("reading the StatefulSet: %w", err)
	}
	if f.Pods, err = k.Pods(ctx); err != nil {
		return f, fmt.Errorf("reading the pods: %w", err)
	}
	if f.DesiredReplicas, err = k.DesiredReplicas(ctx); err != nil {
		f.NoAutoscaler = err.Error()
	}
	claims, err := k.Claims(ctx, ordinals)
	if err != nil {
		return f, fmt.Errorf("reading the claims: %w", err)
	}
	for _, claim := range claims {
		if claim.Unreadable != "" {
			f.Unreadable = append(f.Unreadable, claim)
		} else {
			f.Claims = append(f.Claims, claim)
		}
	}
	if f.Volumes, err = k.Volumes(ctx); err != nil {
		return f, fmt.Errorf("reading the volumes: %w", err)
	}
	if volume, found := f.StrandedVolume(); found {
		f.Stranded.Ordinal = volume.Ordinal
		if f.Stranded.Node, err = k.LocalNode(ctx, volume); err != nil {
			f.NoNode = err.Error()
		}
	}
	state, err := store.State(ctx)
	if err != nil {
		f.NoState = err.Error()
	}
	f.State = state
	f.GivenUp, f.Unread = protocol.ParseLosses(state[protocol.KeyAcceptLoss])
	f.Overwrite, _ = protocol.ParseLosses(state[protocol.KeyAcceptOverwrite])
	f.Scale = protocol.ParseScale(state[protocol.KeyScale])
	f.Replacement = protocol.ParseReplacement(state[protocol.KeyReplace])
	f.PendingReplacements = protocol.ParsePendingReplacements(state[protocol.KeyPendingReplacements])
	f.Comparisons = consistency.Parse(state[consistency.Key])
	return f, nil
}

// Targets returns the servers to ask: those of all existing pods, and of all pods that should exist.
func Targets(f Snapshot, pod func(ordinal int) string, peer func(pod string) Peer) []topology.Target {
	ordinals := map[int]bool{}
	for _, p := range f.Pods {
		if p.Ordinal >= 0 {
			ordinals[p.Ordinal] = true
		}
	}
	for ordinal := range f.StatefulSet.Replicas {
		ordinals[ordinal] = true
	}
	targets := make([]topology.Target, 0, len(ordinals))
	for ordinal := range ordinals {
		name := pod(ordinal)
		targets = append(targets, topology.Target{Pod: name, Ordinal: ordinal, Reader: peer(name)})
	}
	slices.SortFunc(targets, func(a, b topology.Target) int { return a.Ordinal - b.Ordinal })
	return targets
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
