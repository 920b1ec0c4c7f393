//go:build controlplane

package controlplane

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// helmCommand runs a Helm of bin/ on the release q. These tests do without terratest, which would add the AWS SDK to
// what they compile.
type helmCommand struct{ program, kubeconfig, namespace string }

func newHelmCommand(t *testing.T, name, namespace string) helmCommand {
	t.Helper()
	program, err := exec.LookPath(filepath.Join(chart.Root(), "bin", name))
	if err != nil {
		t.Skipf("SKIP: %s is not in bin/; run: make tools", name)
	}
	return helmCommand{program: program, kubeconfig: suite.plane.Kubeconfig, namespace: namespace}
}

// try returns what the command prints. Its error has Helm's message.
func (h helmCommand) try(t *testing.T, args ...string) (string, error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), timeouts.Helm)
	defer cancel()
	command := exec.CommandContext(ctx, h.program, slices.Concat(args, []string{"--kubeconfig", h.kubeconfig, "--namespace", h.namespace})...)
	home := t.TempDir()
	command.Env = append(os.Environ(), "HELM_CACHE_HOME="+home, "HELM_CONFIG_HOME="+home, "HELM_DATA_HOME="+home)
	var complaint strings.Builder
	command.Stderr = &complaint
	output, err := command.Output()
	if err != nil {
		return "", fmt.Errorf("%s %s: %w: %s", filepath.Base(h.program), args[0], err, &complaint)
	}
	return string(output), nil
}

func (h helmCommand) run(t *testing.T, verb string, args ...string) {
	t.Helper()
	_, err := h.try(t, slices.Concat([]string{verb, "q", "--timeout", timeouts.Helm.String()}, args)...)
	require.NoError(t, err)
}

// productionChart returns the arguments for the chart with the values of the setup production, and more.
func productionChart(t *testing.T, more ...string) []string {
	t.Helper()
	return chartWith(t, []string{"values-prod.yaml"}, more...)
}

// chartWith returns the arguments for the chart with some profiles, then localValues, then more documents.
func chartWith(t *testing.T, profiles []string, more ...string) []string {
	t.Helper()
	args := []string{chart.Dir()}
	for _, file := range chart.Paths(profiles...) {
		args = append(args, "--values", file)
	}
	for _, document := range append([]string{localValues}, more...) {
		file := filepath.Join(t.TempDir(), "values.yaml")
		require.NoError(t, os.WriteFile(file, []byte(document), 0o600))
		args = append(args, "--values", file)
	}
	return args
}
