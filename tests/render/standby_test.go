package render

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
)

const asStandby = "proxy: {enabled: true, only: true}\nstandby: {role: standby, source: 'https://primary.invalid'}\n"

func TestAChangeOfTheRole(t *testing.T) {
	t.Parallel()
	follows, leads := chart.Render(t, "", chart.Scenario("values-standby.yaml")), chart.Render(t, "standby: {role: primary}", chart.Scenario("values-standby.yaml"))
	assert.Equal(t, follows.StatefulSet(t, "q-qdrant").Spec.Template, leads.StatefulSet(t, "q-qdrant").Spec.Template, "no server restarts")
	alone := chart.Render(t, "standby: {role: null}", chart.Scenario("values-standby.yaml"))
	assert.Equal(t, alone.StatefulSet(t, "q-qdrant").Spec.Template, leads.StatefulSet(t, "q-qdrant").Spec.Template, "nor for the first role")
	assert.NotContains(t, fmt.Sprint(follows.Deployment(t, "q-qdrant-follow").Spec.Template.Spec.Containers[0].Env), "SHEPHERD_SERVER_VERSIONS")

	refusing, passing := follows.Deployment(t, "q-qdrant-proxy").Spec.Template, leads.Deployment(t, "q-qdrant-proxy").Spec.Template
	assert.Equal(t, []string{"await-promotion"}, passing.Spec.InitContainers[0].Args)
	assert.Equal(t, []string{"watch-term"}, passing.Spec.InitContainers[1].Args)
	assert.NotContains(t, leads.ConfigMap(t, "q-qdrant-proxy").Data, refusing.Spec.Volumes[0].ConfigMap.Items[0].Key, "an old pod cannot reload without the fence")
	env := follows.Deployment(t, "q-shepherd").Spec.Template.Spec.Containers[0].Env
	writing, err := labels.Parse(env[slices.IndexFunc(env, func(v corev1.EnvVar) bool { return v.Name == "SHEPHERD_WRITING_PROXIES" })].Value)
	require.NoError(t, err)
	assert.True(t, writing.Matches(labels.Set(passing.Labels)))
	assert.False(t, writing.Matches(labels.Set(refusing.Labels)))
}

func TestTheObjectiveFollowsTheInterval(t *testing.T) {
	t.Parallel()
	for values, want := range map[string]string{"{}": "60s", "{interval: 2m}": "600s", "{rpo: 10s, deletesRpo: 1h}": "10s"} {
		env := chart.Render(t, "standby: "+values, chart.Scenario("values-standby.yaml")).Deployment(t, "q-qdrant-follow").Spec.Template.Spec.Containers[0].Env
		assert.Contains(t, env, corev1.EnvVar{Name: "SHEPHERD_RPO", Value: want}, values)
	}
}

func TestThePrimarysMetricsShowWhetherItAsksTheOtherRegion(t *testing.T) {
	t.Parallel()
	for values, want := range map[string][]string{
		"{role: primary}":               {"shepherd-watch-term", "shepherd-proxy-metrics"},
		"{role: primary, source: null}": {"shepherd-proxy-metrics"},
		"{role: standby}":               nil,
	} {
		var sharing []string
		for _, c := range chart.Render(t, "standby: "+values, chart.Scenario("values-standby.yaml")).Deployment(t, "q-qdrant-proxy").Spec.Template.Spec.InitContainers {
			mounts := slices.ContainsFunc(c.VolumeMounts, func(m corev1.VolumeMount) bool { return m.Name == "tmp" && m.MountPath == "/shared" })
			if mounts && slices.Contains(c.Env, corev1.EnvVar{Name: "SHEPHERD_ASKED_FILE", Value: "/shared/other-region-asked"}) {
				sharing = append(sharing, c.Name)
			}
		}
		assert.Equal(t, want, sharing, values)
	}
}

func TestOnlyAPrimaryWithASourceAsksTheOtherRegion(t *testing.T) {
	t.Parallel()
	for values, asks := range map[string]bool{"{role: primary}": true, "{role: primary, source: null}": false, "{role: standby}": false} {
		o := chart.Render(t, "standby: "+values, chart.Scenario("values-standby.yaml"))
		assert.Equal(t, asks, strings.Contains(fmt.Sprint(o.Deployment(t, "q-qdrant-proxy").Spec.Template.Spec.InitContainers), "watch-term"), values)
		assert.Equal(t, asks, strings.Contains(fmt.Sprint(o.ConfigMap(t, "q-qdrant-proxy").Data), "stepped-down"), values)
		assert.Len(t, allowedTo(t, o.NetworkPolicy(t, chart.Fullname), "6342"), 1, "only the proxy reaches the ids")
	}
}
