package authority

import (
	"crypto/x509"
	"fmt"
	"slices"
	"time"
)

// Settings describe the certificate of the servers.
type Settings struct {
	// Names are the DNS names and IP addresses of the servers.
	Names []string
	// Lifetime is how long a certificate is valid, and RenewBefore how long before its end it is renewed.
	Lifetime, RenewBefore time.Duration
}

// Present is what the Secrets contain, and what the servers use of it.
type Present struct {
	Authority Authority
	// Chain is the certificate of the servers with the bridges, and Trusted the authorities beside it.
	Chain, Trusted []*x509.Certificate
	// InUse: all servers are there, and use this certificate on all ports.
	InUse bool
}

// Step is a change of one Secret. Each follows from what the Secrets contain, so an interruption between two changes
// does no harm.
type Step string

// The steps.
const (
	// Keep changes nothing.
	Keep Step = ""
	// Issue replaces the certificate of the servers.
	Issue Step = "issue"
	// Succeed replaces the authority.
	Succeed Step = "succeed"
	// Forget ends the trust in former authorities. A new certificate follows, with which the servers restart: they read
	// the authorities only then.
	Forget Step = "forget"
)

// trustFormer is how long former authorities stay trusted, so that clients can read the new ones.
const trustFormer = 7 * 24 * time.Hour

// Next returns what to do now, and why.
func (s Settings) Next(p Present, now time.Time) (Step, string) {
	a := p.Authority
	age := now.Sub(a.Certificate.NotBefore.Add(backdated))
	switch {
	// The last certificates of an authority would not live as long as they should.
	case a.Certificate.NotAfter.Sub(now) < min(2*s.Lifetime, lifetime/2):
		return Succeed, "the authority expires at " + a.Certificate.NotAfter.UTC().Format(time.RFC3339)
	case len(p.Chain) == 0:
		return Issue, "there is no certificate"
	case p.Chain[0].CheckSignatureFrom(a.Certificate) != nil:
		return Issue, "another authority has signed the certificate"
	case !hasNames(p.Chain[0], s.Names):
		return Issue, "the names of the servers have changed"
	case p.Chain[0].NotAfter.Sub(now) < s.RenewBefore:
		return Issue, "the certificate expires at " + p.Chain[0].NotAfter.UTC().Format(time.RFC3339)
	case !slices.EqualFunc(p.Trusted, a.Trusted(), (*x509.Certificate).Equal):
		return Issue, "the trusted authorities have changed"
	case len(a.Former) > 0 && p.InUse && a.Forget:
		return Forget, "all servers use the new authority, and the former ones must not be trusted any longer"
	case len(a.Former) > 0 && p.InUse && age >= trustFormer:
		return Forget, fmt.Sprintf("all servers use the new authority, and clients had %s to read it", trustFormer)
	}
	return Keep, ""
}
