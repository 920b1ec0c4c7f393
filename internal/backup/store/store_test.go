package store

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// A Job waits for minutes for a store that is away. Its log must say so.
func TestRepeatsAreLoggedOnce(t *testing.T) {
	t.Parallel()
	var calls atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if calls.Add(1) < 3 {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		_, _ = w.Write([]byte("<ListBucketResult/>"))
	}))
	defer server.Close()
	var log strings.Builder
	keys := map[string]string{"AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": "secret"}
	s, err := New(Config{
		Endpoint: server.URL, Region: "here", Bucket: "backups", Patience: time.Minute,
		Credentials: Credentials{Env: func(name string) string { return keys[name] }}, Log: slog.New(slog.NewTextHandler(&log, nil)),
	})
	require.NoError(t, err)
	defer s.Close()

	_, err = s.List(t.Context(), "v1/")

	require.NoError(t, err)
	assert.Equal(t, 1, strings.Count(log.String(), "listing s3://backups/v1/: 503"), log.String())
}
