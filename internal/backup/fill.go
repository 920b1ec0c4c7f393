package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/qdrant-shepherd/shepherd/internal/backup/archive"
	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
	"github.com/qdrant-shepherd/shepherd/internal/backup/store"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
)

// afterFill is called with one replica of a shard that is restored.
type afterFill func(context.Context, catalog.Shard, replica) error

// fill restores shards into a collection.
func (j Job) fill(ctx context.Context, p Plan, t Target, shards []catalog.Shard, then afterFill) error {
	_, ids, err := layout(t.Collection)
	if err != nil {
		return err
	}
	return inParallel(ctx, j.Parallel, shards, func(ctx context.Context, s catalog.Shard) error {
		return s.Blame(j.fillPatiently(ctx, p, s, replica{collection: t.As, shard: ids[s.ID]}, then))
	})
}

func (j Job) fillPatiently(ctx context.Context, p Plan, s catalog.Shard, at replica, then afterFill) error {
	timesDamaged := 0
	return j.Cluster.Retry(ctx, func() error {
		filled, err := j.fillShard(ctx, p, s, at)
		if err == nil {
			err = then(ctx, s, filled)
		}
		if errors.Is(err, archive.ErrDamaged) {
			timesDamaged++
		}
		switch {
		case err == nil:
			j.Progress.Done.Add(1)
		case timesDamaged > 1, errors.Is(err, store.ErrNotFound):
			// Damage counts only the second time, because the network may have caused the first.
			return clusterclient.Refuse("%s: %w (restore another backup)", at, err)
		case errors.Is(err, store.ErrDenied), errors.Is(err, store.ErrArchived), errors.Is(err, archive.ErrIdentity):
			return clusterclient.Refusal(err)
		case ctx.Err() == nil:
			j.Log.Warn("restoring "+at.String()+": "+err.Error(), logfield.ShardOf(at.collection, at.shard), logfield.Error(err))
		}
		return err
	})
}

// fillShard restores a snapshot on all replicas of a shard, so that no transfers are needed afterwards. It returns
// one of the replicas.
func (j Job) fillShard(ctx context.Context, p Plan, s catalog.Shard, at replica) (replica, error) {
	before, err := j.Cluster.Replicas(ctx, at.collection, at.shard)
	switch {
	case errors.Is(err, clusterclient.ErrGone):
		return at, clusterclient.Refuse("%s: %w", at, err)
	case err != nil:
		return at, err
	case !before.Settled:
		return at, fmt.Errorf("%s has a replica that is not Active, or a transfer: see shepherd status", at)
	}
	at.peer = slices.Collect(maps.Values(before.Active))[0]
	send := j.sendAndDiagnose
	if s.Replays() {
		send = j.replayOnce
	}
	if err := send(ctx, p, s, at, before); err != nil {
		return at, err
	}
	removed, err := j.removeDeleted(ctx, p, s, at)
	if err != nil {
		return at, err
	}
	// A transfer that began before the upload would carry the empty shard.
	after, err := j.Cluster.Replicas(ctx, at.collection, at.shard)
	if err != nil {
		return at, err
	}
	samePeers := slices.Equal(slices.Sorted(maps.Keys(before.Active)), slices.Sorted(maps.Keys(after.Active)))
	if !after.Settled || !samePeers {
		return at, fmt.Errorf("the replicas of %s changed while it was restored", at)
	}
	for _, peer := range after.Active {
		at.peer = peer
		if err := j.checkCount(ctx, p, s.Points, at, removed); err != nil {
			return at, err
		}
	}
	return at, j.checkEvidence(ctx, p, s, at, after)
}

// checkCount compares the points of a restored replica with those that the source had.
func (j Job) checkCount(ctx context.Context, p Plan, want catalog.Counts, at replica, removed int64) error {
	got, err := at.count(ctx)
	if err != nil {
		return err
	}
	if want.Idle && !got.exact {
		got, err = at.countByIDs(ctx)
		if err != nil {
			return err
		}
	}
	want.Estimated = want.Estimated || !got.exact
	mismatch := want.Check(got.points, removed)
	if mismatch != nil && want.MayHaveMissed(got.points, removed) {
		j.Log.Warn(fmt.Sprintf("%s was written to while it was counted: %v", at, mismatch),
			logfield.ShardOf(at.collection, at.shard), logfield.Error(mismatch))
		return nil
	}
	return j.differs(p, at.String(), mismatch)
}

// sendAndDiagnose is send. In a verification, it calls a snapshot damaged that a working server rejects twice.
func (j Job) sendAndDiagnose(ctx context.Context, p Plan, s catalog.Shard, at replica, to clusterclient.Replicas) error {
	err := j.send(ctx, p, s, at, to)
	suspect := p.scratch && rejected(err)
	if !suspect || !loadsSnapshots(ctx, at.peer) {
		return err
	}
	err = j.send(ctx, p, s, at, to)
	if rejected(err) {
		return clusterclient.Refusal(archive.Damaged("%s is damaged, because a working server cannot load it: %w", at, err))
	}
	return err
}

// unpackRate is the least number of bytes that a server is expected to unpack and load in a second.
const unpackRate = 2 << 20

// send downloads a snapshot once. No upload ends before the hash of the snapshot is known to be right.
func (j Job) send(ctx context.Context, p Plan, s catalog.Shard, at replica, to clusterclient.Replicas) error {
	return j.upload(ctx, at, to, s.Bytes(), func(ctx context.Context, to io.Writer) error {
		return j.download(ctx, to, s.Tar(), p.options.Identities)
	})
}

// upload sends a snapshot of about so many bytes to some replicas.
func (j Job) upload(ctx context.Context, at replica, to clusterclient.Replicas, bytes int64, produce func(context.Context, io.Writer) error) error {
	ctx, meter, stop := j.Progress.meter(ctx)
	defer stop()
	// Each upload runs to its end, because a server may go on with a recovery that its client has abandoned.
	var uploads errgroup.Group
	var pipes []*io.PipeWriter
	writers := []io.Writer{meter}
	for _, peer := range to.Active {
		reader, writer := io.Pipe()
		pipes = append(pipes, writer)
		writers = append(writers, writer)
		uploads.Go(func() error {
			err := peer.UploadShard(ctx, at.collection, at.shard, reader)
			_ = reader.CloseWithError(err)
			return err
		})
	}
	downloadErr := produce(ctx, io.MultiWriter(writers...))
	for _, pipe := range pipes {
		_ = pipe.CloseWithError(downloadErr)
	}
	meter.stall.Reset(stallTimeout + time.Duration(bytes/unpackRate)*time.Second)
	uploadErr := uploads.Wait()
	if downloadErr != nil {
		return downloadErr
	}
	return uploadErr
}

func (j Job) download(ctx context.Context, to io.Writer, objects []catalog.Object, identities archive.Identities) error {
	for _, o := range objects {
		if err := j.Catalog.Read(ctx, to, o, identities); err != nil {
			return err
		}
	}
	return nil
}
