package render

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
)

func nginxConf(t *testing.T, values string, options ...chart.Option) string {
	t.Helper()
	return chart.Render(t, values, append(options, chart.Below("proxy: {enabled: true}"))...).ConfigMap(t, "q-qdrant-proxy").Data["nginx.conf"]
}

func TestTheLimitsAgainstOverloadFollowTheServersCPU(t *testing.T) {
	t.Parallel()
	for values, want := range map[string][2]int{
		"resources: {limits: {cpu: 4}}":                           {2000, 1000},
		"resources: {requests: {cpu: 100m}, limits: {cpu: 0.25}}": {125, 62},
		"resources: {requests: {cpu: 2}}":                         {1000, 500},
		"resources: {requests: {cpu: 100m}}":                      {250, 125},
		"resources: {requests: {cpu: null}}":                      {250, 125},
		"{resources: {limits: {cpu: 4}}, proxy: {replicas: 1}}":   {2000, 1000},
		"{resources: {limits: {cpu: 4}}, proxy: {replicas: 4}}":   {1000, 500},
		"proxy: {limits: {writes: 1, searches: 7}}":               {1, 7},
	} {
		config := nginxConf(t, values)
		assert.Contains(t, config, fmt.Sprintf("limit_conn key_writes %d;", want[0]), values)
		assert.Contains(t, config, fmt.Sprintf("limit_conn key_searches %d;", want[1]), values)
		assert.NotContains(t, config, fmt.Sprintf("limit_conn all_writes %d;", want[0]), "%s: there is a reserve", values)
	}
}

func TestProductionLeadsClientsToItsProxy(t *testing.T) {
	t.Parallel()
	o := chart.Render(t, "", chart.Scenario("values-prod.yaml"))
	assert.Contains(t, o.ConfigMap(t, "q-qdrant-proxy").Data["nginx.conf"], "limit_conn key_writes 2000;")
	assert.Regexp(t, `in the cluster +q-qdrant-proxy\.`, o.Notes)
	assert.EqualValues(t, "ClientIP", o.Service(t, chart.Fullname).Spec.SessionAffinity)
	assert.NotEqualValues(t, "ClientIP", o.Service(t, "q-qdrant-proxy").Spec.SessionAffinity)
}

func TestProductionsProxyDoesNotEndTLS(t *testing.T) {
	t.Parallel()
	const strict = "tls: {mode: strict, issuer: shepherd}\nloadBalancer: {enabled: true, sourceRanges: [10.0.0.0/8]}\n"
	err := chart.RenderErr(t, strict, chart.Scenario("values-prod.yaml"))
	assert.ErrorContains(t, err, "the proxy would be a way in without it")
	for _, remedy := range []string{"tls: {shareServerCertificate: true}", "tls: {existingSecret: s}", "enabled: false", "tls: {requiredIfStrict: false}"} {
		chart.Render(t, strict+"proxy: {"+remedy+"}", chart.Scenario("values-prod.yaml"))
	}
}

func TestTheProxyTakesRequestsAsLargeAsTheServers(t *testing.T) {
	t.Parallel()
	const inConfig = "config: {service: {max_request_size_mb: 70}}\n"
	for values, want := range map[string]int{
		"":                               32,
		"server: {maxRequestSizeMb: 60}": 60,
		inConfig:                         70,
		inConfig + "extraEnv: [{name: QDRANT__SERVICE__MAX_REQUEST_SIZE_MB, value: 80}]":                                    80,
		inConfig + "extraEnv: [{name: QDRANT__SERVICE__MAX_REQUEST_SIZE_MB, valueFrom: {secretKeyRef: {name: a, key: b}}}]": 70,
	} {
		assert.Contains(t, nginxConf(t, values), fmt.Sprintf("client_max_body_size %dm;", want), values)
	}
}
