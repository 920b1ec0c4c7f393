// Package stores holds every kind of object store to one contract.
package stores

import (
	"crypto/rand"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/backup/store"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/objectstore"
)

// subject is a running store.
type subject struct {
	config store.Config
	// stranger has credentials that the store refuses.
	stranger store.Credentials
	// locked is a bucket with versions that retains each for a day. Azurite has neither versions nor locks.
	locked *store.Config
}

var subjects = map[string]func(*testing.T) subject{
	"MinIO": func(t *testing.T) subject {
		minio := objectstore.Start(t, "127.0.0.1")
		minio.MC(t, "version", "enable", "store/"+objectstore.Bucket)
		minio.MC(t, "mb", "--with-lock", "store/locked")
		minio.MC(t, "retention", "set", "--default", "compliance", "1d", "store/locked")
		root := objectstore.Variables(objectstore.Keys(objectstore.Root))
		config := store.Config{Endpoint: minio.URL, Region: "us-east-1", Bucket: objectstore.Bucket, Credentials: root}
		locked := config
		locked.Bucket = "locked"
		return subject{config: config, stranger: objectstore.Variables(objectstore.Keys("stranger")), locked: &locked}
	},
	"Google": func(t *testing.T) subject {
		locked := objectstore.StartGoogle(t, 24*time.Hour)
		return subject{config: objectstore.StartGoogle(t, 0), stranger: objectstore.GoogleIdentity(t, "stranger"), locked: &locked}
	},
	"Azurite_with_a_key": func(t *testing.T) subject {
		slowtest.Skip(t)
		return subject{config: objectstore.StartAzurite(t).Config, stranger: objectstore.Variables(map[string]string{"AZURE_STORAGE_KEY": "AAAA"})}
	},
	"Azurite_with_an_identity": func(t *testing.T) subject {
		slowtest.Skip(t)
		azurite := objectstore.StartAzurite(t)
		azurite.Config.Credentials = objectstore.Variables(azurite.Identity)
		stranger := maps.Clone(azurite.Identity)
		stranger["AZURE_CLIENT_ID"] = "stranger"
		return subject{config: azurite.Config, stranger: objectstore.Variables(stranger)}
	},
}

func TestContract(t *testing.T) {
	t.Parallel()
	for name, start := range subjects {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := start(t)
			promises := maps.Clone(contract)
			if s.locked != nil {
				maps.Copy(promises, contractOfVersions)
			}
			for promise, check := range promises {
				s.config.Prefix = rand.Text()
				t.Run(promise, func(t *testing.T) { check(t, s) })
			}
		})
	}
}

func open(t *testing.T, config store.Config) *store.Store {
	t.Helper()
	config.PartSize = store.MinPartSize
	config.Patience = 30 * time.Second
	s, err := store.New(config)
	require.NoError(t, err)
	t.Cleanup(s.Close)
	return s
}

// through returns the store behind a fault. next passes a request on.
func (s subject) through(t *testing.T, fault func(w http.ResponseWriter, r *http.Request, next http.Handler)) *store.Store {
	t.Helper()
	target, err := url.Parse(s.config.Endpoint)
	require.NoError(t, err)
	next := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: target.Scheme, Host: target.Host})
	next.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
	proxy := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { fault(w, r, next) }))
	t.Cleanup(proxy.Close)
	next.Transport = proxy.Client().Transport
	s.config.Endpoint = proxy.URL + target.Path
	s.config.CA = objectstore.Certificate(proxy)
	return open(t, s.config)
}
