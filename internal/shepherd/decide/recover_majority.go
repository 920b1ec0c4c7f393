package decide

import (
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

// MajorityRecovery is what going on with one peer means.
type MajorityRecovery struct {
	Survivor topology.Member
	Pod      kube.Pod
	Lost     []topology.Member
	// Kept has a line for each collection with shards that the survivor has, Gone the shards that nobody has any more.
	Kept []string
	Gone []plan.ShardName
}

// PlanMajorityRecovery returns what going on with the peer of a pod means, or why it must not be done.
func PlanMajorityRecovery(f Snapshot, p topology.ClusterState, pod string, lostPods []string) (MajorityRecovery, error) {
	var r MajorityRecovery
	refuse := func(format string, args ...any) (MajorityRecovery, error) {
		return MajorityRecovery{}, fmt.Errorf("recovering with %s: "+format, append([]any{pod}, args...)...)
	}
	i := slices.IndexFunc(f.Pods, func(k kube.Pod) bool { return k.Name == pod })
	if i < 0 {
		return refuse("the StatefulSet has no such pod")
	}
	if ok, _ := p.Quorum(); ok {
		return refuse("a majority of the peers answers, so nothing is to be recovered")
	}
	for _, m := range p.Members {
		switch {
		case m.Answers && m.Pod == pod:
			r.Survivor = m
		case m.Answers:
			return refuse("%s answers too and may have shards that it does not have; this command goes on with one peer alone: "+
				"see docs/operations/lost-majority.md", m)
		}
	}
	switch {
	case r.Survivor.ID == 0:
		return refuse("its server does not answer")
	case !r.Survivor.Reported:
		return refuse("its server does not report its shards")
	}
	r.Pod = f.Pods[i]
	for _, peer := range r.Survivor.Peers {
		m, _ := p.Member(peer.ID)
		if m.ID == r.Survivor.ID {
			continue
		}
		if why := whyPeerMayReturn(f, m, lostPods); why != "" {
			return refuse("%s", why)
		}
		r.Lost = append(r.Lost, m)
	}
	if len(r.Lost) == 0 {
		return refuse("it lists no other peer")
	}
	r.sortShards(p)
	return r, nil
}

// whyPeerMayReturn returns why a peer that does not answer may come back with its data, or "".
func whyPeerMayReturn(f Snapshot, m topology.Member, lostPods []string) string {
	if slices.Contains(lostPods, m.Pod) || f.VolumeLost(m) {
		return ""
	}
	own := func(c kube.Claim) bool { return c.Ordinal == m.Ordinal }
	if i := slices.IndexFunc(f.Unreadable, own); i >= 0 {
		return fmt.Sprintf("%s does not answer, and its claim does not show whether its volume is lost (%s): correct the annotation, or name its pod with --lost", m, f.Unreadable[i].Unreadable)
	}
	if m.Ordinal >= 0 {
		i := slices.IndexFunc(f.Claims, own)
		if i < 0 {
			return "" // its claim is deleted
		}
		if claim := f.Claims[i]; claim.Marked() && claim.Peer != protocol.Founding && claim.Peer != m.ID {
			return "" // the volume belongs to another peer
		}
	}
	return fmt.Sprintf("%s does not answer, and nothing shows that its volume is lost: bring it back, or, if its volume is lost for good, name its pod with --lost", m)
}

// sortShards sorts the shards into those that the survivor has and those that are gone.
func (r *MajorityRecovery) sortShards(p topology.ClusterState) {
	for _, c := range p.Collections {
		kept, points := 0, 0
		for _, s := range c.Shards {
			replica, there := s.On(r.Survivor.ID)
			if there && replica.State == clusterapi.Active {
				kept++
				points += max(0, replica.Points)
				continue
			}
			r.Gone = append(r.Gone, plan.ShardName{Collection: c.Name, Shard: s.ID})
		}
		r.Kept = append(r.Kept, fmt.Sprintf("%s: %d of %d shards, with %d points", c.Name, kept, len(c.Shards), points))
	}
}

// Request returns what the survivor reads from its claim when it starts.
func (r MajorityRecovery) Request(now time.Time) protocol.Survivor {
	ids := make([]string, 0, len(r.Lost))
	for _, m := range r.Lost {
		ids = append(ids, m.ID.String())
	}
	return protocol.Survivor{Asked: now.Unix(), Peer: r.Survivor.ID, Lost: strings.Join(ids, ",")}
}

// Same reports whether both recoveries give up the same peers and shards.
func (r MajorityRecovery) Same(other MajorityRecovery) bool {
	return slices.Equal(r.Gone, other.Gone) && slices.EqualFunc(r.Lost, other.Lost, func(a, b topology.Member) bool { return a.ID == b.ID })
}

// AcceptLosses adds the shards that are gone to the data of the ConfigMap.
func (r MajorityRecovery) AcceptLosses(data map[string]string) {
	data[protocol.KeyAcceptLoss] = addLosses(data[protocol.KeyAcceptLoss], r.Gone)
}
