package proxy

import (
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/dev/local/profile"
	"github.com/qdrant-shepherd/shepherd/internal/dev/wordvectors"
	"github.com/qdrant-shepherd/shepherd/internal/dev/workload"
	"github.com/qdrant-shepherd/shepherd/internal/stat"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/servertest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
	"github.com/qdrant-shepherd/shepherd/tests/internal/cpulimit"
)

// way is a server with some parts of the default installation, and what was measured on it in each round.
type way struct {
	name              string
	audit, tls, proxy bool

	client *qdrant.Client
	server *qdrantprocess.Server
	nginx  *nginx
	// cpu and latency are the milliseconds of one search.
	cpu, latency []float64
}

// BenchmarkCost measures what the audit log, TLS and the proxy each add to a search. It needs Linux.
//
//	QDRANT_BIN=… go test -v -run '^$' -bench Cost -benchtime 9x ./tests/proxy
func BenchmarkCost(b *testing.B) {
	servertest.RequireBinary(b)
	// Too few vectors for a graph: two graphs of the same vectors differ by more than these parts cost.
	data := wordvectors.Clustered(1000, 384)
	ways := []*way{
		{name: "direct"},
		{name: "audit", audit: true},
		{name: "tls", audit: true, tls: true},
		{name: "proxy", audit: true, tls: true, proxy: true},
	}
	for _, w := range ways {
		w.start(b)
		require.NoError(b, workload.Create(b.Context(), w.client, workload.Collection{Name: "c", Dim: 384}))
		_, err := workload.Load(b.Context(), w.client, "c", data.Base)
		require.NoError(b, err)
	}
	round := 0
	for b.Loop() {
		for _, w := range stat.RoundRobin(ways, round) {
			w.measure(b, data.Queries.Vectors)
		}
		round++
	}
	for _, w := range ways {
		cpu, latency := stat.SpreadOf(w.cpu), stat.SpreadOf(w.latency)
		b.Logf("%s: %.2f (%.2f–%.2f) CPU ms a search; one client waits %.2f (%.2f–%.2f) ms",
			w.name, cpu.Median, cpu.Min, cpu.Max, latency.Median, latency.Min, latency.Max)
		b.ReportMetric(cpu.Median, w.name+"-cpu-ms")
	}
}

func (w *way) start(b *testing.B) {
	b.Helper()
	const values = "{collection: {shardNumber: 1}, quotas: {enabled: false}, proxy: {limits: {requestsPerSecond: 1000000}}}"
	objects := chart.Render(b, values, chart.DefaultInstallation())
	directory := b.TempDir()
	options := qdrantprocess.Options{Env: []string{
		fmt.Sprint("QDRANT__AUDIT__ENABLED=", w.audit),
		fmt.Sprint("QDRANT__SERVICE__ENABLE_TLS=", w.tls),
		fmt.Sprint("QDRANT__CLUSTER__P2P__ENABLE_TLS=", w.tls),
	}}
	var trust *tls.Config
	var err error
	if w.tls {
		options.TLS = directory
		trust, err = profile.WriteCertificate(directory, "q-qdrant."+chart.Namespace+".svc.cluster.local")
		require.NoError(b, err)
	}
	cluster, err := profile.Start(b.Context(), directory, 1, objects.ConfigMap(b, chart.Fullname).Data["production.yaml"], options)
	require.NoError(b, err)
	b.Cleanup(cluster.Close)

	w.server = cluster.Servers[0]
	target := w.server.GRPC()
	if w.proxy {
		w.nginx = startRendered(b, directory, objects, profile.AddressesOf(w.server))
		target = w.nginx.GRPC
	}
	w.client, err = workload.Connect(target, profile.APIKey, trust)
	require.NoError(b, err)
	b.Cleanup(func() { _ = w.client.Close() })
}

// measure takes the CPU time under many clients, so that waking an idle server does not count, and the latency without a queue.
func (w *way) measure(b *testing.B, queries [][]float32) {
	b.Helper()
	before := w.cpuSeconds(b)
	searches := len(w.search(b, 12, queries))
	w.cpu = append(w.cpu, 1000*(w.cpuSeconds(b)-before)/float64(searches))
	w.latency = append(w.latency, stat.LatencyOf(w.search(b, 1, queries)).P50)
}

// search returns the times of the searches that some clients make in two seconds.
func (w *way) search(b *testing.B, clients int, queries [][]float32) []time.Duration {
	b.Helper()
	times := make([][]time.Duration, clients)
	errs := make([]error, clients)
	end := time.Now().Add(2 * time.Second)
	var running sync.WaitGroup
	for i := range clients {
		running.Go(func() {
			for turn := i; time.Now().Before(end) && errs[i] == nil; turn += clients {
				request := &qdrant.QueryPoints{CollectionName: "c", Query: qdrant.NewQueryDense(queries[turn%len(queries)])}
				began := time.Now()
				_, errs[i] = w.client.Query(b.Context(), request)
				times[i] = append(times[i], time.Since(began))
			}
		})
	}
	running.Wait()
	require.NoError(b, errors.Join(errs...))
	return slices.Concat(times...)
}

// cpuSeconds is the CPU time of the server and nginx so far.
func (w *way) cpuSeconds(b *testing.B) float64 {
	b.Helper()
	sum := cpulimit.Seconds(b, w.server.PID())
	if w.proxy {
		for _, worker := range w.nginx.Workers() {
			sum += cpulimit.Seconds(b, worker.PID)
		}
	}
	return sum
}
