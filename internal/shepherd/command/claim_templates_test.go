package command_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/qdrant-shepherd/shepherd/client/qdranttest"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/shepherdtest"
)

func TestPodsWithoutAStatefulSet(t *testing.T) {
	t.Parallel()
	w := shepherdtest.New(t, 3, qdranttest.Options{})
	require.NoError(t, w.API.AppsV1().StatefulSets(shepherdtest.Namespace).Delete(t.Context(), shepherdtest.StatefulSet, metav1.DeleteOptions{}))
	code, _, said := w.Run(t.Context(), "claim-templates")
	assert.NotZero(t, code)
	assert.Contains(t, said, "upgrade once with replicas=3")
	code, _, said = w.Run(t.Context(), "claim-templates", "--replicas=3")
	assert.Zero(t, code, said)
}
