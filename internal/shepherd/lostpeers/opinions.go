package lostpeers

import (
	"context"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

// mostOpinionBytes is enough for the names of all pods.
const mostOpinionBytes = 64 << 10

// ServeHTTP answers with the sidecar's own opinion.
func (w *Watch) ServeHTTP(response http.ResponseWriter, _ *http.Request) {
	w.mu.Lock()
	opinion := protocol.Opinion{Of: w.host(w.options.Ordinal), Silent: []string{}, BootReported: w.bootReported}
	if p := suspect(w.peers); p != nil {
		opinion.Mute = p.host
	}
	for _, p := range w.peers {
		if !p.silent() {
			continue
		}
		opinion.Silent = append(opinion.Silent, p.host)
		if time.Since(p.moved) >= lostAfter {
			opinion.SilentAt = append(opinion.SilentAt, p.ips...)
		}
		if time.Since(p.failed) < failingFor {
			opinion.Failing = append(opinion.Failing, p.host)
		}
	}
	w.mu.Unlock()
	slices.Sort(opinion.Silent)
	response.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(response).Encode(opinion)
}

// Reception returns what the others say of the own pod.
func (w *Watch) Reception() Reception {
	w.mu.Lock()
	defer w.mu.Unlock()
	return reception(w.host(w.options.Ordinal), w.options.IPs, w.peers, time.Now())
}

// SetBootReported tells the other sidecars that the pod's claim has its unclean start, if this start was one.
func (w *Watch) SetBootReported() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.bootReported = true
}

// HasReportedBoot asks another sidecar for that. It is false without an answer.
func (w *Watch) HasReportedBoot(ctx context.Context, ordinal int) bool {
	opinion, _ := w.opinionOf(ctx, w.host(ordinal), w.host(ordinal))
	return opinion.BootReported
}

func (w *Watch) askForOpinion(ctx context.Context, p *peer, ip string) {
	asked := time.Now()
	opinion, answered := w.opinionOf(ctx, p.host, ip)
	if !answered {
		return
	}
	w.update(func() {
		if asked.After(p.asked) {
			p.opinion, p.asked = opinion, asked
		}
	})
}

// opinionOf returns none for a sidecar that does not answer, or that is of an earlier release.
func (w *Watch) opinionOf(ctx context.Context, host, at string) (opinion protocol.Opinion, answered bool) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+net.JoinHostPort(at, sidecarPort)+protocol.OpinionPath, nil)
	if err != nil {
		return opinion, false
	}
	// A transport lets its dials outlive their requests, and they would pile up before a silent pod.
	dial := func(_ context.Context, network, address string) (net.Conn, error) {
		return w.options.Dial(ctx, network, address)
	}
	response, err := (&http.Transport{DialContext: dial, DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return opinion, false
	}
	defer func() { _ = response.Body.Close() }()
	err = json.NewDecoder(io.LimitReader(response.Body, mostOpinionBytes)).Decode(&opinion)
	if err != nil || opinion.Of != host {
		return protocol.Opinion{}, false
	}
	return opinion, true
}
