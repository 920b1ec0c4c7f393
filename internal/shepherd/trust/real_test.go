package trust

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/certificatetest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/resttest"
)

var loopback = x509.Certificate{IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}}

const patience = 5 * time.Minute

// TestWhyTheOrderMatters shows on real servers what this package rests on (docs/adr/0008-live-secret.md).
func TestWhyTheOrderMatters(t *testing.T) {
	t.Parallel()
	old, next := certificatetest.NewAuthority(t).Issue(t, loopback), certificatetest.NewAuthority(t).Issue(t, loopback)
	directory := t.TempDir()
	old.Write(t, directory)
	c := qdrantprocess.Start(t, 3, qdrantprocess.Options{TLS: directory})
	old.Authority = slices.Concat(old.Authority, next.Authority)
	next.Authority = old.Authority
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{RootCAs: old.Pool(t), MinVersion: tls.VersionTLS12}}}
	decides := func(s *qdrantprocess.Server) bool {
		url := fmt.Sprintf("%s/cluster/metadata/keys/k%d?wait=true", s.URL(), time.Now().UnixNano())
		answer, err := resttest.Send(t.Context(), client, "", http.MethodPut, url, strings.NewReader("1"), "Content-Type", "application/json")
		return err == nil && answer.StatusCode == http.StatusOK
	}
	restart := func(s *qdrantprocess.Server, with certificatetest.Certificate) {
		s.Kill()
		with.Write(t, directory)
		require.NoError(t, s.Start(t.Context()))
	}

	restart(c.Servers[2], next)
	require.Eventually(t, func() bool { return decides(c.Servers[0]) }, patience, time.Second)
	assert.False(t, decides(c.Servers[2]), "a peer is cut off if the others have not read its authority at their start")
	c.Servers[1].Kill()
	assert.False(t, decides(c.Servers[0]), "and the others cannot restart to read it without losing the majority")

	for _, certificate := range []certificatetest.Certificate{old, next} {
		for _, s := range []*qdrantprocess.Server{c.Servers[1], c.Servers[2], c.Servers[0]} {
			restart(s, certificate)
			require.Eventually(t, func() bool { return decides(s) }, patience, time.Second, "in order, %s stays connected", s.Name)
		}
	}
}

// TestVersionsAndCiphers holds docs/security.md to what each port of a real server accepts.
func TestVersionsAndCiphers(t *testing.T) {
	t.Parallel()
	certificate, directory := certificatetest.NewAuthority(t).Issue(t, loopback), t.TempDir()
	certificate.Write(t, directory)
	ports, err := qdrantprocess.FreePorts(t.Context(), 1)
	require.NoError(t, err)
	s := qdrantprocess.Start(t, 1, qdrantprocess.Options{TLS: directory, Env: []string{fmt.Sprintf("QDRANT__SERVICE__METRICS_PORT=%d", ports[0])}}).Servers[0]
	for port, address := range map[string]string{"REST": s.URL(), "gRPC": s.GRPC(), "peers": s.URI(), "metrics": fmt.Sprintf("127.0.0.1:%d", ports[0])} {
		assert.ElementsMatch(t, certificatetest.Modern, certificate.Accepted(t, strings.TrimPrefix(address, "https://")), port)
	}
}
