package ledger_test

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/tests/internal/ledger"
)

// BenchmarkLeaderStop measures the write stall when the leader stops, by the signal, the tick period and an active REST client.
func BenchmarkLeaderStop(b *testing.B) {
	for _, c := range []struct {
		signal     syscall.Signal
		tick       int
		restClient bool
	}{{syscall.SIGTERM, 100, false}, {syscall.SIGTERM, 100, true}, {syscall.SIGINT, 100, true}, {syscall.SIGINT, 50, true}, {syscall.SIGINT, 25, true}} {
		b.Run(fmt.Sprintf("%s/tick_%dms/rest_client_%t", c.signal, c.tick, c.restClient), func(b *testing.B) {
			ctx, cluster := ticking(b, c.tick)
			var stalls []float64
			for b.Loop() {
				stalls = append(stalls, restartLeader(b, ctx, cluster, c.signal, c.restClient).Seconds())
			}
			slices.Sort(stalls)
			b.ReportMetric(stalls[0], "s-stall-min")
			b.ReportMetric(stalls[len(stalls)/2], "s-stall-median")
			b.ReportMetric(stalls[len(stalls)-1], "s-stall-max")
		})
	}
}

// BenchmarkLeaderThrottled counts the needless elections that short ticks cause among servers that lack CPU time.
func BenchmarkLeaderThrottled(b *testing.B) {
	for _, tick := range []int{100, 50, 25} {
		b.Run(fmt.Sprintf("tick_%dms", tick), func(b *testing.B) {
			ctx, c := ticking(b, tick)
			defer keep(b, ctx, c).Stop()
			for _, pause := range []time.Duration{90 * time.Millisecond, 600 * time.Millisecond} {
				_, before := leaderOf(b, ctx, c)
				throttle(b, c, pause, 30*time.Second)
				_, after := leaderOf(b, ctx, c)
				b.ReportMetric(float64(after-before), fmt.Sprint("elections-paused-", pause))
			}
		})
	}
}

// ticking starts a cluster with the consensus settings that the chart renders for a tick period.
func ticking(b *testing.B, milliseconds int) (context.Context, *qdrantprocess.Cluster) {
	b.Helper()
	ctx, cancel := context.WithTimeout(b.Context(), 30*time.Minute)
	b.Cleanup(cancel)
	return ctx, clusterOf(b, ctx, 2, 1,
		fmt.Sprint("QDRANT__CLUSTER__CONSENSUS__TICK_PERIOD_MS=", milliseconds),
		fmt.Sprint("QDRANT__CLUSTER__CONSENSUS__MESSAGE_TIMEOUT_TICKS=", 1000/milliseconds))
}

func restartLeader(b *testing.B, ctx context.Context, c *qdrantprocess.Cluster, signal syscall.Signal, restClient bool) (stall time.Duration) {
	b.Helper()
	leader, _ := leaderOf(b, ctx, c)
	others := slices.DeleteFunc(c.GRPC(), func(target string) bool { return target == leader.GRPC() })
	l, err := ledger.Start(ctx, ledger.Config{Targets: others, APIKey: apiKey, Collection: collection, UpsertsOnly: true, RetryFor: 2 * time.Minute})
	require.NoError(b, err)
	var client sync.WaitGroup
	if restClient {
		client.Go(func() {
			rest := clusterapi.NewWithHTTP(leader.URL(), apiKey, &http.Client{Transport: &http.Transport{}})
			for _, err := rest.Version(ctx); err == nil; _, err = rest.Version(ctx) {
				time.Sleep(100 * time.Millisecond)
			}
		})
	}
	require.NoError(b, l.AwaitWrites(ctx, 40))
	require.NoError(b, syscall.Kill(leader.PID(), signal))
	require.Eventually(b, func() bool { return !leader.Running() }, 2*time.Minute, 10*time.Millisecond)
	client.Wait()
	require.NoError(b, l.AwaitWrites(ctx, 80))
	report := l.Stop()
	require.Zero(b, report.Writes.Failed)
	require.NoError(b, leader.Start(ctx))
	require.NoError(b, c.AwaitActive(ctx, collection, 2))
	return report.Writes.LongestGap
}

func leaderOf(b *testing.B, ctx context.Context, c *qdrantprocess.Cluster) (leader *qdrantprocess.Server, term uint64) {
	b.Helper()
	// An idle REST connection would keep a stopping server running for five seconds, and delay the election.
	closing := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	for {
		require.NoError(b, c.AwaitReady(ctx))
		for _, server := range c.Servers {
			view, err := clusterapi.NewWithHTTP(server.URL(), apiKey, closing).Cluster(ctx)
			require.NoError(b, err)
			if view.Raft.Leader == view.PeerID {
				return server, view.Raft.Term
			}
		}
	}
}

// throttle lets each server run for a tenth of the time, out of step, as CPU limits on separate nodes can.
func throttle(b *testing.B, c *qdrantprocess.Cluster, pause, duration time.Duration) {
	b.Helper()
	var running sync.WaitGroup
	end := time.Now().Add(duration)
	for i, server := range c.Servers {
		running.Go(func() {
			time.Sleep(pause * time.Duration(i) / time.Duration(len(c.Servers)))
			for time.Now().Before(end) {
				assert.NoError(b, server.Freeze())
				time.Sleep(pause)
				assert.NoError(b, server.Thaw())
				time.Sleep(pause / 9)
			}
		})
	}
	running.Wait()
}
