package proxy

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/dev/local/profile"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/resttest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
)

// TestAnAbandonedWriteIsNotSentAgain: Given an upsert that hangs at a server; When its client gives up, repeats it, and deletes the
// point, and that server then dies; Then the point stays deleted.
func TestAnAbandonedWriteIsNotSentAgain(t *testing.T) {
	t.Parallel()
	server := serve(t)
	resttest.OK(t, key, "PUT", server.URL()+"/collections/c", `{"vectors": {"size": 1, "distance": "Dot"}}`)
	objects := chart.Render(t, "proxy: {enabled: true}")
	for _, patience := range []time.Duration{time.Second, 5 * time.Second} {
		t.Run(patience.String(), func(t *testing.T) {
			t.Parallel()
			hanging, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
			require.NoError(t, err)
			var connections atomic.Int32
			service := profile.AddressesOf(server)
			service.REST = listen(t, func() string {
				if connections.Add(1) == 1 {
					return hanging.Addr().String()
				}
				return profile.AddressesOf(server).REST
			})
			n := startRendered(t, t.TempDir(), objects, service)
			points, id := "http://"+n.REST+"/collections/c/points", patience.Milliseconds()
			upsert := fmt.Sprintf(`{"points": [{"id": %d, "vector": [1]}]}`, id)

			ctx, leave := context.WithCancel(t.Context())
			defer leave()
			go func() {
				_, _ = resttest.Send(ctx, http.DefaultClient, key, "PUT", points+"?wait=true", strings.NewReader(upsert),
					"Content-Type", "application/json", "X-Request-Id", "abandoned")
			}()
			held, err := hanging.Accept()
			require.NoError(t, err)
			time.AfterFunc(patience, leave)
			<-ctx.Done()
			resttest.OK(t, key, "PUT", points+"?wait=true", upsert)
			resttest.OK(t, key, "POST", points+"/delete?wait=true", fmt.Sprintf(`{"points": [%d]}`, id))

			require.NoError(t, held.Close())
			require.NoError(t, hanging.Close())
			patiently.EventuallyTrue(t, "the end of the first request", func() bool { return strings.Contains(n.accessLog(t), `"id":"abandoned"`) })
			assert.Equal(t, http.StatusNotFound, call(t, http.DefaultClient, "GET", fmt.Sprint(points, "/", id), nil).StatusCode)
		})
	}
}
