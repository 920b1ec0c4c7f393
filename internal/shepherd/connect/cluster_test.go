package connect

import (
	"context"
	"encoding/pem"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/apikeys"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/certificatetest"
)

// secure is a server with TLS that answers GET / with its version, and the file of its CA.
func secure(t *testing.T) (address, caFile string) {
	t.Helper()
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, `{"version":"1.18.3"}`)
	}))
	t.Cleanup(server.Close)
	caFile = filepath.Join(t.TempDir(), "ca.crt")
	require.NoError(t, os.WriteFile(caFile, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600))
	return server.Listener.Addr().String(), caFile
}

// leading leads every name to one address, and keeps the names that were asked for.
func leading(to string) (dialer, func() []string) {
	var mu sync.Mutex
	var asked []string
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		mu.Lock()
		asked = append(asked, address)
		mu.Unlock()
		return (&net.Dialer{}).DialContext(ctx, network, to)
	}
	return dial, func() []string {
		mu.Lock()
		defer mu.Unlock()
		return asked
	}
}

// The certificate of httptest is for example.com and its subdomains.
func TestPeersAreTrustedByTheirCA(t *testing.T) {
	t.Parallel()
	address, caFile := secure(t)
	dial, asked := leading(address)
	config := Config{Scheme: "https", Domain: "example.com", Keys: apikeys.Fixed(""), CAFile: caFile, Dial: dial}

	cluster, err := New(config)
	require.NoError(t, err)
	version, err := cluster.Client("q-1").Version(t.Context())

	require.NoError(t, err)
	assert.Equal(t, "1.18.3", version)
	assert.Equal(t, []string{"q-1.example.com:6333"}, asked())

	config.CAFile = ""
	cluster, err = New(config)
	require.NoError(t, err)
	_, err = cluster.Client("q-1").Version(t.Context())
	require.ErrorContains(t, err, "certificate signed by unknown authority")

	config.CAFile, config.Domain = caFile, "example.org"
	cluster, err = New(config)
	require.NoError(t, err)
	_, err = cluster.Client("q-1").Version(t.Context())
	require.ErrorContains(t, err, "certificate is valid for")
}

func TestARenewedCAIsRead(t *testing.T) {
	t.Parallel()
	address, caFile := secure(t)
	ca, err := os.ReadFile(caFile)
	require.NoError(t, err)
	dial, _ := leading(address)
	require.NoError(t, os.WriteFile(caFile, certificatetest.NewAuthority(t).PEM, 0o600))
	transport := &transport{caFile: caFile, dial: dial}
	require.NoError(t, transport.load())
	get := func() error {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "https://q-0.example.com:6333/", nil)
		require.NoError(t, err)
		response, err := transport.RoundTrip(request)
		if err == nil {
			_ = response.Body.Close()
		}
		return err
	}
	require.ErrorContains(t, get(), "unknown authority")

	require.NoError(t, os.WriteFile(caFile, ca, 0o600))
	require.NoError(t, os.Chtimes(caFile, time.Now(), time.Now().Add(time.Second)))
	transport.mu.Lock()
	transport.checked = time.Now().Add(-time.Minute)
	transport.mu.Unlock()
	require.NoError(t, get())

	// A CA that is taken out on purpose is not trusted any longer.
	next := certificatetest.NewAuthority(t).PEM
	for i, content := range [][]byte{append(slices.Clone(next), ca...), next} {
		require.NoError(t, os.WriteFile(caFile, content, 0o600))
		require.NoError(t, os.Chtimes(caFile, time.Now(), time.Now().Add(time.Duration(4+i)*time.Second)))
		transport.mu.Lock()
		transport.checked = time.Now().Add(-time.Minute)
		transport.mu.Unlock()
		if i == 0 {
			require.NoError(t, get())
		} else {
			require.ErrorContains(t, get(), "unknown authority")
		}
	}
	require.NoError(t, os.WriteFile(caFile, ca, 0o600))
	require.NoError(t, os.Chtimes(caFile, time.Now(), time.Now().Add(6*time.Second)))
	transport.mu.Lock()
	transport.checked = time.Now().Add(-time.Minute)
	transport.mu.Unlock()
	require.NoError(t, get())

	require.NoError(t, os.Remove(caFile))
	transport.mu.Lock()
	transport.checked = time.Now().Add(-time.Minute)
	transport.mu.Unlock()
	require.NoError(t, get(), "while the file is replaced, what was trusted stays so")
}

func TestTheOwnServerIsReachedThroughLoopback(t *testing.T) {
	t.Parallel()
	address, caFile := secure(t)
	dial, asked := leading(address)
	config := Config{Scheme: "https", Domain: "example.com", Keys: apikeys.Fixed(""), CAFile: caFile, Dial: dial}
	config.OwnPod = "q-0"
	cluster, err := New(config)
	require.NoError(t, err)
	for _, pod := range []string{"q-0", "q-1"} {
		_, err := cluster.Client(pod).Version(t.Context())
		require.NoError(t, err, "the name stays in the handshake")
	}
	assert.Equal(t, []string{"localhost:6333", "q-1.example.com:6333"}, asked())
}

func TestCAsThatCannotBeRead(t *testing.T) {
	t.Parallel()
	config := Config{Scheme: "https", Domain: "example.com", Keys: apikeys.Fixed(""), CAFile: filepath.Join(t.TempDir(), "none.crt")}
	_, err := New(config)
	require.ErrorContains(t, err, "reading the certificate authorities: ")

	require.NoError(t, os.WriteFile(config.CAFile, []byte("no certificate"), 0o600))
	_, err = New(config)
	require.ErrorContains(t, err, "contains no certificate")
}

func TestPeerURI(t *testing.T) {
	t.Parallel()
	assert.Equal(t, "https://q-2.q-headless.search.svc:6335", Config{Domain: "q-headless.search.svc"}.PeerURI("https")("q-2"))
}
