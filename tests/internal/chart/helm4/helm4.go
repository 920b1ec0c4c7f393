// Package helm4 renders the chart with Helm 4. It is apart from package chart, because Helm 4 imports all of client-go,
// which `make test` does not compile.
package helm4

import (
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"helm.sh/helm/v4/pkg/chart/common"
	"helm.sh/helm/v4/pkg/chart/common/util"
	chart4 "helm.sh/helm/v4/pkg/chart/v2"
	loader4 "helm.sh/helm/v4/pkg/chart/v2/loader"
	util4 "helm.sh/helm/v4/pkg/chart/v2/util"
	engine4 "helm.sh/helm/v4/pkg/engine"

	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
)

var load = sync.OnceValues(func() (*chart4.Chart, error) { return loader4.LoadDir(chart.Dir()) })

// Files is chart.Files with Helm 4.
func Files(t testing.TB, values string, options ...chart.Option) (map[string]string, error) {
	t.Helper()
	r := chart.NewInput(t, values, options)
	loaded, err := load()
	require.NoError(t, err, "loading the chart with Helm 4")

	version, err := common.ParseKubeVersion(r.KubeVersion)
	require.NoError(t, err, "reading the Kubernetes version")
	if !util4.IsCompatibleRange(loaded.Metadata.KubeVersion, version.String()) {
		return nil, chart.Incompatible(loaded.Metadata.KubeVersion, version)
	}
	capabilities := common.DefaultCapabilities.Copy()
	capabilities.KubeVersion = *version

	release := common.ReleaseOptions{Name: r.Release, Namespace: r.Namespace, Revision: 1, IsInstall: !r.Upgrade, IsUpgrade: r.Upgrade}
	if r.Upgrade {
		release.Revision = 2
	}
	given, err := chart.Validated(t, r, func(skipSchema bool) (common.Values, error) {
		return util.ToRenderValuesWithSchemaValidation(loaded, r.Values, release, capabilities, skipSchema)
	})
	if err != nil {
		return nil, err
	}
	renderer := engine4.Engine{}
	if r.Cluster != nil {
		renderer = engine4.New(r.Cluster)
	}
	files, err := renderer.RenderWithContext(t.Context(), loaded, given)
	if err != nil {
		return nil, err
	}
	return chart.ByPathInChart(loaded.Name(), files), nil
}

// RefusedAlike holds Helm 4's verdict on values that Helm 3 refuses to Helm 3's message. A schema's violations come
// in any order.
func RefusedAlike(t testing.TB, refused error, values string, options []chart.Option) {
	t.Helper()
	_, err := Files(t, values, options...)
	if assert.Error(t, err, "Helm 4 accepts what Helm 3 refuses, values:\n%s", values) {
		assert.ElementsMatch(t, strings.Split(refused.Error(), "\n"), strings.Split(err.Error(), "\n"), "Helm 4's message with values:\n%s", values)
	}
}
