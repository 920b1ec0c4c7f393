package backup

import (
	"context"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
)

func TestOneBadCollection(t *testing.T) {
	t.Parallel()
	minio, source, target := startStore(t), startServers(t, 1, qdrantprocess.Options{}), startServers(t, 1, qdrantprocess.Options{})
	source.createSmall(t, "a", "b", "c")
	// afterAWholeOne returns a folder with a good backup, and an empty target.
	afterAWholeOne := func(t *testing.T) (folder, string) {
		f := newFolder(t, minio)
		f.works(t, "backup", source.flag)
		target.empty(t)
		return f, string(f.list(t)[0].ID)
	}

	t.Run("cannot_be_copied", func(t *testing.T) {
		f, whole := afterAWholeOne(t)
		broken := "--url=" + before(t, source.URL, refusing("/b/shards/0/snapshot", http.StatusInternalServerError))
		code, output := f.run(t.Context(), "backup", broken, "--patience=0", "--partial-exit-code=3")
		assert.Equal(t, 3, code)
		assert.Regexp(t, "is partial, with 2 collections.*collection b: ", output)
		assert.Contains(t, f.works(t, "prune", "--keep-within=0"), "deleted 0")
		assert.Contains(t, f.works(t, "restore", target.flag, "--exclude=b"), "from backup "+string(f.list(t)[1].ID))
		assert.Contains(t, f.works(t, "restore", target.flag, "--collections=b"), "from backup "+whole)
		assert.Contains(t, f.works(t, "backup", broken, "--exclude=b*"), "is complete: 2 collections")
	})

	t.Run("was_never_copied", func(t *testing.T) {
		f := newFolder(t, minio)
		f.works(t, "backup", source.flag, "--exclude=b")
		f.fails(t, "is partial", "backup", "--patience=0", "--url="+before(t, source.URL, refusing("/b/shards/0/snapshot", http.StatusInternalServerError)))
		assert.Contains(t, f.works(t, "restore", source.flag, "--as=*-copy", "--dry-run"), "the backup is partial", "the older one has no more")
		target.empty(t)
		assert.Contains(t, f.works(t, "verify", target.flag, "--backup="+string(f.list(t)[1].ID)), "it is partial, and lacks 1 collections")
	})

	t.Run("has_lost_its_object", func(t *testing.T) {
		f, whole := afterAWholeOne(t)
		f.works(t, "backup", source.flag)
		f.works(t, "verify", target.flag)
		damaged := f.identity.Newest(t, f.Catalog)
		require.NoError(t, f.Store.Delete(t.Context(), damaged.Collections[1].Shards[0].Object.Key))
		assert.Contains(t, f.works(t, "backups"), "it is damaged")
		assert.False(t, f.list(t)[1].Verified())
		f.fails(t, "[a c] are restored", "restore", target.flag, "--backup="+string(damaged.Summary.ID))
		assert.Contains(t, f.works(t, "restore", target.flag, "--collections=b"), "from backup "+whole)
		aliases, err := target.api.Aliases(t.Context())
		require.NoError(t, err)
		assert.Equal(t, map[string]string{"a-live": "a", "b-live": "b", "c-live": "c"}, aliases)
	})

	t.Run("cannot_be_loaded", func(t *testing.T) {
		f, whole := afterAWholeOne(t)
		f.works(t, "backup", source.flag)
		f.fails(t, "500", "verify", "--patience=0", "--url="+before(t, target.URL, refusing("/upload", http.StatusInternalServerError)))
		assert.Contains(t, f.works(t, "restore", target.flag, "--dry-run"), "warning: the verification of this backup was inconclusive")
		f.identity.Alter(t, f.Catalog, `"page_size_bytes"`, `!page_size_bytes!`)
		f.fails(t, "a working server cannot load it", "verify", target.flag, "--patience=0")
		assert.Contains(t, f.works(t, "restore", target.flag), "from backup "+whole)
	})

	t.Run("is_aborted_with_the_flags_of_its_restore", func(t *testing.T) {
		f, _ := afterAWholeOne(t)
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		f.run(ctx, "restore", target.flag, "--collections=b", "--as=copy", f.through(t, func(w http.ResponseWriter, r *http.Request, next http.Handler) {
			if strings.Contains(r.URL.Path, ".tar") {
				cancel()
			}
			next.ServeHTTP(w, r)
		}))
		assert.Contains(t, f.works(t, "restore", target.flag, "--collections=b", "--as=copy", "--abort"), "[copy]")
	})
}

func TestATenantIsPromotedDuringABackup(t *testing.T) {
	t.Parallel()
	f, source := newFolder(t, startStore(t)), startServers(t, 1, qdrantprocess.Options{})
	source.Call(t, "PUT", "/collections/a?timeout=120", `{"vectors": {"size": 1, "distance": "Dot"}, "sharding_method": "custom"}`)
	write := func(key string) {
		source.Call(t, "PUT", "/collections/a/shards?timeout=120", `{"shard_key": "`+key+`"}`)
		source.Call(t, "PUT", "/collections/a/points?wait=true", `{"shard_key": "`+key+`", "points": [{"id": 1, "vector": [1]}]}`)
	}
	write("default")
	promote := sync.OnceFunc(func() {
		write("big")
		source.Call(t, "POST", "/collections/a/points/delete?wait=true", `{"shard_key": "default", "points": [1]}`)
	})
	assert.Contains(t, f.works(t, "backup", "--url="+before(t, source.URL, func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if strings.Contains(r.URL.Path, "/shards/") {
			promote()
		}
		next.ServeHTTP(w, r)
	})), "2 shards, 1 points")
}

func TestPartsFollowTheSizeOfAShard(t *testing.T) {
	t.Parallel()
	f, source := newFolder(t, startStore(t)), startServers(t, 1, qdrantprocess.Options{Single: true})
	source.createLarge(t)
	huge := before(t, source.URL, func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		r.Header.Del("Accept-Encoding")
		rewrite(w, r, next, func(body []byte) []byte {
			w.Header().Del("Content-Length")
			return regexp.MustCompile(`"vectors_size_bytes":\d+`).ReplaceAll(body, []byte(`"vectors_size_bytes":40000000000`))
		})
	})
	var first atomic.Int64
	f.works(t, "backup", "--url="+huge, f.through(t, func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if r.URL.Query().Get("partNumber") == "1" {
			first.Store(r.ContentLength)
		}
		next.ServeHTTP(w, r)
	}))
	assert.EqualValues(t, 6<<20, first.Load())
}
