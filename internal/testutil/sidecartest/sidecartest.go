// Package sidecartest gives real servers the sidecar's routes for a follower, as the proxy of a release does.
package sidecartest

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/changes"
)

// Transport has the address of a sidecar by that of its server.
type Transport map[string]string

var direct = &http.Transport{DisableKeepAlives: true}

// Start starts a sidecar for each server, which has the API key. The sidecar asks for none, and outlives its server.
func Start(t testing.TB, apiKey string, servers ...*qdrantprocess.Server) Transport {
	t.Helper()
	sidecars := Transport{}
	for _, server := range servers {
		sidecar := httptest.NewServer(changes.Handler(server.Storage(), clusterapi.New(server.URL(), apiKey), nil))
		t.Cleanup(sidecar.Close)
		sidecars[server.URL()] = sidecar.Listener.Addr().String()
	}
	return sidecars
}

// RoundTrip sends a request to a server, or to its sidecar.
func (t Transport) RoundTrip(request *http.Request) (*http.Response, error) {
	if strings.HasPrefix(request.URL.Path, "/changes/") {
		request = request.Clone(request.Context())
		request.URL.Host = t["http://"+request.URL.Host]
	}
	return direct.RoundTrip(request)
}

// Cluster returns the servers as a follower needs its primary.
func Cluster(t testing.TB, apiKey string, servers ...*qdrantprocess.Server) (c clusterclient.Cluster) {
	t.Helper()
	client := &http.Client{Transport: Start(t, apiKey, servers...)}
	for _, server := range servers {
		c.Seeds = append(c.Seeds, clusterapi.NewWithHTTP(server.URL(), apiKey, client))
	}
	return c
}
