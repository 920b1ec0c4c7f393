package watch

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

func TestWhoMaySucceedTheLeader(t *testing.T) {
	t.Parallel()
	raft := func(ordinal int, change func(*clusterapi.Raft)) *fixture {
		return newFixture(3).change(ordinal, func(v *topology.View) { change(&v.Cluster.Raft) })
	}
	for name, c := range map[string]struct {
		cluster *fixture
		self    int
		want    []string
	}{
		"all are well":          {cluster: newFixture(3), want: []string{"q-1", "q-2"}},
		"a follower stops":      {cluster: newFixture(3), self: 1},
		"one is down":           {cluster: newFixture(3).down(1), want: []string{"q-2"}},
		"a learner":             {cluster: raft(1, func(r *clusterapi.Raft) { r.IsVoter = false }), want: []string{"q-2"}},
		"another term":          {cluster: raft(2, func(r *clusterapi.Raft) { r.Term++ }), want: []string{"q-1"}},
		"both lack a commit":    {cluster: raft(0, func(r *clusterapi.Raft) { r.Commit++ })},
		"an untested leader":    {cluster: newFixture(3).version(0, "1.99.0", time.Hour)},
		"an untested successor": {cluster: newFixture(3).version(1, "1.99.0", time.Hour), want: []string{"q-2"}},
	} {
		var pods []string
		for _, m := range possibleSuccessors(c.cluster.draw(), id(c.self)) {
			pods = append(pods, m.Pod)
		}
		assert.Equal(t, c.want, pods, name)
	}
}

func TestWhichSuccessorIsChosen(t *testing.T) {
	t.Parallel()
	candidates := possibleSuccessors(newFixture(3).draw(), id(0))
	old, updated := kube.Pod{Ready: true, Revision: "old"}, kube.Pod{Ready: true, Revision: "new"}
	for name, c := range map[string]struct {
		first, second kube.Pod
		replicas      int
		want          string
	}{
		"the new revision":      {old, updated, 3, "q-2"},
		"the last of a rollout": {old, old, 3, "q-1"},
		"one that is not ready": {old, kube.Pod{Revision: "new"}, 3, "q-1"},
		"one that ends":         {old, kube.Pod{Ready: true, Revision: "new", Deleting: true}, 3, "q-1"},
		"one that is to leave":  {old, updated, 2, "q-1"},
		"none that can be read": {kube.Pod{}, kube.Pod{}, 3, ""},
	} {
		pods := map[string]kube.Pod{"q-1": c.first, "q-2": c.second}
		successor, found := chooseSuccessor(candidates, pods, kube.StatefulSet{Replicas: c.replicas, Revision: "new"})
		assert.Equal(t, c.want, successor.Pod, name)
		assert.Equal(t, c.want != "", found, name)
	}
}

// The servers of this test never hand over, so each stop also shows that the wait ends.
func TestOnlyAPermittedLeaderAsksForAHandover(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		deleted bool
		failure error
		want    int
	}{
		"it is permitted":        {deleted: true, want: 1},
		"the request fails":      {deleted: true, failure: errors.New("refused"), want: 1},
		"the release is deleted": {},
	} {
		inBubble(t, name, func(t *testing.T) {
			cluster, api := newCluster(t, 3), newAPIServer(3)
			requests := 0
			for ordinal := range 3 {
				p := newSidecar(t, cluster, api, ordinal, func(o *Options) {
					o.TransferLeadership = func(_ context.Context, leader, successor clusterapi.PeerID) error {
						assert.NotEqual(t, leader, successor)
						requests++
						return c.failure
					}
				})
				p.awaitReady(t, true)
				api.change(func(a *apiServer) {
					a.deleting = map[string]bool{names.Pod(ordinal): true}
					a.set.Deleting, a.holder = !c.deleted, ""
				})
				began := time.Now()
				await(t, p.stop(t.Context()), "")
				await(t, p.stop(t.Context()), "")
				require.Less(t, time.Since(began), 2*handoverTime)
				p.end()
				synctest.Wait()
			}
			assert.Equal(t, c.want, requests)
		})
	}
}
