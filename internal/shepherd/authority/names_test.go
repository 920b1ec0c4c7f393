package authority

import (
	"crypto/x509"
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/certs"
)

func TestAddressesAreIssuedOnce(t *testing.T) {
	t.Parallel()
	now, s := time.Now(), settings
	s.Names = []string{"q", "192.0.2.7", "2001:DB8:0::7", "::ffff:192.0.2.8", "localhost", "q"}
	ca, err := New("q", now)
	require.NoError(t, err)
	entries, err := ca.Issue(s.Names, s.Lifetime, now)
	require.NoError(t, err)
	chain, err := certs.Parse(entries[entryCertificate])
	require.NoError(t, err)

	for _, name := range []string{"q", "192.0.2.7", "192.0.2.8", "2001:db8::7", "localhost", "127.0.0.1", "::1"} {
		assert.NoError(t, chain[0].VerifyHostname(name))
	}
	step, why := s.Next(Present{Authority: ca, Chain: chain, Trusted: ca.Trusted()}, now)
	assert.Equal(t, Keep, step, why)
}

func TestWhichNamesNeedANewCertificate(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		dns, wanted []string
		addresses   []net.IP
		kept        bool
	}{
		"only loopback is missing": {dns: []string{"q"}, wanted: []string{"q"}, kept: true},
		"the user asks for it":     {dns: []string{"q"}, wanted: []string{"q", "localhost"}},
		"an address as a DNS name": {dns: []string{"192.0.2.7"}, wanted: []string{"192.0.2.7"}},
		"a removed name":           {dns: []string{"q", "old"}, wanted: []string{"q"}},
		"a removed address":        {addresses: []net.IP{net.IPv4(192, 0, 2, 7)}},
	} {
		certificate := &x509.Certificate{DNSNames: test.dns, IPAddresses: test.addresses}
		assert.Equal(t, test.kept, hasNames(certificate, test.wanted), name)
	}
}
