//go:build controlplane

package controlplane

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
	"helm.sh/helm/v3/pkg/releaseutil"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
	"github.com/qdrant-shepherd/shepherd/tests/internal/randomvalues"
)

// renders is how many random values are tried: few enough for each run of the suite, or RANDOM_VALUES.
func renders(t *testing.T) int {
	t.Helper()
	text, given := os.LookupEnv("RANDOM_VALUES")
	if !given || text == "" {
		if testing.Short() {
			return 50
		}
		return 200
	}
	number, err := strconv.Atoi(text)
	require.NoError(t, err, "RANDOM_VALUES")
	return number
}

// TestTheAPIServerTakesWhatTheSchemaLetsThrough: Given random values that the chart accepts; When they are rendered; Then the API server takes
// every object. A value that it refuses would leave a release half installed.
func TestTheAPIServerTakesWhatTheSchemaLetsThrough(t *testing.T) {
	t.Parallel()
	var accepted atomic.Int64
	total, workers := renders(t), runtime.GOMAXPROCS(0)
	t.Run("seeds", func(t *testing.T) { // ends when its parallel tests do
		for first := range workers {
			t.Run(strconv.Itoa(first), func(t *testing.T) {
				t.Parallel()
				trial := newTrial(t, chart.Loaded(t).Schema)
				for seed := first; seed < total; seed += workers {
					switch problem, err := trial.problem(t, trial.generator.Draw(seed)); {
					case err != nil:
						t.Logf("the chart refuses seed %d: %v", seed, err)
					case problem != nil:
						values, _ := json.Marshal(trial.least(t, trial.generator.Draw(seed)))
						assert.NoError(t, problem, "the API server refuses what the chart makes of seed %d, and of the least part of it:\n%s", seed, values)
					default:
						accepted.Add(1)
					}
				}
			})
		}
	})
	t.Logf("FIGURE %d of %d random values were accepted by the chart", accepted.Load(), total)
	assert.Greater(t, int(accepted.Load()), total/2)
}

// TestAMissingRuleOfTheSchemaIsFound: Given a schema without one of its rules; When random values are rendered; Then the API server refuses
// one of them soon.
func TestAMissingRuleOfTheSchemaIsFound(t *testing.T) {
	slowtest.Skip(t)
	t.Parallel()
	for name, rule := range map[string]struct {
		path    []string
		keyword string
	}{
		"sizes":           {[]string{"persistence", "data", "size"}, "pattern"},
		"names_of_labels": {[]string{"commonLabels"}, "patternProperties"},
		"bounds":          {[]string{"probes", "readiness", "periodSeconds"}, "minimum"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			trial := newTrial(t, without(t, rule.path, rule.keyword))
			for seed := range 2000 {
				if problem, err := trial.problem(t, trial.generator.Draw(seed)); err == nil && problem != nil {
					t.Logf("FIGURE found after %d renders: %v", seed+1, problem)
					return
				}
			}
			t.Errorf("nothing is found without %s of %s", rule.keyword, strings.Join(rule.path, "."))
		})
	}
}

// without returns the schema of the chart without a keyword of one value.
func without(t *testing.T, path []string, keyword string) []byte {
	t.Helper()
	var schema map[string]any
	require.NoError(t, json.Unmarshal(chart.Loaded(t).Schema, &schema))
	at := schema
	for _, name := range path {
		at = at["properties"].(map[string]any)[name].(map[string]any)
	}
	require.Contains(t, at, keyword)
	if keyword == "patternProperties" {
		at[keyword] = map[string]any{"^[a-z /]+$": map[string]any{"type": "string", "pattern": "^a$"}}
	} else {
		delete(at, keyword)
	}
	text, err := json.Marshal(schema)
	require.NoError(t, err)
	return text
}

// trial renders values and asks the API server for the result, which stores nothing.
type trial struct {
	namespace string
	schema    []byte
	generator *randomvalues.Generator
	applier   applier
}

func newTrial(t *testing.T, schema []byte) *trial {
	t.Helper()
	return &trial{namespace: namespace(t), schema: schema, generator: randomvalues.New(t, schema), applier: newApplier(t)}
}

// asYAML escapes the characters that JSON takes as they are, and YAML does not.
func asYAML(text []byte) string {
	return notInYAML.ReplaceAllStringFunc(string(text), func(character string) string { return fmt.Sprintf(`\u%04x`, []rune(character)[0]) })
}

var notInYAML = regexp.MustCompile(`[\x{7f}-\x{9f}\x{fffe}\x{ffff}]`)

// problem returns what the API server refuses, or as err what the chart does.
func (r *trial) problem(t *testing.T, values map[string]any) (problem, err error) {
	t.Helper()
	text, err := json.Marshal(values)
	require.NoError(t, err)
	files, err := chart.Files(t, asYAML(text), chart.Into(r.namespace), chart.Schema(r.schema), chart.Below(randomvalues.Base))
	if err != nil {
		return nil, err
	}
	delete(files, "templates/NOTES.txt")
	var group errgroup.Group
	group.SetLimit(4)
	for _, text := range releaseutil.SplitManifests(chart.Join(files)) {
		object := &unstructured.Unstructured{Object: read(t, text)}
		if len(object.Object) == 0 { // comments
			continue
		}
		group.Go(func() error { return r.ask(t.Context(), object) })
	}
	return group.Wait(), nil
}

// ask has the API server do all but store an object.
func (r *trial) ask(ctx context.Context, object *unstructured.Unstructured) error {
	if known := definitions()[object.GroupVersionKind().Group] == nil; !known { // its definition can't be had
		return nil
	}
	if object.GetKind() == "Pod" {
		// Admission looks for the account and the classes of a pod, which are not here. A template is only validated.
		template := map[string]any{"metadata": map[string]any{"labels": object.Object["metadata"].(map[string]any)["labels"]}, "spec": object.Object["spec"]}
		template["spec"].(map[string]any)["restartPolicy"] = string(corev1.RestartPolicyNever)
		object = &unstructured.Unstructured{Object: map[string]any{
			"apiVersion": "v1", "kind": "PodTemplate", "metadata": map[string]any{"name": object.GetName(), "namespace": object.GetNamespace()}, "template": template,
		}}
	}
	if _, err := r.applier.patch(ctx, object, metav1.DryRunAll); err != nil {
		return fmt.Errorf("%s: %w", id(object), err)
	}
	return nil
}

// least removes values as long as the API server still refuses the rest, so that people see which one it is.
func (r *trial) least(t *testing.T, values map[string]any) map[string]any {
	t.Helper()
	for _, name := range slices.Sorted(maps.Keys(values)) {
		fewer := maps.Clone(values)
		delete(fewer, name)
		if problem, err := r.problem(t, fewer); err == nil && problem != nil {
			values = fewer
			continue
		}
		section, ok := values[name].(map[string]any)
		if !ok {
			continue
		}
		for _, key := range slices.Sorted(maps.Keys(section)) {
			fewer, part := maps.Clone(values), maps.Clone(section)
			delete(part, key)
			fewer[name] = part
			if problem, err := r.problem(t, fewer); err == nil && problem != nil {
				values, section = fewer, part
			}
		}
	}
	return values
}
