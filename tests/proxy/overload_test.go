package proxy

import (
	"bufio"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/golang-jwt/jwt/v5"
	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/qdrant-shepherd/shepherd/client/vector"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/resttest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
)

const (
	// fourPlaces leaves one for other keys.
	fourPlaces = "limits: {writes: 4, searches: 4}"
	withKeys   = "auth: {existingSecret: keys}"
	aWrite     = "PUT /collections/c/points"
	aSearch    = "POST /collections/c/points/query"
)

// hold begins requests whose bodies never end. credential is a header.
func (n *nginx) hold(t *testing.T, requests int, request, credential string) (connections []net.Conn) {
	t.Helper()
	for range requests {
		connection, err := new(net.Dialer).DialContext(t.Context(), "tcp", n.REST)
		require.NoError(t, err)
		t.Cleanup(func() { _ = connection.Close() })
		_, err = fmt.Fprintf(connection, "%s HTTP/1.1\r\nHost: localhost\r\n%s\r\nContent-Type: application/json\r\nContent-Length: 999999\r\n\r\n{", request, credential)
		require.NoError(t, err)
		connections = append(connections, connection)
	}
	return connections
}

// fill takes places until the proxy refuses a request.
func (n *nginx) fill(t *testing.T, request, key string) (held []net.Conn) {
	t.Helper()
	patiently.EventuallyTrue(t, "a refusal of "+request, func() bool {
		held = append(held, n.hold(t, 1, request, "Api-Key: "+key)...)
		return n.refuses(t, request, key)
	})
	return held
}

func (n *nginx) refuses(t *testing.T, request, key string) bool {
	t.Helper()
	method, path, _ := strings.Cut(request, " ")
	answer := resttest.Call(t, http.DefaultClient, key, method, "http://"+n.REST+path, nil)
	if answer.StatusCode == http.StatusTooManyRequests {
		assert.Equal(t, "1", answer.Header.Get("Retry-After"))
	}
	return answer.StatusCode == http.StatusTooManyRequests
}

func (n *nginx) refusesCall(t *testing.T, method string) bool {
	t.Helper()
	connection, err := grpc.NewClient(n.GRPC, grpc.WithTransportCredentials(insecure.NewCredentials()))
	require.NoError(t, err)
	defer func() { assert.NoError(t, connection.Close()) }()
	var trailer metadata.MD
	ctx := metadata.AppendToOutgoingContext(t.Context(), "api-key", key)
	err = connection.Invoke(ctx, method, &emptypb.Empty{}, &emptypb.Empty{}, grpc.Trailer(&trailer))
	return status.Code(err) == codes.ResourceExhausted && slices.Equal(trailer.Get("retry-after"), []string{"1"})
}

func TestEachKindHasItsOwnPlaces(t *testing.T) {
	t.Parallel()
	const points = " /collections/c/points"
	kinds := map[string][]string{
		aWrite: {
			aWrite, "PUT" + points + "?wait=true", "PUT /collections/c/%70oints", "POST" + points + "/delete", "POST" + points + "/batch",
			"PUT" + points + "/vectors", "POST" + points + "/vectors/delete", "POST" + points + "/payload", "PUT" + points + "/payload",
			"POST" + points + "/payload/delete", "POST" + points + "/payload/clear",
			"Upsert", "Delete", "UpdateVectors", "DeleteVectors", "SetPayload", "OverwritePayload", "DeletePayload", "ClearPayload", "UpdateBatch",
		},
		aSearch: {
			aSearch, "POST" + points, "GET" + points + "/7", "POST" + points + "/scroll", "POST" + points + "/count", "POST /collections/c/facet",
			"POST" + points + "/query/batch", "POST" + points + "/query/groups", "POST" + points + "/search/matrix/pairs",
			"Get", "Scroll", "Count", "Facet", "Query", "QueryBatch", "QueryGroups", "Search", "SearchBatch", "SearchGroups", "SearchMatrixPairs",
			"SearchMatrixOffsets", "Recommend", "RecommendBatch", "RecommendGroups", "Discover", "DiscoverBatch",
		},
		"": {
			"GET /healthz", "GET /readiness", "GET /collections", "GET /collections/c", "PUT /collections/points", "PATCH /collections/c",
			"PUT /collections/c/index", "POST /collections/aliases", "POST /collections/c/snapshots", "GET /collections/c/snapshots/points",
			"CreateFieldIndex", "DeleteFieldIndex", "CreateVectorName", "DeleteVectorName",
		},
	}
	for _, method := range qdrant.Points_ServiceDesc.Methods {
		assert.Contains(t, slices.Concat(kinds[aWrite], kinds[aSearch], kinds[""]), method.MethodName)
	}
	server := serve(t)
	for _, full := range []string{aWrite, aSearch} {
		n := start(t, server, fourPlaces, withKeys)
		held := n.fill(t, full, key)
		refuses := func(request string) bool {
			if strings.Contains(request, " ") {
				return n.refuses(t, request, key)
			}
			return n.refusesCall(t, "/qdrant.Points/"+request)
		}
		for kind, requests := range kinds {
			for _, request := range requests {
				assert.Equal(t, kind == full, refuses(request), "%s beside %s", request, full)
			}
		}
		for _, connection := range held {
			require.NoError(t, connection.Close())
		}
		patiently.EventuallyTrue(t, "a free place", func() bool { return !n.refuses(t, full, key) })
	}
}

// longToken is valid, and longer than limit_conn takes.
func longToken(t *testing.T, subject string) string {
	t.Helper()
	token, err := jwt.NewWithClaims(jwt.SigningMethodHS256, jwt.MapClaims{"access": "m", "sub": strings.Repeat("x", 400) + subject}).SignedString([]byte(key))
	require.NoError(t, err)
	return token
}

func TestOtherKeysHaveAReserve(t *testing.T) {
	t.Parallel()
	n := start(t, serve(t, "QDRANT__SERVICE__JWT_RBAC=true"), fourPlaces, withKeys)
	first, second, third := longToken(t, "first"), longToken(t, "second"), longToken(t, "third")
	n.fill(t, aWrite, first)
	assert.False(t, n.refuses(t, aWrite, second))
	asBearer := resttest.Call(t, http.DefaultClient, "", "PUT", "http://"+n.REST+"/collections/c/points", nil, "Authorization", "Bearer "+first)
	assert.Equal(t, http.StatusTooManyRequests, asBearer.StatusCode)
	n.fill(t, aWrite, second)
	assert.True(t, n.refuses(t, aWrite, third), "the reserve is taken")
}

func TestRequestsWithoutAKeyTakeNoPlaces(t *testing.T) {
	t.Parallel()
	server := serve(t)
	n := start(t, server, fourPlaces, withKeys)
	require.NoError(t, server.Freeze())
	n.hold(t, 100, aWrite, "X-Nothing: here")
	patiently.EventuallyTrue(t, "refusals", func() bool { return strings.Count(n.accessLog(t), `"status":429`) == 100-64 })
	held := n.hold(t, 1, aWrite, "Api-Key: "+key)[0]
	_, err := held.Write([]byte(strings.Repeat(" ", 999997) + "}"))
	require.NoError(t, err)
	require.NoError(t, server.Thaw())
	answer, err := http.ReadResponse(bufio.NewReader(held), nil)
	require.NoError(t, err)
	assert.Equal(t, http.StatusBadRequest, answer.StatusCode, "the server has read it")
	require.NoError(t, answer.Body.Close())
}

func TestWithoutKeysAllShareTheLimit(t *testing.T) {
	t.Parallel()
	server := serve(t)
	n := start(t, server, "limits: {writes: 80}")
	require.NoError(t, server.Freeze())
	defer func() { assert.NoError(t, server.Thaw()) }()
	n.hold(t, 100, aWrite, "X-Nothing: here")
	patiently.EventuallyTrue(t, "refusals", func() bool { return strings.Count(n.accessLog(t), `"status":429`) == 100-80 })
}

// TestAWrongKeyCannotKeepItsPlace sends a byte of each body all the time, which would keep nginx reading for half a minute.
func TestAWrongKeyCannotKeepItsPlace(t *testing.T) {
	t.Parallel()
	n := start(t, serve(t), fourPlaces, withKeys)
	var held []net.Conn
	for i := range 5 {
		held = append(held, n.hold(t, 1, aWrite, fmt.Sprint("Api-Key: wrong-", i))...)
	}
	patiently.EventuallyTrue(t, "their end", func() bool {
		for _, connection := range held {
			_, _ = connection.Write([]byte(" "))
		}
		return strings.Count(n.accessLog(t), `"status":401`) == len(held)
	})
	assert.NotRegexp(t, `"seconds":[1-9]\d`, n.accessLog(t))
	assert.False(t, n.refuses(t, aWrite, key))
}

// TestTheGoClientAndVectorLoadWaitForAPlace frees the only place after each of them has been refused.
func TestTheGoClientAndVectorLoadWaitForAPlace(t *testing.T) {
	slowtest.Skip(t)
	directory := t.TempDir()
	require.NoError(t, exec.CommandContext(t.Context(), "go", "build", "-o", directory, "../../client/cmd/vector").Run())
	const rows = 20_000
	var file strings.Builder
	for id := range rows {
		fmt.Fprintf(&file, `{"id": %d, "vector": [%s1]}`+"\n", id, strings.Repeat("0.5, ", 63))
	}
	require.NoError(t, os.WriteFile(directory+"/rows.jsonl", []byte(file.String()), 0o600))
	n := start(t, serve(t), "limits: {writes: 1}", withKeys)
	db, err := vector.Connect(t.Context(), vector.Config{Target: n.GRPC, APIKey: key, Retry: vector.Retry{Attempts: 100}, Timeout: patiently.Within})
	require.NoError(t, err)
	defer func() { assert.NoError(t, db.Close()) }()

	load := exec.CommandContext(t.Context(), directory+"/vector", "load", directory+"/rows.jsonl", "--collection", "c", "--target", n.GRPC)
	load.Env = append(os.Environ(), "QDRANT_API_KEY="+key)
	for _, write := range []func(){
		func() {
			said, err := load.CombinedOutput()
			assert.NoError(t, err, "%s", said)
		},
		func() {
			_, err := db.Raw().Delete(t.Context(), &qdrant.DeletePoints{CollectionName: "c", Points: qdrant.NewPointsSelector(qdrant.NewIDNum(0)), Wait: new(true)})
			assert.NoError(t, err)
		},
	} {
		held := n.fill(t, aWrite, key)
		refusals := func() int { return strings.Count(n.accessLog(t), `"grpc_status":"8"`) }
		before := refusals()
		var writing sync.WaitGroup
		writing.Go(write)
		patiently.EventuallyTrue(t, "refused calls", func() bool { return refusals() > before+2 })
		for _, connection := range held {
			require.NoError(t, connection.Close())
		}
		writing.Wait()
	}
	count, err := db.Raw().Count(t.Context(), &qdrant.CountPoints{CollectionName: "c", Exact: new(true)})
	require.NoError(t, err)
	assert.EqualValues(t, rows-1, count)
}

func TestNginxStartsWithTheHighestLimits(t *testing.T) {
	t.Parallel()
	n := start(t, serve(t), "limits: {writes: 50000, searches: 50000, connections: 65535}", withKeys)
	assert.False(t, n.refuses(t, aWrite, key))
	for _, beyond := range []string{"writes: 50001", "searches: 50001", "connections: 65536"} {
		assert.ErrorContains(t, chart.RenderErr(t, "proxy: {enabled: true, limits: {"+beyond+"}}"), "maximum")
	}
}
