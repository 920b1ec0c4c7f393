//go:build compose

package alerts

import (
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/standby"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/sidecartest"
)

func faultyStandby(t *testing.T, r *release) {
	server, copied := r.words(t, 1)[0], qdrantprocess.Start(t, 1, qdrantprocess.Options{Binary: r.server}).Servers[0].URL()
	primary := server.URL()
	link := proxyOf(t, server)
	_, port, _ := strings.Cut(qdrantprocess.FreeAddress(t), ":")
	r.daemon(t, "", `shepherd_standby_age_seconds < 10`, "follow", "--source", link.URL, "--url", copied, "--interval=1s", "--rpo=45s", "--audit-every=1s", "--control-port", port)
	r.fires(t, func() {
		send(t, http.StatusOK, http.MethodPut, copied+"/collections/words/points?wait=true", `{"points": [{"id": 0, "vector": {}, "payload": {"stray": true}}]}`)
	}, "ShepherdStandbyDiffers")
	r.fires(t, func() { send(t, http.StatusOK, http.MethodDelete, primary+"/collections/words", "") }, "ShepherdStandbyHalted", "ShepherdStandbyBehind")
	r.fires(t, link.Close, "ShepherdStandbyNotFollowing")
}

// proxyOf stands for the proxy of a release with one server.
func proxyOf(t *testing.T, server *qdrantprocess.Server) *httptest.Server {
	t.Helper()
	target, err := url.Parse(server.URL())
	require.NoError(t, err)
	forward := httputil.NewSingleHostReverseProxy(target)
	forward.Transport = sidecartest.Start(t, "", server)
	link := httptest.NewServer(http.StripPrefix("/peers/0", forward))
	t.Cleanup(link.Close)
	return link
}

func replacedPrimary(t *testing.T, r *release) {
	c, other := r.cluster(t, 1), qdrantprocess.Start(t, 1, qdrantprocess.Options{Binary: r.server}).Servers[0]
	r.managedServersWith(t, c, map[string]string{"SHEPHERD_ROLE": "primary", "SHEPHERD_APPLY_EVERY": "1s"})
	log := slog.New(slog.DiscardHandler)
	lookout := standby.Lookout{Own: sidecartest.Cluster(t, "", c.Servers...), Other: sidecartest.Cluster(t, "", other), File: t.TempDir() + "/stop", Log: log}
	follower := standby.New(standby.Options{Primary: lookout.Own, Standby: lookout.Other, Peers: 1, Log: log})
	eventually(t, "a cycle", follower.Cycle)
	r.fires(t, func() {
		_, err := follower.Promote(t.Context(), standby.Promotion{Force: true}, func(string) {})
		require.NoError(t, err)
		eventually(t, "a look at the other region", lookout.Look)
	}, "ShepherdPrimarySteppedDown")
}

func primaryWithoutOtherRegion(t *testing.T, r *release) {
	own, other := r.cluster(t, 1), qdrantprocess.Start(t, 1, qdrantprocess.Options{Binary: r.server}).Servers[0]
	link, directory := proxyOf(t, other), t.TempDir()
	lookout := standby.Lookout{
		Own: sidecartest.Cluster(t, "", own.Servers...), Other: standby.ThroughProxy(link.URL, link.Client()),
		File: directory + "/stop", AskedFile: directory + "/asked", Log: slog.New(slog.DiscardHandler),
	}
	var looking sync.WaitGroup
	looking.Go(func() { _ = lookout.Run(t.Context()) })
	t.Cleanup(looking.Wait)
	page := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, "Active connections: 1 \nserver accepts handled requests\n 1 1 1 \nReading: 0 Writing: 1 Waiting: 0 \n")
	}))
	t.Cleanup(page.Close)
	r.daemon(t, "", "shepherd_standby_reaches_other_region == 1", "proxy-metrics",
		"--listen="+qdrantprocess.FreeAddress(t), "--queue-listen=127.0.0.1:0", "--status="+page.URL, "--asked-file="+lookout.AskedFile)
	r.fires(t, link.Close, "ShepherdPrimaryCannotStepDown")
}
