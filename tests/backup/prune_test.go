package backup

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
	"github.com/qdrant-shepherd/shepherd/tests/internal/objectstore"
)

// past stores a backup of an age in days, which has no collections.
func (f folder) past(t *testing.T, days int, points int64) catalog.ID {
	t.Helper()
	at := time.Now().UTC().AddDate(0, 0, -days)
	summary := catalog.Summary{ID: catalog.NewID(at), Started: at, Ended: at, Points: points}
	require.NoError(t, f.Commit(t.Context(), catalog.Contents{Summary: summary}, f.identity.Format))
	return summary.ID
}

func TestPrune(t *testing.T) {
	t.Parallel()
	minio := startStoreAlone(t)

	t.Run("30_days_the_newest_verified_and_recent_attempts_stay", func(t *testing.T) {
		f := newFolder(t, minio)
		stay, expire := []catalog.ID{f.past(t, 50, 9), f.past(t, 29, 9), f.past(t, 0, 9)}, []catalog.ID{f.past(t, 31, 9), f.past(t, 60, 9)}
		for _, b := range f.list(t)[:2] {
			require.NoError(t, f.NoteVerification(t.Context(), b, catalog.Verification{At: time.Now()}, nil))
		}
		recent, old := catalog.NewID(time.Now().AddDate(0, 0, -6)), catalog.NewID(time.Now().AddDate(0, 0, -8))
		for _, id := range []catalog.ID{recent, old} {
			_, err := f.Write(t.Context(), id, "shard", ".tar", f.identity.Format, func(io.Writer) error { return nil })
			require.NoError(t, err)
		}
		assert.Contains(t, f.works(t, "prune", "--dry-run"), "would delete 3")
		assert.Contains(t, f.works(t, "prune"), "kept 3 backups, and deleted 3")
		left := minio.MC(t, "ls", "--recursive", f.path())
		for _, id := range append(stay, recent) {
			assert.Contains(t, left, id)
		}
		for _, id := range append(expire, old) {
			assert.NotContains(t, left, id)
		}
	})

	t.Run("nothing_goes_in_doubt", func(t *testing.T) {
		f := newFolder(t, minio)
		f.past(t, 40, 1000)
		f.past(t, 3, 1000)
		f.fails(t, `rule "stale"`, "prune")
		f.past(t, 1, 10)
		newest := f.past(t, 0, 10)
		f.fails(t, "--accept-shrink "+string(newest), "prune")
		for _, days := range []int{-1, 1} {
			wrongClock := f.through(t, func(w http.ResponseWriter, r *http.Request, next http.Handler) {
				rewrite(w, r, next, func(body []byte) []byte {
					w.Header().Set("Date", time.Now().AddDate(0, 0, days).UTC().Format(http.TimeFormat))
					return body
				})
			})
			f.fails(t, `rule "clock"`, "prune", wrongClock)
			f.fails(t, "set the wrong clock", "backup", "--url=http://127.0.0.1:1", wrongClock)
		}
		f.fails(t, `rule "listing"`, "prune", "--store-patience=1s", f.through(t, storeFaults["503"]))
		require.Len(t, f.list(t), 4)

		f.works(t, "prune", "--accept-shrink="+string(newest))
		assert.Contains(t, f.works(t, "prune"), "kept 3", "the store remembers the acceptance")
	})

	t.Run("a_manifest_that_cannot_be_trusted_stays", func(t *testing.T) {
		f := newFolder(t, minio)
		require.NoError(t, f.Store.Put(t.Context(), "v1/manifests/"+string(f.past(t, 40, 9))+".json", []byte("{}")))
		f.past(t, 0, 9)
		assert.Contains(t, f.works(t, "prune"), "kept 2")
	})

	t.Run("without_the_right_to_delete", func(t *testing.T) {
		f := newFolder(t, minio)
		f.past(t, 40, 9)
		f.past(t, 0, 9)
		for _, user := range []string{"backup", "verify", "restore"} {
			f.env["AWS_ACCESS_KEY_ID"] = user
			f.fails(t, "check the credentials and their policy", "prune")
		}
		assert.Len(t, f.list(t), 2)
	})

	t.Run("object_lock", func(t *testing.T) {
		f := newFolder(t, minio)
		minio.MC(t, "mb", "--with-lock", "store/locked")
		f.env["SHEPHERD_BUCKET"], f.Catalog = "locked", minio.Catalog(t, "locked", f.env["SHEPHERD_PREFIX"])
		free := f.past(t, 50, 9)
		hidden := f.past(t, 20, 9)
		minio.MC(t, "rm", f.path()+"/v1/manifests/"+string(hidden)+".json")
		minio.MC(t, "retention", "set", "--default", "compliance", "1d", "store/locked")
		locked := f.past(t, 40, 9)
		source := startServers(t, 1, qdrantprocess.Options{Single: true})
		source.createLarge(t)
		f.works(t, "backup", source.flag)
		f.works(t, "verify", source.flag)

		assert.Contains(t, f.works(t, "prune"), "object lock still protects ["+string(locked))
		assert.Len(t, f.list(t), 2, "no delete marker hides it")
		assert.NotContains(t, minio.MC(t, "ls", "--recursive", "--versions", f.path()), free)
		assert.Contains(t, minio.MC(t, "ls", "--recursive", f.path()), hidden, "its manifest can be brought back")
	})
}

// TestCloudIdentity uses the protocol of EKS Pod Identity and ECS.
func TestCloudIdentity(t *testing.T) {
	f := newFolder(t, objectstore.Start(t, "127.0.0.1"))
	agent := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = fmt.Fprintf(w, `{"AccessKeyId": %q, "SecretAccessKey": %q, "Expiration": "2100-01-01T00:00:00Z"}`, objectstore.Root, objectstore.Keys("")["AWS_SECRET_ACCESS_KEY"])
	}))
	defer agent.Close()
	t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", agent.URL)
	f.env["AWS_ACCESS_KEY_ID"] = ""
	id := f.past(t, 0, 9)
	assert.Contains(t, f.works(t, "backups"), id)
}
