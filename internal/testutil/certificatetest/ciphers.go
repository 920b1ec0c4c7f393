package certificatetest

import (
	"crypto/tls"
	"slices"
	"strings"
	"testing"
)

// Modern is what Accepted returns for a port that has only authenticated ciphers with forward secrecy.
var Modern = []string{
	"TLS 1.3",
	"TLS 1.2 TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
	"TLS 1.2 TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
	"TLS 1.2 TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256",
}

// Accepted tries every version and cipher that Go knows at a port that serves this certificate, and returns those that
// work. Go cannot choose the ciphers of TLS 1.3.
func (c Certificate) Accepted(t testing.TB, address string) []string {
	t.Helper()
	var accepted []string
	try := func(version uint16, name string, suites ...uint16) {
		config := &tls.Config{RootCAs: c.Pool(t), Certificates: []tls.Certificate{c.Pair(t)}, MinVersion: version, MaxVersion: version, CipherSuites: suites}
		if connection, err := (&tls.Dialer{Config: config}).DialContext(t.Context(), "tcp", address); err == nil {
			accepted = append(accepted, strings.TrimSpace(tls.VersionName(version)+" "+name))
			_ = connection.Close()
		}
	}
	try(tls.VersionTLS13, "")
	for _, suite := range slices.Concat(tls.CipherSuites(), tls.InsecureCipherSuites()) {
		for _, version := range suite.SupportedVersions {
			if version != tls.VersionTLS13 {
				try(version, suite.Name, suite.ID)
			}
		}
	}
	return accepted
}
