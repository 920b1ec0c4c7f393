//go:build e2e

package e2e

import (
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// restrict makes the namespace one as platform teams hand them out: nothing may connect unless a policy says so, each container needs limits,
// and those that it does not name come from a LimitRange. Pod Security is "restricted" in every namespace of the tests.
func (d *deployment) restrict(t *testing.T) {
	t.Helper()
	meta := metav1.ObjectMeta{Name: "platform", Namespace: d.namespace}
	_, err := d.cluster.NetworkingV1().NetworkPolicies(d.namespace).Create(t.Context(), &networkingv1.NetworkPolicy{
		ObjectMeta: meta, Spec: networkingv1.NetworkPolicySpec{PolicyTypes: []networkingv1.PolicyType{networkingv1.PolicyTypeIngress, networkingv1.PolicyTypeEgress}},
	}, metav1.CreateOptions{})
	require.NoError(t, err)
	_, err = d.cluster.CoreV1().ResourceQuotas(d.namespace).Create(t.Context(), &corev1.ResourceQuota{
		ObjectMeta: meta, Spec: corev1.ResourceQuotaSpec{Hard: corev1.ResourceList{
			corev1.ResourceLimitsCPU: resource.MustParse("100"), corev1.ResourceLimitsMemory: resource.MustParse("100Gi"),
			corev1.ResourceRequestsCPU: resource.MustParse("100"), corev1.ResourceRequestsMemory: resource.MustParse("100Gi"),
		}},
	}, metav1.CreateOptions{})
	require.NoError(t, err)
	_, err = d.cluster.CoreV1().LimitRanges(d.namespace).Create(t.Context(), &corev1.LimitRange{
		ObjectMeta: meta, Spec: corev1.LimitRangeSpec{Limits: []corev1.LimitRangeItem{{
			Type: corev1.LimitTypeContainer, Default: corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("1")},
		}}},
	}, metav1.CreateOptions{})
	require.NoError(t, err)
}
