//go:build linux

package faults

import (
	"fmt"
	"testing"
	"time"
)

// BenchmarkReturn measures how long a pod takes to join and to recover, when it returns at a new address after its node has died.
func BenchmarkReturn(b *testing.B) {
	for _, enabled := range []bool{true, false} {
		b.Run(fmt.Sprint("nodeFailure=", enabled), func(b *testing.B) {
			r := startRelease(b, setup{values: fmt.Sprintf("nodeFailure: {enabled: %t}", enabled)})
			lost := r.pods[0]
			r.lead(lost)
			r.create("docs", 3, 3, 2)
			r.awaitWrites(r.write("docs", weak, 20, r.pods[1:]...))
			lost.loseNode()
			r.endure(25 * time.Second)

			began := time.Now()
			lost.start()
			poll.EventuallyTrue(b, "the server to know its leader", func() bool {
				view, _ := lost.Cluster(b.Context())
				return view.Raft.Leader != 0 && view.Raft.Leader != lost.id
			})
			b.ReportMetric(time.Since(began).Seconds(), "s-to-join")
			lost.awaitReady()
			b.ReportMetric(time.Since(began).Seconds(), "s-to-ready")
		})
	}
}

// BenchmarkReboot measures what the recoveries after a power loss cost the writers of one among 300 collections.
func BenchmarkReboot(b *testing.B) {
	r := startRelease(b, manySmallCollections)
	r.createIdle(300)
	lost := r.pods[2]
	writer := r.write("idle-0", weak, 20, r.pods[:2]...)
	lost.loseNode()
	lost.reboot()
	r.awaitDead(lost, "idle-0")
	r.awaitWrites(writer)

	began := time.Now()
	lost.start()
	lost.awaitReady()
	b.ReportMetric(time.Since(began).Seconds(), "s-to-ready")
	r.awaitWrites(writer)
	writer.Stop()
	last, pause := began, time.Duration(0)
	for _, write := range writer.AcknowledgedSince(began) {
		last, pause = write.Acknowledged, max(pause, write.Acknowledged.Sub(last))
	}
	b.ReportMetric(pause.Seconds(), "s-longest-pause")
	b.ReportMetric(float64(r.marked()), "marked")
}
