package proxy

import (
	"fmt"
	"log/slog"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/client/vector"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
	"github.com/qdrant-shepherd/shepherd/internal/standby"
)

const asStandby = "networkPolicy: {enabled: true}, standby: {role: standby, source: 'http://primary.invalid'}"

func TestAStandbyRefusesWrites(t *testing.T) {
	t.Parallel()
	n := start(t, serve(t), "only: true, administration: true", asStandby)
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
		assert.Equal(t, refused, strings.Contains(response.Text, "is a standby"), request)
		requireHeaders(t, response, headers)
	}

	db, err := vector.Connect(t.Context(), vector.Config{Target: n.GRPC, APIKey: key, Retry: vector.Retry{Attempts: 1}})
	require.NoError(t, err)
	defer func() { assert.NoError(t, db.Close()) }()
	writes := regexp.MustCompile(`^(Upsert|Update|Delete|Create|Set|Overwrite|Clear)`)
	for _, service := range []grpc.ServiceDesc{qdrant.Points_ServiceDesc, qdrant.Collections_ServiceDesc, qdrant.Snapshots_ServiceDesc} {
		for _, method := range service.Methods {
			err := db.Raw().GetConnection().Invoke(t.Context(), "/"+service.ServiceName+"/"+method.MethodName, &qdrant.HealthCheckRequest{}, &qdrant.HealthCheckRequest{})
			assert.Equal(t, writes.MatchString(method.MethodName), strings.Contains(fmt.Sprint(err), "is a standby"), "%s: %v", method.MethodName, err)
		}
	}
}

func TestAFollowerReadsThroughTheProxy(t *testing.T) {
	t.Parallel()
	const name = "a b%é"
	primary := qdrantprocess.Start(t, 1, qdrantprocess.Options{}).Servers[0]
	from, to := clusterapi.New(primary.URL(), ""), clusterapi.New(qdrantprocess.Start(t, 1, qdrantprocess.Options{}).Servers[0].URL(), "")
	require.NoError(t, from.CreateCollection(t.Context(), name, clusterapi.Object{}))
	require.NoError(t, from.Upsert(t.Context(), name, clusterapi.Object{"id": 1, "vector": clusterapi.Object{}}))
	version, err := to.Version(t.Context())
	require.NoError(t, err)
	url := "http://" + start(t, primary, "only: true", asStandby).REST
	require.NoError(t, standby.New(standby.Options{
		Primary: standby.ThroughProxy(url, http.DefaultClient), Standby: clusterclient.Cluster{Seeds: []*clusterapi.Client{to}},
		Peers: 1, Versions: []string{version}, Log: slog.New(slog.DiscardHandler),
	}).Cycle(t.Context()))
	points, err := to.Count(t.Context(), name, nil, true)
	require.NoError(t, err)
	assert.Equal(t, 1, points)
	_, err = clusterapi.New(url+"/peers/0", "").ReplicaWork(t.Context())
	require.NoError(t, err, "a planned switch reads the log of optimizations")
	for _, request := range []string{"POST 0/collections/c/points/delete", "POST 0/collections/c/shards/0/snapshot/partial/recover", "GET 0/metrics", "GET x/cluster", "POST ../collections/aliases"} {
		method, path, _ := strings.Cut(request, " ")
		assert.Equal(t, http.StatusForbidden, call(t, http.DefaultClient, method, url+"/peers/"+path, nil).StatusCode, request)
	}
}
