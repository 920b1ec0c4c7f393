package store

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func variables(env map[string]string) Credentials {
	return Credentials{Env: func(name string) string { return env[name] }}
}

// mocked returns a store whose connections all lead to a handler, whatever their host.
func mocked(t *testing.T, c Config, region string, handler http.HandlerFunc) *Store {
	t.Helper()
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	if c.Credentials.Env == nil {
		c.Credentials.Env = variables(map[string]string{"AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": "secret", "AWS_REGION": region, azureKey: "AAAA"}).Env
	}
	c.Bucket, c.Patience = cmp.Or(c.Bucket, "bkt"), time.Minute
	s, err := New(c)
	require.NoError(t, err)
	dial := func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, server.Listener.Addr().String())
	}
	s.clock.next = &http.Transport{DialContext: dial, DialTLSContext: dial}
	t.Cleanup(s.Close)
	return s
}

const oneObject = "<ListBucketResult><Contents><Key>a</Key><Size>1</Size></Contents></ListBucketResult>"

func failWith(w http.ResponseWriter, status int, code string) {
	w.WriteHeader(status)
	_, _ = fmt.Fprintf(w, "<Error><Code>%s</Code><Message>no</Message></Error>", code)
}

func TestHosts(t *testing.T) {
	t.Parallel()
	for want, c := range map[string]Config{
		"bkt.s3.dualstack.eu-south-1.amazonaws.com/": {},
		"bkt.s3.dualstack.eu-west-1.amazonaws.com/":  {Region: "eu-west-1"},
		"bkt.s3.dualstack.aq-south-9.amazonaws.com/": {Region: "aq-south-9"},
		"bkt.s3.eu-west-1.amazonaws.com/":            {Region: "eu-west-1", IPv4Only: true},
		"bkt.s3.eu-west-2.amazonaws.com/":            {Endpoint: "https://s3.eu-west-2.amazonaws.com"},
		"s3.eu-west-2.amazonaws.com/a.b/":            {Endpoint: "https://s3.eu-west-2.amazonaws.com", Bucket: "a.b"},
		"bkt.s3-eu-west-1.amazonaws.com/":            {Endpoint: "https://s3-eu-west-1.amazonaws.com"},
		"bkt.s3.dualstack.eu-west-3.amazonaws.com/":  {Endpoint: "https://s3.dualstack.eu-west-3.amazonaws.com", IPv4Only: true},
		"s3.example.org/bkt/":                        {Endpoint: "https://s3.example.org", Region: "r"},
		"bkt.s3.example.org/":                        {Endpoint: "https://s3.example.org", Region: "r", VirtualHostedStyle: true},
	} {
		objects, err := mocked(t, c, "eu-south-1", func(w http.ResponseWriter, r *http.Request) {
			assert.Equal(t, want, r.Host+r.URL.Path)
			_, _ = io.WriteString(w, oneObject)
		}).List(t.Context(), "")
		require.NoError(t, err)
		assert.Len(t, objects, 1)
	}
}

func TestAmazonWithABucketInAnotherRegion(t *testing.T) {
	t.Parallel()
	amazon := func(w http.ResponseWriter, r *http.Request) {
		if !strings.Contains(r.Host, "eu-west-1") {
			w.Header().Set("X-Amz-Bucket-Region", "eu-west-1")
			failWith(w, http.StatusMovedPermanently, "PermanentRedirect")
			return
		}
		_, _ = io.WriteString(w, oneObject)
	}
	_, err := mocked(t, Config{}, "us-east-2", amazon).List(t.Context(), "")
	require.NoError(t, err)
	_, err = mocked(t, Config{Region: "us-east-2"}, "", amazon).List(t.Context(), "")
	assert.ErrorContains(t, err, "backup.store.region")
}

func TestDeleteOnOtherStores(t *testing.T) {
	t.Parallel()
	google := func(w http.ResponseWriter) {
		_, _ = io.WriteString(w, "<ListBucketResult><Marker/><Version><Key>a</Key><Generation>1</Generation></Version></ListBucketResult>")
	}
	r2 := func(w http.ResponseWriter) { failWith(w, http.StatusNotImplemented, "NotImplemented") }
	for code, c := range map[string]struct {
		versions func(http.ResponseWriter)
		status   int
		want     error
	}{
		"":                           {google, http.StatusNoContent, nil},
		"NoSuchKey":                  {google, http.StatusNotFound, nil},
		"RetentionPolicyNotMet":      {google, http.StatusForbidden, ErrLocked},
		"ObjectLockedByBucketPolicy": {r2, http.StatusForbidden, ErrLocked},
		"AccessDenied":               {r2, http.StatusForbidden, ErrDenied},
	} {
		var deletes atomic.Int64
		s := mocked(t, Config{Endpoint: "https://s3.example.org", Region: "auto"}, "", func(w http.ResponseWriter, r *http.Request) {
			switch {
			case r.URL.Query().Has("versions"):
				c.versions(w)
			case r.Method == http.MethodDelete:
				deletes.Add(1)
				failWith(w, c.status, code)
			default:
				_, _ = io.WriteString(w, oneObject)
			}
		})
		require.ErrorIs(t, s.Delete(t.Context(), "a"), c.want, code)
		assert.EqualValues(t, 1, deletes.Load(), code)
	}
}
