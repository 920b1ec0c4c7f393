package certs

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"
)

// Report is what a pod says of the certificates of its server. It is JSON in an annotation of the pod's claim.
type Report struct {
	// Pod is the UID of the pod.
	Pod   string `json:"pod"`
	Ports []Port `json:"ports"`
	// Trusts has the fingerprints of the authorities that the server accepts from its peers.
	Trusts []string `json:"trusts,omitempty"`
	// Restart: the server must restart to use a renewed certificate or to trust a new authority, and it can.
	Restart bool `json:"restart,omitempty"`
	// Problem says why the certificate in the files cannot replace the one in use.
	Problem string `json:"problem,omitempty"`
}

// Port is the certificate that a port uses.
type Port struct {
	Port   int    `json:"port"`
	Issuer string `json:"issuer"`
	Serial string `json:"serial"`
	// Expires is when the chain stops being valid. LimitedBy is the subject of the CA that expires then, if that is before the
	// certificate itself.
	Expires   time.Time `json:"expires"`
	LimitedBy string    `json:"limitedBy,omitempty"`
	// Outdated: the files have another certificate.
	Outdated bool `json:"outdated,omitempty"`
}

// ParseReport returns a zero value for a text that is none.
func ParseReport(text string) Report {
	var r Report
	if json.Unmarshal([]byte(text), &r) != nil {
		return Report{}
	}
	return r
}

// String returns the value of the annotation.
func (r Report) String() string {
	text, _ := json.Marshal(r) // it has only texts, numbers and times
	return string(text)
}

// Serves reports whether all ports use a certificate. It is false for a server that has reported nothing.
func (r Report) Serves(certificate *x509.Certificate) bool {
	other := func(p Port) bool { return p.Serial != certificate.SerialNumber.Text(16) || p.Outdated }
	return len(r.Ports) > 0 && !slices.ContainsFunc(r.Ports, other)
}

// Describe returns what a port that uses this chain has to report.
func (f Files) Describe(port int, served []*x509.Certificate) Port {
	first := FirstToExpire(served, f.Authorities)
	p := Port{Port: port, Issuer: served[0].Issuer.String(), Serial: served[0].SerialNumber.Text(16), Expires: first.NotAfter.UTC(), Outdated: !served[0].Equal(f.Chain[0])}
	if first != served[0] {
		p.LimitedBy = first.Subject.String()
	}
	return p
}

// FirstToExpire returns the certificate that ends the validity of a chain: the leaf, an intermediate or the CA. Of several paths, as
// with a renewed or cross-signed CA, the one that lasts longest counts.
func FirstToExpire(chain, cas []*x509.Certificate) *x509.Certificate {
	leaf := chain[0]
	if slices.ContainsFunc(cas, leaf.Equal) {
		return leaf
	}
	var longest *x509.Certificate
	for _, issuer := range slices.Concat(chain[1:], cas) {
		if !bytes.Equal(leaf.RawIssuer, issuer.RawSubject) || leaf.CheckSignatureFrom(issuer) != nil {
			continue
		}
		rest := slices.DeleteFunc(slices.Clone(chain[1:]), issuer.Equal)
		if first := FirstToExpire(slices.Insert(rest, 0, issuer), cas); longest == nil || first.NotAfter.After(longest.NotAfter) {
			longest = first
		}
	}
	if longest != nil && longest.NotAfter.Before(leaf.NotAfter) {
		return longest
	}
	return leaf
}

// Served returns the chain that a port uses. It shows the certificate of the files, because peers refuse callers without
// one.
func (f Files) Served(ctx context.Context, dial func(ctx context.Context, network, address string) (net.Conn, error), address string) ([]*x509.Certificate, error) {
	connection, err := dial(ctx, "tcp", address)
	if err != nil {
		return nil, fmt.Errorf("reading the certificate of %s: %w", address, err)
	}
	defer func() { _ = connection.Close() }()
	//nolint:gosec // it only looks at what is served, also if that has expired
	client := tls.Client(connection, &tls.Config{InsecureSkipVerify: true, Certificates: []tls.Certificate{f.Pair}})
	if err := client.HandshakeContext(ctx); err != nil {
		return nil, fmt.Errorf("reading the certificate of %s: %w", address, err)
	}
	chain := client.ConnectionState().PeerCertificates
	if len(chain) == 0 {
		return nil, errors.New("reading the certificate of " + address + ": there is none")
	}
	return chain, nil
}
