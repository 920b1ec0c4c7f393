package proxychecks

import (
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/resttest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/waittest"
)

var poll = waittest.Poll{Within: time.Minute, Every: 10 * time.Millisecond}

func TestWhichReadingRefusesACollection(t *testing.T) {
	t.Parallel()
	now := time.Now()
	for r, want := range map[reading]bool{
		{now, 900, 1000}:                        true,
		{now.Add(-time.Minute), 1000, 1000}:     true,
		{now, 899, 1000}:                        false,
		{now.Add(-61 * time.Second), 999, 1000}: false,
		{now, 5, 0}:                             false,
	} {
		assert.Equal(t, want, r.full(now), r)
	}
}

// TestASlowReadingCountsForTheNextCreation has a server whose metrics come only after the first creation, and one that never answers.
func TestASlowReadingCountsForTheNextCreation(t *testing.T) {
	t.Parallel()
	var used atomic.Int32
	used.Store(900)
	created := make(chan struct{})
	mux := http.NewServeMux()
	mux.HandleFunc("GET /cluster", func(w http.ResponseWriter, _ *http.Request) { _, _ = fmt.Fprint(w, `{"result":{"status":"enabled"}}`) })
	mux.HandleFunc("GET /metrics", func(w http.ResponseWriter, _ *http.Request) {
		<-created
		_, _ = fmt.Fprintf(w, "# HELP process_open_mmaps 1\nqdrant_process_open_mmaps %d\nqdrant_system_max_mmaps 1000\n", used.Load())
	})
	mux.HandleFunc("GET /collections/{name}/exists", func(w http.ResponseWriter, r *http.Request) {
		_, _ = fmt.Fprintf(w, `{"result":{"exists":%t}}`, r.PathValue("name") == "old")
	})
	mux.HandleFunc("PUT /collections/{name}", func(http.ResponseWriter, *http.Request) {})
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	listen := func() net.Listener {
		listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
		require.NoError(t, err)
		t.Cleanup(func() { _ = listener.Close() })
		return listener
	}
	listener, servers := listen(), []Addresses{{REST: server.Listener.Addr().String()}, {REST: listen().Addr().String()}}
	options := Options{Servers: servers, Snapshots: servers, Peers: func(clusterapi.Cluster) []Addresses { return servers }, Log: slog.New(slog.DiscardHandler)}
	go func() { _ = Serve(t.Context(), listener, options) }()
	create := func(name string, header ...string) resttest.Answer {
		return resttest.Call(t, http.DefaultClient, "", http.MethodPut, "http://"+listener.Addr().String()+"/collections/"+name, strings.NewReader("{}"), header...)
	}

	assert.Equal(t, http.StatusOK, create("first").StatusCode)
	close(created)
	poll.EventuallyTrue(t, "a refusal", func() bool { return strings.Contains(create("new").Text, "uses 900 of its 1000 memory maps") })
	poll.EventuallyTrue(t, "the server's answer for a collection that exists", func() bool { return create("old").StatusCode == http.StatusOK })
	assert.Equal(t, http.StatusOK, create("new", "X-Skip-Checks", "true").StatusCode)
	used.Store(899)
	poll.EventuallyTrue(t, "the end of the refusal", func() bool { return create("new").StatusCode == http.StatusOK })
}
