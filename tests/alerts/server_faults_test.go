//go:build compose

package alerts

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/resttest"
)

// serverFaults happen to real servers.
var serverFaults = map[string]fault{
	"servers-that-hang":     {happen: serversHang},
	"leaders-that-hang":     {happen: leadersHang},
	"two-clusters":          {happen: twoClusters},
	"broken-storage":        {happen: brokenStorage},
	"the-only-copy-is-gone": {happen: onlyCopyGone},
	"limits":                {alerts: `{QdrantMemoryMapsHigh: {threshold: 0.01}}`, happen: limits},
	"recovery-mode":         {happen: recoveryMode},
}

// cluster starts servers in cluster mode, which Prometheus scrapes.
func (r *release) cluster(t *testing.T, n int, env ...string) *qdrantprocess.Cluster {
	t.Helper()
	cluster := qdrantprocess.Start(t, n, qdrantprocess.Options{Binary: r.server, Env: env})
	for _, server := range cluster.Servers {
		r.scrape(t, server.Name, "qdrant", server.URL())
	}
	eventually(t, "the first scrapes", func(ctx context.Context) error { return r.scraped(ctx, r.namespace) })
	return cluster
}

func serversHang(t *testing.T, r *release) {
	c := r.cluster(t, 3)
	first, second, third := c.Servers[0], c.Servers[1], c.Servers[2]
	send(t, http.StatusOK, http.MethodPut, first.URL()+"/collections/words", `{"vectors": {"size": 2, "distance": "Dot"}, "shard_number": 3, "replication_factor": 2}`)
	require.NoError(t, c.AwaitActive(t.Context(), "words", 2))

	r.fires(t, func() { freeze(t, third) }, "QdrantInstanceDown", "QdrantPeersMissing")
	// The other peers notice it when a write to the replicas fails.
	var list []string
	for id := range 20 {
		list = append(list, fmt.Sprintf(`{"id": %d, "vector": [1, 2]}`, id))
	}
	body := `{"points": [` + strings.Join(list, ", ") + `]}`
	r.fires(t, func() {
		send(t, 0, http.MethodPut, first.URL()+"/collections/words/points?wait=true&timeout=5", body)
	}, "QdrantReplicasNotActive")
	r.fires(t, func() { freeze(t, second) }, "QdrantQuorumLost")
	// The metrics count requests on points only. A shard that only the other two have cannot be written. While these
	// hang, a request takes most of a minute, so they end.
	r.fires(t, func() {
		second.Kill()
		third.Kill()
		client := grpcClient(t, first)
		points := make([]*qdrant.PointStruct, 20)
		for id := range points {
			points[id] = &qdrant.PointStruct{Id: qdrant.NewIDNum(uint64(id)), Vectors: qdrant.NewVectors(1, 2)}
		}
		// A rate needs a second error after the first scrape that shows one.
		eventually(t, "the alerts", func(ctx context.Context) error {
			send(t, http.StatusInternalServerError, http.MethodPut, first.URL()+"/collections/words/points?wait=true", body)
			_, err := client.Upsert(ctx, &qdrant.UpsertPoints{CollectionName: "words", Points: points, Wait: new(true)})
			require.Error(t, err)
			return errors.Join(r.firing(ctx, "QdrantRestErrors"), r.firing(ctx, "QdrantGrpcErrors"))
		})
	}, "QdrantRestErrors", "QdrantGrpcErrors")
	r.fires(t, func() { r.scrapeNothing(t) }, "QdrantAbsent")
}

// leadersHang also has the collection that lacks replicas, because it needs three peers that answer.
func leadersHang(t *testing.T, r *release) {
	c := r.cluster(t, 3)
	r.fires(t, func() {
		send(t, http.StatusOK, http.MethodPut, c.Servers[0].URL()+"/collections/words", `{"vectors": {"size": 2, "distance": "Dot"}, "replication_factor": 1}`)
	}, "QdrantReplicasMissing")
	peers := peersOf(t, c)
	r.fires(t, func() {
		for r.firing(t.Context(), "QdrantLeaderChanges") != nil {
			var old clusterapi.PeerID
			eventually(t, "a leader", func(ctx context.Context) error {
				now, err := clusterapi.New(c.Servers[0].URL(), "").Cluster(ctx)
				if old = now.Raft.Leader; err == nil && old == 0 {
					err = errors.New("there is none")
				}
				return err
			})
			thaw := freeze(t, peers[old])
			eventually(t, "another leader", func(ctx context.Context) error {
				for id, server := range peers {
					if id == old {
						continue
					}
					now, err := clusterapi.New(server.URL(), "").Cluster(ctx)
					if err != nil {
						return err
					}
					if now.Raft.Leader == 0 || now.Raft.Leader == old {
						return fmt.Errorf("%s follows %s", server.Name, now.Raft.Leader)
					}
				}
				return nil
			})
			thaw()
			require.NoError(t, c.AwaitReady(t.Context()))
		}
	}, "QdrantLeaderChanges")
}

func twoClusters(t *testing.T, r *release) {
	r.cluster(t, 2)
	other := qdrantprocess.Start(t, 1, qdrantprocess.Options{Binary: r.server})
	r.fires(t, func() { r.scrape(t, "q-2", "qdrant", other.Servers[0].URL()) }, "QdrantPeerOutsideCluster", "QdrantPeersDisagree")
}

// brokenStorage has a peer that cannot apply a change that the cluster has agreed on.
func brokenStorage(t *testing.T, r *release) {
	c := r.cluster(t, 3)
	collections := filepath.Join(c.Servers[2].Storage(), "collections")
	r.fires(t, func() {
		require.NoError(t, os.Rename(collections, collections+".aside"))
		require.NoError(t, os.WriteFile(collections, nil, 0o600))
		send(t, 0, http.MethodPut, c.Servers[0].URL()+"/collections/words?timeout=1", `{"vectors": {"size": 2, "distance": "Dot"}}`)
	}, "QdrantConsensusStopped", "QdrantConsensusPending", "QdrantConsensusRestarts")
}

// onlyCopyGone has a shard whose last Active replica was on a peer that somebody has removed by force.
func onlyCopyGone(t *testing.T, r *release) {
	c := r.cluster(t, 3)
	send(t, http.StatusOK, http.MethodPut, c.Servers[0].URL()+"/collections/words", `{"vectors": {"size": 2, "distance": "Dot"}, "shard_number": 1, "replication_factor": 2}`)
	require.NoError(t, c.AwaitActive(t.Context(), "words", 2))
	peers := peersOf(t, c)
	view, err := clusterapi.New(c.Servers[0].URL(), "").CollectionCluster(t.Context(), "words")
	require.NoError(t, err)
	require.Len(t, view.Replicas, 2)
	gone, left := view.Replicas[0].Peer, view.Replicas[1].Peer
	var other *clusterapi.Client
	for id, server := range peers {
		if id != gone && id != left {
			other = clusterapi.New(server.URL(), "")
		}
	}

	r.fires(t, func() {
		thaw := freeze(t, peers[left])
		send(t, 0, http.MethodPut, other.URL()+"/collections/words/points?wait=true&timeout=5", `{"points": [{"id": 1, "vector": [1, 2]}]}`)
		eventually(t, "a Dead replica", func(ctx context.Context) error {
			view, err := other.CollectionCluster(ctx, "words")
			if err == nil && !slices.ContainsFunc(view.Replicas, func(one clusterapi.Replica) bool { return one.State == clusterapi.Dead }) {
				err = fmt.Errorf("there is none among %v", view.Replicas)
			}
			return err
		})
		peers[gone].Kill()
		thaw()
		eventually(t, "the removal of the peer", func(ctx context.Context) error {
			status, text, err := request(ctx, http.MethodDelete, fmt.Sprintf("%s/cluster/peer/%s?force=true&timeout=5", other.URL(), gone), "")
			if err == nil && status != http.StatusOK {
				err = errors.New(text)
			}
			return err
		})
	}, "QdrantShardUnavailable")
}

// limits has one server that comes near the limits of its machine.
func limits(t *testing.T, r *release) {
	c := r.cluster(t, 1)
	server := c.Servers[0]
	r.fires(t, func() {
		send(t, http.StatusOK, http.MethodPut, server.URL()+"/quotas", `{"enabled": true, "max_disk_usage_percent": 1}`)
	}, "QdrantQuotaExceeded")
	send(t, http.StatusOK, http.MethodPut, server.URL()+"/quotas", `{"enabled": false}`)

	// 1 % of the 65,530 maps that Linux allows by default is enough here: 80 % are thousands of segments.
	r.fires(t, func() {
		send(t, http.StatusOK, http.MethodPut, server.URL()+"/collections/many", `{"vectors": {"size": 2, "distance": "Dot"}, "shard_number": 40, "wal_config": {"wal_capacity_mb": 1}}`)
	}, "QdrantMemoryMapsHigh")

	r.fires(t, func() {
		open, err := os.ReadDir(fmt.Sprintf("/proc/%d/fd", server.PID()))
		require.NoError(t, err)
		var old unix.Rlimit
		require.NoError(t, unix.Prlimit(server.PID(), unix.RLIMIT_NOFILE, nil, &old))
		low := unix.Rlimit{Cur: uint64(len(open) + len(open)/8), Max: old.Max}
		require.NoError(t, unix.Prlimit(server.PID(), unix.RLIMIT_NOFILE, &low, nil))
		eventually(t, "the alert", func(ctx context.Context) error { return r.firing(ctx, "QdrantOpenFilesHigh") })
		require.NoError(t, unix.Prlimit(server.PID(), unix.RLIMIT_NOFILE, &old, nil))
	}, "QdrantOpenFilesHigh")

	const points, dimension, queries = 20_000, 128, 3_000
	client := grpcClient(t, server)
	require.NoError(t, client.CreateCollection(t.Context(), &qdrant.CreateCollection{
		CollectionName: "slow", VectorsConfig: qdrant.NewVectorsConfig(&qdrant.VectorParams{Size: dimension, Distance: qdrant.Distance_Dot}),
	}))
	random := func() []float32 {
		vector := make([]float32, dimension)
		for i := range vector {
			vector[i] = rand.Float32()
		}
		return vector
	}
	for first := 0; first < points; first += 1000 {
		batch := make([]*qdrant.PointStruct, 1000)
		for i := range batch {
			batch[i] = &qdrant.PointStruct{Id: qdrant.NewIDNum(uint64(first + i)), Vectors: qdrant.NewVectors(random()...)}
		}
		_, err := client.Upsert(t.Context(), &qdrant.UpsertPoints{CollectionName: "slow", Points: batch, Wait: new(true)})
		require.NoError(t, err)
	}
	r.fires(t, func() {
		heavy := make([]*qdrant.QueryPoints, queries)
		for i := range heavy {
			heavy[i] = &qdrant.QueryPoints{CollectionName: "slow", Query: qdrant.NewQuery(random()...), Params: &qdrant.SearchParams{Exact: new(true)}}
		}
		eventually(t, "the alert", func(ctx context.Context) error {
			if _, err := client.QueryBatch(ctx, &qdrant.QueryBatchPoints{CollectionName: "slow", QueryPoints: heavy}); err != nil {
				return err
			}
			return r.firing(ctx, "QdrantSearchLatencyHigh")
		})
	}, "QdrantSearchLatencyHigh")
}

// recoveryMode has a server that was started without loading its shards. The others still list them as Active.
func recoveryMode(t *testing.T, r *release) {
	c := r.cluster(t, 3)
	send(t, http.StatusOK, http.MethodPut, c.Servers[0].URL()+"/collections/words", `{"vectors": {"size": 2, "distance": "Dot"}, "shard_number": 3, "replication_factor": 2}`)
	r.managedServers(t, c)
	r.fires(t, func() {
		server := c.Servers[2]
		require.NoError(t, server.Stop())
		config := filepath.Join(server.Directory, "config")
		require.NoError(t, os.MkdirAll(config, 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(config, "config.yaml"), []byte("storage: {recovery_mode: out of memory}\n"), 0o600))
		require.NoError(t, server.Start(t.Context()))
	}, "QdrantRecoveryMode", "ShepherdReplicasNotLoaded")
}

// freeze stops a server from answering until thaw.
func freeze(t *testing.T, server *qdrantprocess.Server) (thaw func()) {
	t.Helper()
	require.NoError(t, server.Freeze())
	return func() { assert.NoError(t, server.Thaw()) }
}

func peersOf(t *testing.T, c *qdrantprocess.Cluster) map[clusterapi.PeerID]*qdrantprocess.Server {
	t.Helper()
	peers := map[clusterapi.PeerID]*qdrantprocess.Server{}
	for _, server := range c.Servers {
		view, err := clusterapi.New(server.URL(), "").Cluster(t.Context())
		require.NoError(t, err)
		peers[view.PeerID] = server
	}
	return peers
}

// send sends a request. Its status is any if want is 0.
func send(t *testing.T, want int, method, url, body string) {
	t.Helper()
	status, text, err := request(t.Context(), method, url, body)
	require.NoError(t, err)
	if want != 0 {
		require.Equal(t, want, status, "%s %s: %s", method, url, text)
	}
}

func request(ctx context.Context, method, url, body string) (status int, text string, err error) {
	answer, err := resttest.SendJSON(ctx, "", method, url, body)
	return answer.StatusCode, answer.Text, err
}

func grpcClient(t *testing.T, server *qdrantprocess.Server) *qdrant.Client {
	t.Helper()
	client, err := qdrant.NewClient(&qdrant.Config{Host: "127.0.0.1", Port: server.GRPCPort(), SkipCompatibilityCheck: true})
	require.NoError(t, err)
	t.Cleanup(func() { _ = client.Close() })
	return client
}
