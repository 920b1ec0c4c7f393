//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	terratest "github.com/gruntwork-io/terratest/modules/k8s"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/dev/workload"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/decide"
	"github.com/qdrant-shepherd/shepherd/tests/internal/evidence"
	"github.com/qdrant-shepherd/shepherd/tests/internal/k8s"
	"github.com/qdrant-shepherd/shepherd/tests/internal/release"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// TestShepherdScaling: Given three peers under shepherd, a library of vectors and a ledger; When the cluster grows and shrinks, by an upgrade,
// by `kubectl scale`, half-way and back, and while what moves the shards is killed; Then new peers get their share, leaving ones go
// empty, and nothing that was acknowledged is lost.
func TestShepherdScaling(t *testing.T) {
	t.Parallel()
	c := requireCluster(t)
	d := installShepherd(t, c)
	d.sendLargeUpdates(t)
	l := d.fillLibrary(t)

	evidence.Run(t, "3_to_5_by_upgrade_and_tend_is_killed", func(t *testing.T) {
		s := l.beginScene(t)
		d.Upgrade(t, release.Chart, d.values(t, "replicas: 5"))
		d.awaitMoving(t, 3, 4)
		step(t, "SIGKILL to tend in the middle of it", func() { d.killTend(t) })
		d.WaitReady(t, 5)
		d.awaitBalanced(t, 5)
		s.requireNothingLost(t, 5)
	})
	evidence.Run(t, "5_to_3_by_upgrade_and_back_by_kubectl_scale_in_the_middle", func(t *testing.T) {
		s := l.beginScene(t)
		d.shrink(t, func() error { return d.UpgradeE(t, release.Chart, d.values(t)) })
		d.awaitMoving(t, 0, 1, 2)
		require.NoError(t, d.scale(t.Context(), 5))
		d.WaitReady(t, 5)
		d.awaitOneCluster(t, 5)
		d.awaitBalanced(t, 5)
		s.requireNothingLost(t, 5)
	})
	evidence.Run(t, "5_to_4_and_the_leaving_server_is_killed", func(t *testing.T) {
		if !d.cluster.NodesAreContainers() {
			t.Skip("SKIP: processes can be killed only where nodes are this machine's containers; unset E2E_KUBECONFIG")
		}
		s := l.beginScene(t)
		d.shrink(t, func() error { return d.scale(t.Context(), 4) })
		d.awaitMoving(t, 0, 1, 2, 3)
		require.NoError(t, c.Kill(t.Context(), d.namespace, d.Fullname()+"-4", k8s.Container))
		d.awaitPods(t, 4, timeouts.Drained)
		d.awaitOneCluster(t, 4)
		s.requireNothingLost(t, 4)
	})
	// One copy of each shard: whatever the leaving peer holds is the only one.
	evidence.Run(t, "4_to_3_by_shepherd_scale_with_single_copies", func(t *testing.T) {
		s := l.beginScene(t)
		single := d.beginLedgerOf(t, 1, 1)
		step(t, "a request that is cancelled half-way", func() {
			d.shepherdScale(t, "3", "--no-wait")
			d.awaitMoving(t, 0, 1, 2)
			d.shepherdScale(t, "--cancel")
			d.awaitPods(t, 4, timeouts.Drained)
			d.awaitBalanced(t, 4)
		})
		step(t, "tend is killed in the middle of the next one", func() {
			d.shepherdScale(t, "3", "--no-wait")
			d.awaitMoving(t, 0, 1, 2)
			d.killTend(t)
		})
		d.awaitPods(t, 3, timeouts.Drained)
		d.awaitOneCluster(t, 3)
		single.requireNothingLost(t, 3)
		s.requireNothingLost(t, 3)
	})

	// Without a stale replica, the verdicts above would say nothing about the repairs of tend.
	evidence.Run(t, "a_transfer_missed_updates_and_was_repaired", func(t *testing.T) {
		events := terratest.ListEventsContext(t, t.Context(), d.Kubectl(), metav1.ListOptions{FieldSelector: "reason=" + decide.PointsReturned})
		t.Logf("FIGURE %d Events about stale replicas", len(events))
		assert.NotEmpty(t, events, "no large update has met a transfer")
	})

	evidence.Run(t, "a_shrink_that_can_not_work", func(t *testing.T) {
		s := l.beginScene(t)
		for _, shrink := range []func() error{
			func() error { return d.scale(t.Context(), 1) },
			func() error {
				return d.UpgradeE(t, release.Chart, d.values(t, "replicas: 1\ncollection: {replicationFactor: 1}"))
			},
		} {
			err := shrink()
			require.Error(t, err)
			assert.ErrorContains(t, err, "cannot hold the 3 copies")
			assert.ErrorContains(t, err, "guard")
		}
		step(t, "and without the guard nothing is lost either", func() {
			_, err := c.CoreV1().ConfigMaps(d.namespace).Patch(t.Context(), "q-shepherd", types.MergePatchType, []byte(`{"data":{"guard":"off"}}`), metav1.PatchOptions{})
			require.NoError(t, err)
			d.shrink(t, func() error { return d.scale(t.Context(), 1) })
			d.awaitPods(t, 1, timeouts.Drained)
			d.awaitOneCluster(t, 1)
			s.requireWrites(t, "with one peer")
			d.awaitActive(t, s.collection, 1)
			t.Logf("LEDGER %s: %s", t.Name(), s.judge(t).Report)
			db := d.connect(t, d.keys["api-key"])
			for name, words := range l.collections {
				require.NoError(t, workload.RequireCount(t.Context(), db, name, nil, words.Len()))
			}
		})
	})
}

// shrink asks for fewer peers until the guard lets it through: each scene brings a new collection, and while its shards are being moved to
// their places the guard refuses.
func (d *deployment) shrink(t *testing.T, ask func() error) {
	t.Helper()
	require.NoError(t, k8s.Poll(t.Context(), timeouts.Balanced, "the guard's leave to shrink", func(context.Context) error {
		err := ask()
		if err != nil && !strings.Contains(err.Error(), "ValidatingAdmissionPolicy") {
			require.NoError(t, err)
		}
		return err
	}))
}

// shepherdScale runs `shepherd scale` as a person does.
func (d *deployment) shepherdScale(t *testing.T, args ...string) {
	t.Helper()
	stdout, stderr, err := d.command(t.Context(), append([]string{"scale"}, args...)...)
	require.NoErrorf(t, err, "%s%s", stdout, stderr)
	t.Log(stdout)
}

// awaitMoving waits until one of the given pods receives a shard. A small shard moves within a second, so it asks only the
// first pod, which never leaves, and asks often.
func (d *deployment) awaitMoving(t *testing.T, to ...int) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), timeouts.ClusterFormed)
	defer cancel()
	first, stop, err := d.peer(ctx, d.Fullname()+"-0")
	require.NoError(t, err)
	defer stop()
	what := fmt.Sprintf("shards on their way to pods %v", to)
	require.NoError(t, wait.Until(ctx, what, wait.Options{Every: 100 * time.Millisecond}, func(ctx context.Context) error {
		uris, err := receivers(ctx, first.Client)
		if err != nil {
			return err
		}
		for _, ordinal := range to {
			if strings.Contains(strings.Join(uris, " "), fmt.Sprintf("//%s-%d.", d.Fullname(), ordinal)) {
				return nil
			}
		}
		return fmt.Errorf("the receivers are %v", uris)
	}))
}

// receivers returns the URIs of the peers that receive a shard.
func receivers(ctx context.Context, peer *clusterapi.Client) ([]string, error) {
	view, err := peer.Cluster(ctx)
	if err != nil {
		return nil, err
	}
	uriOf := map[clusterapi.PeerID]string{}
	for _, member := range view.Peers {
		uriOf[member.ID] = member.URI
	}
	names, err := peer.Collections(ctx)
	if err != nil {
		return nil, err
	}
	var uris []string
	for _, name := range names {
		shards, err := peer.CollectionCluster(ctx, name)
		if err != nil {
			return nil, err
		}
		for _, transfer := range shards.Transfers {
			uris = append(uris, uriOf[transfer.To])
		}
	}
	return uris, nil
}

// killTend ends tend's process from the node, so that it can't put anything in order first.
func (d *deployment) killTend(t *testing.T) {
	t.Helper()
	if !d.cluster.NodesAreContainers() {
		t.Skip("SKIP: processes can be killed only where nodes are this machine's containers; unset E2E_KUBECONFIG")
	}
	pod, err := d.tend(t.Context())
	require.NoError(t, err)
	require.NoError(t, d.cluster.Kill(t.Context(), d.namespace, pod.Name, "tend"))
}
