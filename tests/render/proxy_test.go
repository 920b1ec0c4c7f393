package render

import (
	"fmt"
	"maps"
	"strings"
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
	require.Len(t, template.Spec.InitContainers, 2)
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
		assert.Len(t, o.Service(t, "q-qdrant-proxy").Spec.Ports, 2, name)
		queued := name != "shepherd"
		assert.Equal(t, queued, len(o.Deployment(t, "q-qdrant-proxy").Spec.Template.Spec.InitContainers) > 0, name)
		for _, directive := range []string{"syslog", "auth_request"} {
			assert.Equal(t, queued, strings.Contains(o.ConfigMap(t, "q-qdrant-proxy").Data["nginx.conf"], directive), "%s without %s", directive, name)
		}
	}
}

func TestTheQueueGetsTheResourcesThatItNeeds(t *testing.T) {
	t.Parallel()
	for values, want := range map[string]string{
		"{}":                             "100m 0 128Mi",
		"resources: {limits: {cpu: 16}}": "100m 0 469Mi",
		"shepherd: {resources: {requests: {cpu: 50m}, limits: {cpu: 50m, memory: 64Mi}}}": "100m 500m 118Mi",
		"shepherd: {resources: {requests: {cpu: 1}, limits: {cpu: 1, memory: 1Gi}}}":      "1 1 1Gi",
	} {
		got := chart.Render(t, values, chart.DefaultInstallation()).Deployment(t, "q-qdrant-proxy").Spec.Template.Spec.InitContainers[0].Resources
		assert.Equal(t, want, fmt.Sprint(got.Requests.Cpu(), got.Limits.Cpu(), got.Limits.Memory()), values)
	}
}

// The checks do not depend on metrics, and see no key.
func TestShepherdChecksRequestsBesideTheProxy(t *testing.T) {
	t.Parallel()
	o := chart.Render(t, "metrics: {enabled: false, serviceMonitor: {enabled: false}, prometheusRule: {enabled: false}, dashboard: {enabled: false}}", chart.DefaultInstallation())
	sidecars := o.Deployment(t, "q-qdrant-proxy").Spec.Template.Spec.InitContainers
	require.Len(t, sidecars, 2)
	sidecars = sidecars[1:]
	assert.Equal(t, []string{"proxy-checks"}, sidecars[0].Args)
	require.Len(t, sidecars[0].VolumeMounts, 1)
	assert.Equal(t, "servers", sidecars[0].VolumeMounts[0].Name)
	env := map[string]string{}
	for _, variable := range sidecars[0].Env {
		env[variable.Name] = variable.Value
	}
	assert.Equal(t, sidecars[0].VolumeMounts[0].MountPath+"/ca.crt", env["SHEPHERD_CA_FILE"])
	config := o.ConfigMap(t, "q-qdrant-proxy").Data["nginx.conf"]
	assert.Contains(t, config, "proxy_ssl_name "+env["SHEPHERD_SERVER_NAME"]+";")
	for _, service := range []string{"SHEPHERD_SERVICE", "SHEPHERD_SNAPSHOTS_SERVICE"} {
		assert.Contains(t, config, "server "+o.Service(t, env[service]).Name+":6333")
	}

	without := chart.Render(t, "proxy: {enabled: true, spreadRequests: true}")
	assert.Empty(t, without.Deployment(t, "q-qdrant-proxy").Spec.Template.Spec.InitContainers)
	assert.NotContains(t, without.ConfigMap(t, "q-qdrant-proxy").Data["nginx.conf"], "upstream checks")
}

func TestTheProxyHonoursSessionAffinity(t *testing.T) {
	t.Parallel()
	o := chart.Render(t, `{proxy: {enabled: true}, service: {sessionAffinity: {enabled: true}}}`)
	for _, name := range []string{"q-qdrant-proxy", "q-qdrant-upstream"} {
		assert.EqualValues(t, "ClientIP", o.Service(t, name).Spec.SessionAffinity, name)
	}
}

func TestSpreadRequestsTieNoClientToAPod(t *testing.T) {
	t.Parallel()
	const entrance = `{ingress: {enabled: true, hosts: [{host: a.example.org}], serviceAnnotations: {a: b}}, networkPolicy: {clients: [{namespaceSelector: {}}]}`
	const warning = "the load balancer has no session affinity"
	for name, c := range map[string]struct {
		values string
		spread bool
	}{
		"the default installation": {spread: true},
		"declined":                 {values: ", proxy: {spreadRequests: false}"},
		"in a mesh":                {values: ", mesh: {provider: linkerd}"},
	} {
		o := chart.Render(t, entrance+c.values+"}", chart.DefaultInstallation())
		for _, service := range []string{"q-qdrant-proxy", "q-qdrant-upstream", "q-qdrant-rest"} {
			assert.Equal(t, c.spread, o.Service(t, service).Spec.SessionAffinity == "", "%s: %s", name, service)
		}
		assert.EqualValues(t, "ClientIP", o.Service(t, "q-qdrant").Spec.SessionAffinity, name)
		assert.Empty(t, o.Service(t, "q-qdrant-lb").Spec.SessionAffinity, name)
		assert.Equal(t, !c.spread, strings.Contains(o.Notes, warning), name)
		assert.Equal(t, c.spread, strings.Contains(o.ConfigMap(t, "q-qdrant-proxy").Data["nginx.conf"], "q-qdrant-snapshots"), name)
	}

	o := chart.Render(t, "", chart.DefaultInstallation())
	want := maps.Clone(o.Service(t, "q-qdrant-upstream").Spec.Selector)
	want["statefulset.kubernetes.io/pod-name"] = "q-qdrant-0"
	assert.Equal(t, want, o.Service(t, "q-qdrant-snapshots").Spec.Selector)
}

// The rows with spread requests and affinity are a release whose reused values are older than proxy.spreadRequests.
func TestTheLoadBalancerHasAffinityOnlyWhereClientsNeedIt(t *testing.T) {
	t.Parallel()
	const values = `
proxy: {spreadRequests: %t}
loadBalancer:
  sessionAffinity: true
  annotations: {service.beta.kubernetes.io/aws-load-balancer-target-group-attributes: %s}`
	const sticky, notSticky = `"stickiness.enabled=true,stickiness.type=source_ip"`, "stickiness.enabled=false"
	for name, c := range map[string]struct {
		spread              bool
		attributes, warning string
	}{
		"spread":                  {spread: true, attributes: notSticky},
		"spread on another cloud": {spread: true, attributes: "null"},
		"spread but sticky":       {spread: true, attributes: sticky, warning: "Set stickiness.enabled=false"},
		"tied":                    {attributes: sticky},
		"tied on another cloud":   {attributes: "null"},
		"tied but not sticky":     {attributes: notSticky, warning: "Set stickiness.enabled=true"},
	} {
		o := chart.Render(t, fmt.Sprintf(values, c.spread, c.attributes), chart.DefaultInstallation())
		assert.Equal(t, c.spread, o.Service(t, "q-qdrant-lb").Spec.SessionAffinity == "", name)
		if c.warning == "" {
			assert.NotContains(t, o.Notes, "stickiness", name)
			continue
		}
		assert.Contains(t, o.Notes, c.warning, name)
	}
}

func TestTheProxiesNeedTwoNodesIfThePeersDo(t *testing.T) {
	t.Parallel()
	for values, constraints := range map[string]int{
		"replicas: 3, podAntiAffinity: hard": 1,
		"replicas: 3, podAntiAffinity: soft": 0,
		"replicas: 1, podAntiAffinity: hard": 0,
	} {
		pod := chart.Render(t, "{proxy: {enabled: true}, "+values+"}").Deployment(t, "q-qdrant-proxy").Spec.Template.Spec
		assert.Len(t, pod.TopologySpreadConstraints, constraints, values)
	}
}
