//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/tests/internal/evidence"
	"github.com/qdrant-shepherd/shepherd/tests/internal/k8s"
	"github.com/qdrant-shepherd/shepherd/tests/internal/ledger"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// TestPartitions: Given three peers under shepherd, two copies of each shard, and clients that are connected to one pod; When that pod
// loses its peers; Then its server is fenced before it acknowledges a write alone, and comes back with the network.
func TestPartitions(t *testing.T) {
	c := requireCluster(t)
	if !c.NodesAreContainers() {
		t.Skip("SKIP: pods can be cut off only where nodes are this machine's containers; unset E2E_KUBECONFIG")
	}
	// A liveness probe that fails would restart the container within a cut.
	const probes = "probes: {liveness: {periodSeconds: 3, failureThreshold: 5}}"
	d := installShepherd(t, c, probes)
	createCollection(t, d.connect(t, d.keys["api-key"]), ledger.Collection("everywhere", 1, 3, 1))
	d.awaitActive(t, "everywhere", 3)

	evidence.Run(t, "starved_pods_are_not_fenced", func(t *testing.T) {
		for _, signal := range []string{"STOP", "CONT"} {
			for _, pod := range d.Pods(t)[1:] {
				assert.NoError(t, c.Signal(t.Context(), d.namespace, pod.Name, "shepherd-watch", signal))
			}
			assert.NoError(t, k8s.Steady(t.Context(), 10*time.Second, "no fence", d.unfencedSince(time.Time{})))
		}
		d.WaitReady(t, 3)
	})
	evidence.Run(t, "dropped_packets", func(t *testing.T) {
		verdict, stale := d.partition(t, "DROP", func(pod corev1.Pod) {
			d.awaitEvent(t, "PeerFenced", pod.Name)
			_, err := c.WaitPod(t.Context(), d.namespace, pod.Name, "not ready", timeouts.Rollout, func(now *corev1.Pod) bool { return !k8s.Ready(now) })
			require.NoError(t, err)
			status, _, err := d.command(t.Context(), "status")
			require.NoError(t, err)
			assert.Contains(t, status, "is fenced since")
			t.Logf("shepherd status:\n%s", status)
		})
		verdict.RequireNoLostWrites(t)
		assert.Less(t, stale, 10*time.Second)
		d.awaitEvent(t, "FenceLifted")
	})
	evidence.Run(t, "refused_connections", func(t *testing.T) {
		_, stale := d.partition(t, "REJECT --reject-with tcp-reset", func(corev1.Pod) {})
		assert.Less(t, stale, 10*time.Second, "the window in which writes can be lost")
	})
	evidence.Run(t, "the_control_without_the_fence", func(t *testing.T) {
		d.roll(t, probes, "fence: {enabled: false}")
		verdict, stale := d.partition(t, "DROP", func(corev1.Pod) {})
		assert.NotEmpty(t, verdict.Lost)
		assert.Greater(t, stale, 10*time.Second)
	})
}

// readLocally reads a collection of which each pod has a replica, so that a pod needs no peer to answer. The returned function stops
// that, and returns the time of the last answer.
func (d *deployment) readLocally(t *testing.T, pod int) (stop func() time.Time) {
	t.Helper()
	peer := d.peers(t)[pod].Client
	ctx, cancel := context.WithCancel(t.Context())
	var last time.Time
	var reading sync.WaitGroup
	reading.Go(func() {
		for ; ctx.Err() == nil; <-time.After(200 * time.Millisecond) {
			if _, err := peer.Scroll(ctx, "everywhere", clusterapi.ScrollRequest{Limit: 1}); err == nil {
				last = time.Now()
			}
		}
	})
	return func() time.Time {
		cancel()
		reading.Wait()
		require.NotZero(t, last, "no read was answered")
		return last
	}
}

// unfencedSince returns a check that no server was fenced after a time.
func (d *deployment) unfencedSince(since time.Time) func(context.Context) error {
	return func(ctx context.Context) error {
		claims, err := d.cluster.CoreV1().PersistentVolumeClaims(d.namespace).List(ctx, metav1.ListOptions{})
		if err != nil {
			return err
		}
		for _, claim := range claims.Items {
			if report := protocol.ParseIsolation(claim.Annotations[protocol.AnnotationIsolation]); report.Fenced.After(since) {
				return fmt.Errorf("the server of claim %s was fenced: %s", claim.Name, report)
			}
		}
		return nil
	}
}

// partition cuts pod 1 off from its peers for 50 seconds by a target of iptables, while one ledger writes through it and another
// through pod 0. It returns the verdict of the first, and for how long the pod went on answering reads.
func (d *deployment) partition(t *testing.T, target string, meanwhile func(corev1.Pod)) (ledger.Verdict, time.Duration) {
	t.Helper()
	pods, name := d.Pods(t), strings.ReplaceAll(filepath.Base(t.Name()), "_", "-")
	db := d.connect(t, d.keys["api-key"])
	createCollection(t, db, ledgerCollection(name, 6, 2, 1))
	d.awaitActive(t, name, 2)
	through := func(ordinal int) *disruption {
		only := map[string]string{"statefulset.kubernetes.io/pod-name": pods[ordinal].Name}
		targets, err := d.cluster.Expose(t.Context(), d.namespace, fmt.Sprint(name, ordinal), only, false, 6334)
		require.NoError(t, err)
		return d.startLedger(t, ledger.Config{
			Targets: targets[6334], APIKey: d.keys["api-key"], Collection: name, Range: uint64(ordinal),
			Writers: 12, Rate: 1, PerTry: 2 * time.Second, RetryFor: 2 * time.Second, Settle: time.Second,
		}, 2)
	}
	majority, alone, lastRead := through(0), through(1), d.readLocally(t, 1)

	rules := func(verb string) {
		const both = "iptables --wait %[1]s FORWARD -p tcp -s %[2]s -d %[3]s -j %[4]s && iptables --wait %[1]s FORWARD -p tcp -s %[3]s -d %[2]s -j %[4]s"
		script := fmt.Sprintf(both, verb, pods[1].Status.PodIP, pods[0].Status.PodIP+","+pods[2].Status.PodIP, target)
		assert.NoError(t, d.cluster.OnNode(context.WithoutCancel(t.Context()), pods[1].Spec.NodeName, "sh", "-c", script))
	}
	rules("--insert")
	cut, restore := time.Now(), sync.OnceFunc(func() { rules("--delete") })
	defer restore()
	meanwhile(pods[1])
	<-time.After(time.Until(cut.Add(50 * time.Second)))
	majority.requireWrites(t, "during")
	// The writers would overwrite their lost writes.
	report, stale := alone.Stop(), lastRead().Sub(cut)
	restore()
	restored := time.Now()
	majority.awaitWhole(t, 3)
	whole := time.Since(restored)
	majority.requireWrites(t, "after")
	now := d.Pods(t)[1]
	assert.Equal(t, pods[1].UID, now.UID)
	assert.Equal(t, restarts(&pods[1]), restarts(&now), "no probe restarts a fenced server")

	others, verdict := majority.Judge(t.Context(), d.peers(t)), alone.Judge(t.Context(), d.peers(t))
	t.Logf("FIGURE %s: last read %.1f s and last write %.1f s after the cut, %d lost writes; whole %.0f s after its end; the majority: %s; %s",
		name, stale.Seconds(), report.Writes.Last.Sub(cut).Seconds(), len(verdict.Lost), whole.Seconds(), others.Report, others)
	verdict.Lost = append(verdict.Lost, others.Lost...)
	dropCollection(t, db, name)
	return verdict, stale
}
