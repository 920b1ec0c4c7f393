package store

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// onGoogle returns a configuration with a metadata server of its own, whose tokens are 1, 2 and so on.
func onGoogle(t *testing.T, status, lifetime int) Config {
	t.Helper()
	var tokens atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(status)
		_, _ = fmt.Fprintf(w, `{"access_token": "%d", "expires_in": %d}`, tokens.Add(1), lifetime)
	}))
	t.Cleanup(server.Close)
	return Config{Provider: Google, Credentials: variables(map[string]string{"GCE_METADATA_HOST": server.Listener.Addr().String()})}
}

func TestGooglesTokenIsRenewedBeforeItExpires(t *testing.T) {
	t.Parallel()
	for lifetime, want := range map[int]string{3600: "Bearer 1", 60: "Bearer 2"} {
		var last atomic.Value
		s := mocked(t, onGoogle(t, http.StatusOK, lifetime), "", func(w http.ResponseWriter, r *http.Request) {
			assert.Equal(t, "storage.googleapis.com", r.Host)
			last.Store(r.Header.Get("Authorization"))
			_, _ = io.WriteString(w, `{"items": [{"name": "a", "size": "0"}]}`)
		})
		require.NoError(t, s.Put(t.Context(), "a", nil))
		assert.Equal(t, want, last.Load())
	}
}

func TestAPodWithoutAGoogleIdentityIsDenied(t *testing.T) {
	t.Parallel()
	s := mocked(t, onGoogle(t, http.StatusForbidden, 0), "", http.NotFound)
	assert.ErrorIs(t, s.Put(t.Context(), "a", nil), ErrDenied)
}

func TestARepeatedWriteWithoutTheRightToDelete(t *testing.T) {
	t.Parallel()
	s := mocked(t, onGoogle(t, http.StatusOK, 3600), "", func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPut {
			failWith(w, http.StatusForbidden, "AccessDenied")
			return
		}
		_, _ = fmt.Fprintf(w, `{"items": [{"name": "a", "size": "3", "md5Hash": %q}]}`, checksum([]byte("old")))
	})
	assert.NoError(t, s.Put(t.Context(), "a", []byte("old")))
	assert.ErrorIs(t, s.Put(t.Context(), "a", []byte("new")), ErrDenied)
}
