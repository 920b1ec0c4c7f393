package command

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/authority"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/certs"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/trust"
)

type certificatesOptions struct {
	releaseFlags
	outputFlags
	trustConfigMap string
}

func (o *certificatesOptions) addFlags(f *flags) {
	f.include(&o.releaseFlags, &o.outputFlags)
	f.must(&o.statefulSet, "statefulset", "name of the StatefulSet")
	f.trustConfigMap(&o.trustConfigMap)
}

func (o *certificatesOptions) run(ctx context.Context, s *session, _ []string) error {
	client, err := o.kube(s)
	if err != nil {
		return err
	}
	claims, err := client.Claims(ctx, o.replicasLimit)
	if err != nil {
		return err
	}
	list := podCertificates{Pods: []podCertificate{}}
	if o.trustConfigMap != "" {
		data, err := client.ConfigMap(ctx, o.trustConfigMap)
		if err != nil {
			return err
		}
		list.Pending = data[trust.EntryPending]
	}
	for _, claim := range claims {
		if len(claim.Certificates.Ports) > 0 {
			list.Pods = append(list.Pods, podCertificate{Name: client.Names().Pod(claim.Ordinal), Report: claim.Certificates})
		}
	}
	return o.show(s, list)
}

type podCertificate struct {
	Name string `json:"name"`
	certs.Report
}

type podCertificates struct {
	Pods []podCertificate `json:"pods"`
	// Pending says why the pods lag behind the issuer.
	Pending string `json:"pending,omitempty"`
}

// Text returns a table, and below it what keeps renewed certificates from being used.
func (l podCertificates) Text() string {
	var text, problems strings.Builder
	if l.Pending != "" {
		fmt.Fprintf(&problems, "Pending: %s\n", strings.Map(visible, l.Pending))
	}
	if len(l.Pods) == 0 {
		return cmp.Or(problems.String(), "The servers have no certificates: tls.mode is none, or they have just started.\n")
	}
	table := newTable(&text, "POD\tPORT\tEXPIRES\tSERIAL\tISSUER\tRENEWED")
	for _, pod := range l.Pods {
		for _, port := range pod.Ports {
			renewed := "-"
			if port.Outdated {
				renewed = "yes, not in use yet"
			}
			_, _ = fmt.Fprintf(table, "%s\t%d\t%s\t%s\t%s\t%s\n", pod.Name, port.Port, port.Expires.Format(time.RFC3339), port.Serial, cmp.Or(strings.Map(visible, port.Issuer), "-"), renewed)
		}
		if i := slices.IndexFunc(pod.Ports, func(port certs.Port) bool { return port.LimitedBy != "" }); i >= 0 {
			fmt.Fprintf(&problems, "%s: the CA %q expires before the certificate; renew the CA, and then the certificate\n", pod.Name, pod.Ports[i].LimitedBy)
		}
		if pod.Problem != "" {
			fmt.Fprintf(&problems, "%s cannot use its new certificate: %s\n", pod.Name, pod.Problem)
		}
	}
	_ = table.Flush()
	return text.String() + problems.String()
}

// caFlags configure shepherd's own CA.
type caFlags struct{ ca authority.Keeper }

func (o *caFlags) addFlags(f *flags) {
	f.StringVar(&o.ca.Authority, "authority-secret", "", "Secret with shepherd's CA; without it, shepherd issues no certificates")
	f.StringVar(&o.ca.Servers, "tls-secret", "", "Secret with the certificate of the servers")
	f.StringSliceVar(&o.ca.Settings.Names, "tls-names", nil, "DNS names of the certificate")
	f.duration(&o.ca.Settings.Lifetime, "tls-lifetime", 90*24*time.Hour, "how long a certificate is valid")
	f.duration(&o.ca.Settings.RenewBefore, "tls-renew-before", 30*24*time.Hour, "how long before it expires a certificate is renewed")
}

// keeper returns what creates and renews the certificates.
func (o *caFlags) keeper(s *session, client *kube.Client) authority.Keeper {
	k := o.ca
	k.Kubernetes, k.Cluster, k.Log = client, client.Names().StatefulSet, s.log
	return k
}

func (f *flags) trustConfigMap(p *string) {
	f.StringVar(p, "trust-configmap", "", "ConfigMap with the CA bundle for clients")
}

func (f *flags) publisher(p *trust.Publisher) {
	f.trustConfigMap(&p.ConfigMap)
	f.StringVar(&p.Source, "issuer-secret", "", "Secret of an external issuer; its changes are copied to --tls-secret in stages")
	f.StringVar(&p.Entries.Chain, "tls-cert-entry", "tls.crt", "key in both Secrets that holds the certificate chain")
	f.StringVar(&p.Entries.Key, "tls-key-entry", "tls.key", "key in both Secrets that holds the private key")
	f.StringVar(&p.Entries.Authorities, "tls-ca-entry", "ca.crt", "key in both Secrets that holds the CA bundle")
	f.BoolVar(&p.Settings.Peers, "tls-peers", false, "peers use TLS between each other")
	f.duration(&p.Settings.ClientDelay, "tls-client-delay", 10*time.Minute, "time that clients have to load a new CA before a server uses it")
}

type generateCertificateOptions struct {
	releaseFlags
	caFlags
}

func (o *generateCertificateOptions) addFlags(f *flags) {
	f.must(&o.namespace, "namespace", "namespace of the Secrets")
	f.must(&o.statefulSet, "statefulset", "name of the StatefulSet, which the certificates contain")
	f.include(&o.caFlags)
	for _, name := range []string{"authority-secret", "tls-secret", "tls-names"} {
		f.Require(name)
	}
}

func (o *generateCertificateOptions) run(ctx context.Context, s *session, _ []string) error {
	client, err := o.kube(s)
	if err != nil {
		return err
	}
	created, err := o.keeper(s, client).Create(ctx)
	if err != nil {
		return err
	}
	said := "secrets %s and %s already exist and were not changed\n"
	if created {
		said = "secrets %s and %s created\n"
	}
	_, err = fmt.Fprintf(s.Out, said, o.ca.Authority, o.ca.Servers)
	return err
}

type rotateCertificatesOptions struct {
	releaseFlags
	caFlags
	rotation authority.Rotation
	now      bool
}

func (o *rotateCertificatesOptions) addFlags(f *flags) {
	f.include(&o.releaseFlags, &o.caFlags)
	f.must(&o.statefulSet, "statefulset", "name of the StatefulSet")
	f.BoolVar(&o.rotation.Authority, "authority", false, "also replace the CA; clients have a week to load the new one")
	f.BoolVar(&o.now, "now", false, "replace the CA, and stop trusting the old one as soon as all servers use the new one; use this if a key has leaked")
}

func (o *rotateCertificatesOptions) run(ctx context.Context, s *session, _ []string) error {
	if o.ca.Authority == "" {
		return commandline.Usage("shepherd does not issue the certificates of this release (tls.issuer); replace them at their issuer")
	}
	if o.now {
		o.rotation = authority.Rotation{Authority: true, Forget: true}
	}
	client, err := o.kube(s)
	if err != nil {
		return err
	}
	if err := o.keeper(s, client).Rotate(ctx, o.rotation); err != nil {
		return err
	}
	_, err = fmt.Fprintf(s.Out, "secret %s has a new certificate; the servers restart one by one to use it: see shepherd certificates\n", o.ca.Servers)
	return err
}
