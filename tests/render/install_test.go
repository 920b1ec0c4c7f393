package render

import (
	"encoding/json"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/qdrant-shepherd/shepherd/internal/helmvalues"
	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
	"github.com/qdrant-shepherd/shepherd/tests/internal/chart/helm4"
)

// named returns the object of a type with a name.
func named[T metav1.Object](t *testing.T, o chart.Objects, name string) T {
	t.Helper()
	for _, object := range o.All {
		if typed, is := object.Typed.(T); is && typed.GetName() == name {
			return typed
		}
	}
	var none T
	require.Failf(t, "an object is not rendered", "%T %s", none, name)
	return none
}

func TestEveryProfileRendersFromAClone(t *testing.T) {
	t.Parallel()
	for _, file := range chart.ValuesFiles(t) {
		t.Run(file, func(t *testing.T) {
			t.Parallel()
			clone := chart.Render(t, "", chart.Over(chart.Layers(file)...))
			assert.Subset(t, clone.IDs(), chart.Render(t, "", chart.Scenario(file)).IDs())
		})
	}
}

func TestWithoutAnImageTheFirstHookFails(t *testing.T) {
	t.Parallel()
	o := chart.Render(t, "global: {imageRegistry: mirror.example.org}", chart.Over("values-prod.yaml", "values-hardened.yaml"))
	assert.Equal(t, chart.NoImage, o.Sidecar(t, "shepherd-watch").Image, "a registry of the user would make it a real name")

	job := named[*batchv1.Job](t, o, "q-qdrant-no-image")
	assert.Equal(t, "pre-install,pre-upgrade", job.Annotations["helm.sh/hook"])
	assert.Contains(t, job.Spec.Template.Spec.Containers[0].Command[2], "\nexit 1")
	first, err := strconv.Atoi(job.Annotations["helm.sh/hook-weight"])
	require.NoError(t, err)
	for _, object := range o.All {
		weight, _ := strconv.Atoi(object.Typed.GetAnnotations()["helm.sh/hook-weight"])
		if object.Typed.GetName() != job.Name {
			assert.Greater(t, weight, first, object.ID())
		}
	}
	assert.False(t, chart.Render(t, "", chart.Scenario("values-prod.yaml")).Has("Job", job.Name))
}

func TestTheProfilesOfTheClouds(t *testing.T) {
	t.Parallel()
	const fileSystem = "csi.storage.k8s.io/fstype"
	for file, want := range map[string]struct {
		parameters map[string]string
		internal   string
		grace      int64
	}{
		"values-gke.yaml": {map[string]string{"type": "pd-ssd", fileSystem: "xfs"}, "networking.gke.io/load-balancer-type", 3600},
		"values-aks.yaml": {map[string]string{"skuName": "Premium_LRS", fileSystem: "xfs"}, "service.beta.kubernetes.io/azure-load-balancer-internal", 1680},
		"values-eks-auto.yaml": {
			map[string]string{"type": "gp3", "iops": "3000", "encrypted": "true", fileSystem: "xfs"}, "service.beta.kubernetes.io/aws-load-balancer-scheme", 5400,
		},
	} {
		const twelvePods = "{autoscaling: {maxReplicas: 12}, loadBalancer: {enabled: true, sourceRanges: [10.0.0.0/8]}}"
		o := chart.Render(t, twelvePods, chart.Scenario(file))
		assert.Equal(t, want.parameters, named[*storagev1.StorageClass](t, o, "qdrant-fast").Parameters, file)
		assert.Contains(t, o.Service(t, "q-qdrant-lb").Annotations, want.internal, file)
		assert.GreaterOrEqual(t, *o.StatefulSet(t, chart.Fullname).Spec.Template.Spec.TerminationGracePeriodSeconds, want.grace, file)
	}
}

func TestNullRemovesAnEntryFromEveryMapOfStrings(t *testing.T) {
	t.Parallel()
	want, err := chart.Files(t, "", chart.Below(everything))
	require.NoError(t, err)
	nulls := map[string]any{}
	for _, key := range declared(t) {
		if key.Type == "labels" || key.Type == "annotations" || key.Type == "strings" {
			nulls = helmvalues.Merge(nulls, chart.Values(t, valuesAt(t, key.Path, map[string]any{"removed": nil})))
		}
	}
	require.Contains(t, nulls, "storageClass")
	text, err := json.Marshal(nulls)
	require.NoError(t, err)
	got, err := chart.Files(t, string(text), chart.Below(everything))
	require.NoError(t, err)
	assert.Equal(t, want, got)
	got, err = helm4.Files(t, string(text), chart.Below(everything))
	require.NoError(t, err)
	assert.NotContains(t, chart.Join(got), "removed:")
}

func TestTheProxyOutlivesTheHealthCheckOfALoadBalancer(t *testing.T) {
	t.Parallel()
	for values, want := range map[string]string{
		"":                               "sleep 30;",
		"preStopSeconds: 45":             "sleep 45;",
		"loadBalancer: {enabled: false}": "sleep 10;",
	} {
		proxy := named[*appsv1.Deployment](t, chart.Render(t, values, chart.Scenario("values-hardened.yaml")), "q-qdrant-proxy")
		assert.Contains(t, proxy.Spec.Template.Spec.Containers[0].Lifecycle.PreStop.Exec.Command[2], want, values)
	}
}

func TestTheNotesSayWhenPrometheusIgnoresTheRelease(t *testing.T) {
	t.Parallel()
	notes := func(values string) string { return chart.Render(t, values, chart.Scenario("values-prod.yaml")).Notes }
	assert.Contains(t, notes(""), "in metrics.serviceMonitor.labels and metrics.prometheusRule.labels.")
	assert.Contains(t, notes("metrics: {serviceMonitor: {labels: {release: p}}}"), "in metrics.prometheusRule.labels.")
	assert.NotContains(t, notes("commonLabels: {release: p}"), "kube-prometheus-stack")
	assert.NotContains(t, chart.Render(t, "").Notes, "kube-prometheus-stack")
}

func TestTheMonitorsSurviveTheTrackingLabelOfArgoCD(t *testing.T) {
	t.Parallel()
	const probe = "slo: {collections: {docs: {availability: 99}}}"
	o := chart.Render(t, probe, chart.Scenario("values-standby.yaml"))
	for monitor, want := range map[string][]string{
		chart.Fullname: {"q-qdrant-headless"},
		"q-shepherd":   {"q-qdrant-headless", "q-shepherd", "q-qdrant-proxy", "q-qdrant-slo", "q-qdrant-follow"},
	} {
		selector, err := metav1.LabelSelectorAsSelector(&o.ServiceMonitor(t, monitor).Spec.Selector)
		require.NoError(t, err)
		var selected []string
		for _, object := range o.All {
			tracked := labels.Merge(object.Typed.GetLabels(), labels.Set{"app.kubernetes.io/instance": "an-application"})
			if service, is := object.Typed.(*corev1.Service); is && selector.Matches(tracked) {
				selected = append(selected, service.Name)
			}
		}
		assert.ElementsMatch(t, want, selected, monitor)
	}
}

func TestAnExtraObjectKeepsAnEscapedTemplate(t *testing.T) {
	t.Parallel()
	o := chart.Render(t, `
extraObjects:
  - apiVersion: v1
    kind: ConfigMap
    metadata: {name: more, namespace: "{{ .Release.Namespace }}"}
    data:
      escaped: 'qdrant-{{ "{{ .password }}" }}'
      scoped: "{{ with .Values.image }}{{ .pullPolicy }}{{ end }}"
`)
	want := map[string]string{"escaped": "qdrant-{{ .password }}", "scoped": "IfNotPresent"}
	assert.Equal(t, want, named[*corev1.ConfigMap](t, o, "more").Data)
}

// These are the values of docs/operations/standby.md.
func TestAReleaseWithoutTLSBecomesAPrimary(t *testing.T) {
	t.Parallel()
	running := chart.Live(t, chart.LiveStatefulSet(chart.Fullname, 3), chart.LiveConfigMap("cluster: {enabled: true}"))
	for _, role := range []string{"primary", "standby"} {
		o := chart.Render(t, `
standby: {role: `+role+`, source: "https://qdrant.other-region.example:6333", caConfigMap: other-region-ca}
proxy: {enabled: true, only: true, tls: {existingSecret: qdrant-public}}
`, chart.Scenario("values-prod.yaml"), running, chart.Upgrade())
		assert.Contains(t, named[*corev1.ConfigMap](t, o, "q-qdrant-proxy").Data[role+".conf"], "ssl_certificate ")
	}
}
