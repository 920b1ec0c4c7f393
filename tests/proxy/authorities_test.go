package proxy

import (
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/dev/local/profile"
	"github.com/qdrant-shepherd/shepherd/internal/dev/workload"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/certificatetest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/resttest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
)

// prepareTrust runs the command of the proxy's container up to its loop, for the CAs of a Secret.
func prepareTrust(t *testing.T, objects chart.Objects, authorities []byte, directory string) {
	t.Helper()
	secret := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(secret, "ca.crt"), authorities, 0o600))
	script, _, found := strings.Cut(objects.Deployment(t, "q-qdrant-proxy").Spec.Template.Spec.Containers[0].Command[2], "(while sleep")
	require.True(t, found)
	script = strings.NewReplacer("/authorities/", secret+"/", "/servers/", directory+"/").Replace(script)
	said, err := exec.CommandContext(t.Context(), "sh", "-c", script).CombinedOutput()
	require.NoError(t, err, "%s", said)
}

func TestWhichAuthoritiesTheProxyAccepts(t *testing.T) {
	t.Parallel()
	root, stranger := certificatetest.NewAuthority(t), certificatetest.NewAuthority(t)
	intermediate := root.NewIntermediate(t)
	certificate := intermediate.Issue(t, x509.Certificate{
		DNSNames: []string{"localhost", "q-qdrant." + chart.Namespace + ".svc.cluster.local"}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
	})
	certificate.Chain = append(certificate.Chain, intermediate.PEM...)
	files := t.TempDir()
	certificate.Write(t, files)
	server := qdrantprocess.Start(t, 1, qdrantprocess.Options{Single: true, TLS: files, APIKey: key}).Servers[0]
	objects := chart.Render(t, "", chart.DefaultInstallation())
	trust := &tls.Config{RootCAs: certificate.Pool(t)}

	for name, c := range map[string]struct {
		authorities []byte
		status      int
	}{
		"the root":                    {root.PEM, http.StatusOK},
		"the intermediate":            {intermediate.PEM, http.StatusOK},
		"the second of two, and CRLF": {[]byte(strings.ReplaceAll(string(slices.Concat(stranger.PEM, intermediate.PEM)), "\n", "\r\n")), http.StatusOK},
		"a stranger":                  {stranger.PEM, http.StatusBadGateway},
		"another intermediate":        {root.NewIntermediate(t).PEM, http.StatusBadGateway},
	} {
		t.Run(name, func(t *testing.T) {
			directory := t.TempDir()
			certificate.Write(t, directory)
			prepareTrust(t, objects, c.authorities, directory)
			n := startRendered(t, directory, objects, profile.AddressesOf(server))
			client := &http.Client{Transport: &http.Transport{TLSClientConfig: trust, DisableKeepAlives: true}}
			answer, err := resttest.Send(t.Context(), client, key, http.MethodGet, "https://"+n.REST+"/collections", nil)
			require.NoError(t, err)
			assert.Equal(t, c.status, answer.StatusCode)
			db, err := workload.Connect(n.GRPC, key, trust)
			require.NoError(t, err)
			defer func() { _ = db.Close() }()
			_, err = db.ListCollections(t.Context())
			assert.Equal(t, c.status == http.StatusOK, err == nil, err)
		})
	}
}
