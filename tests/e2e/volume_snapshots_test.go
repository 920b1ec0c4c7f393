//go:build e2e

package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/volumesnapshot"
	"github.com/qdrant-shepherd/shepherd/tests/internal/cluster"
	"github.com/qdrant-shepherd/shepherd/tests/internal/evidence"
	"github.com/qdrant-shepherd/shepherd/tests/internal/k8s"
	"github.com/qdrant-shepherd/shepherd/tests/internal/needs"
	"github.com/qdrant-shepherd/shepherd/tests/internal/release"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// Blocks of commands in docs/operations/snapshots.md.
const (
	takeSet        = 0
	listSets       = 4
	restoreBeside  = 5
	deleteShared   = 6
	restoreInPlace = 7
	reclaimVolumes = 8
)

// smallLogs keeps the files that each shard allocates in advance from filling a small volume.
const smallLogs = "wal: {capacityMb: 4}"

// TestVolumes: Given three peers on volumes of a CSI driver, a library of vectors and a ledger; When a set of volume snapshots is taken and
// restored beside the cluster, the volumes grow, their claims are lost, and the set is restored in place; Then the copy has what the set
// promises, never reaches its source, and the source loses nothing.
func TestVolumes(t *testing.T) {
	t.Parallel()
	c := requireCluster(t)
	driver := requireCSI(t, c)
	sized := func(data string) string {
		return fmt.Sprintf("persistence: {data: {size: %s, storageClass: %s}, snapshots: {size: 500Mi, storageClass: %[2]s}}", data, driver.StorageClass)
	}
	// Neither a network policy nor another key keeps the copy from its source.
	source := []string{
		smallLogs, fmt.Sprintf("volumeSnapshots: {enabled: true, suspend: true, className: %s}", driver.SnapshotClass),
		"networkPolicy: {extraIngress: [{ports: [{port: 6335}]}]}",
	}
	d := installShepherd(t, c, append(source, sized("2Gi"))...)
	upgrade := func(more ...string) error {
		return d.UpgradeE(t, release.Chart, d.values(t, append(source, more...)...))
	}
	l := d.fillLibraryOf(t, 2, 1)
	x := d.beginLedgerOf(t, 2, 1)
	page := runbook(t, "snapshots.md")

	var set volumesnapshot.Set
	step(t, "a set is taken under writes", func() {
		assert.Contains(t, d.shell(t, "", page[takeSet]), "kept 1 sets")
		listed, _, err := d.command(t.Context(), "volume-snapshots", "-o", "json")
		require.NoError(t, err)
		var sets []volumesnapshot.Set
		require.NoError(t, json.Unmarshal([]byte(listed), &sets))
		set = sets[0]
		d.awaitMetric(t, "shepherd_volume_snapshot_newest_timestamp_seconds", timeouts.Rollout, func(at float64) bool { return int64(at) == set.Started.Unix() })
		assert.Contains(t, d.status(t), "volume snapshots: 1 complete, the newest is "+set.ID)
		x.requireWrites(t, "after")
	})
	variables := fmt.Sprintf("SOURCE=%s SET=%s\n", d.namespace, set.ID)
	requireRestored := func(t *testing.T, target *deployment) {
		target.awaitActive(t, x.collection, 2)
		verdict := x.JudgeRestored(t.Context(), target.peers(t), set.Started, set.Ended)
		verdict.RequireNoLostWrites(t)
		assert.Empty(t, verdict.Unsettled, "the replicas are equal also in the writes that were under way")
		(&library{d: target, collections: l.collections, factor: l.factor}).requireWhole(t)
	}

	evidence.Run(t, "a_copy_beside_its_source", func(t *testing.T) {
		before := d.members(t)
		clone := prepare(t, c)
		clone.shepherd, clone.keys = true, d.keys
		clone.writeSecret(t)
		variables := variables + "TARGET=" + clone.namespace + "\n"
		values := []string{smallLogs, sized("2Gi"), "networkPolicy: {enabled: false}"}
		step(t, "a volume without its mark does not start", func() {
			assert.Contains(t, clone.shell(t, "", variables+page[listSets]+page[restoreBeside]), "Created 3 claims")
			claim, err := clone.claim(t.Context(), 2)
			require.NoError(t, err)
			annotate := "kubectl annotate pvc " + claim.Name + " " + protocol.AnnotationRestored
			clone.shell(t, "", annotate+"-")
			clone.Install(t, release.Chart, clone.values(t, values...))
			clone.awaitVerdict(t, 2, "wait-clone")
			clone.shell(t, "", annotate+"='"+claim.Annotations[protocol.AnnotationRestored]+"'")
		})
		step(t, "with it, the copy becomes whole", func() {
			clone.WaitReady(t, 3)
			clone.awaitOneCluster(t, 3)
			clone.shell(t, "", variables+page[deleteShared])
		})
		step(t, "it grows to four peers, and is rolled", func() {
			require.NoError(t, clone.scale(t.Context(), 4))
			clone.WaitReady(t, 4)
			clone.awaitBalanced(t, 4)
			clone.requireNoWordOf(t, d.namespace)
			clone.Upgrade(t, release.Chart, clone.values(t, append(values, "{replicas: 4, auth: {revision: again}}")...))
			clone.WaitReady(t, 4)
			clone.awaitOneCluster(t, 4)
		})
		step(t, "the source has noticed nothing", func() {
			assert.Equal(t, before, d.members(t))
			d.requireNoWordOf(t, clone.namespace)
			x.requireWrites(t, "after")
			t.Logf("LEDGER %s: %s", t.Name(), x.judge(t).Report)
		})
		requireRestored(t, clone)
	})
	x.Stop() // also if that scene was left out: it must not write into a restored cluster

	evidence.Run(t, "growth", func(t *testing.T) {
		s := l.beginScene(t)
		quotas := c.CoreV1().ResourceQuotas(d.namespace)
		step(t, "a smaller size and a quota are refused before anything changes", func() {
			require.Error(t, upgrade(sized("1Gi")))
			assert.Contains(t, d.shell(t, "", "kubectl logs job/q-qdrant-upgrade"), "a volume cannot shrink from 2Gi to 1Gi")
			_, err := quotas.Create(t.Context(), &corev1.ResourceQuota{
				ObjectMeta: metav1.ObjectMeta{Name: "storage"},
				Spec:       corev1.ResourceQuotaSpec{Hard: corev1.ResourceList{corev1.ResourceRequestsStorage: resource.MustParse("10Gi")}},
			}, metav1.CreateOptions{})
			require.NoError(t, err)
			require.Error(t, upgrade(sized("3Gi")))
			assert.Contains(t, d.shell(t, "", "kubectl logs job/q-qdrant-upgrade"), "ResourceQuota storage allows 10Gi")
			assert.Equal(t, "2Gi 2Gi 2Gi ", d.shell(t, "", `kubectl get pvc qdrant-storage-q-qdrant-{0,1,2} -o jsonpath='{range .items[*]}{.spec.resources.requests.storage} {end}'`))
			require.NoError(t, quotas.Delete(t.Context(), "storage", metav1.DeleteOptions{}))
		})
		step(t, "the file systems grow while their pods run", func() {
			away := d.watchAway(t)
			require.NoError(t, upgrade(sized("3Gi")))
			d.awaitFileSystems(t, 2.5)
			assert.Zero(t, away.end(t))
			t.Log(d.status(t))
		})
		// This driver grows a mounted file system, often before tend looks. So the test sets the condition that stays with
		// a driver that cannot.
		step(t, "file systems that take too long are mounted again, one at a time", func() {
			require.NoError(t, upgrade(sized("3Gi"), "persistence: {growth: {restartAfter: 1s}}"))
			away, pods := d.watchAway(t), d.Pods(t)[:2]
			const setConditions = `kubectl patch pvc qdrant-storage-q-qdrant-{0,1} --subresource status --type merge -p '{"status": {"conditions": [%s]}}'`
			pending := fmt.Sprintf(`{"type": "FileSystemResizePending", "status": "True", "lastTransitionTime": %q}`, time.Now().Format(time.RFC3339))
			d.shell(t, "", fmt.Sprintf(setConditions, pending))
			d.awaitEvent(t, "PodRestarted", "so that the file system")
			for _, pod := range pods {
				_, err := c.WaitPodReplaced(t.Context(), d.namespace, pod.Name, pod.UID, timeouts.Rollout)
				require.NoError(t, err)
			}
			d.shell(t, "", fmt.Sprintf(setConditions, ""))
			d.WaitReady(t, 3)
			assert.Equal(t, 1, away.end(t))
		})
		s.requireNothingLost(t, 3)
	})

	uninstall := func(t *testing.T) {
		expectDenials(d.namespace)
		d.Uninstall(t)
		require.NoError(t, c.WaitPodsGone(t.Context(), d.namespace, d.Selector(), timeouts.Rollout))
	}
	evidence.Run(t, "released_volumes_are_attached_again", func(t *testing.T) {
		last := d.beginLedgerOf(t, 2, 1)
		last.Stop()
		volumes := d.shell(t, "", "kubectl get pvc -o jsonpath='{.items[*].spec.volumeName}'")
		reclaim := func(policy string) {
			d.shell(t, "", fmt.Sprintf(`kubectl patch pv %s -p '{"spec": {"persistentVolumeReclaimPolicy": %q}}'`, volumes, policy))
		}
		reclaim("Retain")
		defer reclaim("Delete")
		uninstall(t)
		d.shell(t, "", "kubectl delete pvc --all; kubectl wait --for jsonpath='{.status.phase}'=Released --timeout 5m pv "+volumes)
		d.shell(t, t.TempDir(), "NAMESPACE="+d.namespace+"\n"+strings.Join(runbook(t, "reattach.md")[:2], ""))
		d.installThree(t, append(source, sized("3Gi"))...)
		last.awaitWhole(t, 3)
		last.judge(t)
		l.requireWhole(t)
	})

	evidence.Run(t, "the_set_is_restored_in_place", func(t *testing.T) {
		uninstall(t)
		d.shell(t, "", variables+page[restoreInPlace])
		d.installThree(t, append(source, sized("2Gi"))...)
		requireRestored(t, d)
		assert.Equal(t, 3, strings.Count(d.shell(t, "", variables+page[reclaimVolumes]), "has the reclaim policy Delete again"))
	})

	evidence.Run(t, "an_expired_set_is_deleted", func(t *testing.T) {
		require.NoError(t, upgrade(sized("2Gi"), "volumeSnapshots: {retention: {within: 1s}}"))
		assert.Contains(t, d.shell(t, "", page[takeSet]), "kept 1 sets, and deleted 1 ["+set.ID+"]")
	})
}

// requireCSI skips the test where the cluster has no storage driver with snapshots, and none can be installed.
func requireCSI(t *testing.T, c *cluster.Cluster) cluster.Driver {
	t.Helper()
	requireDeclared(t, needs.CSI)
	driver, err := c.CSIDriver(t.Context())
	require.NoError(t, err)
	if driver == (cluster.Driver{}) {
		t.Skipf("SKIP: the cluster has no CSI driver with snapshots and expansion; set %s to a command that installs one into the cluster of KUBECONFIG", cluster.InstallCSIVariable)
	}
	return driver
}

func (d *deployment) status(t *testing.T) string {
	t.Helper()
	status, _, err := d.command(t.Context(), "status")
	require.NoError(t, err)
	return status
}

// members returns the peers and their addresses, as each pod lists them.
func (d *deployment) members(t *testing.T) map[string][]clusterapi.Peer {
	t.Helper()
	lists := map[string][]clusterapi.Peer{}
	require.NoError(t, d.eachPeer(t.Context(), func(pod string, peer *clusterapi.Client) error {
		view, err := peer.Cluster(t.Context())
		lists[pod] = view.Peers
		return err
	}))
	return lists
}

// requireNoWordOf fails if a server has logged an address in another namespace. It logs each address that it replaces or cannot reach.
func (d *deployment) requireNoWordOf(t *testing.T, namespace string) {
	t.Helper()
	for _, pod := range d.Pods(t) {
		log, err := d.cluster.Logs(t.Context(), d.namespace, pod.Name, k8s.Container, false)
		require.NoError(t, err)
		require.NotEmpty(t, log)
		assert.NotContains(t, log, "."+namespace+".svc", pod.Name)
	}
	assert.NotContains(t, fmt.Sprint(d.members(t)), "."+namespace+".svc")
}

// nothingPending matches the row of a data claim in `shepherd status` whose last column is empty.
var nothingPending = regexp.MustCompile(`(?m)^qdrant-storage-.* -$`)

// awaitFileSystems waits until the data volume of each of three pods has more than so many GiB, and nothing is pending.
func (d *deployment) awaitFileSystems(t *testing.T, gib float64) {
	t.Helper()
	require.NoError(t, k8s.Poll(t.Context(), timeouts.Rollout, fmt.Sprintf("file systems above %g GiB", gib), func(ctx context.Context) error {
		for ordinal := range 3 {
			pod := fmt.Sprintf("%s-%d", d.Fullname(), ordinal)
			output, _, err := d.cluster.ExecIn(ctx, d.namespace, pod, k8s.Container, "df", "--output=size", "/qdrant/storage")
			if err != nil {
				return err
			}
			if kib, _ := strconv.ParseFloat(strings.TrimSpace(lastLine(output)), 64); kib <= gib*(1<<20) {
				return fmt.Errorf("%s has %s", pod, output)
			}
		}
		status, _, err := d.command(ctx, "status")
		if err == nil && len(nothingPending.FindAllString(status, -1)) != 3 {
			err = fmt.Errorf("something is pending:\n%s", status)
		}
		return err
	}))
}
