//go:build linux

package faults

import (
	"slices"
	"testing"
	"time"

	"github.com/prometheus/procfs"
	"github.com/stretchr/testify/require"
	_ "google.golang.org/grpc/encoding/gzip" // the client then accepts it, as Python's does

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/stat"
)

// BenchmarkCostOfTheQueue compares the proxy with one that has no queue and compresses searches, at a light load. The CPU time is that of
// the servers, nginx and its sidecars. The target for a search is a ratio of 0.9.
//
//	QDRANT_BIN=… go test -v -run '^$' -bench CostOfTheQueue -benchtime 1x ./tests/faults
func BenchmarkCostOfTheQueue(b *testing.B) {
	r := startRelease(b, setup{withoutTend: true})
	r.createWithoutGraphs("written")
	r.createWithoutGraphs("searched")
	r.fillWithTexts()
	proxies := r.startProxies("auth_request /proxy/queue;", "", "map $target $compressible", `map "" $compressible`)
	for _, kind := range []calls{{search: true, batch: 1, text: 1000}, {search: true, batch: 1, text: 1000, grpc: true}, {batch: 1, grpc: true}, {batch: 100, grpc: true}} {
		kind.key, kind.patience = apiKey, poll.Within
		callers := []*caller{r.newCaller(kind, hostsOf(proxies[:1])), r.newCaller(kind, hostsOf(proxies[1:]))}
		var with, without, ratios []float64
		for round := range 6 {
			var cost [2]float64
			for _, i := range stat.RoundRobin([]int{0, 1}, round) {
				cost[i] = callers[i].cost(proxies[i])
			}
			if round > 0 { // the first opens the connections
				with, without, ratios = append(with, cost[0]), append(without, cost[1]), append(ratios, cost[0]/cost[1])
			}
		}
		ratio := stat.SpreadOf(ratios)
		b.Logf("%s: %.2f CPU ms, and %.2f without; the ratio is %.2f (%.2f–%.2f)",
			kind, stat.SpreadOf(with).Median, stat.SpreadOf(without).Median, ratio.Median, ratio.Min, ratio.Max)
		b.ReportMetric(ratio.Median, kind.String())
	}
}

// fillWithTexts gives each point a text of its own. They are as many as createForLoad has.
func (r *release) fillWithTexts() {
	const count = 9000
	vectors, _ := loadVectors()
	text := words(1000 * count)
	points := make([]clusterapi.Object, count)
	for id := range points {
		points[id] = clusterapi.Object{"id": id, "vector": vectors[id%len(vectors)], "payload": clusterapi.Object{"text": text[1000*id:][:1000]}}
	}
	for batch := range slices.Chunk(points, 500) {
		require.NoError(r.t, r.pods[0].Upsert(r.t.Context(), "searched", batch...))
	}
}

// cost returns the CPU milliseconds of a call, while two clients send one after another.
func (c *caller) cost(through *proxy) float64 {
	r := c.release
	var groups []int
	for _, p := range r.pods {
		groups = append(groups, p.server.Process.Pid)
	}
	for _, container := range through.containers {
		groups = append(groups, container.Process.Pid)
	}
	seconds := func() (sum float64) {
		all, err := procfs.AllProcs()
		require.NoError(r.t, err)
		for _, process := range all {
			if status, err := process.Stat(); err == nil && slices.Contains(groups, status.PGRP) {
				sum += status.CPUTime()
			}
		}
		return sum
	}
	began, before, stop := time.Now(), seconds(), r.inTurn(2, c.call)
	r.endure(2 * time.Second)
	stop()
	return 1000 * (seconds() - before) / float64(len(c.those(func(made call) bool { return made.answered && made.due.After(began) })))
}
