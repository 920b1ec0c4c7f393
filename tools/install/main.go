// Command install is `make install`: it takes a clone to a tested release in the cluster of one context. It runs in the
// root of the repository, and needs helm on the PATH. docs/reference/install.md describes its variables.
package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"golang.org/x/term"
	_ "k8s.io/client-go/plugin/pkg/client/auth" // Kubeconfigs with an auth-provider, such as OIDC, need it.

	"github.com/qdrant-shepherd/shepherd/client/commandline"
)

// options are the variables of `make install`.
type options struct {
	registry, namespace, release, context string
	files, platforms                      []string
	timeout                               time.Duration
	yes, ignorePreflight                  bool
}

func readOptions(env func(string) string, terminal bool) (options, error) {
	o := options{
		registry:        strings.TrimSuffix(strings.TrimPrefix(env("OCI_REGISTRY"), "oci://"), "/"),
		namespace:       env("NAMESPACE"),
		release:         cmp.Or(env("RELEASE_NAME"), "q"),
		context:         env("CONTEXT"),
		files:           strings.Fields(env("VALUES")),
		platforms:       strings.Fields(strings.ReplaceAll(env("PLATFORMS"), ",", " ")),
		yes:             env("YES") == "1",
		ignorePreflight: env("IGNORE_PREFLIGHT") == "1",
	}
	if o.registry == "" || o.namespace == "" {
		return o, errors.New("name a registry and a namespace: make install OCI_REGISTRY=registry.example.org/team NAMESPACE=qdrant")
	}
	if !o.yes && !terminal {
		return o, errors.New("there is no terminal to ask in; set YES=1 to install without a question")
	}
	var err error
	o.timeout, err = time.ParseDuration(cmp.Or(env("ROLLOUT_TIMEOUT"), "2h"))
	if err != nil {
		return o, fmt.Errorf("reading ROLLOUT_TIMEOUT: %w", err)
	}
	return o, nil
}

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "make install:", err)
		os.Exit(1)
	}
}

func run() error {
	o, err := readOptions(os.Getenv, term.IsTerminal(int(os.Stdin.Fd())))
	if err != nil {
		return err
	}
	cluster, err := connect(o.context)
	if err != nil {
		return err
	}
	o.context = cluster.name
	directory, err := os.MkdirTemp("", "qdrant-install-")
	if err != nil {
		return fmt.Errorf("creating a directory for the chart and the values: %w", err)
	}
	defer func() { _ = os.RemoveAll(directory) }()
	ctx, stop := commandline.UntilSignal(context.Background())
	defer stop()
	return installer{options: o, cluster: cluster, directory: directory, confirm: confirmed}.run(ctx)
}
