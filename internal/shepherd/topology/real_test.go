package topology

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/resttest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/servertest"
)

// realCluster is a cluster of real servers with shard c/0 on two of them.
type realCluster struct {
	*qdrantprocess.Cluster
	t       *testing.T
	picture ClusterState
}

func startReal(t *testing.T, env ...string) *realCluster {
	t.Helper()
	servertest.RequireBinary(t)
	c := &realCluster{Cluster: qdrantprocess.Start(t, 3, qdrantprocess.Options{Env: env}), t: t}
	resttest.OK(t, "", http.MethodPut, c.Servers[0].URL()+"/collections/c", `{"vectors":{"size":2,"distance":"Dot"},"shard_number":1,"replication_factor":2}`)
	require.NoError(t, c.AwaitActive(t.Context(), "c", 2))
	resttest.OK(t, "", http.MethodPut, c.Servers[0].URL()+"/collections/c/points?wait=true", `{"points":[{"id":1,"vector":[1,0]}]}`)
	return c
}

// awaitShard looks at the cluster until the shard is as wanted.
func (c *realCluster) awaitShard(what string, holds func(Shard) bool) Shard {
	c.t.Helper()
	var targets []Target
	for i, server := range c.Servers {
		targets = append(targets, Target{Pod: fmt.Sprintf("q-%d", i), Ordinal: i, Reader: clusterapi.New(server.URL(), "")})
	}
	var shard Shard
	require.NoError(c.t, wait.Until(c.t.Context(), what, wait.Options{}, func(ctx context.Context) error {
		c.picture, _ = Observe(ctx, targets, 10*time.Second)
		shard, _ = c.picture.Shard("c", 0)
		if !holds(shard) {
			return fmt.Errorf("%+v", c.picture)
		}
		return nil
	}))
	return shard
}

func (c *realCluster) whole(s Shard) bool {
	whole, _ := c.picture.Whole()
	return whole && len(s.Replicas) == 2
}

// server returns the server of a peer.
func (c *realCluster) server(id clusterapi.PeerID) *qdrantprocess.Server {
	c.t.Helper()
	for _, one := range c.Servers {
		if view, err := clusterapi.New(one.URL(), "").Cluster(c.t.Context()); err == nil && view.PeerID == id {
			return one
		}
	}
	require.Fail(c.t, "no server is peer "+id.String())
	return nil
}

// requireDummy requires that only the other copy counts, although the consensus calls both Active.
func (c *realCluster) requireDummy(broken, good clusterapi.PeerID) {
	c.t.Helper()
	shard := c.awaitShard("the replica is a dummy", func(s Shard) bool { r, _ := s.On(broken); return r.State == Dummy })
	assert.True(c.t, c.picture.WholeWithout(shard, broken) && !c.picture.WholeWithout(shard, good), "only the other copy counts")
	whole, why := c.picture.Whole()
	assert.False(c.t, whole)
	assert.Contains(c.t, fmt.Sprint(why), "shard c/0 is Dummy on "+c.picture.Name(broken))
	for _, one := range c.Servers {
		view, err := clusterapi.New(one.URL(), "").CollectionCluster(c.t.Context(), "c")
		require.NoError(c.t, err)
		assert.Equal(c.t, 2, view.ActiveReplicas()[0], "the consensus calls the dummy Active")
	}
}

// A transfer that was interrupted leaves the flag of a shard that is not fully initialized. The server loads it as a
// dummy, and the consensus goes on calling it Active until a write to it fails (shards/replica_set/mod.rs).
func TestADummyOfARealServer(t *testing.T) {
	t.Parallel()
	c := startReal(t)
	shard := c.awaitShard("the shard is whole", c.whole)
	broken, good := shard.Replicas[0].Peer, shard.Replicas[1].Peer
	server := c.server(broken)
	require.NoError(t, server.Stop())
	require.NoError(t, os.WriteFile(filepath.Join(server.Storage(), "collections", "c", "shard_0.initializing"), nil, 0o600))
	require.NoError(t, server.Start(t.Context()))

	c.requireDummy(broken, good)

	// A write that the dummy refuses makes it Dead, and the server copies the shard from the other peer.
	resttest.OK(t, "", http.MethodPut, c.Servers[0].URL()+"/collections/c/points", `{"points":[{"id":2,"vector":[0,1]}]}`)
	c.awaitShard("the shard is whole again", c.whole)
}

// With handle_collection_load_errors, a server starts although it cannot read a shard, and puts a dummy in its place.
func TestAShardThatARealServerCannotLoad(t *testing.T) {
	t.Parallel()
	c := startReal(t, "QDRANT__STORAGE__HANDLE_COLLECTION_LOAD_ERRORS=true")
	shard := c.awaitShard("the shard is whole", c.whole)
	broken, good := shard.Replicas[0].Peer, shard.Replicas[1].Peer
	server := c.server(broken)
	require.NoError(t, server.Stop())
	segments, err := filepath.Glob(filepath.Join(server.Storage(), "collections", "c", "0", "segments", "*", "segment.json"))
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(segments[0], []byte("torn"), 0o600))
	require.NoError(t, server.Start(t.Context()))

	c.requireDummy(broken, good)
}

// In recovery mode a server loads no shard at all, and has all of them again when it is started without.
func TestARealServerInRecoveryMode(t *testing.T) {
	t.Parallel()
	c := startReal(t)
	shard := c.awaitShard("the shard is whole", c.whole)
	recovering, good := shard.Replicas[0].Peer, shard.Replicas[1].Peer
	server := c.server(recovering)
	config := filepath.Join(server.Directory, "config", "config.yaml")
	require.NoError(t, server.Stop())
	require.NoError(t, os.MkdirAll(filepath.Dir(config), 0o755))
	require.NoError(t, os.WriteFile(config, []byte("storage: {recovery_mode: for a test}\n"), 0o600))
	require.NoError(t, server.Start(t.Context()))

	c.requireDummy(recovering, good)

	require.NoError(t, server.Stop())
	require.NoError(t, os.Remove(config))
	require.NoError(t, server.Start(t.Context()))
	c.awaitShard("the shard is whole again", c.whole)
}
