//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	terratest "github.com/gruntwork-io/terratest/modules/k8s"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/tests/internal/evidence"
	"github.com/qdrant-shepherd/shepherd/tests/internal/k8s"
	"github.com/qdrant-shepherd/shepherd/tests/internal/release"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// TestReplace: Given three peers on volumes of a class that cannot expand, a library of vectors and a ledger; When peers in turn are replaced
// onto a smaller volume of another class, once with tend killed and once with a volume that is broken; Then nothing is lost, and the shards
// are even again.
func TestReplace(t *testing.T) {
	t.Parallel()
	c := requireCluster(t)
	driver := requireCSI(t, c)
	values := []string{smallLogs, "recovery: {deleteClaims: true}", "persistence: {data: {size: 3Gi}}"}
	d := installShepherd(t, c, values...)
	l := d.fillLibraryOf(t, 2, 1)

	step(t, "the class cannot expand, and the upgrade says so", func() {
		require.Error(t, d.UpgradeE(t, release.Chart, d.values(t, append(values, "persistence: {data: {size: 4Gi}}")...)))
		assert.Contains(t, d.shell(t, "", "kubectl logs job/q-qdrant-upgrade"), "cannot grow to 4Gi")
	})
	step(t, "new claims are to be of another class", func() {
		away := d.watchAway(t)
		d.Upgrade(t, release.Chart, d.values(t, append(values, fmt.Sprintf("persistence: {growth: {newClaimsOnly: true}, data: {size: 2Gi, storageClass: %s}}", driver.StorageClass))...))
		assert.Zero(t, away.end(t))
		assert.Contains(t, d.status(t), "would be 2Gi of class "+driver.StorageClass)
	})
	replace := func(t *testing.T, ordinal int, more ...string) string {
		stdout, stderr, err := d.command(t.Context(), append([]string{"replace", "--yes", fmt.Sprintf("%s-%d", d.Fullname(), ordinal)}, more...)...)
		require.NoError(t, err, stdout+stderr)
		t.Log(stdout)
		return stdout
	}
	requireReplaced := func(t *testing.T, s *scene, ordinal int, old map[string]types.UID) {
		d.awaitBalanced(t, 3)
		s.requireNothingLost(t, 3)
		now := d.claimUIDs(t)
		for _, volume := range []string{"storage", "snapshots"} {
			name := fmt.Sprintf("qdrant-%s-%s-%d", volume, d.Fullname(), ordinal)
			assert.NotEqual(t, old[name], now[name], name)
			old[name] = now[name]
		}
		assert.Equal(t, old, now, "the other claims stay")
		claim, err := d.claim(t.Context(), ordinal)
		require.NoError(t, err)
		assert.Equal(t, driver.StorageClass+" 2Gi", *claim.Spec.StorageClassName+" "+claim.Status.Capacity.Storage().String())
	}

	for ordinal := range byRun(2, 3) { // the third is replaced like the first
		evidence.Run(t, fmt.Sprint("pod_", ordinal), func(t *testing.T) {
			s, old := l.beginScene(t), d.claimUIDs(t)
			if ordinal == 1 {
				replace(t, ordinal, "--no-wait")
				d.awaitEvent(t, "DrainStarted", d.Fullname()+"-1")
				d.killTend(t)
				d.awaitEvent(t, "ReplacementEnded", d.Fullname()+"-1", "has taken its place")
			} else {
				assert.Contains(t, replace(t, ordinal), "has joined on new volumes")
			}
			requireReplaced(t, s, ordinal, old)
		})
	}
	evidence.Run(t, "a_broken_volume", func(t *testing.T) {
		s, old := l.beginScene(t), d.claimUIDs(t)
		pod := d.Fullname() + "-1"
		_, stderr, err := c.ExecIn(t.Context(), d.namespace, pod, k8s.Container, "bash", "-c", "echo broken > /qdrant/storage/.shepherd/survived")
		require.NoError(t, err, stderr)
		d.deletePod(t, pod)
		d.awaitVerdict(t, 1, "wait-unreadable")
		assert.Contains(t, replace(t, 1), "it does not run, so its replicas are dropped")
		requireReplaced(t, s, 1, old)
	})
}

// lostNodeAfter is the shortest time that the chart accepts.
const lostNodeAfter = 30 * time.Second

// TestLostNodes: Given three peers with local volumes, each on a node of its own, and recovery.replaceLostNodes; When two nodes lose their
// power, nothing is touched; When one does; Then every shard has two copies again without a person, and no acknowledged write is lost.
func TestLostNodes(t *testing.T) {
	c := requireCluster(t)
	if !c.NodesAreContainers() {
		t.Skip("SKIP: nodes can be powered off only where they are this machine's containers; unset E2E_KUBECONFIG")
	}
	d := installShepherd(t, c, "recovery: {deleteClaims: true, replaceLostNodes: true, lostNodeAfter: "+lostNodeAfter.String()+"}")
	l := d.fillLibraryOf(t, 2, 1)
	shepherd, err := d.tend(t.Context())
	require.NoError(t, err)
	// Kubernetes would move tend to another node after five minutes.
	pods := slices.DeleteFunc(d.Pods(t), func(pod corev1.Pod) bool { return pod.Spec.NodeName == shepherd.Spec.NodeName })
	require.Len(t, pods, 2, "each pod has a node of its own")
	require.NotEqual(t, pods[0].Spec.NodeName, pods[1].Spec.NodeName)
	powerOff := func(t *testing.T, pod corev1.Pod) {
		require.NoError(t, c.StopNode(t.Context(), pod.Spec.NodeName))
		t.Cleanup(func() { assert.NoError(t, c.StartNode(context.WithoutCancel(t.Context()), pod.Spec.NodeName)) })
	}
	before, members := d.claimUIDs(t), d.members(t)

	written := d.beginLedgerOf(t, 2, 1)
	written.Stop()
	evidence.Run(t, "two_nodes", func(t *testing.T) {
		for _, pod := range pods {
			powerOff(t, pod)
		}
		for _, pod := range pods {
			require.NoError(t, c.WaitNode(t.Context(), pod.Spec.NodeName, false, timeouts.NodeReady))
		}
		require.NoError(t, k8s.Steady(t.Context(), lostNodeAfter+timeouts.Settle, "no peer is replaced", func(ctx context.Context) error {
			state, err := c.CoreV1().ConfigMaps(d.namespace).Get(ctx, "q-shepherd", metav1.GetOptions{})
			if err == nil && state.Data[protocol.KeyReplace]+state.Data[protocol.KeyUnattended] != "" {
				err = fmt.Errorf("%v", state.Data)
			}
			return err
		}))
	})
	written.awaitWhole(t, 3)
	written.judge(t)
	require.Equal(t, before, d.claimUIDs(t))
	require.Equal(t, members, d.members(t))

	evidence.Run(t, "one_node", func(t *testing.T) {
		s := l.beginScene(t)
		s.tolerated = toleratedWithoutNode
		name := "qdrant-storage-" + pods[0].Name
		powerOff(t, pods[0])
		d.awaitEvent(t, "ReplacementStarted", pods[0].Spec.NodeName)
		d.awaitEvent(t, "ReplacementEnded", pods[0].Name, "has taken its place")
		// The shares are not even: the new pod is in the zone of another one, and the third keeps a copy of every shard.
		d.awaitEvent(t, "RebalanceFinished")
		s.requireNothingLost(t, 3)
		assert.NotEqual(t, before[name], d.claimUIDs(t)[name])
		assert.Regexp(t, `(?m)^`+pods[0].Name+` +\d+ +\w+ +\w+ +[1-9]`, d.status(t), "the new peer has replicas")
	})
	step(t, "the node is back, and changes nothing", func() {
		members := d.members(t)
		d.awaitOneCluster(t, 3)
		l.requireWhole(t)
		assert.Equal(t, members, d.members(t))
		// As the runbook says. The provisioner has given up on them while the node was away.
		d.shell(t, "", `kubectl get pv -o json | jq -r '.items[] | select(.status.phase == "Released" and .spec.claimRef.namespace == "`+d.namespace+`") | .metadata.name' |
			while read -r volume; do kubectl delete pv "$volume" --ignore-not-found --wait=false; done`)
	})
}

// claimUIDs returns the UIDs of all claims by their names.
func (d *deployment) claimUIDs(t *testing.T) map[string]types.UID {
	t.Helper()
	claims := terratest.ListPersistentVolumeClaimsContext(t, t.Context(), d.Kubectl(), metav1.ListOptions{})
	uids := map[string]types.UID{}
	for _, claim := range claims {
		require.Nil(t, claim.DeletionTimestamp, claim.Name)
		uids[claim.Name] = claim.UID
	}
	require.Len(t, uids, 6)
	return uids
}
