package store

import (
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"runtime"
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

func TestAWrongConfigurationNamesItsRemedy(t *testing.T) {
	t.Parallel()
	unannotated := variables(map[string]string{"AZURE_TENANT_ID": "tenant", "AZURE_FEDERATED_TOKEN_FILE": "token"})
	for remedy, c := range map[string]Config{
		"s3, azure or gcs":         {Provider: "ftp"},
		"set --provider=azure":     {Account: "a"},
		"set --account":            {Provider: Azure},
		"at most 4000Mi":           {Provider: Azure, Account: "a", PartSize: 4 << 30},
		"correct --endpoint":       {Provider: Azure, Account: "a", Endpoint: "https://example.org?sig=secret"},
		"https, or AZURE":          {Provider: Azure, Account: "a", Endpoint: "http://example.org"},
		"enable workload identity": {Provider: Azure, Account: "a"},
		"identity/client-id":       {Provider: Azure, Account: "a", Credentials: unannotated},
		"default of the bucket":    {Provider: Google, KMSKey: "k"},
		"remove --credentials":     {Provider: Google, Credentials: Credentials{Directory: "keys"}},
		"an endpoint with https":   {Provider: Google, Endpoint: "http://example.org"},
	} {
		_, err := New(c)
		assert.ErrorContains(t, err, remedy)
	}
}

// It is not parallel, because it counts what the whole process allocates.
func TestASmallUploadDoesNotAllocateAPart(t *testing.T) {
	s := mocked(t, Config{Region: "r"}, "", func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, oneObject) })
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	_, err := s.Upload(t.Context(), "a", func(to io.Writer) error {
		_, err := io.WriteString(to, "a")
		return err
	})
	runtime.ReadMemStats(&after)
	require.NoError(t, err)
	assert.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(DefaultPartSize/8))
}
