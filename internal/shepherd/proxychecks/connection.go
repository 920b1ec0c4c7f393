package proxychecks

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"maps"
	"net"
	"net/http"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/certs"
)

const (
	// A Service offers the pod of a lost node for about 50 seconds, and chooses anew for each connection.
	connectTimeout = 2 * time.Second
	// snapshotConnectTimeout is that of nginx: the later requests for a snapshot must reach the same server.
	snapshotConnectTimeout = 4 * time.Second
	handshakeTimeout       = 10 * time.Second
	// lookTimeout bounds a question that only one server has to answer.
	lookTimeout = 30 * time.Second
)

// caller asks the servers in the name of a client.
type caller struct {
	Options
	credentials http.Header
	maps        *memoryMaps
	// handshake bounds that of TLS.
	handshake time.Duration
}

// credentials returns the headers by which a server admits a client, and names it in the audit log.
func credentials(all http.Header) http.Header {
	kept := http.Header{}
	for _, name := range []string{"Api-Key", "Authorization", "X-Request-Id", "Referer", "X-Forwarded-For"} {
		if values := all[name]; values != nil {
			kept[name] = values
		}
	}
	return kept
}

// connection stays with one server, whichever a Service has chosen, and fails when that is gone.
type connection struct {
	conn            *http.ClientConn
	scheme, address string
	credentials     http.Header
}

// connect returns a connection to the first of some addresses that accepts one.
func (c caller) connect(ctx context.Context, among []Addresses, grpc bool, timeout time.Duration) (*connection, error) {
	transport, scheme, err := c.transport(grpc, timeout)
	if err != nil {
		return nil, err
	}
	for _, server := range among {
		to := &connection{scheme: scheme, address: server.REST, credentials: c.credentials}
		if grpc {
			to.address = server.GRPC
		}
		to.conn, err = transport.NewClientConn(ctx, scheme, to.address)
		if err == nil {
			return to, nil
		}
	}
	return nil, fmt.Errorf("no server answers: %w", err)
}

// transport reads the CA each time, because it rotates, and these requests are rare.
func (c caller) transport(grpc bool, timeout time.Duration) (transport *http.Transport, scheme string, err error) {
	transport = &http.Transport{
		DialContext: (&net.Dialer{Timeout: timeout}).DialContext, TLSHandshakeTimeout: c.handshake,
		DisableCompression: true, Protocols: &http.Protocols{},
	}
	transport.Protocols.SetHTTP1(!grpc)
	transport.Protocols.SetHTTP2(grpc)
	transport.Protocols.SetUnencryptedHTTP2(grpc)
	if c.CAFile == "" {
		return transport, "http", nil
	}
	authorities, err := certs.ReadFile(c.CAFile)
	if err != nil {
		return nil, "", err
	}
	transport.TLSClientConfig = &tls.Config{RootCAs: x509.NewCertPool(), ServerName: c.ServerName, MinVersion: tls.VersionTLS12}
	for _, authority := range authorities {
		transport.TLSClientConfig.RootCAs.AddCert(authority)
	}
	return transport, "https", nil
}

// RoundTrip sends a request with the credentials of the caller.
func (c *connection) RoundTrip(request *http.Request) (*http.Response, error) {
	request = request.Clone(request.Context())
	maps.Copy(request.Header, c.credentials)
	return c.conn.RoundTrip(request)
}

func (c *connection) url() string { return c.scheme + "://" + c.address }

func (c *connection) rest() *clusterapi.Client {
	return clusterapi.NewWithHTTP(c.url(), "", &http.Client{Transport: c, Timeout: lookTimeout})
}

func (c *connection) close() { _ = c.conn.Close() }

// isMissing reports whether the server has no such collection. It then refuses the request in its own words, or creates one.
func isMissing(err error) bool {
	return clusterapi.HasStatus(err, http.StatusNotFound) && !clusterapi.IsUnknownRoute(err)
}
