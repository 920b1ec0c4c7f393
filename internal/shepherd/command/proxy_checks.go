package command

import (
	"context"
	"fmt"
	"net"
	"net/url"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/ports"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/proxychecks"
)

// serviceTries is how often the proxy connects to a Service, which can offer the pod of a lost node.
const serviceTries = 8

type proxyChecksOptions struct {
	config                 proxychecks.Options
	listen, service, first string
}

func (o *proxyChecksOptions) addFlags(f *flags) {
	f.memoryLimit()
	f.StringVar(&o.listen, "listen", "127.0.0.1:"+ports.ProxyChecks, "address to which nginx sends the requests that need a check")
	f.must(&o.service, "service", "host name of the Service of the ready servers")
	f.StringVar(&o.first, "snapshots-service", "", "host name of the Service of the server that takes snapshots, unless that accepts no connection")
	f.StringVar(&o.config.CAFile, "ca-file", "", "file with the CA bundle that verifies the server certificates; without it, the servers use no TLS")
	f.StringVar(&o.config.ServerName, "server-name", "", "name that the certificate of the servers must have")
}

func (o *proxyChecksOptions) run(ctx context.Context, s *session, _ []string) error {
	of := func(host string) []proxychecks.Addresses {
		return []proxychecks.Addresses{{REST: net.JoinHostPort(host, ports.REST), GRPC: net.JoinHostPort(host, ports.GRPC)}}
	}
	o.config.Servers = slices.Repeat(of(o.service), serviceTries)
	o.config.Snapshots = o.config.Servers
	if o.first != "" {
		o.config.Snapshots = append(of(o.first), o.config.Servers...)
	}
	o.config.Peers = func(cluster clusterapi.Cluster) (all []proxychecks.Addresses) {
		for _, peer := range cluster.Peers {
			if uri, err := url.Parse(peer.URI); err == nil {
				all = append(all, of(uri.Hostname())...)
			}
		}
		return all
	}
	o.config.Log = s.log
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", o.listen)
	if err != nil {
		return fmt.Errorf("listening for nginx: %w", err)
	}
	return proxychecks.Serve(ctx, listener, o.config)
}
