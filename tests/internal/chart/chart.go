// Package chart renders the Qdrant chart with Helm as a library, without a cluster or a helm binary. It decodes the
// result strictly into the Kubernetes types, so a field that the API does not have fails the test, and checks the
// invariants of this package on every render.
package chart

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
	helm "helm.sh/helm/v3/pkg/chart"
	"helm.sh/helm/v3/pkg/chart/loader"
	"helm.sh/helm/v3/pkg/chartutil"
	"helm.sh/helm/v3/pkg/engine"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/yaml"

	"github.com/qdrant-shepherd/shepherd/internal/dev/repository"
	"github.com/qdrant-shepherd/shepherd/internal/helmvalues"
)

const (
	// Release is the name of the release unless an option says otherwise.
	Release = "q"
	// Namespace is the namespace of the release unless an option sets another one.
	Namespace = "qdrant-test"
	// Fullname is the name of the release's objects.
	Fullname = "q-qdrant"
	// Newest is the newest Kubernetes version that the chart supports.
	Newest = "1.37"
	// Oldest is the oldest Kubernetes version that the chart supports.
	Oldest = "1.30"
	// NoImage is the image of shepherd if the values name none.
	NoImage = "set.shepherd.image.repository.invalid/qdrant-shepherd:unset"
)

// KubeVersions are the minor versions of Kubernetes that the chart supports, oldest first.
var KubeVersions = []string{Oldest, "1.31", "1.32", "1.33", "1.34", "1.35", "1.36", Newest}

// published is what the values of a published chart say and those of a clone do not: where shepherd's image is.
const published = `shepherd: {image: {repository: registry.example.org/charts/qdrant-shepherd, digest: "sha256:5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e"}}`

// Option changes how the chart is rendered.
type Option func(*render)

type render struct {
	release, namespace string
	kubeVersion        string
	upgrade            bool
	published          bool
	below              string
	layers             []string
	cluster            *rest.Config
	schema             []byte
}

// Named sets the name of the release.
func Named(name string) Option { return func(r *render) { r.release = name } }

// Into sets the namespace.
func Into(namespace string) Option { return func(r *render) { r.namespace = namespace } }

// KubeVersion sets the version of the cluster, such as "1.30".
func KubeVersion(version string) Option { return func(r *render) { r.kubeVersion = version } }

// Upgrade renders the chart as `helm upgrade` does. The default is `helm install`.
func Upgrade() Option { return func(r *render) { r.upgrade = true } }

// Published renders the chart as it is in a registry, where its values name the image of shepherd.
func Published() Option { return func(r *render) { r.published = true } }

// Below sets values that all other values override.
func Below(text string) Option { return func(r *render) { r.below = text } }

// Over sets files in values/ that the given values override, like several -f flags.
func Over(files ...string) Option {
	return func(r *render) { r.layers = append(r.layers, files...) }
}

// Schema renders the chart with another schema for its values.
func Schema(text []byte) Option { return func(r *render) { r.schema = text } }

// Dir returns the directory of the chart.
func Dir() string { return filepath.Join(Root(), "charts", "qdrant") }

// Root returns the root of the repository.
var Root = sync.OnceValue(func() string {
	root, err := repository.Root()
	if err != nil {
		panic(err)
	}
	return root
})

var load = sync.OnceValues(func() (*helm.Chart, error) {
	// Renders make much garbage and keep none of it: collecting it less often halves their time.
	debug.SetGCPercent(400)
	return loader.LoadDir(Dir())
})

// Loaded returns the chart as Helm reads it. It is shared, so do not change it.
func Loaded(t testing.TB) *helm.Chart {
	t.Helper()
	loaded, err := load()
	require.NoError(t, err, "loading the chart")
	return loaded
}

// Render renders the chart with the given values, decodes it and checks the invariants.
func Render(t testing.TB, values string, options ...Option) Objects {
	t.Helper()
	files, err := Files(t, values, options...)
	require.NoError(t, err, "rendering the chart with values:\n%s", values)
	objects, err := decode(files)
	require.NoError(t, err, "decoding what was rendered with values:\n%s", values)
	// Of nothing, all that a test says is absent would be so.
	require.NotEmpty(t, objects.All, "no object is rendered with values:\n%s", values)
	r := newRender(options)
	objects.namespace = r.namespace
	objects.shepherd = shepherdImage(t, r.values(t, values))
	for _, wrong := range objects.Violations() {
		t.Errorf("%s\nrendered with values:\n%s", wrong, values)
	}
	return objects
}

// CheckRefusal is a further check of RenderErr, which a TestMain may set to helm4.RefusedAlike.
var CheckRefusal = func(testing.TB, error, string, []Option) {}

// RenderErr renders the chart and returns the error. Rendering must fail; without -short, CheckRefusal must pass too.
func RenderErr(t testing.TB, values string, options ...Option) error {
	t.Helper()
	_, err := Files(t, values, options...)
	require.Error(t, err, "the chart accepts values:\n%s", values)
	if !testing.Short() {
		CheckRefusal(t, err, values, options)
	}
	return err
}

// Input is what either version of Helm gets for a render.
type Input struct {
	Release, Namespace, KubeVersion string
	Upgrade                         bool
	Values                          map[string]any
	Cluster                         *rest.Config
	schema                          []byte
}

// NewInput applies the options to the values.
func NewInput(t testing.TB, values string, options []Option) Input {
	t.Helper()
	r := newRender(options)
	return Input{
		Release: r.release, Namespace: r.namespace, KubeVersion: r.kubeVersion, Upgrade: r.upgrade,
		Values: r.values(t, values), Cluster: r.cluster, schema: r.schema,
	}
}

// Files renders the chart like `helm install` or `helm upgrade` and returns the text of each template by its path in
// the chart.
func Files(t testing.TB, values string, options ...Option) (map[string]string, error) {
	t.Helper()
	r := NewInput(t, values, options)
	loaded := Loaded(t)
	if r.schema != nil {
		other := *loaded
		other.Schema, loaded = r.schema, &other
	}

	version, err := chartutil.ParseKubeVersion(r.KubeVersion)
	require.NoError(t, err, "reading the Kubernetes version")
	capabilities := chartutil.DefaultCapabilities.Copy()
	capabilities.KubeVersion = *version
	// Helm itself checks this at the beginning of an installation, outside of what is exported.
	if !chartutil.IsCompatibleRange(loaded.Metadata.KubeVersion, version.String()) {
		return nil, Incompatible(loaded.Metadata.KubeVersion, version)
	}

	release := chartutil.ReleaseOptions{Name: r.Release, Namespace: r.Namespace, Revision: 1, IsInstall: !r.Upgrade, IsUpgrade: r.Upgrade}
	if r.Upgrade {
		release.Revision = 2
	}
	given, err := Validated(t, r, func(skipSchema bool) (chartutil.Values, error) {
		return chartutil.ToRenderValuesWithSchemaValidation(loaded, r.Values, release, capabilities, skipSchema)
	})
	if err != nil {
		return nil, err
	}
	renderer := engine.Engine{}
	if r.Cluster != nil {
		renderer = engine.New(r.Cluster)
	}
	files, err := renderer.Render(loaded, given)
	if err != nil {
		return nil, err
	}
	return ByPathInChart(loaded.Name(), files), nil
}

// Incompatible is what Helm says of a cluster that the chart does not support.
func Incompatible(required string, version fmt.Stringer) error {
	return fmt.Errorf("chart requires kubeVersion: %s which is incompatible with Kubernetes %s", required, version)
}

// ByPathInChart takes the chart's name from the paths of its templates.
func ByPathInChart(name string, files map[string]string) map[string]string {
	short := make(map[string]string, len(files))
	for path, text := range files {
		short[strings.TrimPrefix(path, name+"/")] = text
	}
	return short
}

// Values reads values like the helm command: files of values/ first, then the given text.
func Values(t testing.TB, text string, files ...string) map[string]any {
	t.Helper()
	layers := make([]string, 0, len(files)+1)
	for _, file := range files {
		content, err := os.ReadFile(filepath.Join(Root(), "values", file))
		require.NoError(t, err, "reading values")
		layers = append(layers, string(content))
	}
	layers = append(layers, text)

	merged := map[string]any{}
	for _, layer := range layers {
		values := map[string]any{}
		// Duplicate keys are mistakes of the test; Helm would take the last one in silence.
		require.NoError(t, yaml.UnmarshalStrict([]byte(layer), &values), "reading values:\n%s", layer)
		merged = helmvalues.Merge(merged, values)
	}
	return merged
}

// values are the layers of a render below the given text.
func (r render) values(t testing.TB, text string) map[string]any {
	t.Helper()
	values := helmvalues.Merge(Values(t, r.below), Values(t, text, r.layers...))
	if r.published {
		values = helmvalues.Merge(Values(t, published), values)
	}
	return values
}

// shepherdImage is what the values make of shepherd's image: a digest wins over a tag, and the chart's version stands
// for none.
func shepherdImage(t testing.TB, values map[string]any) string {
	t.Helper()
	repository, _ := At(values, "shepherd.image.repository")
	if repository == nil {
		return NoImage
	}
	registry, _ := At(values, "shepherd.image.registry")
	if shared, _ := At(values, "global.imageRegistry"); shared != nil {
		registry = shared
	}
	if registry != nil {
		// The tests' repositories begin with a registry.
		_, rest, _ := strings.Cut(fmt.Sprint(repository), "/")
		repository = fmt.Sprintf("%v/%s", registry, rest)
	}
	if digest, _ := At(values, "shepherd.image.digest"); digest != nil {
		return fmt.Sprintf("%v@%v", repository, digest)
	}
	if tag, _ := At(values, "shepherd.image.tag"); tag != nil {
		return fmt.Sprintf("%v:%v", repository, tag)
	}
	return fmt.Sprintf("%v:%v", repository, strings.ReplaceAll(Loaded(t).Metadata.Version, "+", "_"))
}

// ValuesFiles returns the names of the files in values/, sorted.
func ValuesFiles(t testing.TB) []string {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(Root(), "values", "*.yaml"))
	require.NoError(t, err)
	require.NotEmpty(t, paths, "values/ has no files")
	names := make([]string, 0, len(paths))
	for _, path := range paths {
		names = append(names, filepath.Base(path))
	}
	slices.Sort(names)
	return names
}

// Scenario returns the option that renders a file of values/ as the comment at its top says: values-kind.yaml
// overrides values-prod.yaml, which alone is for a published chart.
func Scenario(file string) Option {
	switch file {
	case "values-kind.yaml":
		return Over("values-prod.yaml", file)
	case "values-applications.yaml":
		return Over("values-prod.yaml", "values-kind.yaml", file)
	case "values-hardened.yaml", "values-large.yaml", "values-low-latency.yaml", "values-standby.yaml",
		"values-aks.yaml", "values-eks-auto.yaml", "values-gke.yaml":
		return func(r *render) {
			Published()(r)
			Over("values-prod.yaml", file)(r)
		}
	case "values-prod.yaml", "values-recommended.yaml":
		return func(r *render) {
			Published()(r)
			Over(file)(r)
		}
	default:
		return Over(file)
	}
}

// DefaultProfiles are those that `make install` gives a new release.
var DefaultProfiles = []string{"values-recommended.yaml"}

// PartsOfTheDefault are the profiles from which that one is generated.
var PartsOfTheDefault = []string{"values-prod.yaml", "values-hardened.yaml", "values-low-latency.yaml"}

// DefaultInstallation renders the published chart with them.
func DefaultInstallation() Option {
	return func(r *render) {
		Published()(r)
		Over(DefaultProfiles...)(r)
	}
}

// Paths returns the paths of files in values/.
func Paths(files ...string) (paths []string) {
	for _, file := range files {
		paths = append(paths, filepath.Join(Root(), "values", file))
	}
	return paths
}

// Layers returns the files that Scenario uses, lowest first.
func Layers(file string) []string {
	var r render
	Scenario(file)(&r)
	return r.layers
}

func newRender(options []Option) render {
	r := render{release: Release, namespace: Namespace, kubeVersion: Newest}
	for _, option := range options {
		option(&r)
	}
	return r
}

// Join returns the text of all templates in one piece.
func Join(files map[string]string) string {
	var all strings.Builder
	for _, path := range slices.Sorted(maps.Keys(files)) {
		if hasContent(files[path]) {
			fmt.Fprintf(&all, "---\n# %s\n%s\n", path, strings.TrimSpace(files[path]))
		}
	}
	return all.String()
}
