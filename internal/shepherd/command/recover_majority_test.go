package command_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clienttesting "k8s.io/client-go/testing"

	"github.com/qdrant-shepherd/shepherd/client/qdranttest"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

// annotate changes an annotation of the claim of an ordinal; "" removes it.
func (w *fixture) annotate(t *testing.T, ordinal int, key, value string) {
	t.Helper()
	claims := w.API.CoreV1().PersistentVolumeClaims("search")
	claim, err := claims.Get(t.Context(), fmt.Sprintf("qdrant-storage-q-%d", ordinal), metav1.GetOptions{})
	require.NoError(t, err)
	delete(claim.Annotations, key)
	if value != "" {
		claim.Annotations[key] = value
	}
	_, err = claims.Update(t.Context(), claim, metav1.UpdateOptions{})
	require.NoError(t, err)
}

// loseMajority has the servers 1 and 2 of three end, and their pods wait for lost volumes.
func loseMajority(t *testing.T) *fixture {
	t.Helper()
	w := newFixture(t, 3, qdranttest.Options{})
	w.Cluster.CreateCollection("everywhere", 1, 3)
	w.Cluster.Place("gone", 0, 1, 2)
	w.Cluster.SetPoints("everywhere", 0, 10, 1000)
	for _, s := range w.Cluster.Servers()[1:] {
		s.Stop()
		w.annotate(t, s.Ordinal(), protocol.AnnotationVerdict, fmt.Sprintf("%s peer=%d: the volume is empty", protocol.WaitLostVolume, s.ID()))
		pods := w.API.CoreV1().Pods("search")
		pod, err := pods.Get(t.Context(), s.Name(), metav1.GetOptions{})
		require.NoError(t, err)
		pod.Spec.InitContainers = []corev1.Container{{Name: "shepherd-start"}} // it has not ended
		_, err = pods.Update(t.Context(), pod, metav1.UpdateOptions{})
		require.NoError(t, err)
	}
	return w
}

func TestRecoverMajority(t *testing.T) {
	t.Parallel()
	w := loseMajority(t)
	w.In = "no\n"
	code, out, _ := w.Run(t.Context(), "recover-majority", "q-0")
	assert.Equal(t, 1, code)
	assert.Contains(t, out, "everywhere: 1 of 1 shards, with 10 points")
	assert.Contains(t, out, "LOST for good, and the shards are created again, empty:\n  gone/0\n")
	assert.Contains(t, out, "These peers are removed. If one of them comes back, its data is set aside:\n  peer 1002 (q-1)\n  peer 1003 (q-2)\n")
	assert.Contains(t, out, "Not confirmed; nothing was changed.")
	assert.Empty(t, w.State(t))

	w.In = "q\n"
	code, out, said := w.Run(t.Context(), "recover-majority", "q-0")
	require.Zero(t, code, said)
	assert.Contains(t, out, "Accepted.")
	assert.Equal(t, map[string]string{"acceptLoss": "gone/0\n"}, w.State(t))
	claim, err := w.API.CoreV1().PersistentVolumeClaims("search").Get(t.Context(), "qdrant-storage-q-0", metav1.GetOptions{})
	require.NoError(t, err)
	decision := protocol.ParseSurvivor(claim.Annotations[protocol.AnnotationSurvivor])
	assert.EqualValues(t, 1001, decision.Peer)
	assert.Equal(t, "1002,1003", decision.Lost)
	_, err = w.API.CoreV1().Pods("search").Get(t.Context(), "q-0", metav1.GetOptions{})
	assert.True(t, apierrors.IsNotFound(err), "the pod is replaced: %v", err)
}

func TestRecoverMajorityWithAFencedSurvivor(t *testing.T) {
	t.Parallel()
	w := loseMajority(t)
	w.Cluster.Server(0).Stop()
	// The sidecar renews its report, however slowly the test runs.
	w.API.PrependReactor("get", "persistentvolumeclaims", func(action clienttesting.Action) (bool, runtime.Object, error) {
		object, err := w.API.Tracker().Get(action.GetResource(), action.GetNamespace(), action.(clienttesting.GetAction).GetName())
		if now := time.Now(); err == nil {
			object.(*corev1.PersistentVolumeClaim).Annotations[protocol.AnnotationIsolation] = protocol.Isolation{Since: now, Renewed: now, Fenced: now}.String()
		}
		return true, object, err
	})
	code, _, said := w.Run(t.Context(), "recover-majority", "q-0")
	assert.Equal(t, 1, code)
	assert.Contains(t, said, "its server is fenced")

	code, out, said := w.RunAndReact(t.Context(), "is lifted", func() {
		claim, err := w.API.CoreV1().PersistentVolumeClaims("search").Get(t.Context(), "qdrant-storage-q-0", metav1.GetOptions{})
		require.NoError(t, err)
		assert.Contains(t, claim.Annotations, protocol.AnnotationUnfencedUntil)
		require.NoError(t, w.Cluster.Server(0).Start())
	}, "recover-majority", "q-0", "--lost=q-1,q-2", "--confirm=q")
	require.Zero(t, code, said)
	assert.Contains(t, out, "Accepted.")
}

func TestRecoverMajorityRefuses(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		change func(t *testing.T, w *fixture)
		args   []string
		want   string
	}{
		"a majority answers":        {change: func(t *testing.T, w *fixture) { require.NoError(t, w.Cluster.Server(1).Start()) }, want: "a majority of the peers answers"},
		"no such pod":               {args: []string{"q-7"}, want: "the StatefulSet has no such pod"},
		"another pod is the one":    {args: []string{"q-1"}, want: "answers too"},
		"a peer that may come back": {change: func(t *testing.T, w *fixture) { w.annotate(t, 2, protocol.AnnotationVerdict, "") }, want: "peer 1003 (q-2) does not answer, and nothing shows that its volume is lost"},
		"a claim without a mark": {change: func(t *testing.T, w *fixture) {
			w.annotate(t, 2, protocol.AnnotationVerdict, "")
			w.annotate(t, 2, protocol.AnnotationPeer, "")
		}, want: "nothing shows that its volume is lost"},
		"a verdict on another peer": {change: func(t *testing.T, w *fixture) {
			w.annotate(t, 2, protocol.AnnotationVerdict, fmt.Sprintf("%s peer=77: the volume is empty", protocol.WaitLostVolume))
		}, want: "nothing shows that its volume is lost"},
		"a verdict of an earlier pod": {change: func(t *testing.T, w *fixture) {
			w.annotate(t, 2, protocol.AnnotationVerdictPod, "uid-of-an-earlier-pod")
		}, want: "nothing shows that its volume is lost"},
		"a claim that cannot be read": {change: func(t *testing.T, w *fixture) {
			w.annotate(t, 2, protocol.AnnotationStarts, "x")
		}, want: "its claim does not show whether its volume is lost"},
		"the decision cannot be stored": {change: func(_ *testing.T, w *fixture) {
			w.API.PrependReactor("patch", "persistentvolumeclaims", func(clienttesting.Action) (bool, runtime.Object, error) {
				return true, nil, errors.New("the API server restarts")
			})
		}, want: "the API server restarts"},
		"a majority is back after the question": {change: func(t *testing.T, w *fixture) {
			looks := 0
			w.API.PrependReactor("get", "statefulsets", func(clienttesting.Action) (bool, runtime.Object, error) {
				if looks++; looks == 2 {
					assert.NoError(t, w.Cluster.Server(1).Start())
				}
				return false, nil, nil
			})
		}, want: "a majority of the peers answers"},
		"no peer answers": {change: func(_ *testing.T, w *fixture) { w.Cluster.Server(0).Stop() }, want: "its server does not answer"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := loseMajority(t)
			if test.change != nil {
				test.change(t, w)
			}
			args := test.args
			if args == nil {
				args = []string{"q-0"}
			}
			code, _, said := w.Run(t.Context(), append([]string{"recover-majority", "--confirm", "q"}, args...)...)
			assert.Equal(t, 1, code)
			assert.Contains(t, said, test.want)
			assert.Empty(t, w.State(t))
		})
	}
}

// TestRecoverMajorityOfNodesThatAreGone: a volume that is lost with its node has no pod that could say so.
func TestRecoverMajorityOfNodesThatAreGone(t *testing.T) {
	t.Parallel()
	w := loseMajority(t)
	w.annotate(t, 1, protocol.AnnotationVerdict, "")
	w.annotate(t, 2, protocol.AnnotationVerdict, "")
	code, _, said := w.Run(t.Context(), "recover-majority", "q-0", "--confirm", "q", "--lost", "q-1")
	assert.Equal(t, 1, code)
	assert.Contains(t, said, "peer 1003 (q-2)")
	code, _, said = w.Run(t.Context(), "recover-majority", "q-0", "--confirm", "q", "--lost", "q-1,q-2")
	assert.Zero(t, code, said)
}
