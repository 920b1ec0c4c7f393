// Package vectorflags defines the command-line flags for the connection to a Qdrant cluster.
package vectorflags

import (
	"io"
	"log/slog"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/client/vector"
)

// Connection holds the flags of a connection to a cluster. Target is the value of --target.
type Connection struct {
	Target string

	keyFile, ca, cert, key, serverName, logLevel string
	tls                                          bool
	timeout                                      time.Duration
}

// Define defines --target, --api-key-file, --tls, --ca, --cert, --key, --server-name, --timeout and --log-level.
// target is the default of --target. If it is empty, the environment does not set it either: a command that writes test data or
// measures must not do so on a cluster that was not named explicitly.
func (c *Connection) Define(s *commandline.Set, target string) {
	s.StringVar(&c.Target, "target", target, "address of the gRPC API: host:port, dns:///host:port, static:///a:6334,b:6334")
	s.StringVar(&c.keyFile, "api-key-file", "", "file of the API key; the variable QDRANT_API_KEY holds the key itself")
	s.BoolVar(&c.tls, "tls", false, "encrypt the connection")
	s.StringVar(&c.ca, "ca", "", "file with the certificate authorities of the servers, instead of those of the system; implies --tls")
	s.StringVar(&c.cert, "cert", "", "file with a client certificate; implies --tls")
	s.StringVar(&c.key, "key", "", "file with the private key of --cert")
	s.StringVar(&c.serverName, "server-name", "", "name in the certificate of the servers, if it is not that of --target, as through a port-forward; implies --tls")
	s.DurationVar(&c.timeout, "timeout", 30*time.Second, "time limit of a call, including retries")
	s.StringVar(&c.logLevel, "log-level", "warn", "debug, info, warn or error")
	s.Group("Connection", "target", "api-key-file", "tls", "ca", "cert", "key", "server-name", "timeout", "log-level")
	if target != "" {
		s.From("QDRANT_TARGET", "target")
	}
	for variable, flag := range map[string]string{
		"QDRANT_API_KEY_FILE": "api-key-file", "QDRANT_TLS": "tls", "QDRANT_CA": "ca", "QDRANT_CERT": "cert",
		"QDRANT_KEY": "key", "QDRANT_SERVER_NAME": "server-name", "QDRANT_TIMEOUT": "timeout", "VECTOR_LOG_LEVEL": "log-level",
	} {
		s.From(variable, flag)
	}
}

// Config returns the configuration from the flags, after they are parsed. It reads the files that they name. The
// connection logs to log. Contradictory flags are a commandline.UsageError.
func (c *Connection) Config(env func(string) string, log io.Writer) (vector.Config, error) {
	fail := func(err error) (vector.Config, error) { return vector.Config{}, err }
	var level slog.Level
	if err := level.UnmarshalText([]byte(c.logLevel)); err != nil {
		return fail(commandline.Usage("--log-level (VECTOR_LOG_LEVEL): %q is not one of debug, info, warn, error", c.logLevel))
	}
	if c.timeout <= 0 {
		return fail(commandline.Usage("--timeout: %s is not positive", c.timeout))
	}
	config := vector.Config{
		Target: c.Target, Timeout: c.timeout, APIKey: strings.TrimSpace(env("QDRANT_API_KEY")),
		Logger: slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: level})),
	}
	if c.keyFile != "" {
		config.APIKey, config.APIKeyFrom = "", vector.KeyFile(c.keyFile)
	}
	if (c.cert == "") != (c.key == "") {
		return fail(commandline.Usage("--cert and --key must be used together"))
	}
	if c.tls || c.ca != "" || c.cert != "" || c.serverName != "" {
		config.TLSFiles = &vector.TLSFiles{Authorities: c.ca, Certificate: c.cert, Key: c.key, ServerName: c.serverName}
	}
	return config, nil
}
