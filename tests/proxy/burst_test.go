package proxy

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/qdrant-shepherd/shepherd/internal/dev/local/profile"
	"github.com/qdrant-shepherd/shepherd/internal/dev/workload"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// largeCalls returns an upsert with a body of 100 KB and a search with such an answer, over both protocols.
func (i installation) largeCalls(t *testing.T) map[string]func(n int) error {
	t.Helper()
	var pool []*qdrant.Client // nginx takes 128 calls at once on a connection
	for range 8 {
		pool = append(pool, i.grpcClient(t))
	}
	text := strings.Repeat("0123456789", 10_000)
	point := &qdrant.PointStruct{Id: qdrant.NewIDNum(1), Vectors: qdrant.NewVectors(1), Payload: qdrant.NewValueMap(map[string]any{"text": text})}
	body := fmt.Sprintf(`{"points": [{"id": 1, "vector": [1], "payload": {"text": %q}}]}`, text)
	client, url := i.restClient(t), "https://"+i.REST+"/collections/c/points"
	return map[string]func(int) error{
		"REST upsert": func(int) error { return send(t.Context(), client, "PUT", url+"?wait=true", body) },
		"REST search": func(int) error {
			return send(t.Context(), client, "POST", url+"/query", `{"query": [1], "with_payload": true}`)
		},
		"gRPC upsert": func(n int) error {
			_, err := pool[n%len(pool)].Upsert(t.Context(), &qdrant.UpsertPoints{CollectionName: "c", Points: []*qdrant.PointStruct{point}, Wait: new(true)})
			return err
		},
		"gRPC search": func(n int) error {
			_, err := pool[n%len(pool)].Query(t.Context(), &qdrant.QueryPoints{CollectionName: "c", Query: qdrant.NewQuery(1), WithPayload: qdrant.NewWithPayload(true)})
			return err
		},
	}
}

func send(ctx context.Context, client *http.Client, method, url, body string) error {
	request, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(body))
	if err != nil {
		return err
	}
	request.Header = http.Header{"Api-Key": {profile.APIKey}, "Content-Type": {"application/json"}}
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer func() { _ = response.Body.Close() }()
	text, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s", response.Status, text)
	}
	return err
}

func TestAThousandCallsAtOnce(t *testing.T) {
	slowtest.Skip(t)
	i := install(t, "")
	require.NoError(t, workload.Create(t.Context(), i.grpcClient(t), workload.Collection{Name: "c", Dim: 1}))
	calls := i.largeCalls(t)
	require.NoError(t, calls["gRPC upsert"](0))
	for name, call := range calls {
		var burst errgroup.Group
		for n := range 1000 {
			burst.Go(func() error { return call(n) })
		}
		assert.NoError(t, burst.Wait(), name)
	}

	var peak uint64
	for _, worker := range i.Workers() {
		status, err := worker.NewStatus()
		require.NoError(t, err)
		peak += status.VmHWM
	}
	t.Logf("the workers took up to %d MiB", peak>>20)
	limit := i.objects.Deployment(t, "q-qdrant-proxy").Spec.Template.Spec.Containers[0].Resources.Limits.Memory()
	assert.Less(t, 3*float64(peak), limit.AsApproximateFloat64(), "the proxy admits three times as many calls with one key")
}

// silentServer accepts no connection, so a TLS handshake with it hangs as one with a lost node does.
func silentServer(t *testing.T) profile.Addresses {
	t.Helper()
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { _ = listener.Close() })
	return profile.Addresses{REST: listener.Addr().String(), GRPC: listener.Addr().String()}
}

func TestAFloodIsRefused(t *testing.T) {
	slowtest.Skip(t)
	i := install(t, "proxy: {limits: {connections: 2000}}")
	for range 2100 { // each waits for its body
		connection, err := (&tls.Dialer{Config: i.trust}).DialContext(t.Context(), "tcp", i.REST)
		require.NoError(t, err)
		t.Cleanup(func() { _ = connection.Close() })
		_, err = fmt.Fprintf(connection, "PUT /collections/c/index HTTP/1.1\r\nHost: localhost\r\nApi-Key: %s\r\n"+
			"Content-Type: application/json\r\nContent-Length: 9\r\n\r\n{", profile.APIKey)
		require.NoError(t, err)
	}
	assert.EventuallyWithT(t, func(c *assert.CollectT) {
		assert.ErrorContains(c, send(t.Context(), i.restClient(t), "GET", "https://"+i.REST+"/collections", ""), "429")
	}, timeouts.Patience, timeouts.Patience/1000)
}

// TestCallsPassALostNode: the Service chooses the lost pod four times in a row.
func TestCallsPassALostNode(t *testing.T) {
	t.Parallel()
	i := install(t, "")
	require.NoError(t, workload.Create(t.Context(), i.grpcClient(t), workload.Collection{Name: "c", Dim: 1}))
	choices := append(slices.Repeat([]profile.Addresses{silentServer(t)}, 4), i.server, i.server)
	i.nginx = startRendered(t, i.Directory, i.objects, i.server, choices...)
	var calls sync.WaitGroup
	for name, call := range i.largeCalls(t) {
		calls.Go(func() { assert.NoError(t, call(0), name) })
	}
	calls.Wait()
}
