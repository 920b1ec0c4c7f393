package command_test

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/shepherdtest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/busytest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/resttest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/waittest"
)

var patiently = waittest.Poll{Within: within, Every: 200 * time.Millisecond}

// tended is real servers, and a tend that observes them.
type tended struct {
	busytest.Server
	t        *testing.T
	cluster  *qdrantprocess.Cluster
	peers    []clusterapi.PeerID
	release  *shepherdtest.Release
	metrics  string
	stopTend func()
}

func newUntended(t *testing.T, servers int, env ...string) *tended {
	t.Helper()
	slowtest.Skip(t)
	c := &tended{t: t, cluster: qdrantprocess.Start(t, servers, qdrantprocess.Options{Env: env})}
	c.URL = c.cluster.Servers[0].URL()
	for _, server := range c.cluster.Servers {
		view, err := clusterapi.New(server.URL(), "").Cluster(t.Context())
		require.NoError(t, err)
		c.peers = append(c.peers, view.PeerID)
	}
	c.release = shepherdtest.OfPeers(c.peers)
	return c
}

func (c *tended) dial(ctx context.Context, network, address string) (net.Conn, error) {
	for _, server := range c.cluster.Servers {
		if address == server.Name+"."+domain+":6333" {
			return new(net.Dialer).DialContext(ctx, network, strings.TrimPrefix(server.URL(), "http://"))
		}
	}
	return nil, errors.New("no such host: " + address)
}

func (c *tended) startTend() {
	ctx, cancel := context.WithCancel(c.t.Context())
	var running sync.WaitGroup
	c.stopTend = func() { cancel(); running.Wait() }
	c.t.Cleanup(c.stopTend)
	c.metrics = qdrantprocess.FreeAddress(c.t)
	listen := "--metrics-listen=" + c.metrics
	running.Go(func() { c.release.RunWith(ctx, c.dial, "tend", "--interval=500ms", listen) })
}

func (c *tended) run(args ...string) string {
	c.t.Helper()
	code, out, said := c.release.RunWith(c.t.Context(), c.dial, args...)
	require.Zero(c.t, code, out+said)
	return out
}

// metric returns the value of one of tend's series, or 0.
func (c *tended) metric(series string) float64 { return resttest.Metric(c.t, c.metrics, series) }
