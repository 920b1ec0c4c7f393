// Package authority is the certificate authority of one cluster. It issues the certificate of the servers, renews it,
// and hands over to another authority in time.
//
// A server reads the authorities that it trusts only when it starts. Therefore each authority also signs the one after it,
// and the servers present that signature, the bridge, with their certificate. So all servers accept each other, whether
// they know the new authority yet or not, and can restart one by one.
package authority

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/certs"
)

// Authority signs certificates.
type Authority struct {
	// Certificate is signed by the authority itself.
	Certificate *x509.Certificate
	key         crypto.Signer
	// Former are the authorities before this one that are still trusted, the latest first. Bridges are certificates for
	// this authority and for each of Former, except the first one, signed by the one before.
	Former, Bridges []*x509.Certificate
	// Forget: a person wants the former authorities to be distrusted as soon as the servers can do without them.
	Forget bool
}

// The entries of both Secrets have the names that cert-manager gives them.
const (
	entryCertificate = "tls.crt"
	entryKey         = "tls.key"
	// Only in the Secret of the servers.
	entryAuthorities = "ca.crt"
	// Only in the Secret of the authority.
	entryFormer  = "former.crt"
	entryBridges = "bridges.crt"
	entryForget  = "forget"
)

const (
	// lifetime is that of an authority. Nothing but its own successor ends it before.
	lifetime = 10 * 365 * 24 * time.Hour
	// backdated is how long before their creation certificates become valid, because clocks disagree.
	backdated = time.Hour
)

// New creates the first authority of a cluster.
func New(cluster string, now time.Time) (Authority, error) {
	key, template, err := newAuthority(cluster, now)
	if err != nil {
		return Authority{}, err
	}
	certificate, err := sign(template, template, key.Public(), key)
	return Authority{Certificate: certificate, key: key}, err
}

// Successor creates the next authority. Whoever trusts this one accepts its certificates.
func (a Authority) Successor(now time.Time) (Authority, error) {
	key, template, err := newAuthority(a.Certificate.Subject.Organization[0], now)
	if err != nil {
		return Authority{}, err
	}
	next := Authority{key: key, Former: slices.Concat([]*x509.Certificate{a.Certificate}, a.Former), Forget: a.Forget}
	if next.Certificate, err = sign(template, template, key.Public(), key); err != nil {
		return Authority{}, err
	}
	template.NotAfter = earlier(template.NotAfter, a.Certificate.NotAfter)
	bridge, err := sign(template, a.Certificate, key.Public(), a.key)
	next.Bridges = slices.Concat([]*x509.Certificate{bridge}, a.Bridges)
	return next, err
}

// Alone returns the authority without those before it.
func (a Authority) Alone() Authority {
	return Authority{Certificate: a.Certificate, key: a.key}
}

// Trusted returns the authorities that servers and clients should trust.
func (a Authority) Trusted() []*x509.Certificate {
	return slices.Concat([]*x509.Certificate{a.Certificate}, a.Former)
}

func newAuthority(cluster string, now time.Time) (*ecdsa.PrivateKey, *x509.Certificate, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, fmt.Errorf("creating the key of an authority: %w", err)
	}
	serial := newSerial()
	return key, &x509.Certificate{
		SerialNumber: serial,
		// Authorities of one name and different keys would be taken for each other.
		Subject:   pkix.Name{Organization: []string{cluster}, CommonName: "authority " + serial.Text(16)},
		NotBefore: now.Add(-backdated), NotAfter: now.Add(lifetime),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
	}, nil
}

// Issue creates a certificate for servers and clients, because peers are clients of each other. It returns the entries of
// the servers' Secret.
func (a Authority) Issue(names []string, valid time.Duration, now time.Time) (map[string][]byte, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("creating the key of a certificate: %w", err)
	}
	dns, addresses := alternativeNames(slices.Concat(names, loopback))
	certificate, err := sign(&x509.Certificate{
		DNSNames: dns, IPAddresses: addresses,
		SerialNumber: newSerial(), Subject: pkix.Name{Organization: a.Certificate.Subject.Organization, CommonName: "servers"},
		NotBefore: now.Add(-backdated), NotAfter: earlier(now.Add(valid), a.Certificate.NotAfter),
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}, a.Certificate, key.Public(), a.key)
	if err != nil {
		return nil, err
	}
	encoded, err := encodeKey(key)
	chain := slices.Concat([]*x509.Certificate{certificate}, a.Bridges)
	return map[string][]byte{entryCertificate: certs.Encode(chain), entryKey: encoded, entryAuthorities: certs.Encode(a.Trusted())}, err
}

// Parse reads an authority from the entries of its Secret.
func Parse(entries map[string][]byte) (Authority, error) {
	var a Authority
	list, err := certs.Parse(entries[entryCertificate])
	if err != nil || len(list) != 1 {
		return a, errors.Join(fmt.Errorf("entry %s has %d certificates instead of one", entryCertificate, len(list)), err)
	}
	a.Certificate = list[0]
	if len(a.Certificate.Subject.Organization) != 1 {
		return a, fmt.Errorf("entry %s has the certificate of another authority", entryCertificate)
	}
	block, _ := pem.Decode(entries[entryKey])
	if block == nil {
		return a, fmt.Errorf("entry %s has no key", entryKey)
	}
	key, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	if err != nil {
		return a, fmt.Errorf("entry %s: %w", entryKey, err)
	}
	signer, is := key.(*ecdsa.PrivateKey)
	if !is || !signer.PublicKey.Equal(a.Certificate.PublicKey) {
		return a, fmt.Errorf("entry %s does not belong to %s", entryKey, entryCertificate)
	}
	a.key, a.Forget = signer, len(entries[entryForget]) > 0
	if a.Former, err = certs.Parse(entries[entryFormer]); err != nil {
		return a, fmt.Errorf("entry %s: %w", entryFormer, err)
	}
	if a.Bridges, err = certs.Parse(entries[entryBridges]); err != nil {
		return a, fmt.Errorf("entry %s: %w", entryBridges, err)
	}
	return a, nil
}

// Entries returns the entries of the authority's Secret.
func (a Authority) Entries() (map[string][]byte, error) {
	key, err := encodeKey(a.key)
	entries := map[string][]byte{entryCertificate: certs.Encode([]*x509.Certificate{a.Certificate}), entryKey: key}
	if len(a.Former) > 0 {
		entries[entryFormer], entries[entryBridges] = certs.Encode(a.Former), certs.Encode(a.Bridges)
	}
	if a.Forget {
		entries[entryForget] = []byte("true")
	}
	return entries, err
}

func sign(template, parent *x509.Certificate, public crypto.PublicKey, key crypto.Signer) (*x509.Certificate, error) {
	encoded, err := x509.CreateCertificate(rand.Reader, template, parent, public, key)
	if err != nil {
		return nil, fmt.Errorf("signing a certificate: %w", err)
	}
	return x509.ParseCertificate(encoded)
}

// newSerial returns a random positive number, as RFC 5280 wants.
func newSerial() *big.Int {
	bytes := make([]byte, 16)
	_, _ = rand.Read(bytes) // never fails
	bytes[0] = bytes[0]&0x7f | 0x40
	return new(big.Int).SetBytes(bytes)
}

func encodeKey(key crypto.Signer) ([]byte, error) {
	encoded, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, fmt.Errorf("encoding a key: %w", err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: encoded}), nil
}

func earlier(a, b time.Time) time.Time {
	if a.Before(b) {
		return a
	}
	return b
}
