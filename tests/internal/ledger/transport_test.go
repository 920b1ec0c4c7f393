package ledger

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/client/vector"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

func trusting(server *httptest.Server) *tls.Config {
	return &tls.Config{RootCAs: server.Client().Transport.(*http.Transport).TLSClientConfig.RootCAs}
}

func TestOnlyAPromiseAcknowledgesAWriteOverREST(t *testing.T) {
	t.Parallel()
	var connections atomic.Int64
	// The name of the collection is the status of the answer.
	mux := http.NewServeMux()
	mux.HandleFunc("POST /collections/{status}/points/delete", func(w http.ResponseWriter, r *http.Request) {
		assert.Equal(t, "HTTP/1.1", r.Proto)
		assert.Equal(t, "true", r.URL.Query().Get("wait"))
		_, _ = io.WriteString(w, `{"result": {"status": "`+r.PathValue("status")+`"}}`)
	})
	server := httptest.NewUnstartedServer(mux)
	server.Config.ConnState = func(_ net.Conn, state http.ConnState) {
		if state == http.StateNew {
			connections.Add(1)
		}
	}
	server.StartTLS()
	t.Cleanup(server.Close)
	rest := REST{URLs: []string{server.URL}, Client: Pool(trusting(server))}
	write := pointWrite{operation: deletion, id: 1}

	assert.NoError(t, rest.write(t.Context(), 0, "completed", write))
	assert.ErrorContains(t, rest.write(t.Context(), 0, "wait_timeout", write), `the status "wait_timeout"`)
	assert.ErrorContains(t, rest.write(t.Context(), 0, "no/route", write), "404")
	assert.EqualValues(t, 1, connections.Load(), "the pool keeps its connection")
}

// TestSingleDroppedWritesAreNamed: Given a real server, and writers beside the stream; When an insert, an update and a delete
// are acknowledged and dropped in the middle of the scene; Then the verdict names these three, with each transport.
func TestSingleDroppedWritesAreNamed(t *testing.T) {
	t.Parallel()
	const key = "an-api-key-of-the-tests"
	c := qdrantprocess.Start(t, 1, qdrantprocess.Options{APIKey: key})
	server := c.Servers[0]
	db, err := vector.Connect(t.Context(), vector.Config{Target: server.GRPC(), APIKey: key})
	require.NoError(t, err)
	t.Cleanup(func() { _ = db.Close() })
	upstream, err := url.Parse(server.URL())
	require.NoError(t, err)
	proxy := httptest.NewTLSServer(httputil.NewSingleHostReverseProxy(upstream))
	t.Cleanup(proxy.Close)

	for name, transport := range map[string]Transport{
		"go_client":     GRPC{db.Raw()},
		"rest_with_tls": REST{URLs: []string{proxy.URL}, APIKey: key, Client: Pool(trusting(proxy))},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx, cancel := context.WithTimeout(t.Context(), 15*time.Minute)
			defer cancel()
			request := Collection(name, 1, 1, 1)
			request.OptimizersConfig, request.Timeout = nil, new(uint64(120))
			require.NoError(t, db.Raw().CreateCollection(ctx, request))
			require.NoError(t, c.AwaitActive(ctx, name, 1))
			relay := newDropping(transport)
			l := start(t, Config{Targets: c.GRPC(), Stream: relay, APIKey: key, Collection: name, IDs: 8, Settle: time.Millisecond})
			require.NoError(t, l.AwaitWrites(ctx, 50))
			relay.drop(t, 1, upsert, setPayload, deletion)
			require.NoError(t, l.AwaitWrites(ctx, 200))

			verdict := l.Judge(ctx, []Peer{{Name: server.Name, Client: clusterapi.New(server.URL(), key)}})

			t.Log("ledger:", verdict.Report, "\n"+verdict.Report.ErrorSample())
			relay.requireNamed(t, verdict)
			assert.Len(t, verdict.Returned, 1)
			// A kind of write that always failed would not be in the verdict.
			updated, deleted := 0, 0
			for _, write := range l.stream.record {
				switch {
				case write.Outcome != Acknowledged || relay.dropped[write.ID]:
				case write.Deletes:
					deleted++
				case write.Seq == changed:
					updated++
				}
			}
			assert.Positive(t, updated)
			assert.Positive(t, deleted)
		})
	}
}
