// Package backup runs shepherd's commands for backups against real servers and MinIO, as processes.
package backup

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/command"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/connect"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/servertest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/ledger"
	"github.com/qdrant-shepherd/shepherd/tests/internal/objectstore"
	"github.com/qdrant-shepherd/shepherd/tests/internal/showcase"
)

const apiKey = "sesame"

// servers are a cluster. Requests of the test go to its first peer.
type servers struct {
	*qdrantprocess.Cluster
	showcase.Server
	api *clusterapi.Client
	// flag names all peers to a command.
	flag string
}

func startServers(t testing.TB, n int, options qdrantprocess.Options) servers {
	t.Helper()
	options.APIKey = apiKey
	options.Env = append(options.Env, "QDRANT__STORAGE__OPTIMIZERS__DEFAULT_SEGMENT_NUMBER=1")
	c := qdrantprocess.Start(t, n, options)
	s := servers{Cluster: c, URL: c.Servers[0].URL(), Key: apiKey, api: clusterapi.New(c.Servers[0].URL(), apiKey)}
	s.flag = "--url=" + strings.Join(s.urls(), ",")
	return s
}

func (s servers) urls() (urls []string) {
	for _, server := range s.Servers {
		urls = append(urls, server.URL())
	}
	return urls
}

func (s servers) peers() (peers []ledger.Peer) {
	for _, server := range s.Servers {
		peers = append(peers, ledger.Peer{Name: server.Name, Client: clusterapi.New(server.URL(), apiKey)})
	}
	return peers
}

func (s servers) collections(t *testing.T) []string {
	t.Helper()
	names, err := s.api.Collections(t.Context())
	require.NoError(t, err)
	return names
}

func (s servers) empty(t *testing.T) {
	t.Helper()
	for _, name := range s.collections(t) {
		s.Call(t, "DELETE", "/collections/"+name+"?timeout=120", "")
	}
}

// createLarge creates the collection "large", whose one shard takes two parts of 5 MiB.
func (s servers) createLarge(t *testing.T) {
	t.Helper()
	s.Call(t, "PUT", "/collections/large?timeout=120", `{"vectors": {"size": 1, "distance": "Dot"}, "shard_number": 1}`)
	for id := range 14 {
		noise := make([]byte, 500_000)
		_, _ = rand.Read(noise)
		s.Call(t, "PUT", "/collections/large/points?wait=true", fmt.Sprintf(`{"points": [{"id": %d, "vector": [1], "payload": {"noise": %q}}]}`, id, base64.StdEncoding.EncodeToString(noise)))
	}
}

// folder has the backups of one test. Each command runs as the user of its name, with the policy of the documents.
type folder struct {
	minio    *objectstore.MinIO
	identity objectstore.Identity
	catalog.Catalog
	env  map[string]string
	dial func(ctx context.Context, network, address string) (net.Conn, error)
}

// startStore is for a test with servers. A store takes seconds to start, so the test is skipped before that.
func startStore(t testing.TB) *objectstore.MinIO {
	t.Helper()
	servertest.RequireBinary(t)
	return startStoreAlone(t)
}

func startStoreAlone(t testing.TB) *objectstore.MinIO {
	t.Helper()
	m := objectstore.Start(t, "127.0.0.1")
	m.AddUsers(t)
	return m
}

func newFolder(t testing.TB, m *objectstore.MinIO) folder {
	t.Helper()
	prefix := rand.Text()
	f := folder{minio: m, identity: objectstore.NewIdentity(t), Catalog: m.Catalog(t, objectstore.Bucket, prefix), dial: connect.Dial}
	f.env = map[string]string{
		"SHEPHERD_ENDPOINT": m.URL, "SHEPHERD_REGION": "us-east-1", "SHEPHERD_BUCKET": objectstore.Bucket, "SHEPHERD_PREFIX": prefix, "SHEPHERD_API_KEY": apiKey,
		"SHEPHERD_RECIPIENTS": f.identity.Recipient, "SHEPHERD_IDENTITY_FILE": f.identity.File, "SHEPHERD_PART_SIZE": "5Mi", "SHEPHERD_STORE_PATIENCE": "1m",
	}
	return f
}

// path returns the folder as mc names it.
func (f folder) path() string {
	return "store/" + f.env["SHEPHERD_BUCKET"] + "/" + f.env["SHEPHERD_PREFIX"]
}

func (f folder) run(ctx context.Context, args ...string) (code int, output string) {
	env := objectstore.Keys(strings.TrimSuffix(args[0], "s"))
	maps.Copy(env, f.env)
	var out, log bytes.Buffer
	code = command.Run(ctx, "1.2.3", args, command.Process{Env: func(name string) string { return env[name] }, Out: &out, Err: &log, Dial: f.dial})
	return code, out.String() + log.String()
}

func (f folder) works(t testing.TB, args ...string) string {
	t.Helper()
	code, output := f.run(t.Context(), args...)
	require.Zero(t, code, output)
	return output
}

func (f folder) fails(t *testing.T, message string, args ...string) {
	t.Helper()
	code, output := f.run(t.Context(), args...)
	require.NotZero(t, code, output)
	_, last, _ := strings.Cut(output, "shepherd: ")
	require.Contains(t, last, message)
}

func (f folder) list(t *testing.T) catalog.Backups {
	t.Helper()
	list, err := f.List(t.Context())
	require.NoError(t, err)
	return list
}

// fault stands between a client and a server. next passes the request on.
type fault func(w http.ResponseWriter, r *http.Request, next http.Handler)

func (f fault) handler(t *testing.T, target string) http.Handler {
	t.Helper()
	parsed, err := url.Parse(target)
	require.NoError(t, err)
	next := httputil.NewSingleHostReverseProxy(parsed)
	next.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { f(w, r, next) })
}

// before returns the URL of a proxy for a server.
func before(t *testing.T, target string, f fault) string {
	t.Helper()
	proxy := httptest.NewServer(f.handler(t, target))
	t.Cleanup(proxy.Close)
	return proxy.URL
}

// through returns the flag that leads a command to the store through a fault.
func (f folder) through(t *testing.T, fault fault) string {
	t.Helper()
	return "--endpoint=" + before(t, f.minio.URL, fault)
}

// rewrite passes a request on, and lets change edit the answer.
func rewrite(w http.ResponseWriter, r *http.Request, next http.Handler, change func(body []byte) []byte) {
	answer := httptest.NewRecorder()
	next.ServeHTTP(answer, r)
	maps.Copy(w.Header(), answer.Header())
	body := change(answer.Body.Bytes())
	w.WriteHeader(answer.Code)
	_, _ = w.Write(body)
}
