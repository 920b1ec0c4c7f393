package evidence

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes/fake"

	"github.com/qdrant-shepherd/shepherd/tests/internal/cluster"
	"github.com/qdrant-shepherd/shepherd/tests/internal/k8s"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

func readyPod() *corev1.Pod {
	return &corev1.Pod{Name: "q-0", Namespace: "n", UID: "1", Status: corev1.PodStatus{
		Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}},
		InitContainerStatuses: []corev1.ContainerStatus{
			{Name: "start", ContainerID: "a", State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{}}},
		},
		ContainerStatuses: []corev1.ContainerStatus{
			{Name: "qdrant", ContainerID: "c", State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}},
		},
	}}
}

func TestOnlyLogsThatAreAboutToGoAreRead(t *testing.T) {
	t.Parallel()
	pod := readyPod()
	assert.Empty(t, endingRuns(pod))

	pod.Status.ContainerStatuses[0].LastTerminationState.Terminated = &corev1.ContainerStateTerminated{ContainerID: "b"}
	killed := containerRun{id: "b", options: corev1.PodLogOptions{Container: "qdrant", Previous: true}}
	assert.Equal(t, []containerRun{killed}, endingRuns(pod))

	pod.DeletionTimestamp = new(metav1.Now())
	assert.Equal(t, []containerRun{
		{id: "a", options: corev1.PodLogOptions{Container: "start"}},
		killed,
		{id: "c", options: corev1.PodLogOptions{Container: "qdrant", Follow: true}},
	}, endingRuns(pod))
}

func TestAHeldPodStopsAfterItsDeletion(t *testing.T) {
	t.Parallel()
	h, pod := newHistory(fake.NewClientset()), readyPod()
	h.notePod(t.Context(), pod, false)
	deleted := pod.DeepCopy()
	deleted.DeletionTimestamp = new(metav1.Now())
	h.notePod(t.Context(), deleted, false)
	h.notePod(t.Context(), deleted, false)
	require.Len(t, h.podChanges(), 2)
	h.notePod(t.Context(), deleted, true)

	var told []string
	for _, change := range h.podChanges() {
		told = append(told, change.text)
	}
	assert.Equal(t, []string{"q-0 is ready", "q-0 is deleted", "q-0 stops"}, told)
	assert.Len(t, h.logs, 2, "each log is read once")
}

func TestAnEarlierLogLacksTheSecretsOfItsTime(t *testing.T) {
	t.Parallel()
	const old = "the-key-before-a-rotation"
	client := fake.NewClientset(&corev1.Secret{Name: "keys", Namespace: "n", Data: map[string][]byte{"a": []byte(old)}})
	h := newHistory(client)
	require.NoError(t, h.watch(t.Context(), "n"))
	require.Eventually(t, func() bool { return len(h.secretValues()) > 0 }, timeouts.Patience, time.Millisecond)
	require.NoError(t, client.CoreV1().Secrets("n").Delete(t.Context(), "keys", metav1.DeleteOptions{}))
	h.logs["c"] = &keptLog{name: "q-0.log"}
	_, err := fmt.Fprintf(h.logs["c"], "key=%s\nstill arriving: %s", old, old[:12])
	require.NoError(t, err)

	out := &writer{dir: t.TempDir()}
	require.NoError(t, out.learnSecrets(t.Context(), &cluster.Cluster{Client: &k8s.Client{Interface: client}}, []string{"n"}, h.secretValues()...))
	require.NoError(t, h.writeLogs(out))
	text, err := os.ReadFile(filepath.Join(out.dir, "q-0.log"))
	require.NoError(t, err)
	assert.Equal(t, "key=[redacted]\n", string(text))
}
