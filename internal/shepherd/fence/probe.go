package fence

import (
	"context"
	"net"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/ports"
)

// probed are the sidecar's for metrics, and the server's for peers. The second one counts while a sidecar restarts, and where a network
// policy does not admit the first.
var probed = [...]string{ports.Metrics, ports.Peers}

// resolveEvery bounds how long an address counts as a pod's without DNS: another pod may have got it.
const resolveEvery = 30 * time.Second

// prober connects to one pod. The kernel completes the handshake, so a pod without CPU time is still reached.
type prober struct {
	// address is the one that last accepted a connection; empty after a failure.
	address  string
	ip       string
	resolved time.Time
}

// reach reports whether the pod accepts a connection. ip is its address as Kubernetes reports it, or empty. Servers keep
// their connections while DNS is down, so that must not count as a cut.
func (p *prober) reach(ctx context.Context, dial Dialer, host, ip string) bool {
	if ip != "" {
		p.ip = ip
	}
	addresses := []string{p.address}
	if due := time.Since(p.resolved) >= resolveEvery; due || p.address == "" {
		addresses, p.resolved = nil, time.Now()
		for _, port := range probed {
			addresses = append(addresses, net.JoinHostPort(host, port))
			if p.ip != "" && !due {
				addresses = append(addresses, net.JoinHostPort(p.ip, port))
			}
		}
	}
	accepted := make(chan string, len(addresses))
	for _, address := range addresses {
		go func() { accepted <- connect(ctx, dial, address) }()
	}
	p.address = ""
	for range addresses {
		address := <-accepted
		// The sidecar's port is preferred: the server's closes at each restart.
		if ip, port, err := net.SplitHostPort(address); err == nil && (p.address == "" || port == ports.Metrics) {
			p.address, p.ip = address, ip
		}
	}
	return p.address != ""
}

// connect returns the address that has accepted a connection, or "".
func connect(ctx context.Context, dial Dialer, address string) string {
	connection, err := dial(ctx, "tcp", address)
	if err != nil {
		return ""
	}
	defer func() { _ = connection.Close() }()
	return connection.RemoteAddr().String()
}
