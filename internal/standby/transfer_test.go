package standby

import (
	"context"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/clusterstub"
)

func TestAnInterruptedTransferIsNotApplied(t *testing.T) {
	t.Parallel()
	play(t, "", func(s *scene) {
		ctx, interrupt := context.WithCancel(s.t.Context())
		defer interrupt()
		s.duringTheCopy(interrupt)
		interrupted := transfer{shard: shardName{"c", 0}, from: s.Primary.Seeds[0], to: s.Standby.Seeds}
		interrupted.beforeApply = func(clusterapi.Manifest) error {
			s.t.Error("the snapshot is about to be applied")
			return nil
		}
		assert.ErrorIs(s.t, interrupted.run(ctx), context.Canceled)
		s.requireNone("")
	})
}

func TestAFaultyCopyKeepsNoFileWhenItsReplicasAreMadeEqual(t *testing.T) {
	t.Parallel()
	play(t, "", func(s *scene) {
		// The stub has no sealed segments, so the manifests are given. They are of the peers 1 and 2.
		cluster, err := observe(s.t.Context(), s.Primary)
		require.NoError(s.t, err)
		var baselines []string
		s.from.Before = func(r clusterstub.Request) int {
			if r.Matches("partial/create") {
				baselines = append(baselines, r.Body)
			}
			return 0
		}
		_, err = cluster.equalize(s.t.Context(), shardName{"c", 0}, holding(segments(7), segments(7)), record{Faulty: true})
		require.NoError(s.t, err)
		assert.Equal(s.t, []string{"{}"}, baselines)
	})
}

func TestAReplicaThatIsNotLoadedOverwritesNone(t *testing.T) {
	t.Parallel()
	assert.Empty(t, holding(nil, nil).behind(record{}))
}
