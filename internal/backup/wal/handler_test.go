package wal

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const ofWords = `{"collection": "words", "shard": 0}`

func newVolume(t *testing.T) string {
	t.Helper()
	storage := t.TempDir()
	require.NoError(t, os.CopyFS(storage, fstest.MapFS{
		"collections/words/0/wal/open-1": written(1, "secret"), "collections/words/0/wal/first-index": flushedAt("0"),
		"0/wal/open-1": written(1, "secret"),
	}))
	return storage
}

func ask(storage, shown, body string, keys ...string) *httptest.ResponseRecorder {
	request := httptest.NewRequest(http.MethodPost, route, strings.NewReader(body))
	request.Header.Set("api-key", shown)
	answer := httptest.NewRecorder()
	Handler(storage, func() []string { return keys }).ServeHTTP(answer, request)
	return answer
}

func TestWhatTheSidecarRefuses(t *testing.T) {
	t.Parallel()
	storage := newVolume(t)
	for name, c := range map[string]struct {
		key, body string
		status    int
	}{
		"the API key":         {"key", ofWords, http.StatusOK},
		"the alternative key": {"next", ofWords, http.StatusOK},
		"no key":              {"", ofWords, http.StatusUnauthorized},
		"the read-only key":   {"read-only", ofWords, http.StatusUnauthorized},
		"a token":             {"eyJhbGciOiJIUzI1NiJ9.eyJhY2Nlc3MiOiJtIn0.key", ofWords, http.StatusUnauthorized},
		"the parent":          {"key", `{"collection": ".."}`, http.StatusBadRequest},
		"a relative path":     {"key", `{"collection": "words/../words"}`, http.StatusBadRequest},
		"an absolute path":    {"key", `{"collection": "` + storage + `"}`, http.StatusBadRequest},
		"no collection":       {"key", `{}`, http.StatusBadRequest},
		"a path as the shard": {"key", `{"collection": "words", "shard": "../0"}`, http.StatusBadRequest},
		"a file":              {"key", `{"collection": "words", "path": "open-1"}`, http.StatusBadRequest},
		"another shard":       {"key", `{"collection": "words", "shard": 1}`, http.StatusNotFound},
		"another history":     {"key", `{"collection": "words", "after": {"index": 0, "crc": 2}}`, http.StatusGone},
	} {
		answer := ask(storage, c.key, c.body, "key", "next")
		assert.Equal(t, c.status, answer.Code, name)
		assert.Equal(t, c.status == http.StatusOK, strings.Contains(answer.Body.String(), "secret"), name)
	}
	assert.Equal(t, http.StatusUnauthorized, ask(storage, "", ofWords, "").Code, "a sidecar without a key")
}

func TestNoLinkIsFollowed(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"", "words", "words/0", "words/0/wal", "words/0/wal/open-1", "words/0/wal/first-index"} {
		for _, target := range []string{"beside", filepath.Join(t.TempDir(), "outside")} {
			storage := newVolume(t)
			link := filepath.Join(storage, "collections", name)
			moved := target
			if !filepath.IsAbs(target) {
				moved = filepath.Join(filepath.Dir(link), target)
			}
			require.NoError(t, os.Rename(link, moved))
			require.NoError(t, os.Symlink(target, link))
			answer := ask(storage, "key", ofWords, "key")
			assert.Equal(t, http.StatusUnprocessableEntity, answer.Code, "%s to %s: %s", name, target, answer.Body)
		}
	}
}
