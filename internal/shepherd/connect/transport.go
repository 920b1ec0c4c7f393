package connect

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"net/http"
	"os"
	"sync"
	"time"
)

// dialTimeout is long enough within a cluster's network. Packets to a pod that is gone are often dropped instead of
// refused.
const dialTimeout = 2 * time.Second

type dialer = func(ctx context.Context, network, address string) (net.Conn, error)

// Dial connects to a server over the network.
func Dial(ctx context.Context, network, address string) (net.Conn, error) {
	return (&net.Dialer{Timeout: dialTimeout, KeepAlive: 15 * time.Second}).DialContext(ctx, network, address)
}

// throughLoopback connects to the pod's own name over loopback, so that the sidecar reaches its server without DNS.
// Requests and TLS handshakes keep the name.
func throughLoopback(dial dialer, own string) dialer {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		if address == own {
			_, port, err := net.SplitHostPort(own)
			if err != nil {
				return nil, err
			}
			address = net.JoinHostPort("localhost", port)
		}
		return dial(ctx, network, address)
	}
}

// transport is an HTTP transport that reloads its CA file when the file changes.
type transport struct {
	caFile    string
	dial      dialer
	keepAlive bool
	http2     bool

	mu      sync.Mutex
	changed time.Time
	checked time.Time
	current *http.Transport
}

// RoundTrip sends a request over the current transport.
func (t *transport) RoundTrip(request *http.Request) (*http.Response, error) {
	t.mu.Lock()
	var err error
	if t.current == nil || t.caFile != "" && time.Since(t.checked) > 10*time.Second {
		err = t.loadLocked()
	}
	current := t.current
	t.mu.Unlock()
	// A file that is being replaced may be missing for a moment: the previous CAs stay.
	if current == nil {
		return nil, err
	}
	return current.RoundTrip(request)
}

func (t *transport) load() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.loadLocked()
}

func (t *transport) loadLocked() error {
	t.checked = time.Now()
	var roots *x509.CertPool
	if t.caFile != "" {
		info, err := os.Stat(t.caFile)
		if err != nil {
			return fmt.Errorf("reading the certificate authorities: %w", err)
		}
		if t.current != nil && info.ModTime().Equal(t.changed) {
			return nil
		}
		text, err := os.ReadFile(t.caFile)
		if err != nil {
			return fmt.Errorf("reading the certificate authorities: %w", err)
		}
		roots = x509.NewCertPool()
		if !roots.AppendCertsFromPEM(text) {
			return fmt.Errorf("reading the certificate authorities: %s contains no certificate", t.caFile)
		}
		t.changed = info.ModTime()
	}
	before := t.current
	t.current = newTransport(roots, t.dial)
	if t.http2 {
		t.current.Protocols = onlyHTTP2()
	}
	if t.keepAlive {
		t.current.DisableKeepAlives, t.current.MaxIdleConnsPerHost, t.current.IdleConnTimeout = false, 16, 10*time.Second
	}
	if before != nil {
		before.CloseIdleConnections()
	}
	return nil
}

func onlyHTTP2() *http.Protocols {
	protocols := &http.Protocols{}
	protocols.SetHTTP2(true)
	protocols.SetUnencryptedHTTP2(true)
	return protocols
}

func newTransport(roots *x509.CertPool, dial dialer) *http.Transport {
	return &http.Transport{
		DialContext:         dial,
		TLSClientConfig:     &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12},
		TLSHandshakeTimeout: 5 * time.Second,
		// A server that stops waits for idle connections that are kept open: with 1.18.3, for more than 30 s.
		DisableKeepAlives: true,
		// No proxy, whatever the environment says: peers are in the cluster's own network.
	}
}
