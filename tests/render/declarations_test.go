package render

import (
	"errors"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"helm.sh/helm/v3/pkg/action"
	"helm.sh/helm/v3/pkg/chart/loader"
	"helm.sh/helm/v3/pkg/chartutil"
	kubefake "helm.sh/helm/v3/pkg/kube/fake"
	"helm.sh/helm/v3/pkg/releaseutil"
	"helm.sh/helm/v3/pkg/storage"
	"helm.sh/helm/v3/pkg/storage/driver"
	"helm.sh/helm/v3/pkg/strvals"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/declaration"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
)

// The chart and shepherd apply the same rules with the same words.
func TestTheNotesWarnOfWhatShepherdRefuses(t *testing.T) {
	t.Parallel()
	each(t, map[string]string{
		"a distance":         "config: {vectors: {size: 2, distance: cosine}}",
		"an unknown key":     "config: {vector: {size: 2, distance: Dot}}",
		"of a named vector":  "config: {vectors: {text: {dim: 2}}}",
		"no map":             "config: {hnsw_config: 16}",
		"no shards":          "config: {shard_number: 0}",
		"no closed log":      "config: {wal_config: {wal_retain_closed: 0}}",
		"a log in bytes":     "config: {wal_config: {wal_capacity_mb: 33554432}}",
		"too many segments":  "config: {optimizers_config: {default_segment_number: 100001}}",
		"pinned vectors":     "config: {vectors: {memory: pinned}}",
		"two methods":        "config: {quantization_config: {scalar: {type: int8}, binary: {}}}",
		"a compression":      "config: {quantization_config: {product: {compression: x5}}}",
		"a misspelled off":   "config: {quantization_config: disabled}",
		"a type of index":    "indexes: {a: string}",
		"a key of any index": "indexes: {a: {type: geo, is_tenant: true}}",
	}, func(t *testing.T, collection string) {
		values := "collections: {c: {" + collection + "}}"
		file, err := declaration.Parse([]byte(values))
		require.NoError(t, err)
		refusal := errors.Join(file.Collections.Invalid["c"], file.Collections.Valid["c"].CheckSettings())
		require.Error(t, refusal)
		assert.Contains(t, chart.Render(t, values).Notes, refusal.Error()+"\n")
	})
}

func TestWarningsOfTheNotesAboutDeclarations(t *testing.T) {
	t.Parallel()
	config := func(fields string) string { return "collections: {c: {config: {" + fields + "}}}\n" }
	each(t, map[string]struct{ values, want string }{
		"more replicas than peers": {config("replication_factor: 5"), "c.config.replication_factor: 5 replicas need as many peers, and the release has 3"},
		"a high consistency":       {config("write_consistency_factor: 4"), "4 replicas cannot acknowledge a write when the replication factor is 3"},
		"an inherited consistency": {config("replication_factor: 1") + "collection: {replicationFactor: 3, writeConsistencyFactor: 2}", "2 replicas cannot"},
		"a derived consistency":    {config("replication_factor: 1"), ""},
		"all replicas":             {config("replication_factor: 3, write_consistency_factor: 3"), "needs all 3 replicas"},
		"no type":                  {config("quantization_config: {scalar: {}}"), "scalar.type: is missing"},
		"a boolean":                {"collections: {no: {}}", "collections.false: YAML may have read"},
		"a number":                 {"collections: {c: {indexes: {007: bool}}}", "collections.c.indexes.7: YAML may have read"},
		"removed entries":          {"collections: {c: null, no: null, d: {config: null, indexes: {a: null}}}", ""},
		"no quantization":          {config("quantization_config: Disabled, vectors: {a: {quantization_config: {scalar: null, binary: {}}}}"), ""},
		"large numbers":            {config("shard_number: 1000000, vectors: {size: 2, distance: Dot}, metadata: {any: [1]}, unknown: null"), ""},
	}, func(t *testing.T, c struct{ values, want string }) {
		notes := chart.Render(t, c.values).Notes
		if c.want == "" {
			assert.NotContains(t, notes, "WARNING")
		}
		assert.Contains(t, notes, c.want)
	})
	assert.NotContains(t, chart.Render(t, "", chart.Scenario("values-applications.yaml")).Notes, "WARNING: check these declarations")
}

// Helm's own upgrade decides which values a release keeps, so this runs it, with its releases in memory.
func TestTheDocumentedCommandsRevoke(t *testing.T) {
	slowtest.Skip(t)
	t.Parallel()
	page, err := os.ReadFile(filepath.Join(chart.Root(), "docs", "applications.md"))
	require.NoError(t, err)
	commands := regexp.MustCompile(`(?m)^helm upgrade .* --reset-then-reuse-values --set (auth\.tokens\S+)$`).FindAllStringSubmatch(string(page), -1)
	require.Len(t, commands, 3)
	set := func(i int) map[string]any {
		values, err := strvals.Parse(commands[i][1])
		require.NoError(t, err)
		return values
	}
	assert.Contains(t, installWithHelm(t, func(u *action.Upgrade) { u.ReuseValues = true })(set(0)).Tokens.Valid, "shop", "--reuse-values keeps it")
	upgrade := installWithHelm(t, func(u *action.Upgrade) { u.ResetThenReuseValues = true })

	withoutShop := chart.Values(t, "auth: {tokens: {support: {collections: {chats: write, products: read}}}}")
	assert.Contains(t, upgrade(withoutShop).Tokens.Valid, "shop", "deleting it from the file does nothing")
	assert.NotContains(t, upgrade(set(0)).Tokens.Valid, "shop")
	assert.Equal(t, map[string]string{"products": "read"}, upgrade(set(1)).Tokens.Valid["support"].Collections)
	assert.Equal(t, 1, upgrade(set(2)).Tokens.Valid["support"].Revision)
	assert.Equal(t, []string{"slo-probe", "support"}, upgrade(set(0)).Tokens.Names(), "the command can be repeated")

	last := upgrade(chart.Values(t, "{auth: {tokens: {support: null}}, slo: {collections: {products: null}}, collections: {chats: {retention: null}}}"))
	assert.True(t, last.Tokens.Empty())
	assert.Nil(t, last.Collections.Valid["chats"].Retention)
}

// installWithHelm installs the example. It returns a function that upgrades with a flag, and returns what tend reads then.
func installWithHelm(t *testing.T, flag func(*action.Upgrade)) func(map[string]any) declaration.File {
	t.Helper()
	loaded, err := loader.LoadDir(chart.Dir())
	require.NoError(t, err)
	version, err := chartutil.ParseKubeVersion(chart.Newest)
	require.NoError(t, err)
	config := &action.Configuration{
		Releases:     storage.Init(driver.NewMemory()),
		KubeClient:   &kubefake.PrintingKubeClient{Out: io.Discard},
		Capabilities: chartutil.DefaultCapabilities.Copy(),
		Log:          func(string, ...any) {},
	}
	config.Capabilities.KubeVersion = *version
	install := action.NewInstall(config)
	install.ReleaseName, install.Namespace = chart.Release, chart.Namespace
	example := chart.Values(t, withShepherd+"auth: {existingSecret: keys}", "values-applications.yaml")
	_, err = install.RunWithContext(t.Context(), loaded, example)
	require.NoError(t, err)
	return func(values map[string]any) declaration.File {
		upgrade := action.NewUpgrade(config)
		upgrade.Namespace = chart.Namespace
		flag(upgrade)
		upgraded, err := upgrade.RunWithContext(t.Context(), chart.Release, loaded, values)
		require.NoError(t, err)
		return declarationsOf(t, upgraded.Manifest)
	}
}

func declarationsOf(t *testing.T, manifest string) declaration.File {
	t.Helper()
	for _, document := range releaseutil.SplitManifests(manifest) {
		var object corev1.ConfigMap
		require.NoError(t, yaml.Unmarshal([]byte(document), &object))
		if object.Name == chart.Fullname+"-declarations" {
			file, err := declaration.Parse([]byte(slices.Collect(maps.Values(object.Data))[0]))
			require.NoError(t, err)
			return file
		}
	}
	require.Fail(t, "the release has no declarations")
	return declaration.File{}
}
