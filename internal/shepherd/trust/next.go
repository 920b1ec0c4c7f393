// Package trust passes the certificates of an external issuer on to the servers, in an order that keeps the peers
// connected.
//
// A server reads the authorities that it trusts only when it starts, and an issuer may replace authority and certificate
// at once. So the pods mount a copy of the issuer's Secret, the live Secret, which follows the source step by step. Each
// step depends only on the two Secrets and on what the servers report, so an interruption does no harm.
package trust

import (
	"crypto/x509"
	"maps"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/certs"
)

// Settings say what a certificate must be good for.
type Settings struct {
	// Domain is that of the pods: POD.DOMAIN is a host name.
	Domain string
	// Names are further host names, by which the proxy knows the servers.
	Names []string
	// Peers is true if the peers use TLS between each other.
	Peers bool
	// ClientDelay is the time that clients have to read a new authority before a server uses it.
	ClientDelay time.Duration
}

// Present is what a step depends on.
type Present struct {
	// Source is what the issuer wrote. Live is what the pods mount; it is zero at first.
	Source, Live certs.Files
	// Announced is when Live last received a new authority.
	Announced time.Time
	// Servers has the report of each pod by its name; zero if the pod has not reported.
	Servers map[string]certs.Report
}

// Step is a change of the live Secret.
type Step string

// The steps. Done, Wait and Refuse change nothing.
const (
	Done   Step = "done"
	Wait   Step = "wait"
	Refuse Step = "refuse"
	// Trust adds the authorities of the source. The servers restart to read them.
	Trust Step = "trust"
	// Serve takes over the certificate of the source, with its authorities. The servers restart to use it.
	Serve Step = "serve"
	// Drop removes the authorities that the source no longer has.
	Drop Step = "drop"
)

// Next returns what to do now, and why.
func (s Settings) Next(p Present, now time.Time) (Step, string) {
	pods := slices.Sorted(maps.Keys(p.Servers))
	if len(pods) == 0 {
		return Done, "" // without a pod, there is no name to check a certificate against
	}
	hosts := slices.Clone(s.Names)
	for _, pod := range pods {
		hosts = append(hosts, pod+"."+s.Domain)
	}
	for _, host := range hosts {
		if why := p.Source.Unfit(host, s.Peers, now); why != "" {
			return Refuse, "the servers cannot use the certificate of the issuer: " + why
		}
	}
	switch {
	case len(p.Live.Chain) == 0:
		return Serve, "the servers have no certificate"
	// No server can become ready with such a certificate, so the restarts for a new authority would never end.
	case p.Live.Unfit(pods[0]+"."+s.Domain, s.Peers, now) != "":
		return Serve, "the certificate of the servers no longer works"
	case len(missing(p.Source.Authorities, p.Live.Authorities)) > 0:
		return Trust, "the issuer has a new authority"
	case !slices.EqualFunc(p.Source.Chain, p.Live.Chain, (*x509.Certificate).Equal):
		if why := s.untrusted(p, pods, now); why != "" {
			return Wait, why
		}
		return Serve, "the issuer has a new certificate, and all servers trust its authority"
	case len(missing(p.Live.Authorities, p.Source.Authorities)) > 0:
		for _, pod := range pods {
			if !p.Servers[pod].Serves(p.Live.Chain[0]) {
				return Wait, "the old authority stays trusted until " + pod + " uses the new certificate"
			}
		}
		return Drop, "no server uses the old authority"
	}
	return Done, ""
}

// untrusted returns who would refuse the certificate of the source, or "".
func (s Settings) untrusted(p Present, pods []string, now time.Time) string {
	signers := certs.Signers(p.Live.Authorities, p.Source.Chain, now)
	signs := func(authority string) bool { return slices.Contains(signers, authority) }
	// A renewal by the same authority must not wait for a pod that is down.
	if len(slices.DeleteFunc(certs.Signers(p.Live.Authorities, p.Live.Chain, now), signs)) == 0 {
		return ""
	}
	for _, pod := range pods {
		if !slices.ContainsFunc(p.Servers[pod].Trusts, signs) {
			return "the new certificate waits until " + pod + " has restarted and trusts its authority"
		}
	}
	// Clients get at most half of the time that the old certificate had left. The servers need the rest to restart.
	until := p.Announced.Add(min(s.ClientDelay, p.Live.Chain[0].NotAfter.Sub(p.Announced)/2))
	if now.Before(until) {
		return "clients have until " + until.UTC().Format(time.RFC3339) + " to read the new authority"
	}
	return ""
}

// Authorities returns those of the live Secret after a step that changes it.
func (p Present) Authorities(step Step) []*x509.Certificate {
	if step == Drop {
		return p.Source.Authorities
	}
	return slices.Concat(p.Source.Authorities, missing(p.Live.Authorities, p.Source.Authorities))
}

// missing returns the certificates of a list that another one lacks.
func missing(list, other []*x509.Certificate) []*x509.Certificate {
	return slices.DeleteFunc(slices.Clone(list), func(c *x509.Certificate) bool { return slices.ContainsFunc(other, c.Equal) })
}
