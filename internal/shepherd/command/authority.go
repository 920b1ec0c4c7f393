package command

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/authority"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/trust"
)

// tlsSettings configure shepherd's own certificate authority, or the way from another issuer to the servers.
type tlsSettings struct {
	authoritySecret, secret string
	names                   []string
	lifetime, renewBefore   time.Duration
	rotation                authority.Rotation

	source, trustConfigMap string
	entries                trust.Entries
	clientDelay            time.Duration
}

func (t *tlsSettings) define(f *flags) {
	f.StringVar(&t.authoritySecret, "authority-secret", "", "Secret with shepherd's certificate authority; without it, shepherd issues no certificates")
	f.StringVar(&t.secret, "tls-secret", "", "Secret with the certificate of the servers")
	f.StringSliceVar(&t.names, "tls-names", nil, "DNS names of the certificate")
	f.duration(&t.lifetime, "tls-lifetime", 90*24*time.Hour, "how long a certificate is valid")
	f.duration(&t.renewBefore, "tls-renew-before", 30*24*time.Hour, "how long before its end a certificate is renewed")
}

// keeper returns what creates and renews the certificates.
func (s *settings) keeper(client *kube.Client) authority.Keeper {
	return authority.Keeper{
		Kubernetes: client, Authority: s.tls.authoritySecret, Servers: s.tls.secret, Cluster: s.statefulSet, Log: s.log,
		Settings: authority.Settings{Names: s.tls.names, Lifetime: s.tls.lifetime, RenewBefore: s.tls.renewBefore},
	}
}

func (f *flags) trustConfigMap() {
	f.StringVar(&f.settings.tls.trustConfigMap, "trust-configmap", "", "ConfigMap with the authorities for clients")
}

func (f *flags) publishing() {
	t := &f.settings.tls
	f.trustConfigMap()
	f.StringVar(&t.source, "issuer-secret", "", "Secret of an external issuer, which --tls-secret follows step by step")
	f.StringVar(&t.entries.Chain, "tls-cert-entry", "tls.crt", "entry of both Secrets with the certificate chain")
	f.StringVar(&t.entries.Key, "tls-key-entry", "tls.key", "entry with the private key")
	f.StringVar(&t.entries.Authorities, "tls-ca-entry", "ca.crt", "entry with the authorities")
	f.BoolVar(&f.settings.tlsPeers, "tls-peers", false, "peers use TLS between each other")
	f.duration(&t.clientDelay, "tls-client-delay", 10*time.Minute, "time that clients have to read a new authority before a server uses it")
}

func (s *settings) publisher(client *kube.Client, events *kube.Recorder) trust.Publisher {
	return trust.Publisher{
		Kubernetes: client, Source: s.tls.source, Live: s.tls.secret, ConfigMap: s.tls.trustConfigMap, Entries: s.tls.entries,
		Settings: trust.Settings{Domain: s.domain, Names: s.tls.names, Peers: s.tlsPeers, ClientDelay: s.tls.clientDelay},
		Event:    events.Event, Log: s.log,
	}
}

func generateCertificateCommand(b builder) *cobra.Command {
	define := func(f *flags) {
		s := f.settings
		f.must(&s.namespace, "namespace", "namespace of the Secrets")
		f.must(&s.statefulSet, "statefulset", "name of the StatefulSet, which the certificates contain")
		s.tls.define(f)
		for _, name := range []string{"authority-secret", "tls-secret", "tls-names"} {
			f.Require(name)
		}
	}
	return b.command("generate-certificate", "Create the Secrets with a certificate authority and the certificate of the servers, unless they exist",
		commandline.Arguments(0, 0), define, runGenerateCertificate)
}

func runGenerateCertificate(ctx context.Context, s *settings, _ []string) error {
	client, err := s.kube()
	if err != nil {
		return err
	}
	created, err := s.keeper(client).Create(ctx)
	if err != nil {
		return err
	}
	said := "secrets %s and %s already exist and were not changed\n"
	if created {
		said = "secrets %s and %s created\n"
	}
	_, err = fmt.Fprintf(s.process.Out, said, s.tls.authoritySecret, s.tls.secret)
	return err
}

func rotateCertificatesCommand(b builder) *cobra.Command {
	var now bool
	define := func(f *flags) {
		s := f.settings
		f.kubernetes()
		f.must(&s.statefulSet, "statefulset", "name of the StatefulSet")
		s.tls.define(f)
		f.BoolVar(&s.tls.rotation.Authority, "authority", false, "also replace the authority; clients have a week to read the new one")
		f.BoolVar(&now, "now", false, "replace the authority, and stop trusting the old one as soon as all servers use the new one: for a key that leaked")
	}
	run := func(ctx context.Context, s *settings, _ []string) error {
		if s.tls.authoritySecret == "" {
			return commandline.Usage("shepherd does not issue the certificates of this release (tls.issuer); replace them at their issuer")
		}
		if now {
			s.tls.rotation = authority.Rotation{Authority: true, Forget: true}
		}
		client, err := s.kube()
		if err != nil {
			return err
		}
		if err := s.keeper(client).Rotate(ctx, s.tls.rotation); err != nil {
			return err
		}
		_, err = fmt.Fprintf(s.process.Out, "secret %s has a new certificate; the servers restart one by one to use it: see shepherd certificates\n", s.tls.secret)
		return err
	}
	return b.command("rotate", "Replace the certificate of the servers, and the authority if wanted", commandline.Arguments(0, 0), define, run)
}
