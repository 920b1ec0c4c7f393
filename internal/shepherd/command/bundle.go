package command

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/bundle"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/connect"
)

type bundleOptions struct{ kubectlFlags }

func (o *bundleOptions) addFlags(f *flags) {
	all := o.flagSet()
	for _, name := range []string{"kubeconfig", "context", "namespace", "release"} {
		f.AddFlag(all.Lookup(name))
	}
}

func (o *bundleOptions) run(ctx context.Context, s *session, args []string) error {
	release, err := cmp.Or(s.kubectl, &o.kubectlFlags).connect(ctx)
	if err != nil {
		return err
	}
	if release.Name == "" {
		return fmt.Errorf("namespace %s has no StatefulSet of the chart: check --namespace, or name the release with --release", release.Namespace)
	}
	name := cmp.Or(strings.Join(args, ""), release.Name+"-bundle-"+time.Now().UTC().Format("20060102-150405")+".zip")
	source := bundle.Source{Release: release, Ask: func(ctx context.Context, daemon string, args ...string) (string, error) {
		var out, log strings.Builder
		code, err := release.Exec(ctx, daemon, args, commandline.Streams{Out: &out, Err: &log})
		if err != nil {
			return "", err
		}
		if code != 0 {
			return "", errors.New(strings.TrimSpace(log.String()))
		}
		return out.String(), nil
	}}
	var missing []string
	err = writeNew(name, s.Out, func(to io.Writer) (err error) {
		missing, err = source.Write(ctx, to)
		return err
	})
	if err == nil {
		_, _ = fmt.Fprintln(s.Err, strings.Join(append(missing, "Wrote "+name+". It has names, addresses and point ids: read it before you share it."), "\n"))
	}
	return err
}

type telemetryOptions struct{ clusterFlags }

func (o *telemetryOptions) run(ctx context.Context, s *session, _ []string) error {
	cluster, err := o.connect(s)
	if err != nil {
		return err
	}
	client, err := o.kube(s)
	if err != nil {
		return err
	}
	pods, err := client.Pods(ctx)
	if err != nil {
		return err
	}
	// One answer at a time, because this shares the memory of tend.
	_, _ = io.WriteString(s.Out, "{")
	for i, pod := range pods {
		asking, cancel := context.WithTimeout(ctx, 2*connect.ObserveTimeout)
		answer, err := cluster.Client(pod.Name).Telemetry(asking, 3)
		if cancel(); err != nil {
			answer, _ = json.Marshal(map[string]string{"error": err.Error()}) // it has only texts
		}
		_ = s.printf("%s\n%q: ", strings.Repeat(",", min(i, 1)), pod.Name)
		_, _ = s.Out.Write(answer)
	}
	return s.printf("\n}\n")
}
