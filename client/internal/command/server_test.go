package command

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/client/vector"
)

// realServer is a desk in an empty directory, at a real server that indexes all segments.
type realServer struct {
	desk
	db      *vector.DB
	url     string
	process *qdrantprocess.Server
}

func startServer(t *testing.T, env ...string) realServer {
	t.Helper()
	env = append(env, "QDRANT__STORAGE__OPTIMIZERS__INDEXING_THRESHOLD_KB=1", "QDRANT__STORAGE__HNSW_INDEX__FULL_SCAN_THRESHOLD_KB=10")
	server := qdrantprocess.Start(t, 1, qdrantprocess.Options{Env: env}).Servers[0]
	db, err := vector.Connect(t.Context(), vector.Config{Target: server.GRPC()})
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, db.Close()) })
	t.Chdir(t.TempDir())
	return realServer{desk{t: t, target: server.GRPC()}, db, server.URL(), server}
}

// startCopy starts a server on a copy of the storage. It keeps the URI, as a pod of the same name in another Kubernetes
// cluster does, because a lone peer does not start under another one.
func (s realServer) startCopy() *qdrantprocess.Server {
	s.t.Helper()
	ports, err := qdrantprocess.FreePorts(s.t.Context(), 1)
	require.NoError(s.t, err)
	env := []string{"QDRANT__CLUSTER__ENABLED=true", fmt.Sprint("QDRANT__CLUSTER__P2P__PORT=", ports[0]), "QDRANT_URI=" + s.process.URI()}
	server := qdrantprocess.Start(s.t, 1, qdrantprocess.Options{Single: true, Env: env}).Servers[0]
	server.Kill()
	require.NoError(s.t, os.RemoveAll(server.Storage()))
	// A copy beside a write of the consensus can have a commit index beyond its log, and then never starts.
	require.NoError(s.t, s.process.Freeze())
	require.NoError(s.t, os.CopyFS(server.Storage(), os.DirFS(s.process.Storage())))
	require.NoError(s.t, s.process.Thaw())
	require.NoError(s.t, server.Start(s.t.Context()))
	return server
}

// rest returns the result of a request that must succeed, with numbers as they are written.
func (s realServer) rest(method, path, body string) map[string]any {
	s.t.Helper()
	request, err := http.NewRequest(method, s.url+path, strings.NewReader(body))
	require.NoError(s.t, err)
	request.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(request)
	require.NoError(s.t, err)
	defer func() { assert.NoError(s.t, response.Body.Close()) }()
	var reply map[string]any
	decoder := json.NewDecoder(response.Body)
	decoder.UseNumber()
	require.NoError(s.t, decoder.Decode(&reply))
	require.Equal(s.t, http.StatusOK, response.StatusCode, reply)
	result, _ := reply["result"].(map[string]any)
	return result
}

// line runs a command line that must succeed, and returns its output and its notes.
func (d desk) line(text string, more ...string) string {
	d.t.Helper()
	a := d.run(append(strings.Fields(text), more...)...)
	require.Zero(d.t, a.code, "%s: %s", text, a.err)
	return a.out + a.err
}

// refuses runs a command line that must fail with a message that matches.
func (d desk) refuses(text, message string) {
	d.t.Helper()
	a := d.run(strings.Fields(text)...)
	assert.NotZero(d.t, a.code, text)
	assert.Regexp(d.t, message, a.out+a.err, text)
}

func resultOf[T any](d desk, text string) (result T) {
	d.t.Helper()
	require.NoError(d.t, json.Unmarshal([]byte(d.does(strings.Fields(text+" --output json")...)), &result))
	return result
}

// serveGRPC runs a mock on loopback until the test ends, and returns its address.
func serveGRPC(t *testing.T, server *grpc.Server) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(server.Stop)
	return listener.Addr().String()
}
