package tend

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdranttest"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/decide"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

func TestStatusSeesTheDecisionThatWasMade(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := withData(t, 3, qdranttest.Options{})
		w.scale(4)
		w.appear(w.cluster.Add())
		options := w.options()
		options.Interval, options.Copying = time.Second, func() bool { return true }
		shown := func() (moves []plan.Move, published bool) {
			f, err := Gather(t.Context(), w, w, DefaultOrdinals)
			require.NoError(t, err)
			d, at := decide.Published(f, w.clusterState(), options.Settings)
			return d.Plan.Moves, !at.IsZero()
		}
		stop := w.run(options)

		<-time.After(protocol.DecisionLife + time.Second)
		moves, published := shown()
		assert.True(t, published, "an unchanged decision is renewed")
		assert.Empty(t, moves, "nothing is balanced during a backup")

		stop()
		w.scale(2)
		_, published = shown()
		assert.False(t, published, "the decision precedes the request")

		w.scale(4)
		<-time.After(protocol.DecisionLife)
		moves, published = shown()
		assert.False(t, published, "tend has ended")
		assert.NotEmpty(t, moves, "the estimate does not know of the backup")
	})
}
