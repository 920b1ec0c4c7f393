package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/preflight"
)

// preflightTimeout is enough to list the pods of a large cluster.
const preflightTimeout = 3 * time.Minute

type preflightOptions struct {
	kubectlFlags
	outputFlags
	files []string
}

func (o *preflightOptions) addFlags(f *flags) {
	all := o.flagSet()
	all.Lookup("release").Usage = "name of the Helm release, whose pods do not count as other pods (default: q)"
	for _, name := range []string{"kubeconfig", "context", "namespace", "release"} {
		f.AddFlag(all.Lookup(name))
	}
	f.StringSliceVarP(&o.files, "values", "f", nil, "values files that you mean to install, in Helm's order")
	f.StringVarP(&o.output, "output", "o", "text", "text, json, or values for a file that fits the cluster")
	f.restrict("output", "text", "json", "values")
}

func (o *preflightOptions) run(ctx context.Context, s *session, _ []string) error {
	values, err := preflight.ReadValues(o.files...)
	if err != nil {
		return err
	}
	for _, warning := range preflight.IgnoredParts(o.files...) {
		_, _ = fmt.Fprintln(s.Err, "WARNING:", warning)
	}
	cluster, err := observeForPreflight(ctx, cmp.Or(s.kubectl, &o.kubectlFlags), values)
	if err != nil {
		return err
	}
	report, err := preflight.Check(values, cluster)
	if err != nil {
		return err
	}
	if o.output == "values" {
		return writeFittedValues(s, report)
	}
	if err := o.show(s, report); err != nil {
		return err
	}
	if !report.Passed() {
		return errors.New("the cluster does not meet all needs of these values; --output values writes the values above into a file")
	}
	return nil
}

func observeForPreflight(ctx context.Context, kubectl *kubectlFlags, values preflight.Values) (preflight.Cluster, error) {
	loader := kubectl.loader()
	config, err := loader.ClientConfig()
	if err != nil {
		return preflight.Cluster{}, fmt.Errorf("reading the kubeconfig: %w", err)
	}
	namespace, _, err := loader.Namespace()
	if err != nil {
		return preflight.Cluster{}, fmt.Errorf("reading the kubeconfig: %w", err)
	}
	api, err := kube.ConnectTo(config)
	if err != nil {
		return preflight.Cluster{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, preflightTimeout)
	defer cancel()
	return preflight.Observe(ctx, api, namespace, cmp.Or(kubectl.release, "q"), values)
}

// writeFittedValues repeats the warnings on standard error, because standard output goes into a file.
func writeFittedValues(s *session, report preflight.Report) error {
	file, err := report.ValuesFile()
	if err != nil {
		return err
	}
	if err := s.printf("%s", file); err != nil {
		return err
	}
	for _, warning := range report.Warnings() {
		_, _ = fmt.Fprintln(s.Err, warning)
	}
	if !report.Fits() {
		return errors.New("no values fit this cluster; change it as the warnings say")
	}
	return nil
}
