package proxy

import (
	"context"
	"crypto/tls"
	"sync"
	"testing"
	"time"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/dev/local/profile"
	"github.com/qdrant-shepherd/shepherd/internal/dev/wordvectors"
	"github.com/qdrant-shepherd/shepherd/internal/dev/workload"
	"github.com/qdrant-shepherd/shepherd/internal/stat"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/servertest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
)

const (
	storedPoints = 20_000
	// addedPoints are enough for three merges. They arrive within a minute.
	addedPoints, addedAtOnce, addEvery = 12_000, 20, 100 * time.Millisecond
	searchEvery                        = 20 * time.Millisecond
)

// BenchmarkSearchesBesideMerges measures the latency of 50 searches a second beside a writer of 200 points a second. One server
// with one shard stands for a replica. Its directory must be on a disk.
//
//	QDRANT_BIN=… go test -v -run '^$' -bench BesideMerges -benchtime 3x -timeout 1h ./tests/proxy
func BenchmarkSearchesBesideMerges(b *testing.B) {
	servertest.RequireBinary(b)
	data := wordvectors.Clustered(storedPoints+addedPoints, 768)
	names := []string{"cached", "cold", "official"}
	p95, p99 := map[string][]float64{}, map[string][]float64{}
	for round := 0; b.Loop(); round++ {
		for _, name := range stat.RoundRobin(names, round) {
			latency := measureBesideMerges(b, name, data)
			p95[name], p99[name] = append(p95[name], latency.P95), append(p99[name], latency.P99)
		}
	}
	for _, name := range names {
		b.Logf("%s: p95 %+v ms, p99 %+v ms", name, stat.SpreadOf(p95[name]), stat.SpreadOf(p99[name]))
		b.ReportMetric(stat.SpreadOf(stat.Ratios(p99[name], p99["official"])).Median, name+"-p99-ratio")
	}
}

// startForMerges returns the default installation with a place for its vectors, or a server with its own defaults, as in the
// official chart.
func startForMerges(b *testing.B, name string) (cluster *qdrantprocess.Cluster, target string, trust *tls.Config) {
	if name == "official" {
		cluster = qdrantprocess.Start(b, 1, qdrantprocess.Options{APIKey: profile.APIKey})
		return cluster, cluster.Servers[0].GRPC(), nil
	}
	objects := chart.Render(b, "{collection: {vectorsMemory: "+name+"}, quotas: {enabled: false}}", chart.DefaultInstallation())
	directory := b.TempDir()
	trust, err := profile.WriteCertificate(directory, "q-qdrant."+chart.Namespace+".svc.cluster.local")
	require.NoError(b, err)
	config := objects.ConfigMap(b, chart.Fullname).Data["production.yaml"]
	cluster, err = profile.Start(b.Context(), directory, 1, config, qdrantprocess.Options{TLS: directory})
	require.NoError(b, err)
	b.Cleanup(cluster.Close)
	return cluster, startRendered(b, directory, objects, profile.AddressesOf(cluster.Servers[0])).GRPC, trust
}

func measureBesideMerges(b *testing.B, name string, data wordvectors.Data) stat.Latency {
	cluster, target, trust := startForMerges(b, name)
	defer cluster.Servers[0].Kill()
	client, err := workload.Connect(target, profile.APIKey, trust)
	require.NoError(b, err)
	defer func() { _ = client.Close() }()
	require.NoError(b, workload.Create(b.Context(), client, workload.Collection{Name: "c", Dim: 768, Shards: 1}))
	for first := 0; first < storedPoints; first += 200 {
		require.NoError(b, addPoints(b.Context(), client, data.Base.Vectors, first, 200))
	}
	_, err = workload.AwaitOptimized(b.Context(), client, "c")
	require.NoError(b, err)
	for _, query := range data.Queries.Vectors { // the start is warm
		_, err := client.Query(b.Context(), &qdrant.QueryPoints{CollectionName: "c", Query: qdrant.NewQueryDense(query)})
		require.NoError(b, err)
	}

	writing, stop := context.WithCancel(b.Context())
	go func() {
		defer stop()
		pace := time.Tick(addEvery)
		for first := storedPoints; first < storedPoints+addedPoints; first += addedAtOnce {
			<-pace
			assert.NoError(b, addPoints(b.Context(), client, data.Base.Vectors, first, addedAtOnce))
		}
	}()
	times := searchSteadily(b, client, data.Queries.Vectors, writing.Done())
	info, err := client.GetCollectionInfo(b.Context(), "c")
	require.NoError(b, err)
	require.Greater(b, info.GetIndexedVectorsCount(), uint64(storedPoints), "the writer has caused no optimization")
	return stat.LatencyOf(times)
}

func addPoints(ctx context.Context, client *qdrant.Client, vectors [][]float32, first, count int) error {
	request := &qdrant.UpsertPoints{CollectionName: "c", Wait: new(true)}
	for i, vector := range vectors[first : first+count] {
		request.Points = append(request.Points, &qdrant.PointStruct{Id: qdrant.NewIDNum(uint64(first + i)), Vectors: qdrant.NewVectorsDense(vector)})
	}
	_, err := client.Upsert(ctx, request)
	return err
}

// searchSteadily lets no search wait for an earlier one, so that a stall counts for each search that meets it.
func searchSteadily(b *testing.B, client *qdrant.Client, queries [][]float32, end <-chan struct{}) (times []time.Duration) {
	var mu sync.Mutex
	var running sync.WaitGroup
	pace := time.Tick(searchEvery)
	for turn := 0; ; turn++ {
		select {
		case <-end:
			running.Wait()
			return times
		case <-pace:
		}
		running.Go(func() {
			began := time.Now()
			_, err := client.Query(b.Context(), &qdrant.QueryPoints{CollectionName: "c", Query: qdrant.NewQueryDense(queries[turn%len(queries)])})
			took := time.Since(began)
			assert.NoError(b, err)
			mu.Lock()
			defer mu.Unlock()
			times = append(times, took)
		})
	}
}
