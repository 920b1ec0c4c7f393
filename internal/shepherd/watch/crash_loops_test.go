package watch

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
)

func TestAStopWaitsUntilTheSuccessorOfACrashingPodIsReady(t *testing.T) {
	t.Parallel()
	set := kube.StatefulSet{Replicas: 5, Revision: "new"}
	unreachable := kube.Pod{Name: "q-1", Ordinal: 1, Revision: "old"}
	var waitsFor []string
	for _, pod := range []kube.Pod{
		{Name: "q-0", Revision: "old", Crashing: true, Restarts: 2},
		{Name: "q-0"},
		{Name: "q-0", Revision: "new", Starting: true},
	} {
		waitsFor = noteCrashLoops(waitsFor, set, []kube.Pod{pod, unreachable})
		assert.Equal(t, []string{"q-0"}, waitsFor, "%+v", pod)
	}
	assert.Empty(t, noteCrashLoops(waitsFor, set, []kube.Pod{{Name: "q-0", Revision: "new", Ready: true}, unreachable}))
}
