package backup

import (
	"context"
	"fmt"
	"io"
	"maps"

	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
	"github.com/qdrant-shepherd/shepherd/internal/backup/segments"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
	"github.com/qdrant-shepherd/shepherd/internal/features"
)

// pin finds the base of an incremental backup. Clusters share no objects, so that each can be pruned by itself.
func (t *taker) pin(ctx context.Context, runs map[catalog.ID]catalog.Run, sources []source) error {
	if !t.Catalog.Incremental {
		return nil
	}
	last, err := t.Catalog.Pin(ctx, t.summary.ID, ownRuns(runs, t.summary.Cluster, nil))
	if err != nil {
		return err
	}
	t.base = newBase(last, t.Sharing, t.began)
	t.base.lostShard = t.lacksShardOf(last, sources)
	maps.DeleteFunc(t.snapshots, func(_ string, s catalog.Snapshot) bool { return !t.base.mayResume(t.summary.ID, s) })
	return nil
}

// readOffers finds out which segments of each candidate are stored. One that does not tell is copied whole.
func (t *taker) readOffers(ctx context.Context, task task, candidates []candidate) {
	if !t.Catalog.Incremental {
		return
	}
	for i, c := range candidates {
		found, err := t.readOffer(ctx, task, c.peer)
		if err != nil {
			found = offer{storedBytes: -1, whyWhole: err.Error()}
		}
		candidates[i].offer = found
	}
}

func (t *taker) readOffer(ctx context.Context, task task, peer *clusterapi.Client) (offer, error) {
	ctx, cancel := context.WithTimeout(ctx, clusterclient.ChangeTimeout)
	defer cancel()
	server, err := peer.Process(ctx)
	if err != nil {
		return offer{}, err
	}
	if err := t.requireProof(ctx, features.Incremental, peer, server.Version); err != nil {
		return offer{}, err
	}
	manifest, err := peer.Manifest(ctx, task.source.Name, task.shard)
	// Another version of the server, or a vector that is created again, may change files without renaming them.
	salt := fmt.Sprint(server.Version, t.Format, collectionconfig.VectorSchemas(task.source.Config))
	found := t.base.offerOf(manifest, salt)
	found.server = server
	return found, err
}

// storeSegments stores a snapshot without the segments that are stored already.
func (t *taker) storeSegments(
	ctx context.Context, task task, from candidate, snapshot *catalog.Snapshot, withoutWAL bool,
) (result segments.Result, err error) {
	storeOne := func(s clusterapi.Segment, produce func(io.Writer) error) error {
		o, err := t.Catalog.WriteSized(ctx, t.summary.ID, segments.Name(s, from.salt), ".seg", from.mostBytes(), t.Format, produce)
		snapshot.Shared = append(snapshot.Shared, o)
		return err
	}
	err = t.storeSnapshot(ctx, task, from, snapshot, method{
		open: func(ctx context.Context) (io.ReadCloser, error) {
			return from.peer.StreamPartial(ctx, task.source.Name, task.shard, segments.Baseline(from.stored))
		},
		copy: func(rest io.Writer, stream io.Reader) (err error) {
			result, err = segments.Splitter{Stored: from.stored, Store: storeOne, Rest: rest, WithoutWAL: withoutWAL}.Split(stream)
			return err
		},
	})
	for _, s := range result.Reused {
		snapshot.Shared = append(snapshot.Shared, t.base.segments[segments.Name(s, from.salt)])
	}
	return result, err
}
