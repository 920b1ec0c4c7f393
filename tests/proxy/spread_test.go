package proxy

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/client/vector"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/dev/local/profile"
	"github.com/qdrant-shepherd/shepherd/internal/dev/workload"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/resttest"
)

// TestSearchesAreSpread: Given two servers, each with a point whose id is its number; When one client searches on one connection;
// Then each ready server answers, one that is unready soon no longer does, and other requests stay with one server.
func TestSearchesAreSpread(t *testing.T) {
	t.Parallel()
	servers := qdrantprocess.Start(t, 2, qdrantprocess.Options{Single: true, APIKey: key}).Servers
	send := func(method, url, body string) string {
		answer := call(t, http.DefaultClient, method, url, strings.NewReader(body), "Content-Type", "application/json")
		require.Equal(t, http.StatusOK, answer.StatusCode, answer.Text)
		return answer.Text
	}
	for i, server := range servers {
		send("PUT", server.URL()+"/collections/c", `{"vectors": {"size": 1, "distance": "Dot"}}`)
		send("PUT", server.URL()+"/collections/c/points?wait=true", fmt.Sprintf(`{"points": [{"id": %d, "vector": [1]}]}`, i))
	}
	searches := startService(t, servers...)
	n := startBefore(t, servers[0], searches.Addresses, "spreadSearches: true, limits: {requestsPerSecond: 1000000}")
	db, err := workload.Connect(n.GRPC, key, nil)
	require.NoError(t, err)
	t.Cleanup(func() { _ = db.Close() })

	overREST := func(operation string) uint64 {
		var answer struct {
			Result struct{ Points []struct{ ID uint64 } }
		}
		require.NoError(t, json.Unmarshal([]byte(send("POST", "http://"+n.REST+"/collections/c/points/"+operation, "{}")), &answer))
		return answer.Result.Points[0].ID
	}
	for api, answeredBy := range map[string]func() uint64{
		"REST": func() uint64 { return overREST("query") },
		"gRPC": func() uint64 {
			points, err := db.Query(t.Context(), &qdrant.QueryPoints{CollectionName: "c"})
			require.NoError(t, err)
			return points[0].GetId().GetNum()
		},
	} {
		// The sequential client uses one connection of each worker, which takes 100 requests at most.
		for _, only := range []uint64{0, 1} {
			searches.ready.Store(&[]*qdrantprocess.Server{servers[only]})
			answers := map[uint64]int{}
			for range 300 {
				answers[answeredBy()]++
			}
			assert.GreaterOrEqual(t, answers[only], 100, api)
			assert.Equal(t, only, answeredBy(), api)
		}
	}
	assert.Zero(t, overREST("scroll"))
	send("PUT", "http://"+n.REST+"/collections/c/points?wait=true", `{"points": [{"id": 7, "vector": [1]}]}`)
	send("GET", servers[0].URL()+"/collections/c/points/7", "")
}

// TestSnapshotsGoToTheFirstPod: Given a Service that sends all other requests to the second server; When a client creates snapshots; Then
// the first one has them, and another server takes them only when that is gone.
func TestSnapshotsGoToTheFirstPod(t *testing.T) {
	t.Parallel()
	servers := qdrantprocess.Start(t, 2, qdrantprocess.Options{Single: true, APIKey: key}).Servers
	first, second := servers[0], servers[1]
	n := startBefore(t, first, profile.AddressesOf(second), "spreadRequests: true")
	proxy := clusterapi.New("http://"+n.REST, key)
	db, err := workload.Connect(n.GRPC, key, nil)
	require.NoError(t, err)
	t.Cleanup(func() { _ = db.Close() })
	snapshotsOn := func(server *qdrantprocess.Server) int {
		return strings.Count(resttest.OK(t, key, "GET", server.URL()+"/collections/c/snapshots", ""), `"name"`)
	}

	require.NoError(t, proxy.CreateCollection(t.Context(), "c", clusterapi.Object{}))
	resttest.OK(t, key, "PUT", second.URL()+"/collections/c", "{}")
	created, err := db.CreateSnapshot(t.Context(), "c")
	require.NoError(t, err)
	assert.Equal(t, 1, snapshotsOn(first))
	resttest.OK(t, key, "DELETE", "http://"+n.REST+"/collections/c/snapshots/"+created.GetName(), "")
	assert.Zero(t, snapshotsOn(first))

	first.Kill()
	resttest.OK(t, key, "POST", "http://"+n.REST+"/collections/c/snapshots", "")
	listed, err := db.ListSnapshots(t.Context(), "c")
	require.NoError(t, err)
	assert.Len(t, listed, 1)
	assert.Equal(t, 1, snapshotsOn(second))
}

// TestADeletedCollectionIsGone: Given a second server that has not applied the delete of a collection, and gets all other requests;
// When a client deletes the collection, and creates it unless it exists; Then it is created.
func TestADeletedCollectionIsGone(t *testing.T) {
	t.Parallel()
	servers := qdrantprocess.Start(t, 2, qdrantprocess.Options{Single: true, APIKey: key}).Servers
	first, late := servers[0], servers[1]
	n := startBefore(t, first, profile.AddressesOf(late), "spreadRequests: true")
	const settings, exists = `{"vectors": {"size": 2, "distance": "Cosine"}}`, `"exists":true`
	resttest.OK(t, key, "PUT", late.URL()+"/collections/c", settings)
	url := "http://" + n.REST + "/collections/c"

	resttest.OK(t, key, "PUT", url, settings)
	assert.Contains(t, resttest.OK(t, key, "GET", url+"/exists", ""), exists)
	resttest.OK(t, key, "DELETE", url+"?timeout=10", "")
	assert.NotContains(t, resttest.OK(t, key, "GET", url+"/exists", ""), exists)

	type document struct {
		ID     uint64    `vector:",id"`
		Vector []float32 `vector:",vector,unnamed,size=2"`
	}
	db, err := vector.Connect(t.Context(), vector.Config{Target: n.GRPC, APIKey: key})
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, db.Close()) })
	for range 2 {
		_, err = vector.Open[document](t.Context(), db, "c")
		require.NoError(t, err)
		assert.Contains(t, resttest.OK(t, key, "GET", first.URL()+"/collections/c/exists", ""), exists)
		require.NoError(t, db.DropCollection(t.Context(), "c"))
		assert.NotContains(t, resttest.OK(t, key, "GET", first.URL()+"/collections/c/exists", ""), exists)
	}
}
