package tend

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/client/qdranttest"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

// TestTheGuardsConfigMapIsCorrected: somebody else may write it, such as a process that no longer leads, or create it
// again.
func TestTheGuardsConfigMapIsCorrected(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, 3, qdranttest.Options{NoHealing: true})
		w.cluster.Place("c", 0, 0, 1)
		w.cluster.SetState("c", 0, 1, "Dead")
		w.run(w.options())
		w.eventually("it is written", func() bool { return w.kept(protocol.KeyWhole) == "false" })
		w.edit(func() { w.state[protocol.KeyWhole] = "true" })
		w.eventually("it is corrected", func() bool { return w.kept(protocol.KeyWhole) == "false" })
		w.edit(func() { clear(w.state) })
		w.eventually("it is written again", func() bool { return w.kept(protocol.KeyWhole) == "false" && w.kept(protocol.KeyMinReplicas) != "" })
	})
}

// TestTheGuardIsLoosenedSlowly: more is allowed after several looks, and less at once.
func TestTheGuardIsLoosenedSlowly(t *testing.T) {
	t.Parallel()
	w := newFixture(t, 1, qdranttest.Options{})
	l, err := newLoop(w.options())
	assert.NoError(t, err)
	l.snapshot.StatefulSet = kube.StatefulSet{Replicas: 5}
	tell := func(g protocol.Guard) string {
		l.snapshot.State, _ = w.State(t.Context())
		l.reconcileGuard(t.Context(), g, time.Now())
		return w.kept(protocol.KeyWhole) + " " + w.kept(protocol.KeyDrainable)
	}
	assert.Equal(t, "false 5", tell(protocol.Guard{MinReplicas: 1, Drainable: 3}))
	assert.Equal(t, "false 5", tell(protocol.Guard{MinReplicas: 1, Drainable: 3}))
	assert.Equal(t, "false 3", tell(protocol.Guard{MinReplicas: 1, Drainable: 3}))
	assert.Equal(t, "false 4", tell(protocol.Guard{MinReplicas: 1, Drainable: 4}))
	assert.Equal(t, "false 4", tell(protocol.Guard{MinReplicas: 1, Drainable: 2, Whole: true}), "it is not whole for long enough")
	assert.Equal(t, "false 4", tell(protocol.Guard{MinReplicas: 1, Drainable: 2, Whole: true}))
	assert.Equal(t, "true 2", tell(protocol.Guard{MinReplicas: 1, Drainable: 2, Whole: true}))
	assert.Equal(t, "false ", tell(protocol.Guard{MinReplicas: 1}))
	l.options.Leading = func() bool { return false }
	assert.Equal(t, "false ", tell(protocol.Guard{MinReplicas: 1, Drainable: 5}), "another process writes it")
}
