package command

import (
	"context"
	"errors"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/resttest"
)

func TestHealthCheckFailsWhileTheLoopHangs(t *testing.T) {
	t.Parallel()
	address := qdrantprocess.FreeAddress(t)
	var hangs atomic.Bool
	healthy := func() error {
		if hangs.Load() {
			return errors.New("the loop has been silent")
		}
		return nil
	}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- serveMetrics(ctx, address, prometheus.NewRegistry(), healthy) }()
	check := func() (status int, text string) {
		// The status is 0 until the server listens.
		answer, _ := resttest.SendJSON(t.Context(), "", http.MethodGet, "http://"+address+"/healthz", "")
		return answer.StatusCode, answer.Text
	}
	require.Eventually(t, func() bool { status, _ := check(); return status == http.StatusOK }, 5*time.Minute, 10*time.Millisecond)
	hangs.Store(true)
	status, text := check()
	assert.Equal(t, http.StatusServiceUnavailable, status)
	assert.Equal(t, "the loop has been silent\n", text)
	cancel()
	require.NoError(t, <-ended)
}
