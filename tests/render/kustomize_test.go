package render

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/kustomize/api/krusty"
	"sigs.k8s.io/kustomize/kyaml/filesys"
	"sigs.k8s.io/yaml"

	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
)

// Kustomize's `namespace` moves the rendered objects, and knows only some of the fields in which a namespace occurs. The pods must find each
// other all the same. What cannot move is in docs/operations/gitops.md.
func TestKustomizeMovesTheReleaseToAnotherNamespace(t *testing.T) {
	t.Parallel()
	const values = "auth: {generate: true}\nguard: {enabled: true}\nmetrics: {serviceMonitor: {enabled: true}, prometheusRule: {enabled: true}}\n"
	files, err := chart.Files(t, withShepherd+values, chart.Into("default"))
	require.NoError(t, err)
	delete(files, "templates/NOTES.txt")

	disk := filesys.MakeFsInMemory()
	require.NoError(t, disk.WriteFile("release.yaml", []byte(chart.Join(files))))
	require.NoError(t, disk.WriteFile("kustomization.yaml", []byte("namespace: vectors\nresources: [release.yaml]\n")))
	moved, err := krusty.MakeKustomizer(krusty.MakeDefaultOptions()).Run(disk, ".")
	require.NoError(t, err)

	var left []string
	for _, resource := range moved.Resources() {
		text, err := resource.AsYAML()
		require.NoError(t, err)
		if regexp.MustCompile(`(: "?|=\\?"|\.)default("|\.|$)|: "?default\.`).Match(text) {
			left = append(left, resource.GetKind()+"/"+resource.GetName())
		}
		if resource.GetKind() != "Deployment" {
			continue
		}
		var object struct {
			Metadata struct{ Namespace string }
			Spec     struct{ Template corev1.PodTemplateSpec }
		}
		require.NoError(t, yaml.Unmarshal(text, &object))
		assert.Equal(t, "vectors", object.Metadata.Namespace)
		assert.Equal(t, "q-qdrant-headless.$(SHEPHERD_NAMESPACE).svc.cluster.local", value(t, object.Spec.Template.Spec.Containers[0], "SHEPHERD_DOMAIN"))
	}
	assert.ElementsMatch(t, []string{
		"PrometheusRule/q-qdrant",
		"ValidatingAdmissionPolicy/default.q-qdrant", "ValidatingAdmissionPolicy/default.q-qdrant.keeper", "ValidatingAdmissionPolicy/default.q-qdrant.revision",
		"ValidatingAdmissionPolicyBinding/default.q-qdrant", "ValidatingAdmissionPolicyBinding/default.q-qdrant.keeper", "ValidatingAdmissionPolicyBinding/default.q-qdrant.revision",
	}, left, "what still names the namespace of the release")
	page, err := os.ReadFile(filepath.Join(chart.Root(), "docs", "operations", "gitops.md"))
	require.NoError(t, err)
	for _, object := range left {
		kind, _, _ := strings.Cut(object, "/")
		assert.Contains(t, string(page), kind)
	}
}
