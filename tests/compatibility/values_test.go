package compatibility

import (
	"bytes"
	"encoding/json"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"helm.sh/helm/v3/pkg/chartutil"
	"helm.sh/helm/v3/pkg/engine"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/qdrant-shepherd/shepherd/internal/helmvalues"
	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
)

const shepherdImage = "shepherd: {image: {repository: shepherd}}"

var overlaysOfProduction = []string{
	"values-applications.yaml", "values-hardened.yaml", "values-kind.yaml", "values-large.yaml", "values-low-latency.yaml", "values-standby.yaml",
	"values-aks.yaml", "values-eks-auto.yaml", "values-gke.yaml",
}

// TestValuesFiles renders each profile of each release: as an installation does, and as `helm upgrade --reuse-values`, which replaces
// the chart's defaults with the values of the stored release.
func TestValuesFiles(t *testing.T) {
	t.Parallel()
	eachRelease(t, func(t *testing.T, record string) {
		// A stored default cannot be told from a choice.
		earlierDefault := "auth: {enforceInternal: false}"
		if strings.Contains(string(read(t, record, "defaults.yaml")), "enforceInternal: null") {
			earlierDefault = "{}"
		}
		for _, file := range glob(t, record, "values", "*") {
			profile, below := string(read(t, file)), shepherdImage
			if slices.Contains(overlaysOfProduction, filepath.Base(file)) {
				production := chart.Values(t, string(read(t, record, "values/values-prod.yaml")))
				merged, err := yaml.Marshal(helmvalues.Merge(production, chart.Values(t, shepherdImage)))
				require.NoError(t, err)
				below = string(merged)
			}
			stored, err := yaml.Marshal(helmvalues.Merge(chart.Values(t, earlierDefault), chart.Values(t, below)))
			require.NoError(t, err)
			fresh := chart.Render(t, profile, chart.Below(string(stored)))

			files := renderReused(t, record, file, below, profile)
			var reused appsv1.StatefulSet
			require.NoError(t, yaml.UnmarshalStrict([]byte(files["qdrant/templates/server/statefulset.yaml"]), &reused))
			want := fresh.StatefulSet(t, chart.Fullname).Spec
			assert.Equal(t, want.Template.ObjectMeta, reused.Spec.Template.ObjectMeta, "%s: the checksum of the settings", file)
			assert.Equal(t, want.Template.Spec.SecurityContext, reused.Spec.Template.Spec.SecurityContext, "%s: nulls stay", file)
			assert.Equal(t, want.VolumeClaimTemplates, reused.Spec.VolumeClaimTemplates, file)
		}
	})
}

// renderReused renders values files over the defaults of a release, as `helm upgrade --reuse-values` does.
func renderReused(t *testing.T, record, name string, layers ...string) map[string]string {
	t.Helper()
	stored := *chart.Loaded(t)
	stored.Values = chart.Values(t, string(read(t, record, "defaults.yaml")))
	config := map[string]any{}
	for _, layer := range layers {
		config = helmvalues.Merge(config, chart.Values(t, layer))
	}
	options := chartutil.ReleaseOptions{Name: chart.Release, Namespace: chart.Namespace, IsUpgrade: true}
	values, err := chart.Validated(t, chart.Input{}, func(skipSchema bool) (chartutil.Values, error) {
		return chartutil.ToRenderValuesWithSchemaValidation(&stored, config, options, chartutil.DefaultCapabilities, skipSchema)
	})
	require.NoError(t, err, name)
	files, err := engine.Render(&stored, values)
	require.NoError(t, err, name)
	return files
}

// Two acknowledgements of two replicas would refuse writes in every restart, and spare replicas would reach existing collections.
func TestStoredProductionKeepsItsFactors(t *testing.T) {
	t.Parallel()
	eachRelease(t, func(t *testing.T, record string) {
		production := string(read(t, record, "values/values-prod.yaml"))
		if strings.Contains(production, "replicationFactor: 3") {
			return // it has today's factors
		}
		for own, factor := range map[string]string{"": "2", "collection: {replicationFactor: 1}": "1"} {
			withTodaysDefaults, err := chart.Files(t, own, chart.Below(production), chart.Published())
			require.NoError(t, err)
			for _, files := range []map[string]string{withTodaysDefaults, renderReused(t, record, own, production, shepherdImage, own)} {
				all := chart.Join(files)
				assert.Contains(t, all, " replication_factor: "+factor+"\n")
				assert.NotContains(t, all, " write_consistency_factor: ")
				assert.NotContains(t, all, "SHEPHERD_SPARE_REPLICAS_UP_TO")
			}
		}
	})
}

func TestEarlierSpellings(t *testing.T) {
	t.Parallel()
	base := chart.Below("{shepherd: {enabled: true, image: {repository: r}}, autoscaling: {enabled: true}, strictMode: {enabled: true}, tls: {existingSecret: s}}")
	for _, c := range []struct{ old, same, conflicting string }{
		{"pdb: {enabled: false}", "podDisruptionBudget: {enabled: false}", "podDisruptionBudget: {enabled: true}"},
		{"pdb: {maxUnavailable: 0}", "podDisruptionBudget: {maxUnavailable: 0}", "podDisruptionBudget: {maxUnavailable: 1}"},
		{"tls: {enabled: true}", "tls: {mode: strict}", "tls: {mode: none}"},
		{"hnsw: {onDisk: true}", "hnsw: {memory: cold}", "hnsw: {memory: cached}"},
		{"collection: {payloadOnDisk: false, vectorsOnDisk: true}", "collection: {payloadMemory: cached, vectorsMemory: cold}", "collection: {payloadMemory: cold}"},
		{"strictMode: {maxDiskUsagePercent: 80}", "quotas: {enabled: true, maxDiskUsagePercent: 80}", "quotas: {maxDiskUsagePercent: 90}"},
		{
			"autoscaling: {scaleUp: {pods: 2, stabilizationWindowSeconds: 0}}",
			"autoscaling: {behavior: {scaleUp: {stabilizationWindowSeconds: 0, policies: [{type: Pods, value: 2, periodSeconds: 300}]}}}",
			"autoscaling: {behavior: {scaleUp: {stabilizationWindowSeconds: 9}}}",
		},
		{old: "persistence: {scratch: {size: 1Gi}}"},
		{old: "rollout: {maxWait: 1m30s, permitFor: 0.5m}", same: "rollout: {maxWait: 90s, permitFor: 30s}"},
		{old: "rollout: {permitFor: 30m}", same: "{rollout: {permitFor: 30m}, terminationGracePeriodSeconds: 21600}"},
		{old: "autoscaling: {targetCPUUtilizationPercentage: null}", same: "autoscaling: {targetCPUUtilizationPercentage: null, targetMemoryUtilizationPercentage: 80}"},
		{old: "hnsw:\n  # m: 32\npersistence:\n  data:\ntolerations:\n"},
	} {
		old := chart.Render(t, c.old, base)
		assert.Equal(t, chart.Render(t, c.same, base).All, old.All, c.old)
		if c.conflicting == "" {
			continue
		}
		beside := func(other string) string {
			text, err := json.Marshal(helmvalues.Merge(chart.Values(t, c.old), chart.Values(t, other)))
			require.NoError(t, err)
			return string(text)
		}
		assert.Contains(t, old.Notes, "keep working\n  - "+strings.Split(c.old, ":")[0]+".")
		assert.Equal(t, old.All, chart.Render(t, beside(c.same), base).All, c.old)
		assert.ErrorContains(t, chart.RenderErr(t, beside(c.conflicting), base), "is deprecated, and differs")
	}
	o := chart.Render(t, "{rollout: {apiWait: 500ms, maxWait: 0s}, podAnnotations: {Example.org/a: b}}", base)
	assert.Subset(t, o.Sidecar(t, "shepherd-watch").Env, []corev1.EnvVar{{Name: "SHEPHERD_API_WAIT", Value: "500ms"}, {Name: "SHEPHERD_MAX_WAIT", Value: "0s"}})
}

// Helm promises no order in which it renders templates.
func TestEveryTemplateCompletesTheValues(t *testing.T) {
	t.Parallel()
	for _, file := range chart.Loaded(t).Templates {
		if !strings.HasPrefix(filepath.Base(file.Name), "_") {
			assert.True(t, bytes.HasPrefix(file.Data, []byte(`{{- include "qdrant.values" . -}}`)), file.Name)
		}
	}
}
