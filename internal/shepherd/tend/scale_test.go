package tend

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdranttest"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/decide"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

// request stores what a person asks for.
func (w *fixture) request(text string) { w.edit(func() { w.state[protocol.KeyScale] = text }) }

func (w *fixture) replicas() int {
	set, _ := w.StatefulSet(context.Background())
	return set.Replicas
}

// onPeer counts the replicas of the first shards of collection c on the server of an ordinal.
func (w *fixture) onPeer(ordinal, shards int) int {
	count := 0
	for shard := range shards {
		if _, there := w.cluster.States("c", uint32(shard))[ordinal]; there {
			count++
		}
	}
	return count
}

// forgets is a ConfigMap that cannot be read for a while.
type forgets struct {
	*fixture
	now *atomic.Bool
}

func (f forgets) State(ctx context.Context) (map[string]string, error) {
	if f.now.Load() {
		return nil, errors.New("configmaps are forbidden")
	}
	return f.fixture.State(ctx)
}

type cannotScale struct{ counted }

func (cannotScale) Scale(context.Context, int, int) error { return errors.New("the guard refuses it") }

// TestAnAutoscalerIsNotRefusedForEver: what it wants to remove is drained while it runs, and then the guard lets it
// through.
func TestAnAutoscalerIsNotRefusedForEver(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, 5, qdranttest.Options{TransferSteps: 5})
		w.cluster.CreateCollection("c", 10, 2)
		w.run(w.options())
		w.eventually("the guard refuses it", func() bool { return w.kept(protocol.KeyDrainable) == "5" }) // the pods have no grace period
		w.edit(func() { w.wish = 3 })
		w.eventually("the highest pod is empty", func() bool { return w.onPeer(4, 10) == 0 })
		assert.Positive(t, w.onPeer(3, 10), "one at a time")
		w.eventually("the guard lets it through", func() bool { return w.kept(protocol.KeyDrainable) == "3" })
		assert.Equal(t, 5, w.replicas(), "the autoscaler does that")
		assert.Len(t, w.cluster.Members(), 5)
		assert.True(t, w.whole("c", 10, 2, 3))
		w.edit(func() { w.wish = 0 })
		w.scale(3)
		w.eventually("the peers are removed", func() bool { return w.claim(3).Drained != 0 && w.claim(4).Drained != 0 })
	})
}

func TestScale(t *testing.T) {
	t.Parallel()
	inBubble(t, "pods run while they are drained, and go when they are", func(t *testing.T) {
		w := newFixture(t, 5, qdranttest.Options{TransferSteps: 20})
		w.cluster.CreateCollection("c", 10, 2)
		stop := w.run(w.options())
		w.request("5 to 3")
		w.eventually("the drain begins", func() bool { return len(w.cluster.Transfers()) > 0 })
		stop() // tend dies in the middle, and another one goes on
		assert.Equal(t, 5, w.replicas())
		options := w.options()
		options.Registerer = prometheus.NewRegistry()
		w.run(options)
		w.eventually("the number of pods is lowered", func() bool { return w.replicas() == 3 })
		assert.Zero(t, w.onPeer(3, 10)+w.onPeer(4, 10), "nothing is left there before")
		w.eventually("the peers are removed", func() bool { return w.claim(3).Drained != 0 && w.claim(4).Drained != 0 })
		assert.Empty(t, w.kept(protocol.KeyScale), "whoever sets the number of before again is not overruled")
		assert.True(t, w.told("ScaledDown: "))
		assert.False(t, w.told("PodRestarted: "), "no pod is deleted while it runs on")
		assert.True(t, w.whole("c", 10, 2, 3))
	})
	inBubble(t, "cancelled half-way, the shards are spread again", func(t *testing.T) {
		w := newFixture(t, 5, qdranttest.Options{TransferSteps: 20})
		w.cluster.CreateCollection("c", 10, 2)
		w.run(w.options())
		w.request("5 to 3")
		w.eventually("one pod is empty", func() bool { return w.onPeer(3, 10) == 0 || w.onPeer(4, 10) == 0 })
		w.request("")
		w.eventually("it has shards again", func() bool { return w.onPeer(3, 10) > 0 && w.onPeer(4, 10) > 0 && len(w.cluster.Transfers()) == 0 })
		w.calm()
		assert.Equal(t, 5, w.replicas())
		assert.Len(t, w.cluster.Members(), 5)
		assert.True(t, w.whole("c", 10, 2, 5))
	})
	inBubble(t, "a pod that restarts during its drain", func(t *testing.T) {
		w := newFixture(t, 4, qdranttest.Options{TransferSteps: 20})
		w.cluster.CreateCollection("c", 8, 2)
		w.run(w.options())
		w.request("4 to 3")
		w.eventually("the drain begins", func() bool { return len(w.cluster.Transfers()) > 0 })
		w.cluster.Server(3).Stop()
		w.edit(func() { delete(w.pods, 3) })
		time.Sleep(time.Second)
		assert.False(t, w.told("DrainFailed"), "the pod comes back")
		require.NoError(t, w.cluster.Server(3).Start())
		w.appear(w.cluster.Server(3))
		w.eventually("the number of pods is lowered", func() bool { return w.replicas() == 3 })
		assert.True(t, w.whole("c", 8, 2, 3))
	})
	inBubble(t, "somebody else scales meanwhile", func(t *testing.T) {
		w := newFixture(t, 4, qdranttest.Options{TransferSteps: 20})
		w.cluster.CreateCollection("c", 8, 2)
		w.run(w.options())
		w.request("4 to 2")
		w.eventually("the drain begins", func() bool { return len(w.cluster.Transfers()) > 0 })
		w.scale(3)
		w.eventually("the request is removed", func() bool { return w.kept(protocol.KeyScale) == "" })
		assert.True(t, w.told("ScaleSettled: not scaling down from 4 to 2"))
		w.calm()
		assert.Equal(t, 3, w.replicas())
	})
	inBubble(t, "a shard that nobody can serve does not matter to pods without it", func(t *testing.T) {
		w := newFixture(t, 4, qdranttest.Options{NoHealing: true})
		w.cluster.Place("c", 0, 3)
		w.cluster.Place("other", 0, 0)
		w.cluster.SetState("other", 0, 0, "Dead")
		w.run(w.options())
		w.request("4 to 3")
		w.eventually("the number of pods is lowered", func() bool { return w.replicas() == 3 })
		assert.Equal(t, "false", w.kept(protocol.KeyWhole))
		assert.Contains(t, []string{"1", "2", "3"}, w.kept(protocol.KeyDrainable), "the guard lets it through")
	})
	inBubble(t, "one that must wait for a quorum says so", func(t *testing.T) {
		w := newFixture(t, 3, qdranttest.Options{})
		w.cluster.Place("c", 0, 0)
		w.cluster.Server(1).Stop()
		w.run(w.options())
		w.request("3 to 2")
		w.eventually("it is told", func() bool {
			return w.told("ScaleBlocked: the pods above are drained, and scaling down from 3 to 2 waits: without the pods above, only 1 of 2 voters would answer")
		})
		assert.Equal(t, 3, w.replicas())
		require.NoError(t, w.cluster.Server(1).Start())
		w.eventually("the number of pods is lowered", func() bool { return w.replicas() == 2 })
	})
	inBubble(t, "a ConfigMap that cannot be read does not turn the drain round", func(t *testing.T) {
		w := newFixture(t, 4, qdranttest.Options{})
		w.cluster.CreateCollection("c", 12, 1)
		options, forgetful := w.options(), &atomic.Bool{}
		options.Store, options.Kubernetes = forgets{w, forgetful}, cannotScale{counted{w}}
		w.run(options)
		w.request("4 to 3")
		w.eventually("the pod is empty", func() bool { return w.onPeer(3, 12) == 0 })
		forgetful.Store(true)
		w.calm()
		assert.Zero(t, w.onPeer(3, 12))
		forgetful.Store(false)
		w.calm()
		assert.Zero(t, w.onPeer(3, 12))
	})
	inBubble(t, "paused", func(t *testing.T) {
		w := newFixture(t, 3, qdranttest.Options{})
		w.edit(func() { w.set.Paused = true })
		w.request("3 to 2")
		w.run(w.options())
		w.calm()
		assert.Equal(t, 3, w.replicas())
		assert.Empty(t, w.cluster.Changes())
		assert.NotContains(t, w.logged(), "level=ERROR")
	})
}

// TestScaleOfARequestThatChanges: a request is read again at the last moment.
func TestScaleOfARequestThatChanges(t *testing.T) {
	t.Parallel()
	w := newFixture(t, 3, qdranttest.Options{})
	l, err := newLoop(w.options())
	require.NoError(t, err)
	w.request("3 to 1")
	scaleTo := func(pods int) error {
		s := wellScene(3)
		s.Hold("c", 101)
		s.Factor, s.f.Scale, s.f.State = 1, protocol.ScaleRequest{From: 3, To: pods}, map[string]string{protocol.KeyDrainable: "1"}
		list := decide.Next(s.f, s.State(), s.h, decide.Settings{}).Tasks
		require.Len(t, list, 1)
		return list[0].Do(writer{t.Context(), l.executor, w, s.State()})
	}
	require.ErrorIs(t, scaleTo(2), errHalt)
	assert.Equal(t, 3, w.replicas())
	require.NoError(t, scaleTo(1))
	assert.Equal(t, 1, w.replicas())
}
