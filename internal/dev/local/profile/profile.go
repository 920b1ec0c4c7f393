// Package profile runs Qdrant servers on the loopback interface with the configuration that the chart renders, so that
// tests and the benchmark see the collections that users get.
package profile

import (
	"bytes"
	"context"
	"fmt"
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

// Render returns the server's configuration file for profiles of the clone, such as "prod" and "low-latency". Later
// profiles win. helm is the path or the name of the program.
func Render(ctx context.Context, helm string, profiles ...string) (string, error) {
	root, err := repository.Root()
	if err != nil {
		return "", err
	}
	command := exec.CommandContext(ctx, helm, "template", "q", filepath.Join(root, "charts", "qdrant"),
		"--show-only", "templates/configmap.yaml", "--kubeconfig", os.DevNull, "--set", "shepherd.image.repository=unused")
	for _, name := range profiles {
		command.Args = append(command.Args, "--values", filepath.Join(root, "values", "values-"+name+".yaml"))
	}
	var complaint bytes.Buffer
	command.Stderr = &complaint
	rendered, err := command.Output()
	if err != nil {
		return "", fmt.Errorf("rendering the profiles %v with %s (`make tools` builds Helm): %w: %s", profiles, helm, err, &complaint)
	}
	var configMap struct{ Data map[string]string }
	if err := yaml.Unmarshal(rendered, &configMap); err != nil {
		return "", fmt.Errorf("reading the ConfigMap of the profiles %v: %w", profiles, err)
	}
	if configMap.Data[configFile] == "" {
		return "", fmt.Errorf("reading the ConfigMap of the profiles %v: it has no %s", profiles, configFile)
	}
	return configMap.Data[configFile], nil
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
