//go:build e2e

package e2e

import (
	"context"
	"errors"
	"testing"

	client "github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/tests/internal/evidence"
	"github.com/qdrant-shepherd/shepherd/tests/internal/k8s"
	"github.com/qdrant-shepherd/shepherd/tests/internal/release"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// testKeys: Given a release with a key and a key that may read; When clients come with none, a wrong one and each of the two; Then each
// may do what its key says, over gRPC and REST.
func testKeys(t *testing.T, d *deployment) {
	const collection = "keys"
	create := &client.CreateCollection{CollectionName: collection, VectorsConfig: client.NewVectorsConfig(&client.VectorParams{Size: 2, Distance: client.Distance_Dot})}
	for _, test := range []struct {
		name, key   string
		read, write codes.Code
	}{
		{"none", "", codes.Unauthenticated, codes.Unauthenticated},
		{"wrong", "not-the-key", codes.Unauthenticated, codes.Unauthenticated},
		{"read_only", d.keys["read-only-api-key"], codes.OK, codes.PermissionDenied},
		{"right", d.keys["api-key"], codes.OK, codes.OK},
	} {
		evidence.Run(t, test.name, func(t *testing.T) {
			db := d.connect(t, test.key)
			_, err := db.ListCollections(t.Context())
			assert.Equalf(t, test.read.String(), status.Code(err).String(), "reading: %v", err)
			err = db.CreateCollection(t.Context(), create)
			assert.Equalf(t, test.write.String(), status.Code(err).String(), "writing: %v", err)

			peer := clusterapi.New(d.peers(t)[0].Client.URL(), test.key)
			_, err = peer.Collections(t.Context())
			if test.read == codes.OK {
				assert.NoError(t, err, "reading over REST")
			} else {
				assert.ErrorContains(t, err, "401", "reading over REST")
			}
		})
	}
	dropCollection(t, d.connect(t, d.keys["api-key"]), collection)
}

// TestKeyRotation: Given a release under shepherd and clients that use a key; When it is replaced as docs/operations/rotate-keys.md says (the
// new one as alternative, clients move, the new one as key, the old one gone); Then no request fails once it is tried again, the old key is
// worth nothing, and the shepherd that began with the old key repairs and drains with the new one.
func TestKeyRotation(t *testing.T) {
	t.Parallel()
	c := requireCluster(t)
	d := installShepherd(t, c)
	x := d.beginLedgerOf(t, 2, 1)
	old, fresh := d.keys["api-key"], randomKey(t)
	tend, err := d.tend(t.Context())
	require.NoError(t, err)

	step(t, "the new key as alternative", func() {
		d.keys["alt-api-key"] = fresh
		d.writeSecret(t)
		d.Upgrade(t, release.Chart, d.values(t, `auth: {revision: 1}`))
		x.awaitWhole(t, 3)
	})
	step(t, "clients move to it", func() { x.UseAPIKey(fresh); x.requireWrites(t, "with the new key, after") })
	step(t, "the new key in place of the old one", func() {
		d.keys = map[string]string{"api-key": fresh, "alt-api-key": old, "read-only-api-key": d.keys["read-only-api-key"]}
		d.writeSecret(t)
		d.Upgrade(t, release.Chart, d.values(t, `auth: {revision: 2}`))
		x.awaitWhole(t, 3)
	})
	step(t, "the old key removed", func() {
		delete(d.keys, "alt-api-key")
		d.writeSecret(t)
		d.Upgrade(t, release.Chart, d.values(t, `auth: {revision: 3}`))
		x.awaitWhole(t, 3)
	})
	_, err = d.connect(t, old).ListCollections(t.Context())
	assert.Equal(t, codes.Unauthenticated.String(), status.Code(err).String(), "the old key")

	step(t, "shepherd looks at all servers with the new key", func() {
		d.awaitGuardOpen(t)
		d.awaitMetric(t, "shepherd_servers_without_answer", timeouts.ClusterFormed, func(value float64) bool { return value == 0 })
		stdout, stderr, err := d.command(t.Context(), "check", "--replicas", "3")
		require.NoError(t, err, stdout+stderr)
	})
	step(t, "a repair: a dropped replica is created again", func() {
		peer := d.peers(t)[0].Client
		view, err := peer.CollectionCluster(t.Context(), x.collection)
		require.NoError(t, err)
		require.NotEmpty(t, view.Replicas)
		dropped := view.Replicas[0]
		require.NoError(t, peer.DropReplica(t.Context(), x.collection, dropped.Shard, dropped.Peer))
		d.awaitActive(t, x.collection, 2)
		d.awaitLog(t, tend.Name, "tend", timeouts.ShardsActive, "finished: ", `"why":"repair"`)
		d.awaitGuardOpen(t)
	})
	step(t, "a drain: a pod leaves, and its shards stay", func() {
		d.shrink(t, func() error { return d.scale(t.Context(), 2) })
		d.awaitPods(t, 2, timeouts.Drained)
		d.awaitOneCluster(t, 2)
		require.NoError(t, k8s.Poll(t.Context(), timeouts.Drained, "the claim is marked as drained", func(ctx context.Context) error {
			claim, err := d.claim(ctx, 2)
			if err == nil && claim.Annotations[protocol.AnnotationDrained] == "" {
				err = errors.New("not yet")
			}
			return err
		}))
	})
	x.requireNothingLost(t, 2)

	after, err := d.tend(t.Context())
	require.NoError(t, err)
	assert.Equal(t, tend.UID, after.UID, "tend lived through it")
	for _, container := range after.Status.ContainerStatuses {
		assert.Zero(t, container.RestartCount, container.Name)
	}
	log, err := c.Logs(t.Context(), d.namespace, after.Name, "tend", false)
	require.NoError(t, err)
	for _, key := range []string{old, fresh} {
		assert.NotContains(t, log, key, "a key in the log of tend")
	}
}
