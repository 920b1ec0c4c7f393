package watch

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
	"github.com/qdrant-shepherd/shepherd/internal/serverversion"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// handoverTime bounds the whole handover, which is shorter than the election that it spares the cluster.
const handoverTime = time.Second

// handOver passes the leadership on before a permitted stop. Writes wait while nobody leads, because only a leader can mark
// the replicas of the stopped peer Dead. After a failure, the pod stops all the same.
func (w *watcher) handOver(ctx context.Context, c StopCase, v StopVerdict) {
	if w.options.TransferLeadership == nil || v.Reason != Permitted {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, handoverTime)
	defer cancel()
	candidates := possibleSuccessors(c.Picture, c.Self.Peer)
	pods := map[string]kube.Pod{}
	for _, m := range candidates {
		pods[m.Pod], _ = w.options.Kubernetes.Pod(ctx, m.Pod) // one that cannot be read is not ready
	}
	successor, found := chooseSuccessor(candidates, pods, c.StatefulSet)
	if !found {
		return
	}
	if err := w.transferTo(ctx, c.Self.Peer, successor.ID); err != nil {
		w.options.Log.Warn(fmt.Sprintf("stopping without a handover to %s, so the other peers elect a leader: %v", successor, err),
			logfield.Peer(successor), logfield.Error(err))
		return
	}
	w.options.Log.Info("handed the leadership over to "+successor.String(), logfield.Peer(successor))
}

// transferTo sends the request once, and waits until the own server follows the successor.
func (w *watcher) transferTo(ctx context.Context, self, successor clusterapi.PeerID) error {
	client := w.options.Client(w.options.Pod)
	// The picture is some requests old, and a follower would pass the request on with a term.
	view, err := client.Cluster(ctx)
	if err != nil {
		return err
	}
	if view.Raft.Leader != self {
		return errors.New("this peer no longer leads")
	}
	if err := w.options.TransferLeadership(ctx, self, successor); err != nil {
		return err
	}
	return wait.Until(ctx, "the new leader", wait.Options{Every: 20 * time.Millisecond}, func(ctx context.Context) error {
		view, err := client.Cluster(ctx)
		if err == nil && (view.Raft.Leader == self || view.Raft.Leader == 0) {
			return errors.New("no other peer leads yet")
		}
		return err
	})
}

// possibleSuccessors returns the voters that follow a peer and have its commit. There are none unless it leads. The route is
// undocumented, so both must have a tested version.
func possibleSuccessors(p topology.ClusterState, self clusterapi.PeerID) (successors []topology.Member) {
	tested := func(m topology.Member) bool { return serverversion.Parse(m.Version).Supported() }
	leader, _ := p.Member(self)
	if !p.Live(self) || leader.Raft.Leader != self || !tested(leader) {
		return nil
	}
	for _, m := range p.Members {
		follows := m.ID != self && m.Raft.Leader == self && m.Raft.Term == leader.Raft.Term
		upToDate := m.Raft.IsVoter && m.Raft.Commit >= leader.Raft.Commit
		usable := p.Live(m.ID) && m.Pod != "" && tested(m)
		if follows && upToDate && usable {
			successors = append(successors, m)
		}
	}
	return successors
}

// chooseSuccessor returns a candidate whose pod is ready and stays, and prefers one that a rollout does not stop next.
func chooseSuccessor(candidates []topology.Member, pods map[string]kube.Pod, set kube.StatefulSet) (topology.Member, bool) {
	staying := slices.DeleteFunc(slices.Clone(candidates), func(m topology.Member) bool {
		pod := pods[m.Pod]
		return !pod.Ready || pod.Deleting || m.Ordinal >= set.Replicas
	})
	if len(staying) == 0 {
		return topology.Member{}, false
	}
	if i := slices.IndexFunc(staying, func(m topology.Member) bool { return !set.Outdated(pods[m.Pod]) }); i >= 0 {
		return staying[i], true
	}
	// The rollout reaches the lowest ordinal last.
	return slices.MinFunc(staying, func(a, b topology.Member) int { return a.Ordinal - b.Ordinal }), true
}
