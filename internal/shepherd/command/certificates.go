package command

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/certs"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/trust"
)

type certificatesOptions struct {
	releaseFlags
	outputFlags
	trustConfigMap string
}

func (o *certificatesOptions) addFlags(f *flags) {
	o.releaseFlags.addFlags(f)
	f.must(&o.statefulSet, "statefulset", "name of the StatefulSet")
	f.trustConfigMap(&o.trustConfigMap)
	o.outputFlags.addFlags(f)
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
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	_, _ = fmt.Fprintln(table, "POD\tPORT\tEXPIRES\tSERIAL\tISSUER\tRENEWED")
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
