//go:build compose

package compose

import (
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/testutil/certificatetest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/resttest"
)

// Given the stack with a certificate, when it runs, then clients that trust it are served, and plain requests are not.
func TestTLS(t *testing.T) {
	t.Parallel()
	directory := t.TempDir()
	certificate := certificatetest.NewAuthority(t).Issue(t, x509.Certificate{DNSNames: []string{"localhost"}})
	for name, content := range certificate.Files() {
		require.NoError(t, os.WriteFile(directory+"/"+name, content, 0o644)) //nolint:gosec // the user in the container has another number
	}
	require.NoError(t, os.Chmod(directory, 0o755)) //nolint:gosec // as above
	stack := newStack(t, []string{"qdrant"}, map[string]string{"QDRANT_TLS_DIRECTORY": directory}, stackFile, root+"/compose/compose.tls.yaml")
	stack.must(t, "up", "--detach", "--wait")
	address := stack.address(t, "nginx", "6333")
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: certificate.Pool(t), ServerName: "localhost", MinVersion: tls.VersionTLS12}}}

	response, err := client.Get("https://" + address + "/collections") //nolint:noctx // the stack ends with the test
	require.NoError(t, err)
	require.NoError(t, response.Body.Close())
	assert.Equal(t, http.StatusOK, response.StatusCode)

	for origin, want := range map[string]int{"https://" + address: http.StatusOK, otherSite: http.StatusForbidden} {
		assert.Equal(t, want, resttest.Call(t, client, "", http.MethodGet, "https://"+address+"/collections", nil, "Origin", origin).StatusCode, origin)
	}

	if response, err = http.Get("http://" + address + "/collections"); err == nil { //nolint:noctx // as above
		require.NoError(t, response.Body.Close())
		assert.NotEqual(t, http.StatusOK, response.StatusCode)
	}
}
