package kube

import (
	"testing"

	"github.com/stretchr/testify/assert"
	corev1 "k8s.io/api/core/v1"
)

func TestDiagnoseQuotesTheStartScript(t *testing.T) {
	t.Parallel()
	status := corev1.ContainerStatus{Name: "qdrant"}
	status.LastTerminationState.Terminated = &corev1.ContainerStateTerminated{
		ExitCode: 1, Message: "a line\n2027-01-01T00:00:00Z start: not starting: config.json is empty\n",
	}
	assert.Equal(t, "container qdrant exited with code 1: config.json is empty; see kubectl logs q-0 --container qdrant", diagnoseContainer("q-0", status))
}
