package stores

import (
	"bytes"
	"crypto/rand"
	"errors"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/backup/store"
)

var contract = map[string]func(*testing.T, subject){
	"objects_of_every_size_come_back":     everySize,
	"listings_and_deletes_go_by_prefix":   byPrefix,
	"a_missing_object_is_not_found":       missing,
	"a_stranger_is_denied":                stranger,
	"a_failed_upload_changes_nothing":     failedUpload,
	"only_chosen_uploads_are_aborted":     abortedUploads,
	"a_request_without_answer_is_retried": lostAnswers,
	"a_write_is_confirmed_by_a_listing":   swallowedWrite,
	"every_write_has_a_checksum":          checksums,
	"a_broken_download_is_resumed":        brokenDownload,
	"the_skew_is_that_of_the_answers":     skew,
}

var contractOfVersions = map[string]func(*testing.T, subject){
	"replaced_versions_are_listed_and_deleted": versions,
	"a_locked_object_stays_visible":            locks,
}

func noise(size int) []byte {
	content := make([]byte, size)
	_, _ = rand.Read(content)
	return content
}

func upload(t *testing.T, s *store.Store, key string, content []byte) {
	t.Helper()
	size, err := s.Upload(t.Context(), key, func(to io.Writer) error {
		_, err := io.CopyN(to, bytes.NewReader(content), int64(len(content)))
		return err
	})
	require.NoError(t, err)
	require.EqualValues(t, len(content), size)
}

func failUpload(t *testing.T, s *store.Store, key string) {
	t.Helper()
	broken := errors.New("the source is gone")
	_, err := s.Upload(t.Context(), key, func(to io.Writer) error {
		_, err := to.Write(noise(store.MinPartSize))
		require.NoError(t, err)
		return broken
	})
	require.ErrorIs(t, err, broken)
}

func requireContent(t *testing.T, s *store.Store, key string, want []byte) {
	t.Helper()
	got, err := s.Get(t.Context(), key, 1<<30)
	require.NoError(t, err)
	if !bytes.Equal(want, got) {
		t.Fatalf("the %d bytes of %s differ from the %d that were written", len(got), key, len(want))
	}
}

func keys(t *testing.T, s *store.Store, prefix string) (all []string) {
	t.Helper()
	objects, err := s.List(t.Context(), prefix)
	require.NoError(t, err)
	for _, object := range objects {
		all = append(all, object.Key)
	}
	return all
}

func abortAll(t *testing.T, s *store.Store) int {
	t.Helper()
	aborted, err := s.AbortUploads(t.Context(), "", func(string) bool { return true })
	require.NoError(t, err)
	return aborted
}

// record returns the answer of the store, and copies its headers.
func record(w http.ResponseWriter, r *http.Request, next http.Handler) *httptest.ResponseRecorder {
	answer := httptest.NewRecorder()
	next.ServeHTTP(answer, r)
	maps.Copy(w.Header(), answer.Header())
	return answer
}

func everySize(t *testing.T, of subject) {
	s := open(t, of.config)
	for _, size := range []int{0, 1, store.MinPartSize, 5*store.MinPartSize + 1} {
		content := noise(size)
		upload(t, s, "a", content)
		requireContent(t, s, "a", content)
	}
}

func byPrefix(t *testing.T, of subject) {
	s := open(t, of.config)
	all := []string{"v/a/1", "v/a/2 +%ü?", "v/b/c/1", "v/file", "w"}
	for _, key := range all {
		require.NoError(t, s.Put(t.Context(), key, []byte(key)))
		requireContent(t, s, key, []byte(key))
	}
	assert.Equal(t, all, keys(t, s, ""))
	assert.Equal(t, []string{"v/file"}, keys(t, s, "v/f"))
	folders, err := s.Folders(t.Context(), "v/")
	require.NoError(t, err)
	assert.Equal(t, []string{"a", "b"}, folders)

	until, err := s.LockedUntil(t.Context(), "v/a/1")
	require.NoError(t, err)
	assert.Zero(t, until)
	require.NoError(t, s.Delete(t.Context(), "v/a"))
	assert.Equal(t, all[2:], keys(t, s, ""))
}

func missing(t *testing.T, of subject) {
	s := open(t, of.config)
	_, err := s.Get(t.Context(), "a", 1)
	assert.ErrorIs(t, err, store.ErrNotFound)
	assert.NoError(t, s.Delete(t.Context(), "a"))

	of.config.Bucket = "missing"
	_, err = open(t, of.config).List(t.Context(), "")
	require.Error(t, err)
	assert.NotErrorIs(t, err, store.ErrNotFound, "that would mark a backup as damaged")
}

func stranger(t *testing.T, of subject) {
	of.config.Credentials = of.stranger
	s := open(t, of.config)
	_, listing := s.List(t.Context(), "")
	_, reading := s.Get(t.Context(), "a", 1)
	_, lock := s.LockedUntil(t.Context(), "a")
	for _, err := range []error{listing, reading, lock, s.Put(t.Context(), "a", nil)} {
		require.ErrorIs(t, err, store.ErrDenied)
		assert.NotContains(t, err.Error(), "\n")
	}
}

func failedUpload(t *testing.T, of subject) {
	s := open(t, of.config)
	upload(t, s, "old", []byte("old"))
	failUpload(t, s, "old")
	failUpload(t, s, "new")
	assert.Zero(t, abortAll(t, s))
	assert.Equal(t, []string{"old"}, keys(t, s, ""))
	requireContent(t, s, "old", []byte("old"))
}

func abortedUploads(t *testing.T, of subject) {
	killed := of.through(t, func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if r.Method == http.MethodDelete {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		next.ServeHTTP(w, r)
	})
	for _, key := range []string{"data/dead", "data/running", "dead"} {
		failUpload(t, killed, key)
	}
	s := open(t, of.config)
	upload(t, s, "data/empty", nil)
	aborted, err := s.AbortUploads(t.Context(), "data/", func(rest string) bool { return rest != "running" })
	require.NoError(t, err)
	assert.Equal(t, 1, aborted)
	assert.Equal(t, []string{"data/empty"}, keys(t, s, ""))
	assert.Equal(t, 2, abortAll(t, s))
}

func lostAnswers(t *testing.T, of subject) {
	var seen sync.Map
	s := of.through(t, func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if _, repeated := seen.LoadOrStore(r.Method+r.URL.String(), true); repeated {
			next.ServeHTTP(w, r)
			return
		}
		next.ServeHTTP(httptest.NewRecorder(), r)
		w.WriteHeader(http.StatusServiceUnavailable)
	})
	content := noise(store.MinPartSize + 1)
	upload(t, s, "a", content)
	requireContent(t, s, "a", content)
	require.NoError(t, s.Delete(t.Context(), "a"))
	assert.Empty(t, keys(t, s, "a"))
}

func swallowedWrite(t *testing.T, of subject) {
	accepted := http.StatusOK
	if of.config.Provider == store.Azure {
		accepted = http.StatusCreated
	}
	var requests atomic.Int64
	s := of.through(t, func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if requests.Add(1) == 1 {
			w.WriteHeader(accepted)
			return
		}
		next.ServeHTTP(w, r)
	})
	upload(t, s, "a", []byte("a"))
	requireContent(t, s, "a", []byte("a"))
}

func checksums(t *testing.T, of subject) {
	var checked atomic.Int64
	s := of.through(t, func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if r.Method == http.MethodPut && r.Header.Get("Content-MD5") != "" {
			checked.Add(r.ContentLength)
		}
		next.ServeHTTP(w, r)
	})
	upload(t, s, "small", noise(10))
	upload(t, s, "large", noise(store.MinPartSize+1))
	assert.EqualValues(t, store.MinPartSize+11, checked.Load())
}

func brokenDownload(t *testing.T, of subject) {
	content := noise(1 << 20)
	upload(t, open(t, of.config), "a", content)
	s := of.through(t, func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		answer := record(w, r, next)
		w.WriteHeader(answer.Code)
		_, _ = w.Write(answer.Body.Next(300_000))
	})
	requireContent(t, s, "a", content)
}

func skew(t *testing.T, of subject) {
	s := of.through(t, func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		answer := record(w, r, next)
		w.Header().Set("Date", time.Now().Add(-time.Hour).UTC().Format(http.TimeFormat))
		_, _ = answer.Body.WriteTo(w)
	})
	assert.Empty(t, keys(t, s, ""))
	assert.InDelta(t, 60, s.Skew().Minutes(), 1)
}

func versions(t *testing.T, of subject) {
	s := open(t, of.config)
	upload(t, s, "a", []byte("first"))
	upload(t, s, "a", []byte("second"))
	assert.Equal(t, []string{"a"}, keys(t, s, ""))
	all, err := s.Versions(t.Context(), "")
	require.NoError(t, err)
	assert.Len(t, all, 2)

	require.NoError(t, s.Delete(t.Context(), "a"))
	all, err = s.Versions(t.Context(), "")
	require.NoError(t, err)
	assert.Empty(t, all)
}

func locks(t *testing.T, of subject) {
	s := open(t, *of.locked)
	upload(t, s, "a", []byte("a"))
	until, err := s.LockedUntil(t.Context(), "a")
	require.NoError(t, err)
	assert.WithinDuration(t, time.Now().Add(24*time.Hour), until, time.Minute)
	_, err = s.LockedUntil(t.Context(), "b")
	assert.ErrorIs(t, err, store.ErrNotFound)
	assert.ErrorIs(t, s.Delete(t.Context(), "a"), store.ErrLocked)
	requireContent(t, s, "a", []byte("a"))
}
