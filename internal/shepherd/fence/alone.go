package fence

import (
	"context"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/rounds"
)

// This file has what package lone needs of the fence.

// inquiredFor outlasts the time between two calls of Examine.
const inquiredFor = 5 * time.Second

// Examine returns the standings of some peers after exactly so long: Gone, Reached if the port between peers accepts a
// connection, or else Unknown. It asks the API server meanwhile, and does not wait for that. Exempt is as in a Case.
func (f *Fence) Examine(ctx context.Context, ordinals []int, within time.Duration) (standings []Standing, exempt bool) {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	reached := make([]atomic.Bool, len(ordinals))
	var probing sync.WaitGroup
	for i, hosts := range f.inquire(ordinals) {
		for _, host := range hosts {
			probing.Go(func() {
				if connect(ctx, f.options.Dial, net.JoinHostPort(host, peerPort)) != "" {
					reached[i].Store(true)
				}
			})
		}
	}
	probing.Wait()
	<-ctx.Done()

	f.mu.Lock()
	defer f.mu.Unlock()
	now := time.Now()
	for i, ordinal := range ordinals {
		switch {
		case f.evidence[ordinal].standing(now) == Gone:
			standings = append(standings, Gone)
		case reached[i].Load():
			standings = append(standings, Reached)
		default:
			standings = append(standings, Unknown)
		}
	}
	return standings, f.evidence[f.options.Ordinal].exempt(now)
}

// inquire has the evidence on some pods read. It returns the name of each, and its address for an outage of DNS.
func (f *Fence) inquire(ordinals []int) (hosts [][]string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.inquired) == 0 {
		rounds.Wake(f.inquiring)
	}
	until := time.Now().Add(inquiredFor)
	f.inquired[f.options.Ordinal] = until
	for _, ordinal := range ordinals {
		f.inquired[ordinal] = until
		known := []string{f.host(ordinal)}
		if ip := f.ips[ordinal]; ip != "" {
			known = append(known, ip)
		}
		hosts = append(hosts, known)
	}
	return hosts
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
