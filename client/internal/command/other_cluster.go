package command

import (
	"context"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/client/vector"
)

// otherCluster holds the flags of the cluster that copy or migrate writes to.
type otherCluster struct {
	target, keyFile string
	tls             bool
	tlsFiles        vector.TLSFiles
}

func (c *otherCluster) define(f *commandline.Set, byDefault string) {
	f.StringVar(&c.target, "to", "", "address of the other cluster, as for --target; "+byDefault)
	f.StringVar(&c.keyFile, "to-api-key-file", "", "file of the API key of the other cluster; by default the same key")
	f.BoolVar(&c.tls, "to-tls", false, "encrypt the connection to the other cluster; without this, --to-ca and --to-cert, it has the TLS settings of the first")
	f.StringVar(&c.tlsFiles.Authorities, "to-ca", "", "file with the certificate authorities of the other cluster; implies --to-tls")
	f.StringVar(&c.tlsFiles.Certificate, "to-cert", "", "file with a client certificate for the other cluster; implies --to-tls")
	f.StringVar(&c.tlsFiles.Key, "to-key", "", "file with the private key of --to-cert")
	f.StringVar(&c.tlsFiles.ServerName, "to-server-name", "", "name in the certificate of the other cluster, if it is not that of --to; implies --to-tls")
}

var otherTLSFlags = []string{"to-tls", "to-ca", "to-cert", "to-key", "to-server-name"}

func (c *otherCluster) check(flags *commandline.Set) error {
	switch {
	case c.target == "" && len(flags.Given(otherTLSFlags...)) > 0:
		return commandline.Usage("--to-server-name, --to-tls, --to-ca, --to-cert and --to-key are for --to only")
	case (c.tlsFiles.Certificate == "") != (c.tlsFiles.Key == ""):
		return commandline.Usage("--to-cert and --to-key must be used together")
	}
	return nil
}

// otherTLS returns the TLS settings of the other cluster, or nil for a plain connection.
func (c *otherCluster) otherTLS(flags *commandline.Set, first *vector.TLSFiles) *vector.TLSFiles {
	switch {
	case len(flags.Given(otherTLSFlags...)) == 0:
		return first
	case c.tls || c.tlsFiles.Authorities != "" || c.tlsFiles.Certificate != "" || c.tlsFiles.ServerName != "":
		return &c.tlsFiles
	}
	return nil
}

// connectOther connects to the cluster of --to.
func (c *otherCluster) connectOther(ctx context.Context, s *settings) (*vector.DB, error) {
	config, err := s.connection.Config(s.process.Env, s.process.Err)
	if err != nil {
		return nil, err
	}
	config.Target = c.target
	config.TLSFiles = c.otherTLS(s.flags, config.TLSFiles)
	if c.keyFile != "" {
		config.APIKey = ""
		config.APIKeyFrom = vector.KeyFile(c.keyFile)
	}
	return vector.Connect(ctx, config)
}
