package profile

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/authority"
)

// WriteCertificate writes the entries of the Secret that shepherd's CA issues for some names. It returns the
// configuration of a client that trusts the CA.
func WriteCertificate(directory string, names ...string) (*tls.Config, error) {
	ca, err := authority.New("q-qdrant", time.Now())
	if err != nil {
		return nil, err
	}
	entries, err := ca.Issue(names, 24*time.Hour, time.Now())
	if err != nil {
		return nil, err
	}
	for name, content := range entries {
		if err := os.WriteFile(filepath.Join(directory, name), content, 0o600); err != nil {
			return nil, fmt.Errorf("writing the servers' certificate: %w", err)
		}
	}
	roots := x509.NewCertPool()
	roots.AddCert(ca.Certificate)
	return &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}, nil
}
