package render

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"

	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
)

func TestWhatNodeFailureTurnsOn(t *testing.T) {
	t.Parallel()
	type outcome struct {
		values          string
		diverts, evicts bool
		onlyWatches     bool
		warning         string
	}
	each(t, map[string]outcome{
		"the default installation": {diverts: true, evicts: true},
		"declined":                 {values: "nodeFailure: {enabled: false}"},
		"a mesh":                   {values: "mesh: {provider: istio}", evicts: true, warning: "a lost peer in a mesh"},
		"no fence":                 {values: "fence: {enabled: false}", evicts: true, warning: "a lost peer without the fence"},
		"no admission policies":    {values: "guard: {enabled: false}", diverts: true, warning: "evicts no proxy"},
		"a sandbox":                {values: "runtimeClassName: gvisor", onlyWatches: true, evicts: true, warning: "diverts no name in a sandbox"},
		"two peers": {
			values:  "{replicas: 2, autoscaling: {enabled: false}, collection: {replicationFactor: 2, writeConsistencyFactor: 1}}",
			diverts: true, evicts: true, warning: "with fewer than three peers",
		},
	}, func(t *testing.T, c outcome) {
		o := chart.Render(t, c.values, chart.DefaultInstallation())
		mounted := slices.ContainsFunc(o.Server(t).VolumeMounts, func(m corev1.VolumeMount) bool { return m.MountPath == "/etc/hosts" })
		assert.Equal(t, c.diverts, mounted)
		assert.Equal(t, c.diverts, strings.Contains(o.StartScript(t), "/etc/hosts"))
		for _, container := range []string{"shepherd-start", "shepherd-watch"} {
			assert.Equal(t, c.diverts || c.onlyWatches, env(o.Sidecar(t, container), "SHEPHERD_NODE_FAILURE") != nil)
		}

		mayEvict := slices.ContainsFunc(o.Role(t, "q-shepherd").Rules, func(r rbacv1.PolicyRule) bool { return r.Resources[0] == "pods/eviction" })
		assert.Equal(t, c.evicts, mayEvict)
		assert.Equal(t, c.evicts, o.Has("ValidatingAdmissionPolicyBinding", chart.Namespace+".q-qdrant.evictions"))
		assert.Equal(t, c.evicts, env(tend(t, o), "SHEPHERD_EVICT_DEAD_PROXIES") != nil)

		assert.Equal(t, c.warning != "", strings.Contains(o.Notes, "WARNING: nodeFailure"))
		assert.Contains(t, o.Notes, c.warning)
	})
}

func TestTendOutlivesTheNodeOfAProxy(t *testing.T) {
	t.Parallel()
	pod := func(values string) corev1.PodSpec {
		return chart.Render(t, values, chart.DefaultInstallation()).Deployment(t, "q-shepherd").Spec.Template.Spec
	}
	spec := pod("tolerations: [{key: dedicated, operator: Exists}]")
	term := spec.Affinity.PodAntiAffinity.PreferredDuringSchedulingIgnoredDuringExecution[0].PodAffinityTerm
	assert.Equal(t, "qdrant-proxy", term.LabelSelector.MatchLabels["app"])
	assert.Equal(t, []corev1.Toleration{
		{Key: "dedicated", Operator: "Exists"},
		{Key: corev1.TaintNodeUnreachable, Operator: "Exists", Effect: "NoExecute", TolerationSeconds: new(int64(20))},
	}, spec.Tolerations)

	assert.Len(t, pod("tolerations: [{operator: Exists}]").Tolerations, 1, "the user's toleration covers the taint")
	assert.Nil(t, pod("nodeFailure: {enabled: false}").Affinity)
}
