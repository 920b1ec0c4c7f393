package lostpeers

import (
	"context"
	"net"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/ports"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/silence"
)

const (
	sidecarPort = ports.Metrics
	// serverPort is tried too while the sidecar's does not accept: a network policy may admit only the servers.
	serverPort = ports.Peers
	// resolveEvery bounds how long an address that accepts counts as the pod's: another pod may have got it.
	resolveEvery = 30 * time.Second
	// askTimeout bounds a look-up, and a request for an opinion.
	askTimeout = time.Second
)

// round begins its requests, and waits for none. The probes use the last known addresses, so an outage of DNS silences nobody.
func (w *Watch) round(ctx context.Context) {
	w.mu.Lock()
	defer w.mu.Unlock()
	now := time.Now()
	suspicious := false
	for _, p := range w.peers {
		suspicious = suspicious || p.count.Silent() > 0 || len(p.opinion.Silent) > 0 || p.unanswered() >= askEvery
	}
	for _, p := range w.peers {
		ips, numbers := p.ips, []string{sidecarPort}
		if p.count.Accepting() == 0 {
			numbers = append(numbers, serverPort)
		}
		w.requests.Go(func() { w.probe(ctx, p, addresses(ips, numbers)) })
		if len(ips) > 0 {
			w.requests.Go(func() { w.askServer(ctx, p, ips[0], serverPort) })
		}
		// Under a burst of gRPC, the port for peers can wait for seconds. REST has threads of its own.
		if len(ips) > 0 && p.unanswered() > 0 {
			w.requests.Go(func() { w.askServer(ctx, p, ips[0], ports.REST) })
		}
		if p.count.Accepting() == 0 || now.Sub(p.resolved) >= resolveEvery {
			p.resolved = now
			w.requests.Go(func() { w.resolve(ctx, p) })
		}
		if due := suspicious || now.Sub(p.asking) >= askEvery; due && p.count.Accepting() > 0 {
			p.asking = now
			w.requests.Go(func() { w.askForOpinion(ctx, p, ips[0]) })
		}
	}
}

func addresses(ips, numbers []string) (all []string) {
	for _, ip := range ips {
		for _, port := range numbers {
			all = append(all, net.JoinHostPort(ip, port))
		}
	}
	return all
}

func (w *Watch) probe(ctx context.Context, p *peer, addresses []string) {
	began := time.Now()
	outcome := silence.Probe(ctx, w.options.Dial, addresses)
	w.update(func() { p.count.Add(began, outcome) })
}

func (w *Watch) resolve(ctx context.Context, p *peer) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	ips, err := w.options.Lookup(ctx, p.host)
	if err != nil || len(ips) == 0 {
		return
	}
	slices.Sort(ips)
	w.update(func() {
		if !slices.Equal(p.ips, ips) {
			p.ips, p.moved, p.ignored = ips, time.Now(), 0
		}
	})
}
