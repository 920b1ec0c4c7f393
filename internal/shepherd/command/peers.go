package command

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"net/http"
	"os"
	"sync"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/apikeys"
)

const (
	restPort  = "6333"
	p2pPort   = "6335"
	watchPort = "6337"
	// requestTimeout bounds requests without their own deadline. The server answers the recovery of a shard from a
	// snapshot only when it is done.
	requestTimeout = 5 * time.Minute
)

// peers creates clients for the servers in the StatefulSet's pods.
type peers struct {
	scheme, domain string
	keys           *apikeys.Ring
	// http adds an API key to each request, open does not.
	http, open *http.Client
}

// peers returns clients that trust the certificate authorities of the CA file, if one is set, and show the API keys.
// They read the files of both again when they change. If ownPod is set, requests to it use loopback, because its server
// must be reachable even if its name does not resolve.
func (s *settings) peers(ownPod string) (*peers, error) {
	p, err := s.peersBeforeKeys(ownPod)
	if err != nil {
		return nil, err
	}
	return p, p.keys.Missing()
}

// peersBeforeKeys is like peers, but the file with the API key may get its key later.
func (s *settings) peersBeforeKeys(ownPod string) (*peers, error) {
	if err := oneOf("scheme", s.scheme, "http", "https"); err != nil {
		return nil, err
	}
	transport := &transport{caFile: s.caFile, dial: s.process.Dial}
	if ownPod != "" {
		transport.dial = throughLoopback(s.process.Dial, net.JoinHostPort(ownPod+"."+s.domain, restPort))
	}
	// In a new release, tend itself fills the Secret from which its file comes.
	if err := transport.load(); err != nil && s.tls.source == "" {
		return nil, err
	}
	keys, err := s.keys()
	if err != nil {
		return nil, err
	}
	return &peers{
		scheme: s.scheme, domain: s.domain, keys: keys,
		http: &http.Client{Timeout: requestTimeout, Transport: keys.Transport(transport)},
		open: &http.Client{Timeout: requestTimeout, Transport: transport},
	}, nil
}

// keys returns the API keys. In the chart they are files, which follow the Secret; the environment variable is for the
// command line and never changes.
func (s *settings) keys() (*apikeys.Ring, error) {
	switch {
	case s.apiKey != "" && s.apiKeyFile != "":
		return nil, commandline.Usage("set SHEPHERD_API_KEY or %s (--api-key-file), not both", variable("api-key-file"))
	case s.apiKeyFile == "" && s.altAPIKeyFile != "":
		return nil, commandline.Usage("--alt-api-key-file (%s): set %s (--api-key-file) too", variable("alt-api-key-file"), variable("api-key-file"))
	case s.apiKeyFile == "":
		return apikeys.Fixed(s.apiKey), nil
	}
	return apikeys.FromFiles(s.apiKeyFile, s.altAPIKeyFile, s.log), nil
}

// client returns a client for the server in a pod.
func (p *peers) client(pod string) *clusterapi.Client { return p.at(pod+"."+p.domain, p.http) }

// at returns a client for any host.
func (p *peers) at(host string, over *http.Client) *clusterapi.Client {
	return clusterapi.NewWithHTTP(p.url(host), "", over)
}

func (p *peers) url(host string) string { return p.scheme + "://" + net.JoinHostPort(host, restPort) }

// uri returns a function for the address by which peers know the server in a pod, as the server writes it.
func uri(p2pScheme, domain string) func(pod string) string {
	return func(pod string) string { return p2pScheme + "://" + net.JoinHostPort(pod+"."+domain, p2pPort) }
}

// transport is an HTTP transport that reloads its CA file when the file changes.
type transport struct {
	caFile string
	dial   dialer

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
	// A file that is being replaced may be missing for a moment: the previous authorities stay.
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
	if before != nil {
		before.CloseIdleConnections()
	}
	return nil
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
