//go:build linux

package faults

import (
	"strings"
	"testing"
	"time"
)

// BenchmarkLostWrites counts the acknowledged writes that one fault loses, of the 40 a second that go through the pod that is cut off.
func BenchmarkLostWrites(b *testing.B) {
	for _, fault := range []struct {
		name string
		cut  func(*partition)
	}{
		{"refused", func(s *partition) { s.cutUnderWrites(refused, weak) }},
		{"refused_medium", func(s *partition) { s.cutUnderWrites(refused, medium) }},
		{"refused_in_flight", func(s *partition) { s.cutWithWritesInFlight(refused) }},
		{"port_medium", func(s *partition) { s.cutUnderWrites(portDropped, medium) }},
		{"port_in_flight", func(s *partition) { s.cutWithWritesInFlight(portDropped) }},
		{"dropped_medium", func(s *partition) { s.cutUnderWrites(dropped, medium) }},
		{"lossy_medium", func(s *partition) { s.cutUnderWrites(lossy(60), medium) }},
	} {
		var ours setup
		if strings.HasSuffix(fault.name, "in_flight") {
			ours = twoConnections
		}
		b.Run(fault.name+"/default", func(b *testing.B) { measureLostWrites(b, ours, fault.cut) })
		b.Run(fault.name+"/plain", func(b *testing.B) { measureLostWrites(b, setup{plain: true}, fault.cut) })
	}
}

func measureLostWrites(b *testing.B, with setup, cut func(*partition)) {
	const lasting = 40 * time.Second
	s := startPartition(b, with, 1)
	cut(s)
	// Like a Service, the client leaves a pod that is fenced: it is not ready again without a leader.
	poll.EventuallyTrue(b, "the end of the fault", func() bool { return s.a.fenced() || time.Since(s.began) > lasting })
	if s.a.fenced() {
		s.awaitFence()
	}
	lost, unrecorded := s.heal(), 0
	for _, write := range lost {
		if !covers(s.a.record(), write) {
			unrecorded++
		}
	}
	b.ReportMetric(float64(len(lost)), "lost")
	b.ReportMetric(float64(unrecorded), "unrecorded")
	b.ReportMetric(s.window().Seconds(), "s-acknowledging")
}
