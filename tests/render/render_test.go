// Package render tests what the chart makes of values: Helm runs as a library, so neither a cluster nor a helm binary is needed.
// Every render is decoded strictly and held to the invariants of tests/internal/chart; the tests here say what is to be seen in it.
package render

import (
	"io"
	"log"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
	"github.com/qdrant-shepherd/shepherd/tests/internal/chart/helm4"
)

func TestMain(m *testing.M) {
	// Helm's library warns of each value that the tests mistype on purpose.
	log.SetOutput(io.Discard)
	chart.CheckRefusal = helm4.RefusedAlike
	os.Exit(m.Run())
}

// each runs a table whose keys are the sentences. A table without cases would pass for ever, so it fails.
func each[C any](t *testing.T, cases map[string]C, run func(t *testing.T, c C)) {
	t.Helper()
	require.NotEmpty(t, cases, "the table is empty")
	for _, name := range slices.Sorted(maps.Keys(cases)) {
		t.Run(strings.ReplaceAll(name, " ", "_"), func(t *testing.T) {
			t.Parallel()
			run(t, cases[name])
		})
	}
}

// behaviour is values and what is to be seen of them.
type behaviour struct {
	values  string
	options []chart.Option
	want    func(t *testing.T, o chart.Objects)
}

func behaves(t *testing.T, cases map[string]behaviour) {
	t.Helper()
	each(t, cases, func(t *testing.T, c behaviour) {
		c.want(t, chart.Render(t, c.values, c.options...))
	})
}

// refusal is values that must not be installed, and what the message has to say: the key, and what to do.
type refusal struct {
	values  string
	options []chart.Option
	// live is what the cluster has at an upgrade; nil stands for no cluster at all.
	live []metav1.Object
	want []string
}

func (r refusal) err(t *testing.T) error {
	t.Helper()
	options := r.options
	if r.live != nil {
		options = append(slices.Clone(options), chart.Live(t, r.live...), chart.Upgrade())
	}
	return chart.RenderErr(t, r.values, options...)
}

func refuses(t *testing.T, cases map[string]refusal) {
	t.Helper()
	each(t, cases, func(t *testing.T, c refusal) {
		require.NotEmpty(t, c.want, "the case expects no message")
		err := c.err(t)
		for _, want := range c.want {
			assert.ErrorContains(t, err, want)
		}
	})
}

// everything is for a cluster of both address families.
var everything = chart.Everything(chart.EverythingIn{StorageClass: "qdrant-fast", IPFamilies: []string{"IPv4", "IPv6"}})

func TestEverythingAtOnceStillHolds(t *testing.T) {
	t.Parallel()
	o := chart.Render(t, everything)
	assert.Equal(t, []string{
		"BackendTLSPolicy/q-qdrant", "Certificate/q-qdrant", "ClusterRole/qdrant-test.q-shepherd", "ClusterRoleBinding/qdrant-test.q-shepherd", "ConfigMap/more", "ConfigMap/q-qdrant",
		"ConfigMap/q-qdrant-backup", "ConfigMap/q-qdrant-dashboards", "ConfigMap/q-qdrant-proxy", "ConfigMap/q-qdrant-trust", "ConfigMap/q-qdrant-volumes",
		"ConfigMap/q-shepherd", "CronJob/q-qdrant-backup", "CronJob/q-qdrant-prune", "CronJob/q-qdrant-restore", "CronJob/q-qdrant-verify",
		"CronJob/q-qdrant-volumes", "Deployment/q-qdrant-proxy", "Deployment/q-shepherd", "DestinationRule/q-qdrant", "DestinationRule/q-qdrant-proxy", "DestinationRule/q-qdrant-upstream",
		"GRPCRoute/q-qdrant", "HTTPRoute/q-qdrant",
		"HorizontalPodAutoscaler/q-qdrant", "Ingress/q-qdrant", "Ingress/q-qdrant-grpc", "Job/q-qdrant-rollback", "Job/q-qdrant-upgrade", "Lease/q-qdrant-backup",
		"Lease/q-qdrant-stop", "Lease/q-qdrant-volumes", "Lease/q-shepherd", "NetworkPolicy/q-qdrant", "NetworkPolicy/q-qdrant-backup",
		"NetworkPolicy/q-qdrant-growth", "NetworkPolicy/q-qdrant-proxy", "NetworkPolicy/q-qdrant-prune", "NetworkPolicy/q-qdrant-restore",
		"NetworkPolicy/q-qdrant-test", "NetworkPolicy/q-qdrant-verify", "NetworkPolicy/q-qdrant-volumes", "NetworkPolicy/q-shepherd", "Pod/q-qdrant-test",
		"PodDisruptionBudget/q-qdrant", "PodDisruptionBudget/q-qdrant-proxy", "PrometheusRule/q-qdrant", "Role/q-qdrant-backup", "Role/q-qdrant-growth",
		"Role/q-qdrant-pod", "Role/q-qdrant-restore", "Role/q-qdrant-volumes", "Role/q-shepherd", "RoleBinding/q-qdrant-backup",
		"RoleBinding/q-qdrant-growth", "RoleBinding/q-qdrant-pod", "RoleBinding/q-qdrant-restore", "RoleBinding/q-qdrant-volumes", "RoleBinding/q-shepherd",
		"Secret/q-qdrant-tls-live", "Service/q-qdrant", "Service/q-qdrant-clients", "Service/q-qdrant-headless", "Service/q-qdrant-lb",
		"Service/q-qdrant-proxy", "Service/q-qdrant-searches", "Service/q-qdrant-upstream", "Service/q-shepherd", "ServiceAccount/q-qdrant", "ServiceAccount/q-qdrant-backup",
		"ServiceAccount/q-qdrant-growth", "ServiceAccount/q-qdrant-prune", "ServiceAccount/q-qdrant-restore", "ServiceAccount/q-qdrant-verify",
		"ServiceAccount/q-qdrant-volumes", "ServiceAccount/q-shepherd", "ServiceMonitor/q-qdrant", "ServiceMonitor/q-shepherd", "StatefulSet/q-qdrant",
		"StorageClass/qdrant-fast", "StorageClass/qdrant-fast-scratch", "ValidatingAdmissionPolicy/qdrant-test.q-qdrant", "ValidatingAdmissionPolicy/qdrant-test.q-qdrant.claims",
		"ValidatingAdmissionPolicy/qdrant-test.q-qdrant.keeper", "ValidatingAdmissionPolicy/qdrant-test.q-qdrant.revision", "ValidatingAdmissionPolicyBinding/qdrant-test.q-qdrant",
		"ValidatingAdmissionPolicyBinding/qdrant-test.q-qdrant.claims", "ValidatingAdmissionPolicyBinding/qdrant-test.q-qdrant.keeper", "ValidatingAdmissionPolicyBinding/qdrant-test.q-qdrant.revision",
	}, o.IDs())
}

func TestDefaultObjects(t *testing.T) {
	t.Parallel()
	o := chart.Render(t, ``)
	assert.Equal(t, []string{
		"ConfigMap/q-qdrant", "NetworkPolicy/q-qdrant", "NetworkPolicy/q-qdrant-test", "Pod/q-qdrant-test", "PodDisruptionBudget/q-qdrant",
		"Service/q-qdrant", "Service/q-qdrant-clients", "Service/q-qdrant-headless", "ServiceAccount/q-qdrant", "StatefulSet/q-qdrant",
	}, o.IDs(), "what needs anything that is not in every cluster is off by default")
}
