// Package certificatetest issues certificates for tests.
package certificatetest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Authority signs certificates.
type Authority struct {
	certificate *x509.Certificate
	key         *ecdsa.PrivateKey
	// PEM is its own certificate.
	PEM []byte
}

// NewAuthority creates an authority.
func NewAuthority(t testing.TB) *Authority {
	t.Helper()
	a := &Authority{key: newKey(t), certificate: &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "tests"}, NotAfter: time.Now().Add(24 * time.Hour),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
	}}
	a.PEM = a.sign(t, a.certificate, a.key)
	return a
}

// NewIntermediate creates an authority that this one has signed.
func (a *Authority) NewIntermediate(t testing.TB) *Authority {
	t.Helper()
	certificate := *a.certificate
	certificate.SerialNumber, certificate.Subject = big.NewInt(2), pkix.Name{CommonName: "intermediate"}
	intermediate := &Authority{key: newKey(t), certificate: &certificate}
	intermediate.PEM = a.sign(t, &certificate, intermediate.key)
	return intermediate
}

// Issue signs a certificate for servers and clients, or for what the template says. It is valid for an hour unless the
// template has another end.
func (a *Authority) Issue(t testing.TB, template x509.Certificate) Certificate {
	t.Helper()
	serial, err := rand.Int(rand.Reader, big.NewInt(1<<62))
	require.NoError(t, err)
	template.SerialNumber, template.KeyUsage = serial, x509.KeyUsageDigitalSignature
	if template.NotAfter.IsZero() {
		template.NotAfter = time.Now().Add(time.Hour)
	}
	if template.ExtKeyUsage == nil {
		template.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}
	}
	key := newKey(t)
	encoded, err := x509.MarshalPKCS8PrivateKey(key)
	require.NoError(t, err)
	return Certificate{Authority: a.PEM, Chain: a.sign(t, &template, key), Key: pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: encoded})}
}

func newKey(t testing.TB) *ecdsa.PrivateKey {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	return key
}

func (a *Authority) sign(t testing.TB, template *x509.Certificate, key *ecdsa.PrivateKey) []byte {
	t.Helper()
	template.NotBefore = time.Now().Add(-time.Hour) // Rust's libraries refuse the year 1
	certificate, err := x509.CreateCertificate(rand.Reader, template, a.certificate, key.Public(), a.key)
	require.NoError(t, err)
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate})
}

// Certificate is a certificate, its private key, and the authority that signed it, as PEM.
type Certificate struct{ Chain, Key, Authority []byte }

// Files are the entries of a Secret, or the files of a directory.
func (c Certificate) Files() map[string][]byte {
	return map[string][]byte{"tls.crt": c.Chain, "tls.key": c.Key, "ca.crt": c.Authority}
}

// Write writes the files to a directory.
func (c Certificate) Write(t testing.TB, directory string) {
	t.Helper()
	for file, content := range c.Files() {
		require.NoError(t, os.WriteFile(filepath.Join(directory, file), content, 0o600))
	}
}

// Pool trusts the authority.
func (c Certificate) Pool(t testing.TB) *x509.CertPool {
	t.Helper()
	pool := x509.NewCertPool()
	require.True(t, pool.AppendCertsFromPEM(c.Authority))
	return pool
}

// Pair is the certificate with its key.
func (c Certificate) Pair(t testing.TB) tls.Certificate {
	t.Helper()
	pair, err := tls.X509KeyPair(c.Chain, c.Key)
	require.NoError(t, err)
	return pair
}
