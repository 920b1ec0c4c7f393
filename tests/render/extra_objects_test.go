package render

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
)

const neededByPods = `
shepherd: {image: {repository: example.org/shepherd}}
priorityClassName: databases
runtimeClassName: q-sandbox
imagePullSecrets: [{name: registry}]
global: {imagePullSecrets: [mirror]}
podAnnotations: {k8s.v1.cni.cncf.io/networks: "storage@eth1"}
extraObjects:
  - {apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: databases}, value: 1000000}
  - {apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: unused}, value: 1}
  - {apiVersion: k8s.cni.cncf.io/v1, kind: NetworkAttachmentDefinition, metadata: {name: storage}}
  - {apiVersion: external-secrets.io/v1, kind: ExternalSecret, metadata: {name: pull}, spec: {target: {name: registry}, secretStoreRef: {name: vault}}}
  - {apiVersion: external-secrets.io/v1, kind: SecretStore, metadata: {name: vault}, spec: {auth: {name: token}}}
  - {apiVersion: external-secrets.io/v1, kind: PushSecret, metadata: {name: push}, spec: {selector: {name: registry}}}
  - {apiVersion: batch/v1, kind: Job, metadata: {name: job}, spec: {imagePullSecrets: [{name: registry}]}}
  - {apiVersion: v1, kind: Secret, metadata: {name: mirror, namespace: other}}
  - apiVersion: v1
    kind: List
    items:
      - {apiVersion: v1, kind: Secret, metadata: {name: token}}
      - {apiVersion: v1, kind: Secret, metadata: {name: unused}}
      - {apiVersion: v1, kind: Secret, metadata: {name: mirror}}
      - {apiVersion: node.k8s.io/v1, kind: RuntimeClass, metadata: {name: "{{ .Release.Name }}-sandbox"}, handler: runsc}
`

// objectsOf returns the metadata of the documents of a template by their kind and name.
func objectsOf(t *testing.T, text string) map[string]metav1.PartialObjectMetadata {
	t.Helper()
	objects := map[string]metav1.PartialObjectMetadata{}
	for document := range strings.SplitSeq(text, "\n---") {
		var object metav1.PartialObjectMetadata
		require.NoError(t, yaml.Unmarshal([]byte(document), &object))
		if object.Kind != "" {
			objects[object.Kind+"/"+object.Name] = object
		}
	}
	return objects
}

func TestWhatTheHooksNeedComesBeforeThem(t *testing.T) {
	t.Parallel()
	const (
		classes = "PriorityClass/databases RuntimeClass/q-sandbox "
		others  = "NetworkAttachmentDefinition/storage ExternalSecret/pull SecretStore/vault Secret/token Secret/mirror"
		asText  = `
shepherd: {image: {repository: example.org/shepherd}}
runtimeClassName: b
extraObjects:
  - |
    # classes
    ---
    {apiVersion: node.k8s.io/v1, kind: RuntimeClass, metadata: {name: a}, handler: a}
    --- # the second
    {apiVersion: node.k8s.io/v1, kind: RuntimeClass, metadata: {name: b}, handler: b}
`
	)
	production := chart.Scenario("values-prod.yaml")
	type options = []chart.Option
	type release struct {
		values  string
		options options
		want    string
	}
	each(t, map[string]release{
		"for the keys":                {withKeys + neededByPods, options{chart.LiveExtras(t)}, classes + others},
		"for an upgrade":              {neededByPods, options{chart.LiveExtras(t), production, chart.Upgrade()}, classes + others},
		"also from text":              {withKeys + asText, options{chart.LiveExtras(t)}, "RuntimeClass/b"},
		"but no object that exists":   {withKeys + neededByPods, options{chart.LiveExtras(t, "databases", "q-sandbox")}, others},
		"nor one that may exist":      {withKeys + neededByPods, nil, ""},
		"nor one where no Job is run": {neededByPods, options{chart.LiveExtras(t), production}, ""},
	}, func(t *testing.T, c release) {
		files, err := chart.Files(t, c.values, c.options...)
		require.NoError(t, err)
		var found []string
		for id, object := range objectsOf(t, files["templates/extra-objects-for-hooks.yaml"]) {
			found = append(found, id)
			assert.Equal(t, map[string]string{
				"helm.sh/hook": "pre-install,pre-upgrade", "helm.sh/hook-weight": "-20", "helm.sh/hook-delete-policy": "before-hook-creation,hook-succeeded",
				"meta.helm.sh/release-name": chart.Release, "meta.helm.sh/release-namespace": chart.Namespace,
			}, object.Annotations)
		}
		assert.ElementsMatch(t, strings.Fields(c.want), found)
		assert.NotContains(t, files["templates/extra-objects.yaml"], "helm.sh/hook", "the objects stay part of the release")
	})
}

func TestTheKeysFollowAHookThatTheyNeed(t *testing.T) {
	t.Parallel()
	for weight, want := range map[string]string{"": "1", `, helm.sh/hook-weight: "7"`: "8", `, helm.sh/hook-weight: "-30"`: "-5"} {
		files, err := chart.Files(t, withKeys+`
shepherd: {image: {repository: example.org/shepherd}}
priorityClassName: databases
extraObjects:
  - {apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: databases, annotations: {helm.sh/hook: pre-install`+weight+`}}}
  - {apiVersion: v1, kind: Secret, metadata: {name: other, annotations: {helm.sh/hook: pre-install, helm.sh/hook-weight: "50"}}}
`, chart.LiveExtras(t))
		require.NoError(t, err)
		assert.Equal(t, want, objectsOf(t, files["templates/keys/job.yaml"])["Job/q-qdrant-keys"].Annotations["helm.sh/hook-weight"])
		assert.Empty(t, objectsOf(t, files["templates/extra-objects-for-hooks.yaml"]))
	}
}
