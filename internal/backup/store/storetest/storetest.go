// Package storetest is a bucket in memory, for tests of what backups read, write and delete. It has only small objects.
// How real stores behave is tested against MinIO, in tests/backup.
package storetest

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/backup/store"
)

// Bucket is the state of a bucket. A test changes it only while no call to the store runs.
type Bucket struct {
	Store   *store.Store
	Objects map[string][]byte
	// Hidden are keys that only a listing of versions shows, as behind a delete marker.
	Hidden []string
	// Uploads are the keys of unfinished uploads.
	Uploads []string
	// Denied is a regular expression. A request whose method, a space and unescaped URL match it is refused.
	Denied string
	// Classes has the storage class of some objects. Those in GLACIER cannot be read, unless they are Restored.
	Classes  map[string]string
	Restored map[string]bool
	// Skew is how far the clock of the store is behind.
	Skew time.Duration
	// Lock is how long from now the retention of every object lasts; 0 means none. It is only reported, and prevents no delete.
	Lock time.Duration
	// Sorted has all keys of a large bucket that no longer changes. Its objects are then listed in pages.
	Sorted []string

	mu sync.Mutex
}

// New returns an empty bucket on a loopback port.
func New(t testing.TB) *Bucket {
	t.Helper()
	b := &Bucket{Objects: map[string][]byte{}, Classes: map[string]string{}, Restored: map[string]bool{}}
	server := httptest.NewServer(b)
	t.Cleanup(server.Close)
	keys := map[string]string{"AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": "secret"}
	var err error
	b.Store, err = store.New(store.Config{
		Endpoint: server.URL, Region: "r", Bucket: "bucket", PathStyle: true, PartSize: store.MinPartSize,
		Credentials: store.Credentials{Env: func(name string) string { return keys[name] }},
	})
	require.NoError(t, err)
	t.Cleanup(b.Store.Close)
	return b
}

// Keys returns the keys that contain a text, in order.
func (b *Bucket) Keys(containing string) []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.DeleteFunc(slices.Sorted(maps.Keys(b.Objects)), func(key string) bool { return !strings.Contains(key, containing) })
}

// ServeHTTP answers as S3 does.
func (b *Bucket) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	b.mu.Lock()
	defer b.mu.Unlock()
	w.Header().Set("Date", time.Now().Add(-b.Skew).UTC().Format(http.TimeFormat))
	key, query := strings.TrimPrefix(r.URL.Path, "/bucket/"), r.URL.Query()
	line := r.Method + " " + strings.ReplaceAll(r.URL.String(), "%2F", "/")
	switch {
	case b.Denied != "" && regexp.MustCompile(b.Denied).MatchString(line):
		refuse(w, http.StatusForbidden, "AccessDenied")
	case query.Has("uploads"):
		writeList(w, "ListMultipartUploadsResult", b.Uploads, func(key string) string {
			return "<Upload><Key>" + key + "</Key><UploadId>1</UploadId></Upload>"
		})
	case key == "":
		b.list(w, query)
	case query.Has("uploadId"):
		b.Uploads = slices.DeleteFunc(b.Uploads, func(upload string) bool { return upload == key })
		w.WriteHeader(http.StatusNoContent)
	case r.Method == http.MethodPut:
		b.Objects[key] = body
	case r.Method == http.MethodDelete:
		delete(b.Objects, key)
		w.WriteHeader(http.StatusNoContent)
	case b.Objects[key] == nil:
		refuse(w, http.StatusNotFound, "NoSuchKey")
	case query.Has("retention"):
		b.retention(w)
	case b.Classes[key] == "GLACIER" && !b.Restored[key]:
		refuse(w, http.StatusForbidden, "InvalidObjectState")
	default:
		http.ServeContent(w, r, "", time.Now(), bytes.NewReader(b.Objects[key]))
	}
}

func (b *Bucket) retention(w http.ResponseWriter) {
	if b.Lock == 0 {
		refuse(w, http.StatusNotFound, "NoSuchObjectLockConfiguration")
		return
	}
	until := time.Now().Add(b.Lock).UTC().Format(time.RFC3339)
	_, _ = fmt.Fprintf(w, "<Retention><Mode>COMPLIANCE</Mode><RetainUntilDate>%s</RetainUntilDate></Retention>", until)
}

func refuse(w http.ResponseWriter, status int, code string) {
	w.WriteHeader(status)
	_, _ = fmt.Fprintf(w, "<Error><Code>%s</Code><Message>no</Message></Error>", code)
}

func (b *Bucket) list(w io.Writer, query url.Values) {
	prefix, folders := query.Get("prefix"), query.Get("delimiter") != ""
	if b.Sorted != nil && !folders {
		b.page(w, prefix, query.Get("continuation-token"))
		return
	}
	root, element := "ListBucketResult", "Contents"
	keys := slices.Sorted(maps.Keys(b.Objects))
	if query.Has("versions") {
		root, element = "ListVersionsResult", "Version"
		keys = append(keys, b.Hidden...)
	}
	writeList(w, root, keys, func(key string) string {
		rest, matches := strings.CutPrefix(key, prefix)
		folder, _, nested := strings.Cut(rest, "/")
		switch {
		case !matches:
			return ""
		case folders && nested:
			return "<CommonPrefixes><Prefix>" + prefix + folder + "/</Prefix></CommonPrefixes>"
		default:
			return fmt.Sprintf("<%s><Key>%s</Key><Size>%d</Size><StorageClass>%s</StorageClass></%[1]s>", element, key, len(b.Objects[key]), b.Classes[key])
		}
	})
}

func (b *Bucket) page(w io.Writer, prefix, token string) {
	const size = 1000
	first, _ := slices.BinarySearch(b.Sorted, max(prefix, token))
	end, _ := slices.BinarySearch(b.Sorted, prefix+"\xff")
	keys := b.Sorted[first:min(end, first+size+1)]
	writeList(w, "ListBucketResult", keys, func(key string) string {
		if len(keys) > size && key == keys[size] {
			return "<IsTruncated>true</IsTruncated><NextContinuationToken>" + key + "</NextContinuationToken>"
		}
		return fmt.Sprintf("<Contents><Key>%s</Key><Size>%d</Size></Contents>", key, len(b.Objects[key]))
	})
}

func writeList(w io.Writer, root string, keys []string, entry func(key string) string) {
	var entries []string
	for _, key := range keys {
		entries = append(entries, entry(key))
	}
	_, _ = fmt.Fprintf(w, "<%s>%s</%[1]s>", root, strings.Join(slices.Compact(entries), ""))
}
