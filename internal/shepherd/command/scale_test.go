package command_test

import (
	"context"
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	autoscalingv1 "k8s.io/api/autoscaling/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clienttesting "k8s.io/client-go/testing"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/client/qdranttest"
)

// replicas sets the number of pods of the StatefulSet.
func (w *fixture) replicas(t *testing.T, pods int32) {
	t.Helper()
	set, err := w.API.AppsV1().StatefulSets("search").Get(t.Context(), "q", metav1.GetOptions{})
	require.NoError(t, err)
	set.Spec.Replicas = &pods
	_, err = w.API.AppsV1().StatefulSets("search").Update(t.Context(), set, metav1.UpdateOptions{})
	require.NoError(t, err)
}

func TestScaleDown(t *testing.T) {
	t.Parallel()
	w := newFixture(t, 3, qdranttest.Options{})
	w.Cluster.CreateCollection("c", 6, 2)
	code, out, said := w.Run(t.Context(), "scale", "2", "--no-wait")
	assert.Zero(t, code, said)
	assert.Equal(t, "Scaling down from 3 to 2. The pods above are drained first, and run until then.\n"+
		"This goes on if you stop watching. `shepherd scale --cancel` cancels it.\n", out)
	assert.Equal(t, map[string]string{"scale": "3 to 2"}, w.State(t))

	code, out, _ = w.Run(t.Context(), "status")
	assert.Zero(t, code)
	assert.Contains(t, out, "Scaling: scaling down from 3 to 2")
	assert.Contains(t, out, "leaving")

	code, out, _ = w.Run(t.Context(), "scale", "--cancel")
	assert.Zero(t, code)
	assert.Equal(t, "Cancelled scaling down from 3 to 2. Shepherd spreads the shards over all pods again.\n", out)
	assert.Empty(t, w.State(t)["scale"])

	w.Run(t.Context(), "scale", "2", "--no-wait")
	code, out, _ = w.Run(t.Context(), "scale", "3")
	assert.Zero(t, code)
	assert.Equal(t, "The StatefulSet has 3 pods.\nCancelled scaling down from 3 to 2. Shepherd spreads the shards over all pods again.\n", out)
	assert.Empty(t, w.State(t)["scale"])
	_, out, _ = w.Run(t.Context(), "scale", "--cancel")
	assert.Equal(t, "There is no request to scale.\n", out)
}

func TestScaleShowsItsProgress(t *testing.T) {
	t.Parallel()
	const progress = "q-2 has "
	t.Run("until it is done", func(t *testing.T) {
		t.Parallel()
		w := newFixture(t, 3, qdranttest.Options{})
		w.Cluster.CreateCollection("c", 3, 1)
		w.Cluster.SetPoints("c", 2, 10, 2048)
		code, out, said := w.RunAndReact(t.Context(), progress, func() { w.replicas(t, 2) }, "scale", "2", "--interval", "10ms")
		assert.Zero(t, code, said)
		assert.Contains(t, out, "q-2 has 1 replicas of ")
		assert.Contains(t, out, ": about 2s left at 25 MiB/s\n")
		assert.Contains(t, out, "Scaled down to 2.\nSet replicas to 2 in the values of the release too")
	})
	t.Run("also if it is done during a look", func(t *testing.T) {
		t.Parallel()
		w := newFixture(t, 3, qdranttest.Options{})
		tracker, done := w.API.Tracker(), false
		w.API.PrependReactor("get", "configmaps", func(clienttesting.Action) (bool, runtime.Object, error) {
			maps, sets := corev1.SchemeGroupVersion.WithResource("configmaps"), appsv1.SchemeGroupVersion.WithResource("statefulsets")
			object, err := tracker.Get(maps, "search", "q-tend")
			assert.NoError(t, err)
			state := object.(*corev1.ConfigMap).DeepCopy()
			if done || state.Data["scale"] == "" {
				return false, nil, nil
			}
			done = true
			object, err = tracker.Get(sets, "search", "q")
			assert.NoError(t, err)
			set := object.(*appsv1.StatefulSet).DeepCopy()
			set.Spec.Replicas = new(int32(2))
			state.Data = nil
			assert.NoError(t, errors.Join(tracker.Update(sets, set, "search"), tracker.Update(maps, state, "search")))
			return false, nil, nil
		})
		code, out, said := w.Run(t.Context(), "scale", "2", "--interval", "10ms")
		assert.Zero(t, code, said)
		assert.Contains(t, out, "Scaled down to 2.")
	})
	t.Run("until somebody stops watching", func(t *testing.T) {
		t.Parallel()
		w := newFixture(t, 3, qdranttest.Options{})
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		code, _, said := w.RunAndReact(ctx, progress, cancel, "scale", "2", "--interval", "10ms")
		assert.Zero(t, code, said)
		assert.Equal(t, "3 to 2", w.State(t)["scale"])
	})
	t.Run("until somebody else scales", func(t *testing.T) {
		t.Parallel()
		w := newFixture(t, 3, qdranttest.Options{})
		cancel := func() { w.Run(t.Context(), "scale", "--cancel") }
		code, _, said := w.RunAndReact(t.Context(), progress, cancel, "scale", "2", "--interval", "10ms")
		assert.Equal(t, 1, code)
		assert.Contains(t, said, "the request is gone: it was cancelled, or somebody else has changed the number of pods")
	})
}

func TestScaleUp(t *testing.T) {
	t.Parallel()
	w := newFixture(t, 2, qdranttest.Options{})
	var asked int32
	w.API.PrependReactor("*", "statefulsets", func(action clienttesting.Action) (bool, runtime.Object, error) {
		if action.GetSubresource() != "scale" {
			return false, nil, nil
		}
		scale := &autoscalingv1.Scale{Spec: autoscalingv1.ScaleSpec{Replicas: 2}}
		if update, is := action.(clienttesting.UpdateAction); is {
			asked = update.GetObject().(*autoscalingv1.Scale).Spec.Replicas
		}
		return true, scale, nil
	})
	code, out, said := w.Run(t.Context(), "scale", "4")
	assert.Zero(t, code, said)
	assert.EqualValues(t, 4, asked)
	assert.Contains(t, out, "Scaled up from 2 to 4.")
	_, out, _ = w.Run(t.Context(), "scale", "2")
	assert.Equal(t, "The StatefulSet has 2 pods.\n", out)
}

func TestScaleRefuses(t *testing.T) {
	t.Parallel()
	w := newFixture(t, 3, qdranttest.Options{})
	w.Cluster.CreateCollection("c", 1, 2)
	for _, test := range []struct {
		args []string
		code int
		want string
	}{
		{[]string{"scale"}, commandline.ExitUsage, "name the number of pods, or --cancel"},
		{[]string{"scale", "0"}, commandline.ExitUsage, "to stop all pods, use kubectl scale --replicas 0"},
		{[]string{"scale", "two"}, commandline.ExitUsage, `"two" is not a number of pods`},
		{[]string{"scale", "101"}, commandline.ExitUsage, "101 is more than the 100 pods"},
		{[]string{"scale", "2", "--cancel"}, commandline.ExitUsage, "--cancel takes no number of pods"},
		{[]string{"scale", "2", "--autoscaled"}, commandline.ExitUsage, "a HorizontalPodAutoscaler decides"},
		{[]string{"scale", "1"}, 1, "a collection has a replication factor of 2, which needs as many peers; lower the factor first, or keep 2 pods"},
	} {
		code, _, said := w.Run(t.Context(), test.args...)
		assert.Equal(t, test.code, code, test.args)
		assert.Contains(t, said, test.want)
	}
	assert.Empty(t, w.State(t))
}
