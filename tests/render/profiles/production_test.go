package profiles

import (
	"encoding/json"
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
)

// The tuning that the project was asked for, in the words that the server takes.
func TestProductionSettings(t *testing.T) {
	t.Parallel()
	config := chart.Render(t, ``, chart.Scenario("values-prod.yaml")).Config(t)
	want := map[string]any{
		"storage.hnsw_index.m":                        json.Number("64"),
		"storage.hnsw_index.ef_construct":             json.Number("1024"),
		"storage.hnsw_index.max_indexing_threads":     json.Number("8"),
		"storage.hnsw_index.full_scan_threshold_kb":   json.Number("6000"),
		"storage.optimizers.indexing_threshold_kb":    json.Number("9000"),
		"storage.optimizers.max_segment_size_kb":      json.Number("1000000"),
		"storage.collection.shard_number":             json.Number("3"),
		"storage.performance.max_search_threads":      json.Number("8"),
		"storage.optimizers.max_optimization_threads": json.Number("4"),
		"storage.collection.vectors.on_disk":          true,
		"storage.collection.replication_factor":       json.Number("3"),
		"storage.collection.write_consistency_factor": json.Number("2"),
		"storage.collection.strict_mode.enabled":      true,
		"telemetry_disabled":                          true,
		"logger.format":                               "json",
		"audit.enabled":                               true,
	}
	for _, path := range slices.Sorted(maps.Keys(want)) {
		got, _ := chart.At(config, path)
		assert.Equal(t, want[path], got, path)
	}
	server := chart.Render(t, ``, chart.Scenario("values-prod.yaml")).Server(t)
	assert.Equal(t, []string{"1", "16Gi", "4", "16Gi"}, []string{
		server.Resources.Requests.Cpu().String(), server.Resources.Requests.Memory().String(),
		server.Resources.Limits.Cpu().String(), server.Resources.Limits.Memory().String()})
}

func TestProductionVolumes(t *testing.T) {
	t.Parallel()
	o := chart.Render(t, ``, chart.Scenario("values-prod.yaml"))
	claims := o.StatefulSet(t, chart.Fullname).Spec.VolumeClaimTemplates
	data, snapshots := claims[0], claims[1]
	assert.Equal(t, "200Gi", data.Spec.Resources.Requests.Storage().String())
	assert.Equal(t, "100Gi", snapshots.Spec.Resources.Requests.Storage().String())
	class := o.StorageClass(t, "qdrant-fast")
	assert.Equal(t, "gp3", class.Parameters["type"])
	assert.Equal(t, "3000", class.Parameters["iops"])
	assert.Equal(t, "true", class.Parameters["encrypted"])
	for _, name := range []*string{data.Spec.StorageClassName, snapshots.Spec.StorageClassName} {
		assert.Equal(t, &class.Name, name)
	}
}

// kind is production's shape: the same objects, but for what a laptop's cluster lacks.
func TestKindHasProductionsShape(t *testing.T) {
	t.Parallel()
	production := chart.Render(t, ``, chart.Scenario("values-prod.yaml")).IDs()
	kind := chart.Render(t, ``, chart.Scenario("values-kind.yaml")).IDs()
	lacking := []string{"PrometheusRule/q-qdrant", "ServiceMonitor/q-qdrant", "ServiceMonitor/q-shepherd", "StorageClass/qdrant-fast"}
	assert.ElementsMatch(t, production, append(lacking, kind...))
}

func TestProductionSurvivesALossAndScales(t *testing.T) {
	t.Parallel()
	for _, installation := range []chart.Option{chart.Scenario("values-prod.yaml"), chart.DefaultInstallation()} {
		o := chart.Render(t, "", installation)
		autoscaler := o.HorizontalPodAutoscaler(t, chart.Fullname).Spec
		assert.Equal(t, []int32{3, 10}, []int32{*autoscaler.MinReplicas, autoscaler.MaxReplicas})
		assert.Equal(t, 1, o.PodDisruptionBudget(t, chart.Fullname).Spec.MaxUnavailable.IntValue())
		spread := o.StatefulSet(t, chart.Fullname).Spec.Template.Spec.Affinity.PodAntiAffinity
		assert.Equal(t, "kubernetes.io/hostname", spread.RequiredDuringSchedulingIgnoredDuringExecution[0].TopologyKey)
	}
}

func TestTheDefaultInstallationHasTheLightGraph(t *testing.T) {
	t.Parallel()
	o := chart.Render(t, "", chart.DefaultInstallation())
	graph, _ := chart.At(o.Config(t), "storage.hnsw_index")
	assert.Subset(t, graph, map[string]any{"m": json.Number("16"), "ef_construct": json.Number("64")})
	assert.NotContains(t, o.Notes, "hnsw_ef")
}

func TestWhichProfilesKeepTheirVectorsCached(t *testing.T) {
	t.Parallel()
	onDisk := func(values string, profiles chart.Option) any {
		value, _ := chart.At(chart.Render(t, values, profiles).Config(t), "storage.collection.vectors.on_disk")
		return value
	}
	assert.Nil(t, onDisk("", chart.DefaultInstallation()), "the server's default")
	assert.Equal(t, true, onDisk("collection: {vectorsMemory: cold}", chart.DefaultInstallation()))
	assert.Equal(t, true, onDisk("collection: {vectorsOnDisk: true}", chart.DefaultInstallation()), "an earlier spelling")
	for _, profile := range []string{"values-prod.yaml", "values-large.yaml", "values-low-memory.yaml"} {
		assert.Equal(t, true, onDisk("shepherd: {image: {repository: r}}", chart.Over(chart.Layers(profile)...)), profile)
	}
}

func TestTheRecommendedFileEqualsItsThreeProfiles(t *testing.T) {
	t.Parallel()
	for _, top := range []string{"", "values-gke.yaml", "values-aks.yaml", "values-eks-auto.yaml", "values-openshift.yaml", "values-kind.yaml"} {
		render := func(profiles []string) map[string]string {
			if top != "" {
				profiles = append(slices.Clone(profiles), top)
			}
			files, err := chart.Files(t, "", chart.Published(), chart.Over(profiles...))
			require.NoError(t, err, top)
			return files
		}
		assert.Equal(t, render(chart.PartsOfTheDefault), render(chart.DefaultProfiles), top)
	}
}
