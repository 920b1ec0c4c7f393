package render

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	helm "helm.sh/helm/v3/pkg/chart"
	"helm.sh/helm/v3/pkg/chart/loader"
	"helm.sh/helm/v3/pkg/chartutil"
	"helm.sh/helm/v3/pkg/engine"
	"sigs.k8s.io/yaml"

	"github.com/qdrant-shepherd/shepherd/internal/helmvalues"
	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
	"github.com/qdrant-shepherd/shepherd/tests/internal/manual"
)

func TestTheManualsUmbrellaChartHasEachObjectOnce(t *testing.T) {
	t.Parallel()
	blocks := slices.DeleteFunc(manual.Blocks(t, "reference/install.md"), func(b manual.Block) bool { return b.Heading != "Twice in one umbrella chart" })
	require.Len(t, blocks, 2)
	dependency, err := loader.LoadDir(chart.Dir())
	require.NoError(t, err)
	parent := &helm.Chart{Metadata: &helm.Metadata{APIVersion: "v2", Name: "shop", Version: "1.0.0"}}
	require.NoError(t, yaml.Unmarshal([]byte(strings.ReplaceAll(blocks[0].Text, "VERSION", dependency.Metadata.Version)), parent.Metadata))
	parent.AddDependency(dependency)
	profile := func() map[string]any {
		return chart.Values(t, `
shepherd: {image: {repository: example.org/shepherd}}
backup: {enabled: true, store: {bucket: backups}, encryption: {enabled: false}, verify: {enabled: true, namespace: verifications}}
`, "values-recommended.yaml")
	}
	values := helmvalues.Merge(map[string]any{"products": profile(), "reviews": profile()}, chart.Values(t, blocks[1].Text))
	require.NoError(t, chartutil.ProcessDependenciesWithMerge(parent, values))
	capabilities := chartutil.DefaultCapabilities.Copy()
	capabilities.KubeVersion = chartutil.KubeVersion{Version: "v1.35.0", Major: "1", Minor: "35"}
	given, err := chartutil.ToRenderValues(parent, values, chartutil.ReleaseOptions{Name: "shop", Namespace: chart.Namespace, IsInstall: true}, capabilities)
	require.NoError(t, err)
	files, err := engine.Render(parent, given)
	require.NoError(t, err)

	from := map[string]string{}
	for file, text := range files {
		if !strings.HasSuffix(file, ".yaml") {
			continue
		}
		for id := range objectsOf(t, text) {
			assert.Empty(t, from[id], "%s is also in %s", id, file)
			from[id] = file
		}
	}
	for _, id := range []string{"StatefulSet/shop-products", "StatefulSet/shop-reviews", "StorageClass/qdrant-fast", "StorageClass/qdrant-fast-scratch"} {
		assert.Contains(t, from, id)
	}
	assert.Regexp(t, `storageClassName: "?qdrant-fast-scratch`, files[from["CronJob/shop-reviews-verify"]])
}
