// Package profiles tests what the profiles render. It imports neither command, so that `make test` can afford it.
package profiles

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/pmezard/go-difflib/difflib"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
	"github.com/qdrant-shepherd/shepherd/tests/internal/golden"
)

const testdata = "../testdata"

// TestGolden keeps what each profile and each .in.yaml renders, for people to review. A profile that goes on top of
// another one is kept as its difference from that. Each form of the start script is kept once.
func TestGolden(t *testing.T) {
	t.Parallel()
	var outputs []string
	check := func(name string, render func(*testing.T) string) {
		output := filepath.Join(testdata, name)
		outputs = append(outputs, output)
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			golden.Check(t, output, []byte(render(t)))
		})
	}
	for _, file := range chart.ValuesFiles(t) {
		if slices.Contains(chart.DefaultProfiles, file) {
			continue // another test shows that it equals its parts
		}
		name, layers := strings.TrimSuffix(file, ".yaml"), chart.Layers(file)
		if len(layers) == 1 {
			check(name+".out.yaml", func(t *testing.T) string { return manifests(t, "", chart.Scenario(file)) })
		} else {
			check(name+".out.diff", func(t *testing.T) string { return difference(t, layers[len(layers)-2], file) })
		}
	}
	inputs, err := filepath.Glob(filepath.Join(testdata, "*.in.yaml"))
	require.NoError(t, err)
	for _, input := range inputs {
		values, err := os.ReadFile(input)
		require.NoError(t, err)
		check(strings.Replace(filepath.Base(input), ".in.", ".out.", 1), func(t *testing.T) string { return manifests(t, string(values)) })
	}
	for suffix, values := range map[string]string{"": "", "-without-cluster": `{replicas: 1, cluster: {enabled: false}}`} {
		for _, script := range []string{"start", "start-with-shepherd"} {
			check(script+suffix+".out.yaml", func(t *testing.T) string { return startScript(t, values, script+".sh") })
		}
	}
	golden.NoOrphans(t, filepath.Join(testdata, "*.out.*"), outputs)
}

// manifests returns the notes, and the objects by kind and name, so that moving a template changes nothing.
func manifests(t *testing.T, values string, options ...chart.Option) string {
	t.Helper()
	o := chart.Render(t, values, options...)
	texts := map[string]string{"templates/NOTES.txt": o.Notes}
	for _, object := range o.All {
		texts[object.ID()] += object.Text
	}
	return normal(t, chart.Join(texts))
}

// startScript returns an entry of the ConfigMap. As YAML, it is among the manifests whose scripts `make lint` checks.
func startScript(t *testing.T, values, key string) string {
	t.Helper()
	files, err := chart.Files(t, values)
	require.NoError(t, err)
	for _, entry := range startScriptEntry.FindAllStringSubmatch(chart.Join(files), -1) {
		if entry[1] == key {
			return "data:\n" + entry[0]
		}
	}
	require.FailNow(t, "not rendered", "no ConfigMap has %s", key)
	return ""
}

// lineNumbers would change with each line that the lower profile gains.
var lineNumbers = regexp.MustCompile(`(?m)^@@ .* @@$`)

func difference(t *testing.T, lower, upper string) string {
	t.Helper()
	text, err := difflib.GetUnifiedDiffString(difflib.UnifiedDiff{
		FromFile: lower, A: difflib.SplitLines(manifests(t, "", chart.Scenario(lower))),
		ToFile: upper, B: difflib.SplitLines(manifests(t, "", chart.Scenario(upper))),
		Context: 2,
	})
	require.NoError(t, err)
	return lineNumbers.ReplaceAllString(text, "@@")
}

// normal puts placeholders for the chart's version, for the dashboards, which another test compares with their files, and for
// the start scripts, which have golden files of their own.
func normal(t *testing.T, text string) string {
	t.Helper()
	text = strings.ReplaceAll(text, "helm.sh/chart: qdrant-"+chart.Loaded(t).Metadata.Version, "helm.sh/chart: qdrant-CHART-VERSION")
	text = startScriptEntry.ReplaceAllString(text, "  $1: |\n    THE START SCRIPT\n")
	return dashboardEntry.ReplaceAllString(text, "$1: |\n    THE CONTENT OF dashboards/$1\n")
}

var (
	dashboardEntry   = regexp.MustCompile(`(qdrant-overview\.json): \|\n(?:    .*\n)+`)
	startScriptEntry = regexp.MustCompile(`  (start(?:-with-shepherd)?\.sh): \|\n(?:    .*\n)+`)
)

// TestGoldenConfigurationOfCompose: compose.proxy.yaml uses the proxy's configuration as the chart renders it.
func TestGoldenConfigurationOfCompose(t *testing.T) {
	t.Parallel()
	o := chart.Render(t, `proxy: {enabled: true, limits: {writes: 2000, searches: 1000}}`, chart.Named("qdrant")) // its server has no CPU limit
	golden.Check(t, filepath.Join(chart.Root(), "compose", "proxy", "nginx.conf"), []byte(o.ConfigMap(t, "qdrant-proxy").Data["nginx.conf"]+"\n"))
}
