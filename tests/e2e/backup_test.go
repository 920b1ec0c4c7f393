//go:build e2e

package e2e

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/qdrant-shepherd/shepherd/internal/dev/workload"
	"github.com/qdrant-shepherd/shepherd/tests/internal/cluster"
	"github.com/qdrant-shepherd/shepherd/tests/internal/evidence"
	"github.com/qdrant-shepherd/shepherd/tests/internal/images"
	"github.com/qdrant-shepherd/shepherd/tests/internal/needs"
	"github.com/qdrant-shepherd/shepherd/tests/internal/objectstore"
	"github.com/qdrant-shepherd/shepherd/tests/internal/release"
	"github.com/qdrant-shepherd/shepherd/tests/internal/showcase"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// TestBackups: Given a library of vectors, collections with aliases, shard keys and indexes, and a ledger; When a backup is taken while much goes
// wrong, and then the namespace is deleted with its Secrets and claims; Then the commands of the runbook restore it into 1, 3 and 5 peers.
func TestBackups(t *testing.T) {
	t.Parallel()
	c := requireCluster(t)
	minio, store := startBackupStore(t, c)
	identity, verifier, drill := objectstore.NewIdentity(t), objectstore.NewIdentity(t), prepare(t, c)
	taking := fmt.Sprintf("backup: {encryption: {recipients: [%s, %s]}, verify: {enabled: true, namespace: %s, size: 1Gi}}", identity.Recipient, verifier.Recipient, drill.namespace)
	d := installShepherd(t, c, store, taking)
	d.createStoreSecret(t, "backup", "")
	d.createStoreSecret(t, "prune", "")
	drill.createStoreSecret(t, "verify", verifier.Text)
	prefix := d.namespace + "/q-qdrant"
	backups := minio.Catalog(t, objectstore.Bucket, prefix)
	l, server := d.fillLibraryOf(t, 2, 1), d.showcase(t)
	allCollections := fmt.Sprintf("%d collections", len(l.collections)+3) // with those of the showcase and the ledger
	server.CreateTuned(t, 2)
	server.CreateKeyed(t)
	tuned, keyed := server.Read(t, "live"), server.Read(t, "keyed")
	x := d.beginLedgerOf(t, 2, 1)

	step(t, "a backup whose Job and tend are killed, while pods are added, replaced and drained", func() {
		rate := byRun("256Ki", "1Mi") // the backup must last until the disruptions
		d.shell(t, "", "kubectl set env cronjob/q-qdrant-backup SHEPHERD_PARALLEL=1 SHEPHERD_MAX_RATE="+rate+"; kubectl create job now --from cronjob/q-qdrant-backup")
		d.awaitMetric(t, "shepherd_backup_progress_ratio", timeouts.Rollout, func(done float64) bool { return done > 0 })
		pods, err := c.Pods(t.Context(), d.namespace, "job-name=now")
		require.NoError(t, err)
		require.NoError(t, c.Kill(t.Context(), d.namespace, pods[0].Name, "backup"))
		d.killTend(t)
		d.Upgrade(t, release.Chart, d.values(t, store, taking, "{replicas: 4, auth: {revision: again}}"))
		d.WaitReady(t, 4)
		d.shrink(t, func() error { return d.scale(t.Context(), 3) })
		d.awaitEvent(t, "BackupCompleted", allCollections)
		log := d.shell(t, "", "kubectl logs --selector job-name=now --tail -1")
		assert.Contains(t, log, "continuing backup")
		d.awaitPods(t, 3, timeouts.Drained)
		x.requireWrites(t, "after")
		x.awaitWhole(t, 3)
		x.judge(t)
	})
	taken := identity.Newest(t, backups).Summary

	step(t, "verify and prune", func() {
		assert.Contains(t, drill.shell(t, "", "kubectl shepherd verify"), "is verified")
		assert.Contains(t, d.shell(t, "", "kubectl shepherd prune"), "kept 1 backups")
		d.awaitMetric(t, "shepherd_backup_verified_timestamp_seconds", timeouts.Rollout, func(at float64) bool { return int64(at) == taken.Started.Unix() })
		checked, _, _ := d.command(t.Context(), "check", "--upgrade", "v"+images.Version())
		assert.Contains(t, checked, "the last verified backup is "+string(taken.ID))
	})

	step(t, "the drill finds one altered value", func() {
		d.shell(t, "", "kubectl shepherd backup --max-rate 0")
		assert.Contains(t, drill.shell(t, "", "kubectl shepherd verify"), "is verified")
		verifier.Alter(t, backups, showcase.Needle, strings.ToLower(showcase.Needle))
		assert.Contains(t, drill.shell(t, "", "! kubectl shepherd verify"), "another fingerprint")
		assert.Contains(t, d.shell(t, "", "! kubectl shepherd prune"), `rule "damaged"`)
		d.awaitMetric(t, "shepherd_backup_failed", timeouts.Rollout, func(failed float64) bool { return failed == 2 })
	})

	step(t, "everything is lost", func() {
		expectDenials(d.namespace)
		require.NoError(t, c.DeleteNamespace(t.Context(), d.namespace))
		require.NoError(t, c.WaitPodsGone(t.Context(), d.namespace, d.Selector(), timeouts.Rollout))
	})

	for peers, factor := range map[int]int{1: 1, 3: 2, 5: 3} {
		evidence.Run(t, fmt.Sprintf("into_%d_peers", peers), func(t *testing.T) {
			target := prepare(t, c)
			target.shepherd = true
			target.Install(t, release.Chart, target.values(t, store, fmt.Sprintf("{replicas: %d, collection: {replicationFactor: 1}}", peers)))
			target.WaitReady(t, int32(peers))
			// The page says when to add these flags.
			flags := " --backup " + string(taken.ID)
			if factor != 2 {
				flags += fmt.Sprint(" --replication-factor ", factor)
			}
			blocks := runbookFrom(t, "restore.md", "Prepare")
			script := strings.ReplaceAll(strings.Join(blocks[:4], ""), "kubectl shepherd restore", "kubectl shepherd restore"+flags)
			require.Contains(t, target.shell(t, filepath.Dir(identity.File), "PREFIX="+prefix+"\n"+script), "restored "+allCollections)

			x.JudgeRestored(t.Context(), target.peers(t), taken.Started, taken.Ended).RequireNoLostWrites(t)
			server := target.showcase(t)
			server.WriteKeyed(t)
			assert.Equal(t, tuned, server.Read(t, "live"))
			assert.Equal(t, keyed, server.Read(t, "keyed"))
			for name, words := range l.collections {
				target.awaitActive(t, name, factor)
				require.NoError(t, workload.RequireCount(t.Context(), target.connect(t, target.keys["api-key"]), name, nil, words.Len()))
			}
		})
	}
}

// requireGateway skips a test that listens on the gateway of kind's network.
func requireGateway(t *testing.T, c *cluster.Cluster) {
	t.Helper()
	if !c.NodesAreContainers() || c.Relayed() {
		t.Skip("SKIP: pods reach a server on this machine only on kind with Docker Engine on Linux, without E2E_RELAY and E2E_KUBECONFIG")
	}
}

// startBackupStore returns a store that pods can reach, and the values that name it.
func startBackupStore(t *testing.T, c *cluster.Cluster) (*objectstore.MinIO, string) {
	t.Helper()
	requireGateway(t, c)
	requireDeclared(t, needs.MinIO)
	minio := objectstore.Start(t, objectstore.Gateway(t, "kind"))
	minio.AddUsers(t)
	require.NoError(t, c.Masquerade(t.Context(), strings.TrimPrefix(minio.URL, "http://")))
	return minio, fmt.Sprintf("backup: {enabled: true, suspend: true, store: {bucket: %s, endpoint: %q}}", objectstore.Bucket, minio.URL)
}

func (d *deployment) showcase(t *testing.T) showcase.Server {
	t.Helper()
	return showcase.Server{URL: d.peers(t)[0].Client.URL(), Key: d.keys["api-key"]}
}

// createStoreSecret creates the Secret of the Job of a user of the store.
func (d *deployment) createStoreSecret(t *testing.T, user, identity string) {
	t.Helper()
	secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: "qdrant-" + user}, StringData: objectstore.Keys(user)}
	secret.StringData["identity"] = identity
	_, err := d.cluster.CoreV1().Secrets(d.namespace).Create(t.Context(), secret, metav1.CreateOptions{})
	require.NoError(t, err)
}
