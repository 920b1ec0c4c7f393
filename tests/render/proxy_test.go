package render

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
)

// TestMetricsOfTheProxy: Given shepherd, the proxy has a sidecar that measures it, and Prometheus can reach that. Without
// shepherd, nothing refers to it.
func TestMetricsOfTheProxy(t *testing.T) {
	t.Parallel()
	const values = "networkPolicy: {enabled: true}\nproxy: {enabled: true, tls: {existingSecret: public}}\nmetrics: {scrapeAnnotations: true, serviceMonitor: {enabled: true}}\n"
	o := chart.Render(t, withShepherd+values)
	template := o.Deployment(t, "q-qdrant-proxy").Spec.Template
	require.Len(t, template.Spec.InitContainers, 1)
	sidecar := template.Spec.InitContainers[0]
	assert.Equal(t, []string{"proxy-metrics"}, sidecar.Args)
	assert.EqualValues(t, 6338, sidecar.Ports[0].ContainerPort)
	assert.Equal(t, "6338", template.Annotations["prometheus.io/port"])
	ports := map[string]int32{}
	for _, port := range o.Service(t, "q-qdrant-proxy").Spec.Ports {
		ports[port.Name] = port.Port
	}
	assert.Equal(t, map[string]int32{"http": 6333, "grpc": 6334, "shepherd": 6338}, ports)
	rules := o.NetworkPolicy(t, "q-qdrant-proxy").Spec.Ingress
	require.Len(t, rules, 2)
	assert.Equal(t, 6338, rules[1].Ports[0].Port.IntValue())
	assert.Contains(t, o.ServiceMonitor(t, "q-shepherd").Spec.Selector.MatchExpressions[0].Values, template.Labels["app"])
	monitor := chart.Render(t, withShepherd+withProxy+"metrics: {podMonitor: {enabled: true}}").PodMonitor(t, chart.Fullname)
	assert.Contains(t, monitor.Spec.Selector.MatchExpressions[0].Values, template.Labels["app"])
	assert.Contains(t, o.ConfigMap(t, "q-qdrant-proxy").Data["nginx.conf"], "access_log syslog:server=127.0.0.1:6339")

	for name, without := range map[string]string{"shepherd": values, "metrics": withShepherd + "proxy: {enabled: true}\nmetrics: {enabled: false}"} {
		o := chart.Render(t, without)
		assert.Empty(t, o.Deployment(t, "q-qdrant-proxy").Spec.Template.Spec.InitContainers, name)
		assert.Len(t, o.Service(t, "q-qdrant-proxy").Spec.Ports, 2, name)
		assert.NotContains(t, o.ConfigMap(t, "q-qdrant-proxy").Data["nginx.conf"], "syslog", name)
	}
}

func TestTheProxyHonoursSessionAffinity(t *testing.T) {
	t.Parallel()
	o := chart.Render(t, `{proxy: {enabled: true}, service: {sessionAffinity: {enabled: true}}}`)
	for _, name := range []string{"q-qdrant-proxy", "q-qdrant-upstream"} {
		assert.EqualValues(t, "ClientIP", o.Service(t, name).Spec.SessionAffinity, name)
	}
}
