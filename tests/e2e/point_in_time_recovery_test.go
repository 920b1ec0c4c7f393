//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/ports"
	"github.com/qdrant-shepherd/shepherd/tests/internal/images"
	"github.com/qdrant-shepherd/shepherd/tests/internal/k8s"
	"github.com/qdrant-shepherd/shepherd/tests/internal/ledger"
	"github.com/qdrant-shepherd/shepherd/tests/internal/objectstore"
	"github.com/qdrant-shepherd/shepherd/tests/internal/release"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// TestRecoveryToATime: Given a full backup, incremental ones and logs of a ledger, through a rollout and moves; When half of
// the points are deleted; Then a restore to the time before has the ledger of then, in every replica and with its graph.
func TestRecoveryToATime(t *testing.T) {
	c := requireCluster(t)
	requireImages(t, c, images.Shepherd)
	minio, store := startBackupStore(t, c)
	identity, d, target := objectstore.NewIdentity(t), prepare(t, c), prepare(t, c)
	d.shepherd, target.shepherd = true, true
	values := []string{store, "tls: {mode: strict, issuer: shepherd}", fmt.Sprintf(`backup: {incremental: {enabled: true, log: true},
  encryption: {recipients: [%s]}, verify: {enabled: true, namespace: %s, size: 1Gi}}`, identity.Recipient, target.namespace)}
	d.Install(t, release.Chart, d.values(t, values...))
	d.WaitReady(t, 3)
	d.followTrust(t)
	d.createStoreSecret(t, "backup", "")
	d.createStoreSecret(t, "prune", "")
	target.createStoreSecret(t, "verify", identity.Text)
	target.createStoreSecret(t, "restore", identity.Text)
	prefix := d.namespace + "/q-qdrant"
	backups := minio.Catalog(t, objectstore.Bucket, prefix).WithIncremental(true)
	step(t, "the port of the WAL", func() { d.requireWALIsClosed(t) })

	d.createSealed(t)
	x := d.beginLedgerOf(t, 2, 1)
	backUp := func(flags string) string {
		x.requireWrites(t, "before a backup")
		return d.shell(t, "", "kubectl shepherd backup --fallback-every=0 "+flags)
	}
	step(t, "a full backup, two incremental ones and a log", func() {
		assert.Contains(t, backUp("--full"), "whole")
		backUp("--incremental-log=false")
		assert.Positive(t, identity.Newest(t, backups).Summary.Reused)
		assert.NotContains(t, backUp(""), "has no log")
		assert.NotContains(t, backUp(""), "copying")
	})
	step(t, "logs through a rollout", func() {
		d.Upgrade(t, release.Chart, d.values(t, append(values, "auth: {revision: again}")...))
		backUp("")
		d.WaitReady(t, 3)
		x.awaitWhole(t, 3)
		backUp("")
	})
	step(t, "logs through moves", func() {
		d.moveFollowedReplica(t, identity.Newest(t, backups).Collections[0])
		during := backUp("")
		d.awaitBalanced(t, 3)
		x.awaitWhole(t, 3)
		assert.Contains(t, during+backUp(""), "/0 instead of its log")
		assert.NotContains(t, backUp(""), "copying")
	})
	good, accident := identity.Newest(t, backups), time.Now()
	name := good.Collections[0].Name
	step(t, "the accident", func() {
		x.requireWrites(t, "after the recovery point")
		x.judge(t)
		deleteHalf(t, d.peers(t)[0].Client, name)
		d.shell(t, "", "kubectl shepherd backup")
		assert.Less(t, identity.Newest(t, backups).Summary.Points, good.Summary.Points)
		d.awaitMetric(t, "shepherd_backup_added_bytes", timeouts.Rollout, func(bytes float64) bool { return bytes > 0 })
	})
	step(t, "the oldest backups are pruned, and the others verify", func() {
		assert.Contains(t, d.shell(t, "", "kubectl shepherd prune --keep-within=0 --keep-last=3 --max-shrink=100"), "kept 3 backups, and deleted 7")
		list, err := backups.List(t.Context())
		require.NoError(t, err)
		for _, b := range list {
			assert.Contains(t, target.shell(t, "", "kubectl shepherd verify --backup "+string(b.ID)), "is verified")
		}
	})

	target.Install(t, release.Chart, target.values(t, store, "{replicas: 2, collection: {replicationFactor: 2}}"))
	target.WaitReady(t, 2)
	restore := "kubectl shepherd restore --replication-factor 2 --prefix " + prefix
	step(t, "a restore to the time before, into two peers", func() {
		assert.Contains(t, target.shell(t, "", restore+" --at "+accident.Format(time.RFC3339Nano)), "from backup "+string(good.Summary.ID))
		x.JudgeRestored(t.Context(), target.peers(t), good.Summary.Started, good.Summary.Ended).RequireNoLostWrites(t)
		target.awaitGraphs(t, name)
		target.awaitGraphs(t, "words")
	})
	step(t, "the control: a log is missing", func() {
		require.NoError(t, target.peers(t)[0].Client.DeleteCollection(t.Context(), name))
		restore += " --collections " + name
		for i, shard := range good.Collections[0].Shards {
			last := len(shard.Log) - 1
			require.NoError(t, backups.Store.Delete(t.Context(), shard.Log[last].Key))
			good.Collections[0].Shards[i].Log = shard.Log[:last]
		}
		assert.Contains(t, target.shell(t, "", "! "+restore+" --backup "+string(good.Summary.ID)), "is missing")
		// A backup that does not even name these logs restores, and only the ledger can tell.
		good.Summary.ID = catalog.NewID(good.Summary.Started)
		require.NoError(t, backups.Commit(t.Context(), good, identity.Format))
		target.shell(t, "", restore+" --accept-differences --backup "+string(good.Summary.ID))
		assert.NotEmpty(t, x.JudgeRestored(t.Context(), target.peers(t), good.Summary.Started, good.Summary.Ended).Lost)
	})
}

// createSealed creates the collection "words", whose segment stays. A ledger replaces all of its own between two backups.
func (d *deployment) createSealed(t *testing.T) {
	t.Helper()
	createCollection(t, d.connect(t, d.keys["api-key"]), ledger.Collection("words", 1, 3, 1))
	d.awaitActive(t, "words", 3)
	var points []clusterapi.Object
	for id := range 100 {
		points = append(points, clusterapi.Object{"id": id, "vector": [16]int{1, id}})
	}
	require.NoError(t, d.peers(t)[0].Client.Upsert(t.Context(), "words", points...))
	d.awaitGraphs(t, "words")
}

// moveFollowedReplica begins to move the replica of the first shard whose WAL a backup has read.
func (d *deployment) moveFollowedReplica(t *testing.T, c catalog.Collection) {
	t.Helper()
	for pod, to := range d.peerIDs(t) {
		if !slices.Contains(d.shardsOf(t, c.Name, pod), 0) {
			require.NoError(t, d.peers(t)[0].Client.MoveShard(t.Context(), c.Name, 0, c.Shards[0].Cursor.Peer, to, "stream_records"))
			return
		}
	}
	t.Fatal("every peer has the shard")
}

func deleteHalf(t *testing.T, peer *clusterapi.Client, collection string) {
	t.Helper()
	page, err := peer.Scroll(t.Context(), collection, clusterapi.ScrollRequest{Limit: 10_000})
	require.NoError(t, err)
	var spared []clusterapi.PointID
	for _, point := range page.Points[:len(page.Points)/2] {
		spared = append(spared, point.ID)
	}
	filter := clusterapi.Object{"must_not": []clusterapi.Object{{"has_id": spared}}}
	require.NoError(t, peer.DeleteMatching(t.Context(), collection, nil, filter))
}

// awaitGraphs waits until each peer reports a graph of a collection, and nothing left to index.
func (d *deployment) awaitGraphs(t *testing.T, collection string) {
	t.Helper()
	require.NoError(t, k8s.Poll(t.Context(), timeouts.CollectionGreen, "the graphs of "+collection, func(ctx context.Context) error {
		return d.eachPeer(ctx, func(_ string, peer *clusterapi.Client) error {
			c, err := peer.Collection(ctx, collection)
			if err == nil && (c.Status != "green" || c.IndexedVectors == 0) {
				return fmt.Errorf("it is %s, with %d indexed vectors", c.Status, c.IndexedVectors)
			}
			return err
		})
	}))
}

// requireWALIsClosed tries the port as a client, as a peer, and with the read-only key.
func (d *deployment) requireWALIsClosed(t *testing.T) {
	t.Helper()
	requireNetworkPolicy(t, d.cluster)
	pods := d.Pods(t)
	rest, port := net.JoinHostPort(pods[0].Status.PodIP, "6333"), net.JoinHostPort(pods[0].Status.PodIP, ports.WAL)
	client := k8s.PodOptions{Image: d.cluster.ProbeImage, Labels: map[string]string{"qdrant-client": "true"}}
	ofClient, err := d.cluster.Reach(t.Context(), d.namespace, client, rest, port)
	require.NoError(t, err)
	assert.Equal(t, map[string]bool{rest: true, port: false}, ofClient)
	ofPeer, err := d.cluster.ReachFrom(t.Context(), d.namespace, pods[1].Name, rest, port)
	require.NoError(t, err)
	assert.Equal(t, ofClient, ofPeer)

	address, stop, err := d.Forward(t.Context(), pods[0].Name, 6340)
	require.NoError(t, err)
	defer stop()
	over := &http.Client{Timeout: timeouts.Request, Transport: &http.Transport{TLSClientConfig: d.tls}}
	for key, status := range map[string]int{"api-key": http.StatusNotFound, "read-only-api-key": http.StatusUnauthorized} {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "https://"+address+"/v1/wal", strings.NewReader(`{"collection": "none"}`))
		require.NoError(t, err)
		request.Header.Set("api-key", d.keys[key])
		response, err := over.Do(request)
		require.NoError(t, err)
		assert.Equal(t, status, response.StatusCode, key)
		require.NoError(t, response.Body.Close())
	}
}
