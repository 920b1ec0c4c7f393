package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"
	"uuid"

	"github.com/qdrant/go-client/qdrant"
	"google.golang.org/protobuf/proto"

	"github.com/qdrant-shepherd/shepherd/client/internal/barrier"
	"github.com/qdrant-shepherd/shepherd/client/internal/metadata"
	"github.com/qdrant-shepherd/shepherd/client/vector"
)

// passes is a run of copy that makes a collection equal its source, in the same cluster.
type passes struct {
	*copying
	s     *settings
	files *idFiles
	// pair is that of the present pass.
	pair *pair
	// record is that of the copy as this run has read or written it, and previous the pass that it has replaced there.
	record   copyRecord
	previous string
	result   copied
}

// copiesUnchanged reports whether the flags ask for all points as they are, in the same cluster.
func (c *copying) copiesUnchanged() bool {
	selects := c.filter != "" || c.onlyMissing
	changes := c.embedding.field != "" || c.to.update
	return c.target == "" && !selects && !changes
}

// findPasses returns nil unless TO is a copy that this command has made of FROM, or is about to make.
func (c *copying) findPasses(ctx context.Context, s *settings, source *origin) (*passes, error) {
	if c.target != "" {
		return nil, nil
	}
	aliases, err := source.db.Aliases(ctx)
	if err != nil {
		return nil, err
	}
	// The alias of FROM may be the one that moves.
	from, to := cmp.Or(aliases[source.c.Name()], source.c.Name()), cmp.Or(aliases[c.to.name], c.to.name)
	if from == to { // each point would be written again, over the changes since it was read
		return nil, fmt.Errorf("nothing is copied: by an alias, FROM and TO are both collection %s; name another one", to)
	}
	isNew := c.to.c == nil
	mayBeCopy := isNew || c.to.info.Raw.GetConfig().GetMetadata()[metadata.Copy] != nil
	if !mayBeCopy || !c.copiesUnchanged() || source.lossyDatatype() != "" {
		return nil, nil
	}
	if isNew {
		return &passes{copying: c, s: s, record: copyRecord{Source: from, Collection: to, Shards: c.shards, Pass: uuid.New().String()}}, nil
	}
	marks, err := marksOf(to, c.to.info.Raw, aliases)
	switch {
	case err != nil:
		return nil, err
	case marks.record == nil || marks.record.Source != from:
		return nil, nil
	}
	if err := marks.refusesPass(*marks.record, marks.record.Pass); err != nil {
		return nil, fmt.Errorf("nothing is copied: %w", err)
	}
	return &passes{copying: c, s: s, record: *marks.record, previous: marks.record.Pass}, nil
}

func (r *passes) run(ctx context.Context, source *origin) error {
	r.result.Collection = r.record.Collection
	isNew := r.to.c == nil
	if isNew && r.alias == "" { // it needs no temporary directory
		if err := r.firstPass(ctx, source); err != nil {
			return err
		}
		r.s.note("the same command copies the writes since this one began, and says how long the writers must pause")
		return r.report(switched{})
	}
	return withIDFiles(func(files *idFiles) (err error) {
		r.files = files
		if isNew {
			err = r.firstPass(ctx, source)
		} else {
			r.s.noteNotCreated(r.to.name, "shards", "replication-factor")
			err = r.verifyUnlessDone(ctx, source)
		}
		switch {
		case err != nil:
			return err
		case r.alias != "":
			return r.switchOver(ctx)
		}
		if err := r.furtherPass(ctx); err != nil {
			return err
		}
		return r.report(switched{})
	})
}

// open reads both definitions anew, because the source may have gained shard keys and payload indexes.
func (r *passes) open(ctx context.Context) error {
	p, err := openCopyPair(ctx, r.s, r.to.db, r.record, r.files, r.pageSize)
	if err != nil {
		return err
	}
	p.from.rounding = r.rounding
	r.pair = p
	return r.permit(ctx)
}

// openCopyPair opens a copy within a cluster, and its source.
func openCopyPair(ctx context.Context, s *settings, db *vector.DB, record copyRecord, files *idFiles, pageSize int) (*pair, error) {
	from, err := openOrigin(ctx, s, db, record.Source, "")
	if err != nil {
		return nil, err
	}
	from.pageSize = pageSize
	p := &pair{
		s: s, from: from, to: destination{s: s, db: db, name: record.Collection}, files: files, keepsShards: record.Shards == 0,
		plan: collectionPlan{Collection: record.Source, Points: int64(from.info.Points)},
	}
	return p, p.openCopy(ctx, "copy to a new collection")
}

func (r *passes) firstPass(ctx context.Context, source *origin) error {
	record, err := metadata.Encode(r.record)
	if err != nil {
		return err
	}
	proto.Merge(source.Collection.request, &qdrant.CreateCollection{Metadata: map[string]*qdrant.Value{metadata.Copy: record}})
	if err := r.create(ctx, source); err != nil {
		return err
	}
	r.previous = r.record.Pass
	return r.failed(r.fill(ctx))
}

func (r *passes) fill(ctx context.Context) error {
	if err := r.open(ctx); err != nil {
		return err
	}
	p := r.pair
	if err := p.completeSchema(ctx); err != nil {
		return err
	}
	if err := p.write(ctx, r.permitted(ctx, p.everything(ctx)), p.plan.Points, vector.DeferAuto); err != nil {
		return err
	}
	return r.end(ctx, false)
}

func (r *passes) failed(err error) error {
	if err == nil {
		return nil
	}
	if _, refused := errors.AsType[passRefusal](err); refused {
		return fmt.Errorf("copying to collection %s: %w", r.record.Collection, err)
	}
	return fmt.Errorf("copying to collection %s: %w; the same command continues", r.record.Collection, err)
}

// furtherPass also estimates the last pass, which reads the source a second time.
func (r *passes) furtherPass(ctx context.Context) error {
	if err := r.prepareCopy(ctx); err != nil {
		return r.failed(err)
	}
	began := time.Now()
	if err := r.pair.compare(ctx, false); err != nil {
		return r.failed(err)
	}
	comparing := time.Since(began)
	if err := r.catchUp(ctx); err != nil {
		return r.failed(err)
	}
	r.result.LastPassSeconds = lastPassAfter(comparing, time.Since(began)-comparing).Seconds()
	return nil
}

// lastPassAfter estimates the last pass from the parts of a further one. With enough cores, reading only the source takes
// as long as reading both sides at once.
func lastPassAfter(comparing, changing time.Duration) time.Duration {
	const step = 100 * time.Millisecond
	return (max(comparing+changing, writerWindow) + comparing + step).Truncate(step)
}

// prepareCopy opens the pair, and completes what a pass has left that was interrupted.
func (r *passes) prepareCopy(ctx context.Context) error {
	if err := r.open(ctx); err != nil {
		return err
	}
	p := r.pair
	if r.record.IDs != "" {
		return nil
	}
	if err := r.begin(ctx, r.record.Shared); err != nil {
		return err
	}
	if err := errors.Join(p.to.raiseMaxTimeout(ctx), p.from.FanOut.set(ctx, p.to.db, p.to.c)); err != nil {
		return err
	}
	if err := p.awaitIndexing(ctx); err != nil {
		return err
	}
	return p.awaitCopy(ctx)
}

// awaitCopy waits until the copy has applied its queued writes, which a comparison would not see.
func (p *pair) awaitCopy(ctx context.Context) error {
	for _, key := range p.copyKeys {
		_, to := p.sides(key)
		if err := to.c.DeleteWhere(ctx, vector.RawFilter(barrier.Request(p.to.name).GetPoints().GetFilter())); err != nil {
			return fmt.Errorf("waiting for the writes of an earlier pass: %w", err)
		}
	}
	return nil
}

// catchUp changes the copy by the last comparison.
func (r *passes) catchUp(ctx context.Context) error {
	p := r.pair
	shared := r.record.sharedWith(p.inCopy)
	source, err := p.from.c.Info(ctx)
	if err != nil {
		return fmt.Errorf("at the source: %w", err)
	}
	facts := passFacts{
		tally: p.plan.tally, inCopy: p.inCopy.points, shared: shared, overwrite: r.to.overwrite, forced: r.deleteSurplus,
		unfinished: cmp.Or(unfinishedIn(p.from.info.Raw), unfinishedIn(source.Raw)),
	}
	if err := facts.refusal(); err != nil {
		return err
	}
	if p.plan.Kept = facts.keptBecause(); p.plan.Kept != "" {
		r.s.note("WARNING: collection %s keeps %s points that %s lacks, because %s", p.to.name, count(p.plan.Surplus), p.plan.Collection, p.plan.Kept)
	}
	if dropped := p.droppedKeys(); dropped != "" {
		r.s.note("WARNING: %s", dropped)
	}
	if p.plan.total() > 0 && r.record.IDs != "" {
		if err := r.begin(ctx, shared); err != nil {
			return err
		}
	}
	if err := p.completeSchema(ctx); err != nil {
		return err
	}
	if err := p.writeDifferences(ctx, r.permitted(ctx, p.differing(ctx))); err != nil {
		return err
	}
	if p.plan.Kept == "" {
		if err := p.deleteSurplus(ctx, r.permit); err != nil {
			return err
		}
	}
	return r.end(ctx, shared)
}
