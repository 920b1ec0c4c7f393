package ledger_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/compare"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/ledger"
)

// TestAStreamMissesLargeUpdates pins a fault of the server: the new replica of a stream_records transfer misses parts of the
// updates that name more than 32 ids, and a second stream onto that replica misses none. If the first half fails with a
// newer server, the fault is mended there.
func TestAStreamMissesLargeUpdates(t *testing.T) {
	slowtest.Skip(t)
	ctx, cancel := context.WithTimeout(t.Context(), 15*time.Minute)
	defer cancel()
	c := qdrantprocess.Start(t, 2, qdrantprocess.Options{APIKey: apiKey})
	db := connect(t, c.Servers[0])
	defer func() { _ = db.Close() }()
	request := ledger.Collection(collection, 1, 1, 1)
	request.OptimizersConfig = nil
	require.NoError(t, db.CreateCollection(ctx, request))
	require.NoError(t, c.AwaitActive(ctx, collection, 1))

	all := peers(c.Servers...)
	var from, to clusterapi.PeerID
	for _, peer := range all {
		view, err := peer.Client.CollectionCluster(ctx, collection)
		require.NoError(t, err)
		from = view.Replicas[0].Peer
		if view.PeerID != from {
			to = view.PeerID
		}
	}
	stream := func() {
		require.NoError(t, wait.Until(ctx, "the transfer", wait.Options{}, func(ctx context.Context) error {
			return all[0].Client.ReplicateShard(ctx, collection, 0, from, to, clusterapi.StreamRecords)
		}))
		require.NoError(t, c.AwaitActive(ctx, collection, 2))
	}
	// underBlocks streams the shard under a new ledger, and returns its verdict.
	var ranges uint64
	underBlocks := func() ledger.Verdict {
		ranges++
		l, err := ledger.Start(ctx, ledger.Config{
			Targets: c.GRPC(), BlockTargets: []string{c.Servers[0].URL(), c.Servers[1].URL()}, BlockRate: 50,
			APIKey: apiKey, Collection: collection, Range: ranges, Writers: 1, Readers: 1, Settle: time.Second, RetryFor: time.Minute, PerTry: time.Minute,
		})
		require.NoError(t, err)
		require.NoError(t, l.AwaitWrites(ctx, 30))
		stream()
		return l.Judge(ctx, all)
	}

	// Whether an update meets the stream is a matter of timing.
	verdict := underBlocks()
	for verdict.OK() {
		require.NoError(t, all[0].Client.DropReplica(ctx, collection, 0, to))
		require.NoError(t, c.AwaitActive(ctx, collection, 1))
		verdict = underBlocks()
	}
	t.Log("verdict:", verdict)
	assert.NotEmpty(t, append(verdict.Disagreements, verdict.Phantoms...))
	assert.Empty(t, verdict.Lost, "the source has every update")
	assert.Empty(t, verdict.Problems)

	underBlocks().RequireNoLostWrites(t)
	shard := compare.Shard{Collection: collection, Replicas: []compare.Reader{all[0].Client, all[1].Client}, Settle: time.Second}
	_, err := shard.Compare(ctx, func(d compare.Difference) error { return fmt.Errorf("point %s differs", d.ID) })
	assert.NoError(t, err, "the second stream has mended the points of the first ledger")
}
