package proxy

import (
	"crypto/tls"
	"crypto/x509"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/client/vector"
	"github.com/qdrant-shepherd/shepherd/internal/dev/wordvectors"
	"github.com/qdrant-shepherd/shepherd/internal/stat"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/certificatetest"
)

// word is a document with payload, as most have.
type word struct {
	ID     uint64    `vector:",id"`
	Vector []float32 `vector:",vector,unnamed,size=100"`
	Word   string    `vector:"word"`
}

// way is a way to a server, and what was measured on it in each round.
type way struct {
	name    string
	words   *vector.Collection[word]
	rates   []float64 // searches a second
	medians []float64 // milliseconds
}

// BenchmarkCost compares searches through the proxy, and searches over TLS, with searches on the server itself. A round measures each of
// them once:
//
//	QDRANT_BIN=… go test -run '^$' -bench Cost -benchtime 9x ./tests/proxy
func BenchmarkCost(b *testing.B) {
	data, err := wordvectors.Load(b.Context(), 100_000)
	require.NoError(b, err)
	plain := qdrantprocess.Start(b, 1, qdrantprocess.Options{Single: true, APIKey: key}).Servers[0]
	proxy := start(b, plain, "limits: {requestsPerSecond: 1000000, connections: 1000}")
	address, encrypted := serveTLS(b)
	ways := []*way{
		{name: "direct", words: open(b, plain.GRPC(), nil)},
		{name: "proxy", words: open(b, proxy.GRPC, nil)},
		{name: "tls", words: open(b, address, encrypted)},
	}
	for _, w := range []*way{ways[0], ways[2]} { // the proxy leads to the first one
		documents := func(yield func(word, error) bool) {
			for row, v := range data.Base.Vectors {
				if !yield(word{ID: uint64(row), Vector: v, Word: data.Base.Words[row]}, nil) {
					return
				}
			}
		}
		_, err := w.words.Load(b.Context(), documents, vector.LoadOptions{DeferIndexing: vector.DeferAuto})
		require.NoError(b, err)
		info, err := w.words.AwaitIndexed(b.Context())
		require.NoError(b, err)
		require.GreaterOrEqual(b, info.Indexed, uint64(99_000), "searches would compare all vectors")
	}
	round := 0
	for b.Loop() {
		for _, w := range stat.RoundRobin(ways, round) {
			w.search(b, data.Queries.Vectors)
		}
		round++
	}
	for _, w := range ways {
		rate, median := stat.SpreadOf(stat.Ratios(w.rates, ways[0].rates)), make([]float64, len(w.medians))
		for i := range median {
			median[i] = w.medians[i] - ways[0].medians[i]
		}
		more := stat.SpreadOf(median)
		b.Logf("%s: %.0f searches a second, %.2f (%.2f–%.2f) of direct; median %.2f ms, %+.2f (%+.2f–%+.2f) ms", w.name,
			stat.SpreadOf(w.rates).Median, rate.Median, rate.Min, rate.Max, stat.SpreadOf(w.medians).Median, more.Median, more.Min, more.Max)
		b.ReportMetric(rate.Median, w.name+"/direct")
	}
}

// search makes searches with 8 clients for 3 seconds.
func (w *way) search(b *testing.B, queries [][]float32) {
	b.Helper()
	const clients, length = 8, 3 * time.Second
	times := make([][]time.Duration, clients)
	errs := make([]error, clients)
	var next atomic.Int64
	var running sync.WaitGroup
	begin := time.Now()
	for i := range clients {
		running.Go(func() {
			for began := time.Now(); began.Sub(begin) < length && errs[i] == nil; began = time.Now() {
				_, errs[i] = w.words.Search(b.Context(), vector.Nearest(queries[int(next.Add(1))%len(queries)]), vector.EF(64), vector.Limit(10))
				times[i] = append(times[i], time.Since(began))
			}
		})
	}
	running.Wait()
	for _, err := range errs {
		require.NoError(b, err)
	}
	all := slices.Concat(times...)
	w.rates = append(w.rates, float64(len(all))/time.Since(begin).Seconds())
	w.medians = append(w.medians, stat.LatencyOf(all).P50)
}

func open(b *testing.B, target string, encrypted *tls.Config) *vector.Collection[word] {
	b.Helper()
	db, err := vector.Connect(b.Context(), vector.Config{Target: target, APIKey: key, TLS: encrypted})
	require.NoError(b, err)
	b.Cleanup(func() { _ = db.Close() })
	words, err := vector.Open[word](b.Context(), db, "words", vector.Shards(2), vector.Segments(2), vector.IndexFrom(1000))
	require.NoError(b, err)
	return words
}

// serveTLS runs a server whose ports all speak TLS, and returns its gRPC address.
func serveTLS(b *testing.B) (address string, client *tls.Config) {
	b.Helper()
	directory := b.TempDir()
	certificate := certificatetest.NewAuthority(b).Issue(b, x509.Certificate{IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}})
	certificate.Write(b, directory)
	server := qdrantprocess.Start(b, 1, qdrantprocess.Options{Single: true, APIKey: key, TLS: directory}).Servers[0]
	return server.GRPC(), &tls.Config{RootCAs: certificate.Pool(b), MinVersion: tls.VersionTLS12}
}
