//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	client "github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/vector"
	"github.com/qdrant-shepherd/shepherd/tests/internal/images"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// TestSpareReplicas: Given the default installation, and an application that asks for one and for two replicas; When a pod restarts;
// Then no write fails after its retries, and the replicas are equal. A collection with a write consistency factor of 1 is left alone.
func TestSpareReplicas(t *testing.T) {
	t.Parallel()
	c := requireCluster(t)
	requireImages(t, c, images.Nginx, images.Shepherd)
	d := prepare(t, c)
	d.installHardened(t)

	raw := d.connect(t, d.keys["api-key"])
	create := func(name string, factor uint32, consistency *uint32) {
		createCollection(t, raw, &client.CreateCollection{
			CollectionName: name, ReplicationFactor: &factor, WriteConsistencyFactor: consistency,
			VectorsConfig: client.NewVectorsConfig(&client.VectorParams{Size: 2, Distance: client.Distance_Cosine}),
		})
	}
	create("alone", 2, new(uint32(1)))
	create("one", 1, nil)
	create("two", 2, nil)
	stopWriting := d.insertInto(t, "one", "two")

	step(t, "tend completes the collections", func() {
		d.awaitActive(t, "one", 3)
		d.awaitActive(t, "two", 3)
		d.awaitCompared(t)
	})
	step(t, "a pod restarts", func() {
		pod := d.Pods(t)[2]
		d.deletePod(t, pod.Name)
		_, err := c.WaitPodReplaced(t.Context(), d.namespace, pod.Name, pod.UID, timeouts.Rollout)
		require.NoError(t, err)
		d.WaitReady(t, 3)
	})
	written := stopWriting()

	for _, name := range []string{"one", "two"} {
		d.awaitActive(t, name, 3)
		points, err := raw.Count(t.Context(), &client.CountPoints{CollectionName: name, Exact: new(true)})
		require.NoError(t, err)
		assert.Equal(t, written, points, name)
		stdout, stderr, err := d.command(t.Context(), "compare", name)
		require.NoError(t, err, stdout+stderr)
	}
	d.awaitActive(t, "alone", 2)
	info, err := raw.GetCollectionInfo(t.Context(), "one")
	require.NoError(t, err)
	assert.EqualValues(t, 1, info.GetConfig().GetParams().GetReplicationFactor(), "no collection is patched")
	status, _, err := d.command(t.Context(), "status")
	require.NoError(t, err)
	assert.NotContains(t, status, "WritesNeedAllReplicas")
}

// insertInto writes new points to collections with the Go client, until stop, which returns how many each has got. A write that fails
// after the client's retries fails the test.
func (d *deployment) insertInto(t *testing.T, names ...string) (stop func() uint64) {
	t.Helper()
	db, err := vector.Connect(t.Context(), vector.Config{Target: d.grpc[0], APIKey: d.keys["api-key"], TLS: d.tls, Timeout: timeouts.ClusterFormed})
	require.NoError(t, err)
	var collections []*vector.Collection[vector.Point]
	for _, name := range names {
		collection, err := vector.Open[vector.Point](t.Context(), db, name, vector.MustExist())
		require.NoError(t, err)
		collections = append(collections, collection)
	}
	running, cancel := context.WithCancel(t.Context())
	var writer sync.WaitGroup
	var written uint64
	writer.Go(func() {
		pace := time.NewTicker(100 * time.Millisecond)
		defer pace.Stop()
		for ; running.Err() == nil; written++ {
			for _, collection := range collections {
				point := vector.Point{ID: vector.Num(written), Vector: []float32{1, float32(written)}}
				assert.NoError(t, collection.Upsert(t.Context(), point), fmt.Sprint(collection.Name(), " ", written))
			}
			<-pace.C
		}
	})
	stop = sync.OnceValue(func() uint64 {
		cancel()
		writer.Wait()
		assert.NoError(t, db.Close())
		return written
	})
	t.Cleanup(func() { stop() })
	return stop
}
