package authority

import (
	"crypto/x509"
	"net"
	"slices"
)

// loopback is in each new certificate, for clients behind a port-forward.
var loopback = []string{"localhost", "127.0.0.1", "::1"}

// alternativeNames splits names into DNS names and IP addresses, without repeats.
func alternativeNames(names []string) (dns []string, addresses []net.IP) {
	for _, name := range names {
		address := net.ParseIP(name)
		switch {
		case address == nil && !slices.Contains(dns, name):
			dns = append(dns, name)
		case address != nil && !slices.ContainsFunc(addresses, address.Equal):
			addresses = append(addresses, address)
		}
	}
	return dns, addresses
}

// hasNames reports whether a certificate has these names and no others. It may have or lack those of loopback, because
// a new certificate restarts the pods.
func hasNames(certificate *x509.Certificate, names []string) bool {
	present := nameKeys(certificate.DNSNames, certificate.IPAddresses)
	required := nameKeys(alternativeNames(names))
	allowed := nameKeys(alternativeNames(slices.Concat(names, loopback)))
	return includes(present, required) && includes(allowed, present)
}

// nameKeys tells an address apart from a DNS name of the same text.
func nameKeys(dns []string, addresses []net.IP) []string {
	keys := slices.Clone(dns)
	for _, address := range addresses {
		keys = append(keys, "IP "+address.String())
	}
	return keys
}

func includes(all, some []string) bool {
	return !slices.ContainsFunc(some, func(key string) bool { return !slices.Contains(all, key) })
}
