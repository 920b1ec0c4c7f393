// Package certs decides whether a server should restart to use a renewed certificate. Qdrant's REST API reads its
// certificate again by itself. gRPC and the connections between peers use the one that the process started with, until
// it expires.
package certs

import (
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"fmt"
	"os"
	"slices"
	"time"
)

// Files are the certificate and the authorities in the files of a pod.
type Files struct {
	// Chain has the certificate of the server first, Authorities are those that peers trust.
	Chain, Authorities []*x509.Certificate
	// Pair is the certificate with its key.
	Pair tls.Certificate
}

// Read returns an error if the key does not belong to the certificate, which can happen while the files are replaced.
func Read(chain, key, authorities string) (Files, error) {
	var texts [3][]byte
	for i, file := range []string{chain, key, authorities} {
		var err error
		if texts[i], err = os.ReadFile(file); err != nil {
			return Files{}, fmt.Errorf("reading the certificate: %w", err)
		}
	}
	return ParseFiles(texts[0], texts[1], texts[2])
}

// ParseFiles is Read for PEM texts.
func ParseFiles(chain, key, authorities []byte) (f Files, err error) {
	if f.Pair, err = tls.X509KeyPair(chain, key); err != nil {
		return Files{}, fmt.Errorf("reading the certificate: %w", err)
	}
	if f.Chain, err = x509.ParseCertificates(slices.Concat(f.Pair.Certificate...)); err != nil {
		return Files{}, fmt.Errorf("reading the certificate: %w", err)
	}
	if f.Authorities, err = Parse(authorities); err != nil {
		return Files{}, err
	}
	return f, nil
}

// ReadFile returns the certificates of a file in their order.
func ReadFile(file string) ([]*x509.Certificate, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("reading certificates: %w", err)
	}
	list, err := Parse(text)
	if err != nil {
		return nil, fmt.Errorf("%w: %s", err, file)
	}
	return list, nil
}

// Parse returns the certificates of a PEM text in their order.
func Parse(text []byte) ([]*x509.Certificate, error) {
	var list []*x509.Certificate
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != "CERTIFICATE" {
			continue
		}
		certificate, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("reading certificates: %w", err)
		}
		list = append(list, certificate)
	}
	return list, nil
}

// Encode is the inverse of Parse.
func Encode(list []*x509.Certificate) []byte {
	var text []byte
	for _, certificate := range list {
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate.Raw})...)
	}
	return text
}

// Fingerprints identifies each authority by its subject and key, as Qdrant does. An authority that was renewed with the
// same key keeps its fingerprint.
func Fingerprints(authorities []*x509.Certificate) []string {
	var list []string
	for _, a := range authorities {
		sum := sha256.Sum256(slices.Concat(a.RawSubject, a.RawSubjectPublicKeyInfo))
		list = append(list, hex.EncodeToString(sum[:12]))
	}
	return list
}

// Unfit returns why a server that starts with these files could not work, or "". host is the name by which clients and
// peers know it. With peers, they are its clients.
func (f Files) Unfit(host string, peers bool, now time.Time) string {
	certificate := f.Chain[0]
	switch {
	case now.Before(certificate.NotBefore):
		return "it is not valid until " + certificate.NotBefore.UTC().Format(time.RFC3339)
	case now.After(certificate.NotAfter):
		return "it expired at " + certificate.NotAfter.UTC().Format(time.RFC3339)
	case certificate.VerifyHostname(host) != nil:
		return "it is not for the name " + host
	case !isFor(certificate, x509.ExtKeyUsageServerAuth):
		return "it is not for servers (serverAuth)"
	case peers && certificate.IsCA:
		return "it is that of an authority (CA:TRUE), which peers refuse from each other"
	case peers && !isFor(certificate, x509.ExtKeyUsageClientAuth):
		return "it is not for clients (clientAuth), and peers are clients of each other"
	case len(f.Authorities) == 0:
		return "its Secret has no authority, as with ACME; peers need a private authority, because they authenticate each other as clients"
	case len(Signers(f.Authorities, f.Chain, now)) == 0:
		return "no authority of the same Secret has signed it"
	}
	return ""
}

func isFor(c *x509.Certificate, use x509.ExtKeyUsage) bool {
	return len(c.ExtKeyUsage) == 0 || slices.Contains(c.ExtKeyUsage, use) || slices.Contains(c.ExtKeyUsage, x509.ExtKeyUsageAny)
}

// Signers returns the fingerprints of the authorities that have signed a chain.
func Signers(authorities, chain []*x509.Certificate, now time.Time) []string {
	return Fingerprints(slices.DeleteFunc(slices.Clone(authorities), func(a *x509.Certificate) bool { return !signed(a, chain, now) }))
}

// signed reports whether an authority has signed a chain. A certificate that has expired counts as it was before.
func signed(authority *x509.Certificate, chain []*x509.Certificate, now time.Time) bool {
	roots, intermediates := x509.NewCertPool(), x509.NewCertPool()
	roots.AddCert(authority)
	for _, certificate := range chain[1:] {
		intermediates.AddCert(certificate)
	}
	if chain[0].NotAfter.Before(now) {
		now = chain[0].NotAfter
	}
	_, err := chain[0].Verify(x509.VerifyOptions{Roots: roots, Intermediates: intermediates, CurrentTime: now, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}})
	return err == nil
}
