//go:build linux

package faults

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// BenchmarkReturn measures what a pod that returns costs a client that never retries, until all replicas are Active.
func BenchmarkReturn(b *testing.B) {
	for name, with := range map[string]setup{"default": {disk: true}, "plain": {disk: true, plain: true}} {
		for _, rate := range []float64{20, 300, 600, 1000} {
			b.Run(fmt.Sprintf("away_%.0f/%s", rate, name), func(b *testing.B) { measureAbsence(b, with, rate) })
		}
		b.Run("dead_node/"+name, func(b *testing.B) {
			s := startRelease(b, with).letANodeDieAndReturn()
			b.ReportMetric(s.death.Outage.Seconds(), "s-failing-at-the-death")
			b.ReportMetric(s.back.Outage.Seconds(), "s-failing")
			b.ReportMetric(s.ready.Seconds(), "s-to-ready")
		})
	}
}

func measureAbsence(b *testing.B, with setup, rate float64) {
	r := startRelease(b, with)
	r.createWithLog("docs", 384)
	away := r.pods[2]
	writer := r.upsertSteadily("docs", 384, rate, r.pods[:2]...)
	r.awaitWrites(writer)
	away.delete()
	idle := idleShare(b, func() { r.endure(40 * time.Second) })

	began := time.Now()
	away.start()
	r.awaitActive(0)
	b.ReportMetric(time.Since(began).Seconds(), "s-to-active")
	r.awaitWrites(writer)
	writer.Stop()
	writes, _ := writer.StreamBetween(began, time.Now())
	b.ReportMetric(writes.Outage.Seconds(), "s-failing")
	b.ReportMetric(writes.Longest.Seconds(), "s-longest")
	b.ReportMetric(idle, "cpu-idle-while-away")
	r.judgeSettled(writer)
}

// idleShare returns the share of the machine's CPU time that was not used meanwhile.
func idleShare(b *testing.B, meanwhile func()) float64 {
	read := func() (idle, all float64) {
		text, err := os.ReadFile("/proc/stat")
		require.NoError(b, err)
		const idleColumn, waitColumn, columns = 3, 4, 8
		for i, column := range strings.Fields(string(text))[1 : 1+columns] {
			ticks, err := strconv.ParseFloat(column, 64)
			require.NoError(b, err)
			all += ticks
			if i == idleColumn || i == waitColumn {
				idle += ticks
			}
		}
		return idle, all
	}
	idleBefore, allBefore := read()
	meanwhile()
	idle, all := read()
	return (idle - idleBefore) / (all - allBefore)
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
