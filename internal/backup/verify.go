package backup

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/backup/archive"
	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
)

// batchBytes is how much the scratch server holds at a time, unless one shard has more.
const batchBytes = 1 << 30

// Verify restores a backup into the cluster of the job, which is a scratch server, checks it, and deletes it again. An
// empty id means the newest backup. It records the result in the store unless the context ends, and returns an error if
// the backup did not pass.
func (j Job) Verify(ctx context.Context, id catalog.ID, identities archive.Identities) (catalog.Backup, error) {
	o := RestoreOptions{ID: id, Identities: identities, As: "verify-*", ReplicationFactor: 1}
	list, err := j.candidates(ctx, o)
	if err != nil {
		return catalog.Backup{}, err
	}
	b := list[len(list)-1]
	// Nothing is recorded: the backup may be good for a cluster with other keys.
	if b.Invalid != "" {
		return b, fmt.Errorf("backup %s could not be verified: %s", b.ID, b.Invalid)
	}
	// A scratch server that does not start says nothing about the backup.
	to, err := j.destination(ctx)
	if err != nil {
		return b, fmt.Errorf("reaching the scratch server: %w", err)
	}
	began := time.Now()
	found := catalog.Fingerprints{}
	p, err := j.plan(ctx, b, o, to)
	if err == nil {
		err = j.verifyCollections(ctx, p, found)
	}
	if ctx.Err() != nil {
		return b, context.Cause(ctx)
	}
	result := catalog.Verification{At: time.Now().UTC(), Seconds: time.Since(began).Seconds(), Server: p.server}
	if err != nil {
		result.Problem = err.Error()
		result.Inconclusive = inconclusive(b, err)
		err = fmt.Errorf("backup %s could not be verified: %w", b.ID, err)
	}
	b.Verification = &result
	if catalog.Lost(err) {
		err = errors.Join(err, j.Catalog.NoteDamage(ctx, b, result.At, err))
	}
	return b, errors.Join(err, j.Catalog.NoteVerification(ctx, b, result, found))
}

// inconclusive reports whether a failed verification says nothing about a backup. It never clears a known problem.
func inconclusive(b catalog.Backup, failure error) bool {
	return b.Problem() == "" && !catalog.Lost(failure)
}

func (j Job) verifyCollections(ctx context.Context, p Plan, found catalog.Fingerprints) error {
	if err := p.Damage(); err != nil {
		return err
	}
	p.scratch = true
	for _, t := range p.Collections {
		for _, shards := range batches(t.Shards) {
			err := j.verifyShards(ctx, p, t, shards, found)
			discardErr := j.discard(ctx, t.As)
			if err != nil {
				return err
			}
			if discardErr != nil {
				return discardErr
			}
		}
	}
	return nil
}

// batches returns at least one batch, so that a collection without shards is tried too.
func batches(shards []catalog.Shard) [][]catalog.Shard {
	var all [][]catalog.Shard
	var batch []catalog.Shard
	var size int64
	for _, s := range shards {
		if size > 0 && size+s.Bytes() > batchBytes {
			all = append(all, batch)
			batch = nil
			size = 0
		}
		batch = append(batch, s)
		size += s.Bytes()
	}
	return append(all, batch)
}

func (j Job) verifyShards(ctx context.Context, p Plan, t Target, shards []catalog.Shard, found catalog.Fingerprints) error {
	// Optimizers would only take time and room.
	t.Config = collectionconfig.WithThreads(t.Config, 0)
	if err := j.create(ctx, t); err != nil {
		return err
	}
	var mu sync.Mutex
	err := j.fill(ctx, p, t, shards, func(ctx context.Context, s catalog.Shard, at replica) error {
		fingerprint, err := j.compare(ctx, p, s, at)
		mu.Lock()
		defer mu.Unlock()
		found[s.Object.Key] = fingerprint
		return err
	})
	if err != nil {
		return err
	}
	err = j.Cluster.AtLeader(ctx, func(ctx context.Context, m clusterclient.Majority) error {
		return search(ctx, m.Leader, t.As)
	})
	if err != nil {
		return err
	}
	return j.complete(ctx, p, t)
}

// compare returns the fingerprint of a replica, and an error if the first verification found another one.
func (j Job) compare(ctx context.Context, p Plan, s catalog.Shard, at replica) (catalog.Fingerprint, error) {
	got, err := at.fingerprint(ctx)
	if err != nil {
		return got, err
	}
	want := p.fingerprints[s.Object.Key]
	if p.fingerprints == nil || got == want {
		return got, nil
	}
	difference := fmt.Errorf("its %d points have another fingerprint than the %d of the first verification", got.Points, want.Points)
	return got, j.differs(p, at.String(), difference)
}

// search searches all shards with each vector of a few points. Each search must find something.
func search(ctx context.Context, peer *clusterapi.Client, collection string) error {
	page, err := peer.Scroll(ctx, collection, clusterapi.ScrollRequest{Limit: 5, WithVector: true})
	if err != nil {
		return err
	}
	for _, point := range page.Points {
		for name, vector := range point.Vectors() {
			hits, err := peer.Nearest(ctx, collection, name, vector)
			if err != nil {
				return err
			}
			// A sparse vector is an object. It may be empty, and then finds nothing.
			dense := vector[0] == '['
			if dense && len(hits) == 0 {
				return clusterclient.Refuse("a search in %s with vector %q of point %s finds nothing", collection, name, point.ID)
			}
		}
	}
	return nil
}
