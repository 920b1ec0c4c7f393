package proxy

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"mime/multipart"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/client/vector"
	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/command"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/certificatetest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/resttest"
)

const key = "sesame-open-up-for-these-tests"

// headers are those that every REST response must have, exactly once.
var headers = map[string]string{
	"Cache-Control":                     "no-store",
	"Content-Security-Policy":           "default-src 'none'; frame-ancestors 'none'",
	"Cross-Origin-Opener-Policy":        "same-origin",
	"Cross-Origin-Resource-Policy":      "same-origin",
	"Permissions-Policy":                "camera=(), display-capture=(), geolocation=(), microphone=(), payment=(), usb=()",
	"Referrer-Policy":                   "no-referrer",
	"X-Content-Type-Options":            "nosniff",
	"X-Frame-Options":                   "DENY",
	"X-Permitted-Cross-Domain-Policies": "none",
}

func serve(t *testing.T, settings ...string) *qdrantprocess.Server {
	t.Helper()
	return qdrantprocess.Start(t, 1, qdrantprocess.Options{Single: true, APIKey: key, Env: append(settings,
		"QDRANT__AUDIT__ENABLED=true", "QDRANT__AUDIT__TRUST_FORWARDED_HEADERS=true", "QDRANT__AUDIT__DIR="+t.TempDir(),
	)}).Servers[0]
}

// call sends a request with the API key. header has pairs of names and values.
func call(t *testing.T, client *http.Client, method, url string, body io.Reader, header ...string) resttest.Answer {
	t.Helper()
	return resttest.Call(t, client, key, method, url, body, header...)
}

func requireHeaders(t *testing.T, a resttest.Answer, wanted map[string]string) {
	t.Helper()
	for name, value := range wanted {
		assert.Equal(t, []string{value}, a.Header.Values(name), "%s with status %d", name, a.StatusCode)
	}
	assert.Len(t, a.Header.Values("X-Request-Id"), 1)
	assert.NotContains(t, a.Header.Get("Server"), "/", "no version")
}

// TestHeadersOnEveryStatus: Given a proxy; When requests succeed, and fail at the server and at the proxy; Then each
// response has all security headers once.
func TestHeadersOnEveryStatus(t *testing.T) {
	t.Parallel()
	server := serve(t)
	n := start(t, server, "limits: {requestsPerSecond: 1, burst: 20}")
	url := "http://" + n.REST
	for path, want := range map[string]int{
		"/collections": http.StatusOK, "/collections/none": http.StatusNotFound, "/metrics": http.StatusForbidden,
		"/health": http.StatusOK, "/readiness": http.StatusOK, "/": http.StatusOK,
	} {
		response := call(t, http.DefaultClient, "GET", url+path, nil)
		assert.Equal(t, want, response.StatusCode, path)
		requireHeaders(t, response, headers)
	}
	large := call(t, http.DefaultClient, "PUT", url+"/collections/x/points", bytes.NewReader(make([]byte, 33<<20)))
	assert.Equal(t, http.StatusRequestEntityTooLarge, large.StatusCode)
	requireHeaders(t, large, headers)
	assert.JSONEq(t, `{"status":{"error":"the request is too large"},"time":0}`, large.Text)

	limited := resttest.Answer{}
	for range 100 {
		if limited = call(t, http.DefaultClient, "GET", url+"/collections", nil); limited.StatusCode != http.StatusOK {
			break
		}
	}
	assert.Equal(t, http.StatusTooManyRequests, limited.StatusCode)
	requireHeaders(t, limited, headers)
	assert.Equal(t, []string{"1"}, limited.Header.Values("Retry-After"))
	assert.Empty(t, large.Header.Values("Retry-After"))

	other := start(t, server, `headers: {X-Frame-Options: SAMEORIGIN, Referrer-Policy: "", X-Added: "yes"}`)
	changed := maps.Clone(headers)
	delete(changed, "Referrer-Policy")
	changed["X-Frame-Options"], changed["X-Added"] = "SAMEORIGIN", "yes"
	response := call(t, http.DefaultClient, "GET", "http://"+other.REST+"/collections", nil)
	requireHeaders(t, response, changed)
	assert.Empty(t, response.Header.Values("Referrer-Policy"))
	dashboard := call(t, http.DefaultClient, "GET", "http://"+other.REST+"/dashboard", nil)
	assert.Contains(t, dashboard.Header.Get("Content-Security-Policy"), "default-src 'self'")
	assert.Equal(t, []string{"no-cache"}, dashboard.Header.Values("Cache-Control"))
	server.Kill()
	gone := call(t, http.DefaultClient, "GET", "http://"+other.REST+"/collections", nil)
	assert.Equal(t, http.StatusBadGateway, gone.StatusCode)
	requireHeaders(t, gone, changed)
}

// TestAdministration: paths that concern the servers are refused, unless that is allowed.
func TestAdministration(t *testing.T) {
	t.Parallel()
	server := serve(t)
	closed, open := start(t, server, ""), start(t, server, "administration: true")
	for request, refused := range map[string]bool{
		"GET /collections": false, "GET /aliases": false, "GET /cluster": false, "GET /telemetry": false, "GET /healthz": false,
		"GET /metrics": true, "GET /%6detrics": true, "GET //metrics": true, "GET /collections/../metrics": true, "GET /collections/%2e%2e/metrics": true,
		"POST /snapshots": true, "GET /snapshots": true, "POST /logger": true, "DELETE /cluster/peer/1": true, "POST /cluster/recover": true,
		"POST /collections/a/cluster": true, "GET /collections/a/cluster": false, "POST /collections/a/debug": true, "GET /collections/a/shards/0/wal": true,
		"PUT /collections/a/shards": false, "POST /collections/a/shards/delete": false, "POST /collections/a/shards/0/snapshots": true,
		"POST /collections/a%0Ab/cluster": true, "PUT /cluster/metadata/keys/%2e%2e%2fcollections": true, "GET /collections/a/.%2E/b": true,
		"DELETE /collections/a/index/cluster_id": false, "DELETE /collections/a/index/cluster": false, "DELETE /collections/a/vectors/debug": false,
		"DELETE /collections/a/index/shards%2F0": false, "GET /collections/shards/exists": false, "GET /collections/a/snapshots/cluster-1.snapshot": false,
		"POST /collections/a%2Fb/cluster": true, "POST /collections/a%2Findex/%63luster": true, "POST /collections/a/cluster/": true,
		"PUT /quotas": true, "GET /stacktrace": true, "POST /audit/logs": true, "GET /metricsx": true, "GET /proxy/queue": true,
	} {
		method, path, _ := strings.Cut(request, " ")
		response := call(t, http.DefaultClient, method, "http://"+closed.REST+path, nil)
		assert.Equal(t, refused, response.StatusCode == http.StatusForbidden, "%s: %s", request, response.Text)
	}
	assert.Equal(t, http.StatusOK, call(t, http.DefaultClient, "GET", "http://"+open.REST+"/metrics", nil).StatusCode)
}

// TestGRPC: errors of the proxy arrive as codes of gRPC.
func TestGRPC(t *testing.T) {
	t.Parallel()
	server := serve(t)
	n := start(t, server, "limits: {requestsPerSecond: 1, burst: 30}")
	connect := func(address string) *vector.DB {
		db, err := vector.Connect(t.Context(), vector.Config{Target: address, APIKey: key, Retry: vector.Retry{Attempts: 1}})
		require.NoError(t, err)
		t.Cleanup(func() { assert.NoError(t, db.Close()) })
		return db
	}
	db := connect(n.GRPC)
	names, err := db.Collections(t.Context())
	require.NoError(t, err)
	assert.Empty(t, names)

	_, err = db.Raw().GetSnapshotsClient().ListFull(t.Context(), &qdrant.ListFullSnapshotsRequest{})
	assert.Equal(t, codes.PermissionDenied, status.Code(err), "%v", err)
	err = db.Raw().GetConnection().Invoke(t.Context(), "/qdrant.StorageRead/ListFiles", &qdrant.ListFullSnapshotsRequest{}, &qdrant.ListSnapshotsResponse{})
	assert.Equal(t, codes.PermissionDenied, status.Code(err), "%v", err)
	var trailer metadata.MD
	for range 100 {
		if _, err = db.Raw().GetCollectionsClient().List(t.Context(), &qdrant.ListCollectionsRequest{}, grpc.Trailer(&trailer)); err != nil {
			break
		}
	}
	assert.Equal(t, []string{"1"}, trailer.Get("retry-after"))
	assert.ErrorIs(t, err, vector.ErrRateLimited)
	other := connect(start(t, server, "").GRPC)
	server.Kill()
	_, err = other.Collections(t.Context())
	require.ErrorIs(t, err, vector.ErrUnavailable)
	assert.ErrorContains(t, err, "no server answers")
}

// TestIDs: Given a request with an id; When it passes the proxy; Then the response, the log of the proxy and the audit log
// have the id, and no log has the key.
func TestIDs(t *testing.T) {
	t.Parallel()
	server := serve(t)
	n := start(t, server, "administration: true, trustedNetworks: [127.0.0.1/32]")
	url := "http://" + n.REST
	response := call(t, http.DefaultClient, "GET", url+"/collections?secret=1", nil,
		"X-Request-Id", "order-7", "X-Forwarded-For", "198.51.100.7", "Forwarded", "for=203.0.113.66", "User-Agent", "a\xff\"b")
	assert.Equal(t, "order-7", response.Header.Get("X-Request-Id"))
	for _, malformed := range []string{`a"b`, "a b", strings.Repeat("a", 200), "-a"} {
		id := call(t, http.DefaultClient, "GET", url+"/collections", nil, "X-Request-Id", malformed).Header.Get("X-Request-Id")
		assert.Regexp(t, "^[0-9a-f]{32}$", id)
	}
	audit := call(t, http.DefaultClient, "POST", url+"/audit/logs", strings.NewReader(`{"filters":{"tracing_id":"order-7"}}`), "Content-Type", "application/json")
	assert.Contains(t, audit.Text, `"tracing_id":"order-7"`)
	assert.Contains(t, audit.Text, `"remote":"198.51.100.7"`)

	var line struct {
		ID, Client, Method, Path, Protocol string
		Agent                              string `json:"user_agent"`
		Status                             int
		Seconds                            float64
	}
	log := n.accessLog(t)
	require.NoError(t, json.NewDecoder(strings.NewReader(log)).Decode(&line), log)
	assert.Equal(t, "order-7 198.51.100.7 GET /collections HTTP/1.1 200", fmt.Sprint(line.ID, " ", line.Client, " ", line.Method, " ", line.Path, " ", line.Protocol, " ", line.Status))
	assert.Equal(t, "(not ASCII)", line.Agent)
	assert.True(t, utf8.ValidString(log))
	assert.NotContains(t, log, key)
	assert.NotContains(t, log, "secret")
	assert.NotContains(t, server.LogTail(1000), key)
	assert.Contains(t, server.LogTail(1000), "request:order-7")
}

// TestTheLimitOfAKey: Given a limit for each key; When a client varies other headers; Then the limit holds.
func TestTheLimitOfAKey(t *testing.T) {
	t.Parallel()
	n := start(t, serve(t), "limits: {requestsPerSecondOfKey: 1, burst: 5}")
	refused, began := 0, time.Now()
	for i := range 40 {
		if call(t, http.DefaultClient, "GET", "http://"+n.REST+"/collections", nil, "Authorization", fmt.Sprint("Bearer ", i)).StatusCode == http.StatusTooManyRequests {
			refused++
		}
	}
	assert.LessOrEqual(t, float64(40-refused), 7+time.Since(began).Seconds(), "the first request, the burst, and one in each second that began")
}

// TestNothingIsStored: Given a client that sends a body slowly; When the proxy has most of it; Then it is in no file,
// because a client without a key could fill the disk.
func TestNothingIsStored(t *testing.T) {
	t.Parallel()
	if _, err := os.Stat("/proc/self/fd"); err != nil {
		t.Skip("SKIP: there is no /proc to read the open files from")
	}
	n := start(t, serve(t), "")
	const size = 8 << 20
	connection, err := new(net.Dialer).DialContext(t.Context(), "tcp", n.REST)
	require.NoError(t, err)
	defer func() { assert.NoError(t, connection.Close()) }()
	_, err = fmt.Fprintf(connection, "PUT /collections/x/points HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n", size)
	require.NoError(t, err)
	_, _ = connection.Write(make([]byte, size-1)) // the server may refuse it earlier
	// nginx deletes the files that it still writes to.
	open, err := filepath.Glob("/proc/[0-9]*/fd/*")
	require.NoError(t, err)
	for _, file := range open {
		if name, err := os.Readlink(file); err == nil {
			assert.NotContains(t, name, n.Directory+"/client/")
		}
	}
}

// TestSnapshotsPassThrough: an upload may be larger than any other request.
func TestSnapshotsPassThrough(t *testing.T) {
	t.Parallel()
	n := start(t, serve(t), "")
	var body bytes.Buffer
	form := multipart.NewWriter(&body)
	file, err := form.CreateFormFile("snapshot", "x.snapshot")
	require.NoError(t, err)
	_, err = file.Write(make([]byte, 40<<20))
	require.NoError(t, err)
	require.NoError(t, form.Close())
	response := call(t, http.DefaultClient, "POST", "http://"+n.REST+"/collections/x/snapshots/upload", &body, "Content-Type", form.FormDataContentType())
	// The server has read it all, and says that it is no snapshot.
	assert.NotContains(t, []int{http.StatusRequestEntityTooLarge, http.StatusBadGateway, http.StatusOK}, response.StatusCode, response.Text)
}

// TestARenewedCertificate: Given a proxy with TLS; When its certificate is replaced; Then connections soon get the new
// one, without a restart.
func TestARenewedCertificate(t *testing.T) {
	t.Parallel()
	n := start(t, serve(t), "tls: {existingSecret: public}")
	for _, name := range []string{"first.example.org", "second.example.org"} {
		certificate := certificatetest.NewAuthority(t).Issue(t, x509.Certificate{DNSNames: []string{name}})
		// As the kubelet does. nginx tells a new file by its inode, or by the second of its last change.
		renewed := t.TempDir()
		certificate.Write(t, renewed)
		for _, file := range []string{"tls.crt", "tls.key"} {
			require.NoError(t, os.Rename(filepath.Join(renewed, file), filepath.Join(n.Directory, file)))
		}
		for protocol, http2 := range map[string]bool{"HTTP/1.1": false, "HTTP/2.0": true} {
			client := &http.Client{Transport: &http.Transport{
				TLSClientConfig: &tls.Config{RootCAs: certificate.Pool(t), ServerName: name, MinVersion: tls.VersionTLS12}, ForceAttemptHTTP2: http2, DisableKeepAlives: true,
			}}
			var response resttest.Answer
			patiently.Eventually(t, "the certificate for "+name, func(ctx context.Context) (err error) {
				response, err = resttest.Send(ctx, client, key, "GET", "https://"+n.REST+"/collections", nil)
				return err
			})
			assert.Equal(t, protocol, response.Proto)
			secured := maps.Clone(headers)
			secured["Strict-Transport-Security"] = "max-age=31536000; includeSubDomains"
			requireHeaders(t, response, secured)
		}
	}
	certificate := certificatetest.NewAuthority(t).Issue(t, x509.Certificate{IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}})
	n = start(t, serve(t), "tls: {existingSecret: public}")
	certificate.Write(t, n.Directory)
	for _, address := range []string{n.REST, n.GRPC} {
		assert.ElementsMatch(t, certificatetest.Modern, certificate.Accepted(t, address))
	}
}

// TestConnectionsOfTheKubelet: the port for probes answers without a server.
func TestConnectionsOfTheKubelet(t *testing.T) {
	t.Parallel()
	server := serve(t)
	n := start(t, server, "")
	server.Kill()
	assert.Equal(t, http.StatusOK, call(t, http.DefaultClient, "GET", "http://"+n.Status+"/healthz", nil).StatusCode)
	assert.Contains(t, call(t, http.DefaultClient, "GET", "http://"+n.Status+"/status", nil).Text, "Active connections")
}

// TestMetrics: Given a proxy that shepherd measures; When requests succeed and fail through both APIs; Then each is counted
// once with its status, and the certificate and the connections are known.
func TestMetrics(t *testing.T) {
	t.Parallel()
	server := serve(t)
	n := start(t, server, "")
	certificatetest.NewAuthority(t).Issue(t, x509.Certificate{}).Write(t, n.Directory)
	n.StopQueue()
	metrics := qdrantprocess.FreeAddress(t)
	ctx, stop := context.WithCancel(context.WithoutCancel(t.Context()))
	ended := make(chan int)
	go func() {
		process := command.Process{Env: func(string) string { return "" }, In: strings.NewReader(""), Out: io.Discard, Err: io.Discard}
		ended <- command.Run(ctx, "test", []string{
			"proxy-metrics", "--listen=" + n.Measures, "--queue-listen=" + n.Queue, "--metrics-listen=" + metrics,
			"--status=http://" + n.Status + "/status", "--certificate=" + n.Directory + "/tls.crt",
		}, process)
	}()
	t.Cleanup(func() {
		stop()
		assert.Equal(t, commandline.ExitDone, <-ended)
	})
	scrape := func() string {
		return call(t, http.DefaultClient, "GET", "http://"+metrics+"/metrics", nil).Text
	}
	require.NoError(t, wait.Until(t.Context(), "shepherd to listen", wait.Options{}, func(ctx context.Context) error {
		connection, err := new(net.Dialer).DialContext(ctx, "tcp", metrics)
		if err != nil {
			return err
		}
		return connection.Close()
	}))

	for path, times := range map[string]int{"/collections": 3, "/collections/none": 2, "/metrics": 1} {
		for range times {
			call(t, http.DefaultClient, "GET", "http://"+n.REST+path, nil)
		}
	}
	db, err := vector.Connect(t.Context(), vector.Config{Target: n.GRPC, APIKey: key, Retry: vector.Retry{Attempts: 1}})
	require.NoError(t, err)
	defer func() { assert.NoError(t, db.Close()) }()
	_, err = db.Raw().GetSnapshotsClient().ListFull(t.Context(), &qdrant.ListFullSnapshotsRequest{}) // refused by the proxy
	require.Error(t, err)
	_, err = db.Raw().GetCollectionsClient().Get(t.Context(), &qdrant.GetCollectionInfoRequest{CollectionName: "none"}) // by the server
	require.Error(t, err)

	var text string
	assert.NoError(t, wait.Until(t.Context(), "all requests to be counted", wait.Options{}, func(context.Context) error {
		text = scrape()
		for _, line := range []string{
			`shepherd_proxy_requests_total{api="rest",status="200"} 3`, `shepherd_proxy_requests_total{api="rest",status="404"} 2`,
			`shepherd_proxy_requests_total{api="rest",status="403"} 1`, `shepherd_proxy_request_duration_seconds_count{api="rest"} 6`,
			`shepherd_proxy_requests_total{api="grpc",status="7"} 1`, `shepherd_proxy_requests_total{api="grpc",status="5"} 1`,
			`shepherd_proxy_up 1`, `shepherd_proxy_connections{state="writing"} `, `shepherd_proxy_certificate_expiry_timestamp_seconds `,
		} {
			if !strings.Contains(text, line) {
				return fmt.Errorf("%s is missing in\n%s", line, text)
			}
		}
		return nil
	}))
	assert.NotContains(t, text, key)
}
