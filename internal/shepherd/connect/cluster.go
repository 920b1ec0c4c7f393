// Package connect reaches the servers of a Qdrant cluster. A connection is a value, so a process can hold several.
package connect

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/ports"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/apikeys"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

const (
	// requestTimeout bounds requests without their own deadline. The server answers the recovery of a shard from a
	// snapshot only when it is done.
	requestTimeout = 5 * time.Minute
	// ObserveTimeout bounds one round of requests to all servers.
	ObserveTimeout = 5 * time.Second
)

// Config says how to reach the servers in the pods of a StatefulSet.
type Config struct {
	Scheme, Domain string
	// CAFile is read again when it changes. With CAPending, it need not be readable before the first request.
	CAFile    string
	CAPending bool
	Keys      *apikeys.Ring
	Dial      dialer
	// OwnPod, if set, is reached over loopback: its server must be reachable even if its name does not resolve.
	OwnPod string
	// KeepAlive is for a proxy in another region, where each handshake takes several round trips.
	KeepAlive bool
}

// Cluster is a connection to one cluster.
type Cluster struct {
	Config
	// HTTP adds an API key to each request, Anonymous does not.
	HTTP, Anonymous *http.Client
	// ownGRPC reaches the gRPC API of the own pod.
	ownGRPC http.RoundTripper
}

// New returns a connection. It sends no request, and does not read the API keys yet.
func New(c Config) (*Cluster, error) {
	ownGRPC := &transport{caFile: c.CAFile, dial: throughLoopback(c.Dial, net.JoinHostPort(c.Host(c.OwnPod), ports.GRPC)), http2: true}
	transport := &transport{caFile: c.CAFile, dial: c.Dial, keepAlive: c.KeepAlive}
	if c.OwnPod != "" {
		transport.dial = throughLoopback(c.Dial, net.JoinHostPort(c.Host(c.OwnPod), ports.REST))
	}
	if err := transport.load(); err != nil && !c.CAPending {
		return nil, err
	}
	return &Cluster{
		Config:    c,
		HTTP:      &http.Client{Timeout: requestTimeout, Transport: c.Keys.Transport(transport)},
		Anonymous: &http.Client{Timeout: requestTimeout, Transport: transport},
		ownGRPC:   c.Keys.Transport(ownGRPC),
	}, nil
}

// Host returns the host name of a pod.
func (c Config) Host(pod string) string { return pod + "." + c.Domain }

// URL returns the address of the REST API on any host.
func (c Config) URL(host string) string { return c.Scheme + "://" + net.JoinHostPort(host, ports.REST) }

// SidecarURL returns the address at which the sidecar of a pod serves its metrics and the audit log.
func (c Config) SidecarURL(pod string) string {
	return "http://" + net.JoinHostPort(c.Host(pod), ports.Metrics)
}

// PeerURI returns a function for the address by which peers know the server in a pod, as the server writes it.
func (c Config) PeerURI(p2pScheme string) func(pod string) string {
	return func(pod string) string { return p2pScheme + "://" + net.JoinHostPort(c.Host(pod), ports.Peers) }
}

// Client returns a client for the server in a pod.
func (c *Cluster) Client(pod string) *clusterapi.Client {
	return clusterapi.NewWithHTTP(c.URL(c.Host(pod)), "", c.HTTP)
}

// Targets returns the servers of the first n pods, for topology.Observe.
func (c *Cluster) Targets(n int, pod func(ordinal int) string) (targets []topology.Target) {
	for ordinal := range n {
		targets = append(targets, topology.Target{Pod: pod(ordinal), Ordinal: ordinal, Reader: c.Client(pod(ordinal))})
	}
	return targets
}

// SyncVolume has the sidecar of a pod write the changes of its data volume to the device.
func (c *Cluster) SyncVolume(ctx context.Context, pod string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+net.JoinHostPort(c.Host(pod), ports.Hooks)+protocol.SyncPath, nil)
	if err != nil {
		return fmt.Errorf("syncing the volume of %s: %w", pod, err)
	}
	response, err := c.Anonymous.Do(request)
	if err != nil {
		return fmt.Errorf("syncing the volume of %s: %w", pod, err)
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode != http.StatusOK {
		why, _ := io.ReadAll(io.LimitReader(response.Body, 1024))
		return fmt.Errorf("syncing the volume of %s: its sidecar answers %s: %s", pod, response.Status, strings.TrimSpace(string(why)))
	}
	return nil
}
