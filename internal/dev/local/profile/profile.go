// Package profile runs Qdrant servers on the loopback interface with the configuration that the chart renders, so that
// tests and the benchmark see the collections that users get.
package profile

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"

	"go.yaml.in/yaml/v3"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/dev/repository"
)

// APIKey is the key of the servers. The production profile does not start without one.
const APIKey = "profile"

const configFile = "production.yaml"

// Release has the configuration files of a rendered chart.
type Release struct {
	Server string
	// Proxy is empty without the proxy.
	Proxy string
}

// ServerName is the name that the proxy of Render expects in the servers' certificate.
const ServerName = "q-qdrant.default.svc.cluster.local"

// Render renders profiles of the clone, such as "prod" and "low-latency", with an argument of --set. Later profiles win.
// helm is the path or the name of the program.
func Render(ctx context.Context, helm, set string, profiles ...string) (Release, error) {
	root, err := repository.Root()
	if err != nil {
		return Release{}, err
	}
	command := exec.CommandContext(ctx, helm, "template", "q", filepath.Join(root, "charts", "qdrant"),
		"--namespace", "default", "--kubeconfig", os.DevNull, "--set", "shepherd.image.repository=unused", "--set", set)
	for _, name := range profiles {
		command.Args = append(command.Args, "--values", filepath.Join(root, "values", "values-"+name+".yaml"))
	}
	var complaint bytes.Buffer
	command.Stderr = &complaint
	rendered, err := command.Output()
	if err != nil {
		return Release{}, fmt.Errorf("rendering the profiles %v with %s (`make tools` builds Helm): %w: %s", profiles, helm, err, &complaint)
	}
	return readRelease(rendered)
}

func readRelease(rendered []byte) (Release, error) {
	var release Release
	objects := yaml.NewDecoder(bytes.NewReader(rendered))
	for {
		var object struct{ Data map[string]string }
		err := objects.Decode(&object)
		if errors.Is(err, io.EOF) && release.Server != "" {
			return release, nil
		}
		if err != nil {
			return Release{}, fmt.Errorf("looking for %s in the rendered chart: %w", configFile, err)
		}
		release.Server = cmp.Or(release.Server, object.Data[configFile])
		release.Proxy = cmp.Or(release.Proxy, object.Data["nginx.conf"])
	}
}

// Start runs a cluster below a directory. Each server reads config as it does in a pod; "" leaves it its own defaults.
// The variables in options.Env win over config.
func Start(ctx context.Context, directory string, peers int, config string, options qdrantprocess.Options) (*qdrantprocess.Cluster, error) {
	for i := range peers {
		configs := filepath.Join(directory, fmt.Sprintf("q-%d", i), "config")
		if err := os.MkdirAll(configs, 0o755); err != nil {
			return nil, fmt.Errorf("writing the server's configuration: %w", err)
		}
		if err := os.WriteFile(filepath.Join(configs, configFile), []byte(config), 0o600); err != nil {
			return nil, fmt.Errorf("writing the server's configuration: %w", err)
		}
	}
	options.APIKey = APIKey
	// The chart's port for metrics and its directory for the audit log exist once in each pod, but once on this machine.
	local := []string{"RUN_MODE=production", "QDRANT__SERVICE__METRICS_PORT=0", "QDRANT__AUDIT__DIR=audit"}
	options.Env = append(local, options.Env...)
	return qdrantprocess.New(ctx, directory, peers, options)
}
