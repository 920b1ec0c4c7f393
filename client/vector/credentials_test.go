package vector

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/client/vector/internal/retry"
)

// TestRotationUnderLoad: Given a program that calls all the time, with a key and certificates from files; When the files
// and then the servers change to another key and another authority; Then no call fails, and the new ones are in use.
func TestRotationUnderLoad(t *testing.T) {
	t.Parallel()
	files := t.TempDir()
	put := func(name, content string) { // as a Secret is updated: by a rename
		temporary := filepath.Join(files, "new")
		require.NoError(t, os.WriteFile(temporary, []byte(content), 0o600))
		require.NoError(t, os.Rename(temporary, filepath.Join(files, name)))
	}
	before, after := newAuthority(t), newAuthority(t)
	client := func(a *authority) {
		certificate, key := pemPair(t, a.sign(t, "client"))
		put("tls.crt", certificate+key)
	}
	put("api-key", "one\n")
	put("ca.crt", pemOf(before.certificate))
	client(before)
	server := &guarded{}
	address := server.start(t, qdrantprocess.FreeAddress(t), before, "one")

	own := filepath.Join(files, "tls.crt")
	db, err := Connect(t.Context(), Config{
		Target: address, TLSFiles: &TLSFiles{Authorities: filepath.Join(files, "ca.crt"), Certificate: own, Key: own}, APIKeyFrom: KeyFile(filepath.Join(files, "api-key")),
		Retry: Retry{Attempts: 100, Backoff: time.Millisecond, MaxBackoff: 100 * time.Millisecond, Budget: 100, Reserve: 10_000},
	})
	require.NoError(t, err)
	var callers sync.WaitGroup
	var failures atomic.Int64
	quit := make(chan struct{})
	for range 4 {
		callers.Go(func() {
			for {
				select {
				case <-quit:
					return
				default:
				}
				if err := search(t.Context(), db); err != nil {
					failures.Add(1)
					t.Log(err)
				}
			}
		})
	}

	put("ca.crt", pemOf(before.certificate)+pemOf(after.certificate)) // trust both first
	server.restart(t, address, after, "one", "two")
	client(after)
	put("api-key", "two")
	require.Eventually(t, func() bool { return server.last.Load() == "two" }, enough, 10*time.Millisecond)
	put("ca.crt", pemOf(after.certificate))
	server.restart(t, address, after, "two")
	asked := server.calls.Load()
	require.Eventually(t, func() bool { return server.calls.Load() > asked+10 }, enough, 10*time.Millisecond)
	close(quit)
	callers.Wait()
	assert.Zero(t, failures.Load())

	server.restart(t, address, before, "two") // whom nobody trusts now
	// Calls fail for the lost connection until the client has connected again.
	decided := func() bool {
		err = search(retry.Once(t.Context()), db)
		return err == nil || strings.Contains(err.Error(), "unknown authority")
	}
	require.Eventually(t, decided, enough, 10*time.Millisecond)
	assert.ErrorContains(t, err, "unknown authority")
	assert.NoError(t, db.Close())
}

// guarded is a server that asks for a certificate and a key.
type guarded struct {
	peer  *peer
	calls atomic.Int64
	last  atomic.Value // the key of the last call
}

func (g *guarded) start(t *testing.T, address string, a *authority, keys ...string) string {
	t.Helper()
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", address)
	require.NoError(t, err)
	config := &tls.Config{Certificates: []tls.Certificate{a.sign(t, "localhost", "127.0.0.1")}, ClientAuth: tls.RequireAnyClientCert}
	check := func(ctx context.Context, request any, _ *grpc.UnaryServerInfo, answer grpc.UnaryHandler) (any, error) {
		sent, _ := metadata.FromIncomingContext(ctx)
		key := strings.Join(sent.Get("api-key"), " ")
		if !slices.Contains(keys, key) {
			return nil, status.Errorf(codes.Unauthenticated, "key %q", key)
		}
		g.calls.Add(1)
		g.last.Store(key)
		return answer(ctx, request)
	}
	g.peer = &peer{version: "1.19.0"}
	g.peer.serve(listener, grpc.Creds(credentials.NewTLS(config)), grpc.ChainUnaryInterceptor(check))
	t.Cleanup(g.peer.server.Stop)
	return listener.Addr().String()
}

func (g *guarded) restart(t *testing.T, address string, a *authority, keys ...string) {
	t.Helper()
	g.peer.server.Stop()
	g.start(t, address, a, keys...)
}

func pemOf(certificate *x509.Certificate) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate.Raw}))
}

func pemPair(t *testing.T, pair tls.Certificate) (certificate, key string) {
	t.Helper()
	der, err := x509.MarshalPKCS8PrivateKey(pair.PrivateKey)
	require.NoError(t, err)
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: pair.Certificate[0]})),
		string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}))
}

func TestFilesOfCredentials(t *testing.T) {
	t.Parallel()
	files := t.TempDir()
	path := func(name, content string) string {
		require.NoError(t, os.WriteFile(filepath.Join(files, name), []byte(content), 0o600))
		return filepath.Join(files, name)
	}
	for want, from := range map[string]string{"no such file": "/nowhere", "it is empty": path("empty", " \n"), "unprintable": path("lines", "a\nb")} {
		_, err := Connect(t.Context(), Config{Target: "localhost:1", APIKeyFrom: KeyFile(from)})
		assert.ErrorContains(t, err, "reading the API key from "+from)
		assert.ErrorContains(t, err, want)
	}
	_, err := Connect(t.Context(), Config{Target: "localhost:1", APIKey: "a", APIKeyFrom: KeyFile("b")})
	assert.ErrorContains(t, err, "APIKey and APIKeyFrom are both set")

	key := path("key", "one")
	read := KeyFile(key)
	got, err := read()
	require.NoError(t, err)
	assert.Equal(t, "one", got)
	require.NoError(t, os.Remove(key))
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(keyLife)
		got, err = read()
		require.NoError(t, err)
		assert.Equal(t, "one", got, "the last key stays in use")
	})

	for want, files := range map[string]TLSFiles{
		"must be given together":              {Certificate: "a"},
		"reading the client certificate":      {Certificate: "/nowhere", Key: "/nowhere"},
		"reading the certificate authorities": {Authorities: "/nowhere"},
		"has no PEM certificate":              {Authorities: path("text", "x")},
	} {
		_, err := Connect(t.Context(), Config{Target: "localhost:1", TLSFiles: &files})
		assert.ErrorContains(t, err, want)
	}
}
