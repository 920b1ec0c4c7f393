package featurecheck

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/features"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/clusterstub"
)

func TestOnlyADefiniteAnswerIsAFailure(t *testing.T) {
	t.Parallel()
	status := func(code int) error { return fmt.Errorf("asking: %w", &clusterapi.Error{Status: code}) }
	for want, errs := range map[features.Result][]error{
		features.Works:  {nil, errNeedsCluster},
		features.Failed: {status(400), status(404), status(405), status(422), errors.New("it counts 0 points")},
		features.Unknown: {
			status(401), status(403), status(408), status(429), status(500), status(503), status(507),
			context.DeadlineExceeded, context.Canceled, io.ErrUnexpectedEOF, &url.Error{Err: io.EOF}, inconclusive{status(404)},
		},
	} {
		for _, err := range errs {
			assert.Equal(t, want, resultOf(err), "%v", err)
		}
	}
}

func TestAFailureCountsTheSecondTime(t *testing.T) {
	t.Parallel()
	wrong := errors.New("wrong")
	var results []features.Result
	for _, err := range (outcomes{wrong, wrong, nil}).confirmedBy(outcomes{wrong, nil, wrong}) {
		results = append(results, resultOf(err))
	}
	assert.Equal(t, []features.Result{features.Failed, features.Works, features.Unknown}, results)
}

func TestEachFeatureHasAProbe(t *testing.T) {
	t.Parallel()
	for _, f := range features.All {
		assert.True(t, slices.ContainsFunc(probes, func(p probe) bool { return p.isNeededBy(f) }), f.Name)
	}
}

func TestOnlyOldScratchCollectionsAreRemoved(t *testing.T) {
	t.Parallel()
	old := scratchName(time.Now().Add(-time.Hour))
	stays := map[string]bool{
		old: false, old + "-target": false,
		scratchName(time.Now()): true, marks.ScratchPrefix + "mine": true, "1-words": true, marks.SmokePrefix + "1": true,
	}
	cluster := clusterstub.New(1)
	for name := range stays {
		cluster.Add(name)
	}
	require.NoError(t, removeLeftovers(t.Context(), cluster.Client().Seeds[0]))
	for name, want := range stays {
		assert.Equal(t, want, cluster.Collections[name] != nil, name)
	}
}

func TestTendSendsNoRequestOfAFailedFeature(t *testing.T) {
	t.Parallel()
	cluster := clusterstub.New(1, 2)
	cluster.Add("c")
	keeper := NewKeeper(features.All, nil)
	peer := Peer{cluster.Client().Seeds[0], keeper}
	_, err := peer.State(t.Context())
	require.NoError(t, err)
	select {
	case <-keeper.Needed():
		t.Error("a tested version has woken the keeper")
	default:
	}
	require.NoError(t, peer.DropReplica(t.Context(), "c", 0, 2))
	cluster.ForgetChanges()

	failed := features.Finding{Result: features.Failed}
	findings := map[string]features.Finding{features.Moves.Name: failed, features.Comparisons.Name: failed}
	keeper.publish(features.Report{Version: "1.19.7", Findings: findings}, features.All)
	assert.ErrorIs(t, peer.DropReplica(t.Context(), "c", 0, 2), features.ErrFailed)
	assert.ErrorIs(t, peer.MoveShard(t.Context(), "c", 0, 1, 2, ""), features.ErrFailed)
	assert.ErrorIs(t, peer.ReplicateShard(t.Context(), "c", 0, 1, 2, ""), features.ErrFailed)
	_, err = peer.ScrollReplica(t.Context(), "c", 0, clusterapi.ScrollRequest{})
	assert.ErrorIs(t, err, features.ErrFailed)
	_, err = peer.ReplicaStatus(t.Context(), "c", 0)
	assert.ErrorIs(t, err, features.ErrFailed)
	assert.Empty(t, cluster.Changes("."))
}
