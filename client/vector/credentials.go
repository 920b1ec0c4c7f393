package vector

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/status"
)

// apiKey returns the key that goes with every attempt of every call.
type apiKey func() (string, error)

// GetRequestMetadata implements credentials.PerRPCCredentials.
func (k apiKey) GetRequestMetadata(context.Context, ...string) (map[string]string, error) {
	key, err := k()
	if err != nil {
		return nil, status.Error(codes.Unauthenticated, err.Error())
	}
	return map[string]string{"api-key": key}, nil
}

// RequireTransportSecurity implements credentials.PerRPCCredentials. Inside a cluster there may be no TLS; dial warns
// about it.
func (apiKey) RequireTransportSecurity() bool { return false }

// completeKey checks the API key. Without a key, APIKeyFrom is nil afterwards.
func (c *Config) completeKey() error {
	switch {
	case c.APIKey != "" && c.APIKeyFrom != nil:
		return errors.New("APIKey and APIKeyFrom are both set")
	case c.APIKeyFrom != nil:
		_, err := c.APIKeyFrom()
		return err
	case c.APIKey == "":
		return nil
	}
	// The classic one is the line break at the end of a file.
	c.APIKey = cmp.Or(strings.TrimRight(c.APIKey, "\r\n"), c.APIKey) // as a Secret has it that was made with echo
	if err := checkAPIKey(c.APIKey); err != nil {
		return fmt.Errorf("APIKey %w", err)
	}
	key := c.APIKey
	c.APIKeyFrom = func() (string, error) { return key, nil }
	return nil
}

func checkAPIKey(key string) error {
	if i := strings.IndexFunc(key, func(r rune) bool { return r <= ' ' || r > '~' }); i >= 0 {
		return fmt.Errorf("has a space, a line break or another unprintable character at position %d of %d", i, len(key))
	}
	return nil
}

// keyLife is the time for which a key from a file is used without reading the file again.
const keyLife = time.Second

// KeyFile returns an APIKeyFrom that reads the key from a file, such as a mounted Secret. It ignores white space around
// the key. It reads the file again after a second. If that fails, the last key stays in use.
func KeyFile(path string) func() (string, error) {
	var (
		mu   sync.Mutex
		last string
		read time.Time
	)
	return func() (string, error) {
		mu.Lock()
		defer mu.Unlock()
		if last != "" && time.Since(read) < keyLife {
			return last, nil
		}
		content, err := os.ReadFile(path)
		key := strings.TrimSpace(string(content))
		if err == nil {
			err = checkAPIKey(key)
		}
		if err == nil && key == "" {
			err = errors.New("it is empty")
		}
		if err != nil && last == "" {
			return "", fmt.Errorf("reading the API key from %s: %w", path, err)
		}
		if read = time.Now(); err == nil {
			last = key
		}
		return last, nil
	}
}

// TLSFiles names PEM files for TLS. They are read for each new connection, so they can be replaced while the program runs.
type TLSFiles struct {
	// Authorities has the certificate authorities of the servers. "" means those of the system.
	Authorities string
	// Certificate and Key are those of the client, for mutual TLS. "" presents none.
	Certificate, Key string
	// ServerName is the name in the certificates of the servers. "" means the host of Config.Target.
	ServerName string
}

// config reads the files.
func (f *TLSFiles) config() (*tls.Config, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS12, ServerName: f.ServerName}
	if (f.Certificate == "") != (f.Key == "") {
		return nil, errors.New("a client certificate and its private key must be given together")
	}
	if f.Certificate != "" {
		own, err := tls.LoadX509KeyPair(f.Certificate, f.Key)
		if err != nil {
			return nil, fmt.Errorf("reading the client certificate: %w", err)
		}
		config.Certificates = []tls.Certificate{own}
	}
	if f.Authorities != "" {
		var err error
		if config.RootCAs, err = readAuthorities(f.Authorities); err != nil {
			return nil, err
		}
	}
	return config, nil
}

func (f *TLSFiles) credentials() credentials.TransportCredentials {
	return &fileCredentials{credentials.NewTLS(&tls.Config{MinVersion: tls.VersionTLS12, ServerName: f.ServerName}), f}
}

// fileCredentials are those of gRPC for TLS, with the files as they are at each handshake.
type fileCredentials struct {
	credentials.TransportCredentials

	files *TLSFiles
}

// ClientHandshake implements credentials.TransportCredentials.
func (c *fileCredentials) ClientHandshake(ctx context.Context, authority string, connection net.Conn) (net.Conn, credentials.AuthInfo, error) {
	config, err := c.files.config()
	if err != nil {
		return nil, nil, err
	}
	return credentials.NewTLS(config).ClientHandshake(ctx, authority, connection)
}

// Clone implements credentials.TransportCredentials.
func (c *fileCredentials) Clone() credentials.TransportCredentials {
	return &fileCredentials{c.TransportCredentials.Clone(), c.files}
}

func readAuthorities(path string) (*x509.CertPool, error) {
	content, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("reading the certificate authorities: %w", err)
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(content) {
		return nil, fmt.Errorf("reading the certificate authorities: %s has no PEM certificate", path)
	}
	return pool, nil
}
