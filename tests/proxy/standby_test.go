package proxy

import (
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/client/vector"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
	"github.com/qdrant-shepherd/shepherd/internal/dev/local/profile"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/apikeys"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/changes"
	"github.com/qdrant-shepherd/shepherd/internal/standby"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/sidecartest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
)

const asStandby = "networkPolicy: {enabled: true}, standby: {role: standby, source: 'http://primary.invalid'}"

func TestAStandbyRefusesWrites(t *testing.T) {
	t.Parallel()
	requireOnlyReads(t, start(t, serve(t), "only: true, administration: true", asStandby), "is a standby")
}

// TestAnOldPrimaryStepsDown: Given a primary and its standby; When that is promoted; Then the running proxy refuses writes and
// passes reads, until the role is taken back.
func TestAnOldPrimaryStepsDown(t *testing.T) {
	t.Parallel()
	ctx, options := t.Context(), qdrantprocess.Options{APIKey: key}
	primary, other := qdrantprocess.Start(t, 1, options).Servers[0], qdrantprocess.Start(t, 1, options).Servers[0]
	n := start(t, primary, "only: true, administration: true", strings.Replace(asStandby, "role: standby", "role: primary", 1))
	lookout := standby.Lookout{
		Own: sidecartest.Cluster(t, key, primary), Other: sidecartest.Cluster(t, key, other),
		File: n.Directory + "/stepped-down", Log: slog.New(slog.DiscardHandler),
	}
	follower := standby.New(standby.Options{Primary: lookout.Own, Standby: lookout.Other, Peers: 1, Log: lookout.Log})
	db, err := vector.Connect(ctx, vector.Config{Target: n.GRPC, APIKey: key, Retry: vector.Retry{Attempts: 1}})
	require.NoError(t, err)
	defer func() { assert.NoError(t, db.Close()) }()
	takesWrites := func(name string) {
		require.NoError(t, lookout.Look(ctx))
		require.NoError(t, clusterapi.New("http://"+n.REST, key).CreateCollection(ctx, name, clusterapi.Object{}))
		require.NoError(t, db.Raw().DeleteCollection(ctx, name))
	}
	require.NoError(t, follower.Cycle(ctx))
	takesWrites("before")

	_, err = follower.Promote(ctx, standby.Promotion{Force: true}, func(string) {})
	require.NoError(t, err)
	require.NoError(t, lookout.Look(ctx))
	requireOnlyReads(t, n, "the other region was promoted")

	_, err = standby.Reclaim(ctx, lookout.Own)
	require.NoError(t, err)
	takesWrites("after")
}

func requireOnlyReads(t *testing.T, n *nginx, why string) {
	t.Helper()
	for request, refused := range map[string]bool{
		"GET c": false, "POST c/points": false, "POST c/points/query?consistency=all": false, "POST c/points/search/matrix/pairs": false,
		"POST c/points/scroll": false, "POST c/points/count": false, "POST c/facet": false,
		"PUT c": true, "PATCH c": true, "DELETE c": true, "PUT c/points": true, "POST c/points/delete": true, "POST c/points/batch": true,
		"POST c/points/payload": true, "POST c/points/vectors/delete": true, "POST c/points/%64elete": true, "POST c/points/delete?/points/query": true,
		"POST aliases": true, "POST aliases?/points": true, "POST c/snapshots/upload": true, "POST c/shards/delete": true, "PUT c/index": true,
	} {
		method, path, _ := strings.Cut(request, " ")
		response := call(t, http.DefaultClient, method, "http://"+n.REST+"/collections/"+path, nil)
		assert.Equal(t, refused, response.StatusCode == http.StatusForbidden, request)
		assert.Equal(t, refused, strings.Contains(response.Text, why), request)
		requireHeaders(t, response, headers)
	}

	db, err := vector.Connect(t.Context(), vector.Config{Target: n.GRPC, APIKey: key, Retry: vector.Retry{Attempts: 1}})
	require.NoError(t, err)
	defer func() { assert.NoError(t, db.Close()) }()
	writes := regexp.MustCompile(`^(Upsert|Update|Delete|Create|Set|Overwrite|Clear)`)
	for _, service := range []grpc.ServiceDesc{qdrant.Points_ServiceDesc, qdrant.Collections_ServiceDesc, qdrant.Snapshots_ServiceDesc} {
		for _, method := range service.Methods {
			err := db.Raw().GetConnection().Invoke(t.Context(), "/"+service.ServiceName+"/"+method.MethodName, &qdrant.HealthCheckRequest{}, &qdrant.HealthCheckRequest{})
			assert.Equal(t, writes.MatchString(method.MethodName), strings.Contains(fmt.Sprint(err), why), "%s: %v", method.MethodName, err)
		}
	}
}

func TestAFollowerReadsThroughTheProxy(t *testing.T) {
	t.Parallel()
	const name = "a b%é"
	primary := qdrantprocess.Start(t, 1, qdrantprocess.Options{APIKey: key}).Servers[0]
	from, to := clusterapi.New(primary.URL(), key), clusterapi.New(qdrantprocess.Start(t, 1, qdrantprocess.Options{}).Servers[0].URL(), "")
	require.NoError(t, from.CreateCollection(t.Context(), name, clusterapi.Object{}))
	require.NoError(t, from.Upsert(t.Context(), name, clusterapi.Object{"id": 1, "vector": clusterapi.Object{}}))
	version, err := to.Version(t.Context())
	require.NoError(t, err)
	sidecar := httptest.NewServer(changes.Handler(primary.Storage(), from, func() []string { return []string{key} }))
	t.Cleanup(sidecar.Close)
	objects := chart.Render(t, "{proxy: {enabled: true, only: true}, shepherd: {enabled: true, image: {repository: shepherd}}, "+asStandby+"}")
	pod := profile.Pod{REST: profile.AddressesOf(primary).REST, Changes: sidecar.Listener.Addr().String()}
	url := "http://" + startWithPods(t, t.TempDir(), objects, []*qdrantprocess.Server{primary}, pod).REST
	follower := standby.New(standby.Options{
		Primary: standby.ThroughProxy(url, &http.Client{Transport: apikeys.Fixed(key).Transport(http.DefaultTransport)}),
		Standby: clusterclient.Cluster{Seeds: []*clusterapi.Client{to}},
		Peers:   1, Versions: []string{version}, Log: slog.New(slog.DiscardHandler),
	})
	require.NoError(t, follower.Cycle(t.Context()))
	require.NoError(t, from.Upsert(t.Context(), name, clusterapi.Object{"id": 2, "vector": clusterapi.Object{}}))
	require.NoError(t, follower.Cycle(t.Context()))
	points, err := to.Count(t.Context(), name, nil, true)
	require.NoError(t, err)
	assert.Equal(t, 2, points)
	assert.Less(t, follower.Status().Collections[0].Bytes, int64(100), "the second one has come alone")

	_, err = clusterapi.New(url+"/peers/0", "").LogEnds(t.Context(), "")
	assert.True(t, clusterapi.HasStatus(err, http.StatusUnauthorized), err)
	_, err = clusterapi.New(url+"/peers/0", "").Digests(t.Context(), clusterapi.DigestRange{Collection: name})
	assert.True(t, clusterapi.HasStatus(err, http.StatusUnauthorized), err)
	digests, err := clusterapi.New(url+"/peers/0", key).Digests(t.Context(), clusterapi.DigestRange{Collection: name})
	require.NoError(t, err)
	assert.Len(t, digests.Points, 2)
	earlier, err := clusterapi.New(url+"/peers/0", key).StreamPartial(t.Context(), name, 0, clusterapi.Manifest{})
	require.NoError(t, err, "the follower of ca5ec73 works against this primary")
	require.NoError(t, earlier.Close())
	for _, request := range []string{"POST 0/collections/c/points/delete", "POST 0/collections/c/shards/0/snapshot/partial/recover", "GET 0/metrics", "POST 0/v1/wal", "POST 0/changes/ids/x", "GET x/cluster", "POST ../collections/aliases"} {
		method, path, _ := strings.Cut(request, " ")
		assert.Equal(t, http.StatusForbidden, call(t, http.DefaultClient, method, url+"/peers/"+path, nil).StatusCode, request)
	}
}

// countingConnections serves a handler, and counts its connections.
func countingConnections(t *testing.T, handler http.Handler, count *atomic.Int64) (address string) {
	t.Helper()
	server := httptest.NewUnstartedServer(handler)
	server.Config.ConnState = func(_ net.Conn, state http.ConnState) {
		if state == http.StateNew {
			count.Add(1)
		}
	}
	server.Start()
	t.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

func TestTheProxyKeepsItsConnectionsForAFollower(t *testing.T) {
	t.Parallel()
	const rounds = 20
	primary := qdrantprocess.Start(t, 1, qdrantprocess.Options{}).Servers[0]
	forward := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: profile.AddressesOf(primary).REST})
	sidecar := changes.Handler(primary.Storage(), clusterapi.New(primary.URL(), ""), nil)
	for name, c := range map[string]struct {
		tag     string
		ordinal int
		kept    bool
	}{
		"a pod of the values":     {"1.27.3", 2, true},
		"one that is added later": {"1.27.3", 3, false},
		"an older nginx":          {"1.27.2-alpine", 0, false},
		"an unknown one":          {"stable", 0, false},
	} {
		var connections atomic.Int64
		pod := profile.Pod{REST: countingConnections(t, forward, &connections), Changes: countingConnections(t, sidecar, &connections)}
		objects := chart.Render(t, fmt.Sprintf("{proxy: {enabled: true, only: true, image: {tag: %s}}, shepherd: {enabled: true, image: {repository: shepherd}}, %s}", c.tag, asStandby))
		proxy := startWithPods(t, t.TempDir(), objects, []*qdrantprocess.Server{primary}, pod, pod, pod, pod)
		peer := clusterapi.New(fmt.Sprint("http://", proxy.REST, "/peers/", c.ordinal), "")
		for range rounds {
			_, err := peer.Cluster(t.Context())
			require.NoError(t, err, name)
			_, err = peer.LogEnds(t.Context(), "")
			require.NoError(t, err, name)
		}
		assert.Equal(t, c.kept, connections.Load() < rounds, "%s: %d connections", name, connections.Load())
	}
}

// startWithPods starts the proxy of a release with a standby.role.
func startWithPods(t testing.TB, directory string, objects chart.Objects, servers []*qdrantprocess.Server, pods ...profile.Pod) *nginx {
	t.Helper()
	if _, err := profile.FindNginx(); err != nil {
		t.Skip("SKIP:", err)
	}
	var addresses []profile.Addresses
	for _, server := range servers {
		addresses = append(addresses, profile.AddressesOf(server))
	}
	config := slices.Collect(maps.Values(objects.ConfigMap(t, "q-qdrant-proxy").Data))[0]
	proxy, err := profile.StartProxy(t.Context(), directory, profile.WithPods(config, pods...), addresses[0], addresses...)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, proxy.Stop()) })
	return &nginx{proxy}
}
