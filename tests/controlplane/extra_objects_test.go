//go:build controlplane

package controlplane

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// The API server refuses the pod of a hook whose class is missing.
func TestHooksStartWithClassesOfTheRelease(t *testing.T) {
	t.Parallel()
	name := namespace(t) // also of the classes, which have none
	values := func(more string) map[string]any {
		return scenario(t, "values-prod.yaml", strings.ReplaceAll(`
auth: {existingSecret: null, generate: true}
priorityClassName: NAME
extraObjects:
  - {apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: NAME}, value: 0}
`+more, "NAME", name))
	}
	d := install(t, name, "q", values(""))
	d.awaitReady(t, 3)
	installed, err := suite.SchedulingV1().PriorityClasses().Get(t.Context(), name, metav1.GetOptions{})
	require.NoError(t, err)
	assert.NotContains(t, installed.Annotations, "helm.sh/hook")

	require.NoError(t, d.upgrade(t, values(`  - {apiVersion: node.k8s.io/v1, kind: RuntimeClass, metadata: {name: NAME}, handler: runsc}
runtimeClassName: NAME
`)))
	upgraded, err := suite.SchedulingV1().PriorityClasses().Get(t.Context(), name, metav1.GetOptions{})
	require.NoError(t, err)
	assert.Equal(t, installed.UID, upgraded.UID)
	_, err = suite.NodeV1().RuntimeClasses().Get(t.Context(), name, metav1.GetOptions{})
	require.NoError(t, err)

	require.NoError(t, d.helm.Uninstall("q"))
	_, err = suite.NodeV1().RuntimeClasses().Get(t.Context(), name, metav1.GetOptions{})
	assert.True(t, apierrors.IsNotFound(err), "%v", err)
}
