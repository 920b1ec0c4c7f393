package fence

import (
	"cmp"
	"context"
	"net"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/ports"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/rounds"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/silence"
)

// This file has what package lone needs of the fence.

const (
	// inquiredFor outlasts the time between two calls of Examine.
	inquiredFor = 5 * time.Second
	// refusalTime is far more than a pod needs to refuse a connection.
	refusalTime = 50 * time.Millisecond
)

// Findings are about some peers.
type Findings struct {
	// Answered is true if the API server has just spoken of all of them, and of the own pod, and the sidecar had the
	// CPU time to probe them.
	Answered bool
	// AllGone is true if all are gone, so that none can overwrite the writes of the own server.
	AllGone bool
	// AllSilent is true if a majority of the sidecars finds each silent that is not gone. Those may still run.
	AllSilent bool
	// AllDown is true if each that is not gone has a sidecar and no server, as before Kubernetes shows a crash.
	AllDown bool
	// Exempt is as in a Case.
	Exempt bool
}

// Examine returns what is known of some peers now. It asks the API server for the next call.
func (f *Fence) Examine(ctx context.Context, ordinals []int) Findings {
	f.Inquire(ordinals)
	lost := f.options.Lost()
	f.mu.Lock()
	now := time.Now()
	old := func(ordinal int) bool { return now.Sub(f.evidence[ordinal].at) > 2*round }
	found := Findings{Answered: !old(f.options.Ordinal) && !slices.ContainsFunc(ordinals, old), Exempt: f.evidence[f.options.Ordinal].exempt(now)}
	present := slices.DeleteFunc(slices.Clone(ordinals), func(ordinal int) bool { return f.evidence[ordinal].standing(now) == Gone })
	var ips []string
	for _, ordinal := range present {
		if !slices.Contains(lost, ordinal) {
			ips = append(ips, cmp.Or(f.evidence[ordinal].ip, f.ips[ordinal]))
		}
	}
	f.mu.Unlock()
	found.AllGone, found.AllSilent = len(present) == 0, len(ips) == 0
	found.AllDown = !slices.ContainsFunc(ips, func(ip string) bool {
		began := time.Now()
		down := f.isDown(ctx, ip)
		found.Answered = found.Answered && time.Since(began) < refusalTime*6/5
		return !down
	})
	return found
}

// isDown reports whether a pod refuses connections for the server's clients, but not for its sidecar.
func (f *Fence) isDown(ctx context.Context, ip string) bool {
	ctx, cancel := context.WithTimeout(ctx, refusalTime)
	defer cancel()
	outcome := func(port string) silence.Outcome {
		return silence.Probe(ctx, f.options.Dial, []string{net.JoinHostPort(ip, port)})
	}
	return ip != "" && outcome(ports.REST) == silence.Refused && outcome(ports.Metrics) != silence.Refused
}

// Inquire has the evidence on some pods read for a while, and that on the own one.
func (f *Fence) Inquire(ordinals []int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.inquired) == 0 {
		rounds.Wake(f.inquiring)
	}
	until := time.Now().Add(inquiredFor)
	f.inquired[f.options.Ordinal] = until
	for _, ordinal := range ordinals {
		f.inquired[ordinal] = until
	}
}

// FenceAlone fences a server that acknowledges writes alone. Its pod may reach all peers, so the fence lasts for
// Options.AloneFor, and then for as long as the pod is cut off.
func (f *Fence) FenceAlone(why string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.state.IsFenced() {
		return
	}
	now := time.Now().UTC()
	if f.state.Since.IsZero() {
		f.state.Since = now
	}
	f.state.Renewed = now
	f.state.Alone = true
	f.state.Until = now.Add(f.options.AloneFor)
	f.begin(why, now)
}
