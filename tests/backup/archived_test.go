package backup

import (
	"bytes"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/objectstore"
)

// glacier stands before MinIO, and shows some objects as Amazon shows archived ones. Its keys are those in the bucket.
type glacier struct{ keys sync.Map }

var listedObject = regexp.MustCompile(`<Contents><Key>(.*?)</Key>.*?</Contents>`)

func (g *glacier) serve(w http.ResponseWriter, r *http.Request, next http.Handler) {
	key := strings.TrimPrefix(r.URL.Path, "/"+objectstore.Bucket+"/")
	_, archived := g.keys.Load(key)
	switch {
	case archived && r.Method == http.MethodGet && r.URL.RawQuery == "":
		w.WriteHeader(http.StatusForbidden)
		_, _ = io.WriteString(w, "<Error><Code>InvalidObjectState</Code><Message>The operation is not valid for the object's storage class</Message></Error>")
	case r.URL.Query().Has("list-type"):
		rewrite(w, r, next, func(listing []byte) []byte {
			w.Header().Del("Content-Length")
			return listedObject.ReplaceAllFunc(listing, g.withClass)
		})
	default:
		next.ServeHTTP(w, r)
	}
}

func (g *glacier) withClass(entry []byte) []byte {
	key, _ := url.QueryUnescape(string(listedObject.FindSubmatch(entry)[1]))
	if _, archived := g.keys.Load(key); archived {
		return bytes.Replace(entry, []byte(">STANDARD<"), []byte(">GLACIER<"), 1)
	}
	return entry
}

// Given a rule of the bucket that has archived a shared segment; When the next backup runs; Then it can be restored,
// and the list, the dry run and the restore of the earlier one name that object, until it is back.
func TestArchivedObjects(t *testing.T) {
	slowtest.Skip(t)
	t.Parallel()
	for name, start := range map[string]func(*testing.T) (f folder, archive func(key string, is bool)){
		"s3": func(t *testing.T) (folder, func(string, bool)) {
			f, g := newFolder(t, startStore(t)), &glacier{}
			f.env["SHEPHERD_ENDPOINT"] = before(t, f.minio.URL, g.serve)
			return f, func(key string, is bool) {
				g.keys.Clear()
				if is {
					g.keys.Store(key, true)
				}
			}
		},
		"azure": func(t *testing.T) (folder, func(string, bool)) {
			azurite := objectstore.StartAzurite(t)
			return newAzureFolder(t, azurite, "archive", azurite.Key), func(key string, is bool) {
				azurite.SetTier(t, key, map[bool]string{true: "Archive", false: "Hot"}[is])
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f, archive := start(t)
			f.env["SHEPHERD_INCREMENTAL"] = "true"
			s := startServers(t, 1, qdrantprocess.Options{})
			s.createSealed(t, 1, 1)
			f.works(t, "backup", s.flag)
			earlier, key := "--backup="+string(f.list(t)[0].ID), f.newestShard(t).Shared[0].Key
			archive(f.env["SHEPHERD_PREFIX"]+"/"+key, true)

			f.works(t, "backup", s.flag)
			f.requireRestores(t, s, "words")
			listed := f.works(t, "backups")
			assert.Equal(t, 1, strings.Count(listed, "needs 1 archived objects, such as "+key), listed)
			for _, dryRun := range []string{"--dry-run=true", "--dry-run=false"} {
				code, said := f.run(t.Context(), "restore", s.flag, earlier, "--as=copy", dryRun)
				require.NotZero(t, code, said)
				assert.Regexp(t, "shepherd: .*archived objects.*"+regexp.QuoteMeta(key), said)
				assert.NotContains(t, said, "credentials")
			}

			archive(f.env["SHEPHERD_PREFIX"]+"/"+key, false)
			f.works(t, "restore", s.flag, earlier, "--as=copy")
			assert.Equal(t, s.Read(t, "words"), s.Read(t, "copy"))
		})
	}
}
