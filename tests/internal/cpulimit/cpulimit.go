//go:build unix

// Package cpulimit gives a process a CPU limit. Unlike a cgroup, that needs no privileges. It needs /proc.
package cpulimit

import (
	"cmp"
	"context"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/prometheus/procfs"
	"github.com/stretchr/testify/assert"
)

// Seconds returns the CPU time of a process so far.
func Seconds(t testing.TB, pid int) float64 {
	t.Helper()
	process, notFound := procfs.NewProc(pid)
	status, unread := process.Stat()
	assert.NoError(t, cmp.Or(notFound, unread))
	return status.CPUTime()
}

// Start suspends a process whenever it has used more than its cores, until end is called or the test ends.
func Start(t testing.TB, pid int, cores float64) (end func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { throttle(ctx, t, pid, cores) })
	t.Cleanup(running.Wait)
	return func() {
		cancel()
		running.Wait()
	}
}

func throttle(ctx context.Context, t testing.TB, pid int, cores float64) {
	const period, mostSaved = 20 * time.Millisecond, 0.02
	defer func() { assert.NoError(t, syscall.Kill(pid, syscall.SIGCONT)) }()
	used, last := Seconds(t, pid), time.Now()
	credit, frozen := 0.0, false
	for ctx.Err() == nil {
		now := <-time.After(period)
		total := Seconds(t, pid)
		credit = min(mostSaved, credit+cores*now.Sub(last).Seconds()-(total-used))
		used, last = total, now
		switch {
		case credit < 0 && !frozen:
			assert.NoError(t, syscall.Kill(pid, syscall.SIGSTOP))
		case credit >= 0 && frozen:
			assert.NoError(t, syscall.Kill(pid, syscall.SIGCONT))
		}
		frozen = credit < 0
	}
}
