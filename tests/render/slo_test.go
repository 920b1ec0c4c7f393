package render

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/declaration"
	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
)

const withObjectives = "slo: {collections: {products: {availability: 99.9, recall: 0.95}, removed: null}}\n"

func TestTheProbeTakesTheWayOfTheClients(t *testing.T) {
	t.Parallel()
	const tls = "\ntls: {mode: strict, issuer: shepherd}"
	for values, want := range map[string]string{
		"":                             "http://q-qdrant",
		"proxy: {enabled: true}":       "http://q-qdrant-proxy",
		"proxy: {enabled: true}" + tls: "https://q-qdrant",
		"proxy: {enabled: true, only: true}" + tls:                                      "http://q-qdrant-proxy",
		"proxy: {enabled: true, only: true, tls: {shareServerCertificate: true}}" + tls: "https://q-qdrant-proxy",
		"proxy: {enabled: true, only: true, tls: {existingSecret: public}}" + tls:       "https://q-qdrant",
	} {
		o := chart.Render(t, withShepherd+withObjectives+values)
		probe := o.Deployment(t, "q-qdrant-slo").Spec
		assert.Contains(t, probe.Template.Spec.Containers[0].Env, corev1.EnvVar{Name: "SHEPHERD_URL", Value: want + ".$(SHEPHERD_NAMESPACE).svc.cluster.local:6333"})
		_, service, _ := strings.Cut(want, "//")
		policy := o.NetworkPolicy(t, service).Spec
		assert.Contains(t, policy.String(), "app: qdrant-slo", values)
		assert.Equal(t, &policy.PodSelector, o.NetworkPolicy(t, "q-qdrant-slo").Spec.Egress[1].To[0].PodSelector, values)
	}
}

func TestTheProbeOnlyReads(t *testing.T) {
	t.Parallel()
	o := chart.Render(t, withShepherd+withObjectives+"auth: {existingSecret: master-key}")
	assert.NotContains(t, o.Deployment(t, "q-qdrant-slo").String(), "master-key")
	parse := func(name string) declaration.File {
		file, err := declaration.Parse([]byte(slices.Collect(maps.Values(o.ConfigMap(t, name).Data))[0]))
		require.NoError(t, err)
		return file
	}
	assert.Equal(t, map[string]string{"products": "read"}, parse("q-qdrant-declarations").Tokens.Valid["slo-probe"].Collections)
	assert.Equal(t, map[string]declaration.Objectives{"products": {Availability: 99.9, Recall: 0.95}}, parse("q-qdrant-slo").Objectives.Valid)
}
