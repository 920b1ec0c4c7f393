package backup

import (
	"bytes"
	"crypto/ed25519"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
	"github.com/qdrant-shepherd/shepherd/internal/backup/store"
	"github.com/qdrant-shepherd/shepherd/tests/internal/objectstore"
	"github.com/qdrant-shepherd/shepherd/tests/internal/showcase"
)

// impatient flags let a command that must fail do so soon.
var impatient = []string{"--patience=0s", "--store-patience=4s"}

// kind tells the steps of the protocol apart: the method, the folder of the object, and the step of an upload.
func kind(r *http.Request) string {
	_, folder, _ := strings.Cut(r.URL.Path, "/v1/")
	folder, _, _ = strings.Cut(folder, "/")
	return fmt.Sprint(r.Method, folder, strings.Contains(r.URL.Path, ".tar"), r.URL.Query().Has("uploadId"))
}

// once lets a fault hit the first request of each kind.
func once(f fault) fault {
	var seen sync.Map
	return func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if _, again := seen.LoadOrStore(kind(r), true); again {
			next.ServeHTTP(w, r)
			return
		}
		f(w, r, next)
	}
}

func flip(body []byte) []byte {
	body[len(body)/2] ^= 1
	return body
}

var storeFaults = map[string]fault{
	"503": func(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
		w.WriteHeader(http.StatusServiceUnavailable)
	},
	"reset_in_the_answer": func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		rewrite(w, r, next, func(body []byte) []byte { return body[:len(body)/2] })
		panic(http.ErrAbortHandler)
	},
	"no_answer": func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if r.URL.Query().Has("partNumber") || r.Method == http.MethodGet && strings.Contains(r.URL.Path, ".tar") {
			_, _ = io.Copy(io.Discard, r.Body)
			<-r.Context().Done()
		}
		next.ServeHTTP(w, r)
	},
	"wrong_bytes": func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if r.Method == http.MethodPut {
			body, _ := io.ReadAll(r.Body)
			r.Body = io.NopCloser(bytes.NewReader(flip(body)))
		}
		if r.Method == http.MethodGet && strings.Contains(r.URL.Path, ".tar") {
			rewrite(w, r, next, flip)
			return
		}
		next.ServeHTTP(w, r)
	},
	"200_without_storing": func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if r.Method != http.MethodPut {
			next.ServeHTTP(w, r)
			return
		}
		_, _ = io.Copy(io.Discard, r.Body)
		w.Header().Set("ETag", `"0123456789abcdef0123456789abcdef"`)
	},
}

// TestFaults: whatever goes wrong, a backup is complete and can be restored, or it has failed and does not exist.
func TestFaults(t *testing.T) {
	t.Parallel()
	minio, source := startStore(t), startServers(t, 1, qdrantprocess.Options{Env: []string{"QDRANT__STORAGE__HNSW_INDEX__FULL_SCAN_THRESHOLD_KB=1"}})
	scratch := startServers(t, 1, qdrantprocess.Options{Single: true})
	source.createLarge(t)

	for name, fault := range storeFaults {
		t.Run("store/"+name, func(t *testing.T) {
			f := newFolder(t, minio)
			f.fails(t, "s3://", append([]string{"backup", source.flag, f.through(t, fault)}, impatient...)...)
			assert.Empty(t, f.list(t), "the fault lasts")
			f.works(t, "backup", source.flag, "--store-patience=20s", f.through(t, once(fault)))
			f.works(t, "verify", scratch.flag, "--store-patience=20s", f.through(t, once(fault)))
			assert.True(t, f.list(t)[0].Verified(), "the fault passes")
		})
	}

	t.Run("the_store_is_killed_after_each_kind_of_write", func(t *testing.T) {
		f := newFolder(t, minio)
		var restarting sync.Mutex
		f.works(t, "backup", source.flag, f.through(t, once(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
			if r.Method == http.MethodGet {
				next.ServeHTTP(w, r)
				return
			}
			restarting.Lock()
			defer restarting.Unlock()
			next.ServeHTTP(httptest.NewRecorder(), r)
			minio.Restart(t)
			panic(http.ErrAbortHandler)
		})))
		f.works(t, "verify", scratch.flag)
	})

	t.Run("the_job_is_killed_at_each_write", func(t *testing.T) {
		var said string
		for writes := int64(0); ; writes++ {
			f := newFolder(t, minio)
			var seen atomic.Int64
			code, _ := f.run(t.Context(), "backup", source.flag, f.through(t, func(w http.ResponseWriter, r *http.Request, next http.Handler) {
				if r.Method != http.MethodGet && seen.Add(1) > writes {
					_, _ = io.Copy(io.Discard, r.Body)
					w.WriteHeader(http.StatusForbidden) // so it cannot clean up either
					return
				}
				next.ServeHTTP(w, r)
			}))
			if code == 0 {
				break
			}
			require.Empty(t, f.list(t), "after %d writes", writes)
			said += f.works(t, "backup", source.flag)
			assert.NotContains(t, minio.MC(t, "ls", "--incomplete", "--recursive", "store/"+objectstore.Bucket), f.env["SHEPHERD_PREFIX"])
			f.works(t, "verify", scratch.flag)
		}
		assert.Contains(t, said, "aborted the uploads of an earlier run")
		assert.Regexp(t, `continuing backup .*"shards":1`, said)
	})

	t.Run("a_tar_that_ends_between_two_entries", func(t *testing.T) {
		f := newFolder(t, minio)
		cut := before(t, source.URL, func(w http.ResponseWriter, r *http.Request, next http.Handler) {
			rewrite(w, r, next, func(body []byte) []byte {
				body, _, _ = bytes.Cut(body, []byte("replica_state.json"))
				return body
			})
		})
		f.fails(t, "shard large/0: the server sent an incomplete snapshot", "backup", "--url="+cut, "--patience=0s")
		assert.Empty(t, f.list(t))
	})

	t.Run("a_server_without_room", func(t *testing.T) {
		f := newFolder(t, minio)
		f.works(t, "backup", source.flag)
		full := before(t, source.URL, func(w http.ResponseWriter, r *http.Request, next http.Handler) {
			if !strings.HasSuffix(r.URL.Path, "/upload") {
				next.ServeHTTP(w, r)
				return
			}
			_, _ = io.Copy(io.Discard, r.Body)
			http.Error(w, "No space left on device", http.StatusInternalServerError)
		})
		f.fails(t, "No space left on device; nothing of it is left", "restore", "--url="+full, "--as=copy", "--patience=0s")
		assert.Equal(t, []string{"large"}, source.collections(t))
	})

	t.Run("a_private_authority_KMS_a_rate_and_no_encryption", func(t *testing.T) {
		f := newFolder(t, minio)
		front := httptest.NewTLSServer(fault(func(w http.ResponseWriter, r *http.Request, next http.Handler) { next.ServeHTTP(w, r) }).handler(t, minio.URL))
		defer front.Close()
		f.env["SHEPHERD_ENDPOINT"], f.env["SHEPHERD_RECIPIENTS"], f.env["SHEPHERD_REGION"] = front.URL, "", ""
		f.fails(t, "or --encrypt=false", "backup", source.flag)
		f.fails(t, "unknown authority", "backup", source.flag, "--encrypt=false")
		f.env["SHEPHERD_STORE_CA"] = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: front.Certificate().Raw}))
		f.works(t, "backup", source.flag, "--encrypt=false", "--compress=false", "--path-style", "--kms-key="+objectstore.KMSKey, "--max-rate=3Mi")
		taken := f.list(t)[0]
		assert.Greater(t, taken.Ended.Sub(taken.Started), 2*time.Second, "more than 7 MiB")
		assert.Equal(t, 2, strings.Count(minio.MC(t, "stat", "--recursive", f.path()+"/v1/data/"), "SSE-KMS"), "the shard and the contents")
		f.fails(t, "the object is not encrypted", "restore", scratch.flag)
		f.works(t, "verify", scratch.flag, "--identity-file=")
	})
}

// TestDamage: a backup that was changed, or that somebody may not read, is refused by name, and nothing of it stays in the cluster.
func TestDamage(t *testing.T) {
	t.Parallel()
	minio, source := startStore(t), startServers(t, 1, qdrantprocess.Options{Single: true})
	source.CreateTuned(t, 1)
	edit := func(t *testing.T, f folder, key string, change func([]byte) []byte) {
		text, err := f.Store.Get(t.Context(), key, 1<<30)
		require.NoError(t, err)
		require.NoError(t, f.Store.Put(t.Context(), key, change(text)))
	}
	shard := func(t *testing.T, f folder) string {
		return f.identity.Newest(t, f.Catalog).Collections[0].Shards[1].Object.Key
	}
	alter := func(t *testing.T, f folder) {
		f.identity.Alter(t, f.Catalog, showcase.Needle, strings.ToLower(showcase.Needle))
	}
	public, private, err := ed25519.GenerateKey(nil)
	require.NoError(t, err)
	publicDER, _ := x509.MarshalPKIXPublicKey(public)
	privateDER, _ := x509.MarshalPKCS8PrivateKey(private)
	signingKey := filepath.Join(t.TempDir(), "key")
	require.NoError(t, os.WriteFile(signingKey, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: privateDER}), 0o600))

	for name, c := range map[string]struct {
		message string
		damage  func(*testing.T, folder)
	}{
		"a_flipped_byte":   {"the object is damaged", func(t *testing.T, f folder) { edit(t, f, shard(t, f), flip) }},
		"a_missing_object": {"shard tuned/1 is missing", func(t *testing.T, f folder) { require.NoError(t, f.Store.Delete(t.Context(), shard(t, f))) }},
		"an_edited_manifest": {"somebody has changed it", func(t *testing.T, f folder) {
			edit(t, f, "v1/manifests/"+string(f.list(t)[0].ID)+".json", func(text []byte) []byte {
				return bytes.Replace(text, []byte(`"points":200`), []byte(`"points":900`), 1)
			})
		}},
		"a_forged_manifest": {"no trusted key has signed it", func(t *testing.T, f folder) {
			f.env["SHEPHERD_PUBLIC_KEYS"] = base64.StdEncoding.EncodeToString(publicDER)
			f.works(t, "restore", source.flag, "--as=copy", "--dry-run")
			assert.Contains(t, f.works(t, "backup", source.flag, "--signing-key-file=", "--prefix=unsigned"), "gets no signature")
			alter(t, f)
		}},
		"one_altered_payload_value": {"another fingerprint", func(t *testing.T, f folder) {
			f.works(t, "verify", source.flag)
			f.identity.Alter(t, f.Catalog, showcase.Needle, showcase.Needle) // the control: rewriting alone changes nothing
			f.works(t, "verify", source.flag)
			alter(t, f)
		}},
		"fewer_points_than_the_source_had": {"but the source had 150 to 150", func(t *testing.T, f folder) {
			contents := f.identity.Newest(t, f.Catalog)
			contents.Collections[0].Shards[0].Points = catalog.Counts{Before: 150, After: 150}
			require.NoError(t, f.Commit(t.Context(), contents, f.identity.Format))
			f.works(t, "restore", source.flag, "--as=accepted", "--accept-differences")
			source.Call(t, "DELETE", "/collections/accepted", "")
		}},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFolder(t, minio)
			f.works(t, "backup", source.flag, "--signing-key-file="+signingKey)
			c.damage(t, f)
			f.fails(t, c.message, "restore", source.flag, "--as=copy")
			f.fails(t, c.message, "verify", source.flag)
			assert.Equal(t, []string{"tuned"}, source.collections(t))
			assert.Contains(t, f.works(t, "backups"), "FAILED")
			f.fails(t, `rule "damaged"`, "prune")
		})
	}

	t.Run("rotated_recipients", func(t *testing.T) {
		f, next := newFolder(t, minio), objectstore.NewIdentity(t)
		for _, recipients := range []string{f.identity.Recipient, f.identity.Recipient + "," + next.Recipient} {
			f.works(t, "backup", source.flag, "--recipients="+recipients)
		}
		f.works(t, "verify", source.flag, "--identity-file="+next.File)
		f.fails(t, "a recipient at the time of the backup", "verify", source.flag, "--identity-file="+next.File, "--backup="+string(f.list(t)[0].ID))
		assert.Contains(t, f.works(t, "backups"), "inconclusive", "the backup is not to blame")
		f.fails(t, "wrong identity", "restore", source.flag, "--identity-file="+objectstore.NewIdentity(t).File)
		f.works(t, "verify", source.flag, "--backup="+string(f.list(t)[0].ID))
	})

	t.Run("the_source_cannot_read_its_backups", func(t *testing.T) {
		f := newFolder(t, minio)
		f.works(t, "backup", source.flag)
		for _, user := range []string{"backup", "prune"} {
			f.env["AWS_ACCESS_KEY_ID"] = user
			f.fails(t, store.ErrDenied.Error(), "restore", source.flag, "--as=copy")
		}
	})
}
