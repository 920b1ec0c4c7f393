package watch

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/testutil/certificatetest"
)

// TestRenewedCertificates: the server restarts for a new certificate only if it can go on with it.
func TestRenewedCertificates(t *testing.T) {
	t.Parallel()
	const host = "q-0.q.search.svc"
	authority, other := certificatetest.NewAuthority(t), certificatetest.NewAuthority(t)
	both := func(c certificatetest.Certificate) certificatetest.Certificate {
		c.Authority = append(append([]byte{}, authority.PEM...), other.PEM...)
		return c
	}
	first := authority.Issue(t, x509.Certificate{DNSNames: []string{host}})
	renewed := authority.Issue(t, x509.Certificate{DNSNames: []string{"*.q.search.svc"}})
	expired := authority.Issue(t, x509.Certificate{DNSNames: []string{host}, NotAfter: time.Now().Add(-time.Minute)})
	for name, test := range map[string]struct {
		served, files certificatetest.Certificate
		rest          certificatetest.Certificate // what the REST API uses, if not served
		ports         []int                       // instead of all
		restart       bool
		problem       string
	}{
		"the same":                                   {served: first, files: first},
		"renewed":                                    {served: first, files: renewed, restart: true},
		"renewed after the old one has expired":      {served: expired, files: renewed, restart: true},
		"only the REST API has the old one":          {served: renewed, files: renewed, rest: first},
		"the REST API has the new one already":       {served: first, files: renewed, rest: renewed, restart: true},
		"a new authority":                            {served: first, files: both(first), restart: true},
		"a new authority, and peers use no TLS":      {served: first, files: both(first), ports: []int{6333, 6334}},
		"an old authority was dropped":               {served: both(first), files: first},
		"the same authority, and another is trusted": {served: first, files: both(renewed), restart: true},
		"another name":                               {served: first, files: authority.Issue(t, x509.Certificate{DNSNames: []string{"example.org"}}), problem: "not for the name " + host},
		"for servers alone":                          {served: first, files: authority.Issue(t, x509.Certificate{DNSNames: []string{host}, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}}), problem: "clientAuth"},
		"for servers alone, and peers use no TLS": {
			served: first, files: authority.Issue(t, x509.Certificate{DNSNames: []string{host}, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}}),
			ports: []int{6333, 6334}, restart: true,
		},
		"expired": {served: first, files: expired, problem: "it expired at"},
		"without its authority": {
			served: first, files: certificatetest.Certificate{Chain: renewed.Chain, Key: renewed.Key, Authority: other.PEM}, problem: "no authority of the same Secret",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			directory := t.TempDir()
			c := Certificates{
				Chain: filepath.Join(directory, "tls.crt"), Key: filepath.Join(directory, "tls.key"), Authorities: filepath.Join(directory, "ca.crt"),
				Ports: []int{6333, 6334, 6335}, Host: host, Restart: true,
				Dial: func(_ context.Context, _, address string) (net.Conn, error) {
					client, server := net.Pipe()
					served := test.served
					if strings.HasSuffix(address, ":6333") && test.rest.Chain != nil {
						served = test.rest
					}
					go func() {
						defer func() { _ = server.Close() }()
						_ = tls.Server(server, &tls.Config{Certificates: []tls.Certificate{served.Pair(t)}, MinVersion: tls.VersionTLS12}).Handshake()
					}()
					return client, nil
				},
			}

			if test.ports != nil {
				c.Ports = test.ports
			}
			test.served.Write(t, directory)
			_, err := c.trusted(directory) // as before the start of the server
			require.NoError(t, err)
			test.files.Write(t, directory)

			report, err := c.report(t.Context(), directory, time.Now())

			require.NoError(t, err)
			assert.Equal(t, test.restart, report.Restart)
			assert.Contains(t, report.Problem, test.problem)
			assert.Equal(t, test.problem == "", report.Problem == "", report.Problem)
			assert.Len(t, report.Ports, len(c.Ports))

			c.Restart = false
			report, err = c.report(t.Context(), directory, time.Now())
			require.NoError(t, err)
			assert.False(t, report.Restart, "tls.restart is manual")
			c.Key = filepath.Join(directory, "tls.crt")
			_, err = c.report(t.Context(), directory, time.Now())
			require.Error(t, err, "the key does not belong to the certificate")
		})
	}
}
