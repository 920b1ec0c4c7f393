//go:build compose

package alerts

import (
	"context"
	"encoding/json"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
	"github.com/qdrant-shepherd/shepherd/tests/internal/images"
	"github.com/qdrant-shepherd/shepherd/tests/internal/promcheck"
)

// fault is something that goes wrong in a release.
type fault struct {
	// alerts are settings of alerts, as in the chart's metrics.prometheusRule.alerts: thresholds that a test can reach.
	alerts string
	happen func(t *testing.T, r *release)
}

func TestEachAlertFires(t *testing.T) {
	server, monitor := programs(t)
	faults := maps.Clone(serverFaults)
	maps.Copy(faults, shepherdFaults)
	maps.Copy(faults, objectiveFaults)
	faults["a-faulty-standby"] = fault{happen: faultyStandby}
	faults["a-replaced-primary"] = fault{happen: replacedPrimary}
	faults["a-primary-without-the-other-region"] = fault{happen: primaryWithoutOtherRegion}
	p := startPrometheus(t, monitor)

	var mu sync.Mutex
	fired, happened := map[string]bool{}, 0
	t.Run("faults", func(t *testing.T) {
		for name, f := range faults {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				r := newRelease(t, p, name, f.alerts, server)
				f.happen(t, r)
				mu.Lock()
				defer mu.Unlock()
				happened++
				for _, alert := range r.fired {
					fired[alert] = true
				}
			})
		}
	})
	if happened < len(faults) {
		return // some failed, or -run has chosen some
	}
	assert.ElementsMatch(t, ownAlerts(t), slices.Collect(maps.Keys(fired)), "each alert on the metrics of Qdrant and shepherd has a fault")
}

// ownAlerts returns the names of the alerts on metrics of Qdrant and shepherd.
func ownAlerts(t *testing.T) []string {
	t.Helper()
	var names []string
	for _, file := range []string{"qdrant.yaml", "shepherd.yaml", "proxy.yaml", "slo.yaml", "standby.yaml"} {
		alerts, err := promcheck.Alerts(filepath.Join(chart.Dir(), "alerts", file))
		require.NoError(t, err)
		for _, alert := range alerts {
			names = append(names, alert.Alert)
		}
	}
	return names
}

// programs copies the server and Prometheus out of their images.
func programs(t *testing.T) (server, monitor string) {
	t.Helper()
	if err := images.EngineAnswers(t.Context()); err != nil {
		t.Skipf("SKIP: %v", err)
	}
	stack, err := os.ReadFile(filepath.Join(chart.Root(), "compose", "compose.monitoring.yaml"))
	require.NoError(t, err)
	var image string
	for line := range strings.Lines(string(stack)) {
		if name, is := strings.CutPrefix(strings.TrimSpace(line), "image: "); is && strings.Contains(name, "prometheus") {
			image = name
		}
	}
	if err := images.Present(t.Context(), images.Qdrant(), image); err != nil {
		t.Skipf("SKIP: %v", err)
	}
	entrypoint, err := output(t.Context(), "docker", "image", "inspect", "--format", "{{json .Config.Entrypoint}}", image)
	require.NoError(t, err)
	var program []string
	require.NoError(t, json.Unmarshal([]byte(entrypoint), &program))
	return copyOut(t, images.Qdrant(), "/qdrant/qdrant"), copyOut(t, image, program[0])
}

func copyOut(t *testing.T, image, path string) string {
	t.Helper()
	container, err := output(t.Context(), "docker", "create", image)
	require.NoError(t, err)
	defer func() { _, _ = output(context.WithoutCancel(t.Context()), "docker", "rm", container) }()
	to := filepath.Join(t.TempDir(), filepath.Base(path))
	_, err = output(t.Context(), "docker", "cp", container+":"+path, to)
	require.NoError(t, err)
	return to
}

func output(ctx context.Context, name string, arguments ...string) (string, error) {
	text, err := exec.CommandContext(ctx, name, arguments...).Output()
	return strings.TrimSpace(string(text)), err
}
