package command

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/qdrant-shepherd/shepherd/client/internal/strictmode"
	"github.com/qdrant-shepherd/shepherd/client/vector"
)

// side is the points of one shard key on one side. It is empty if that side lacks the key.
type side struct {
	c     *vector.Collection[document]
	sizes *pager
}

func (p *pair) sides(index int) (from, to side) {
	from.sizes, to.sizes = newPager(p.batchSize()), newPager(p.batchSize())
	key := p.keys[index]
	if slices.Contains(p.from.keys(), key) {
		from.c = ofShardKey(p.from.c, key)
	}
	if slices.Contains(p.copyKeys, key) {
		to.c = ofShardKey(p.to.c, key)
	}
	return from, to
}

func (s side) all(ctx context.Context, options []vector.Option) documents {
	if s.c == nil {
		return vector.Each[document](nil)
	}
	return s.sizes.scroll(ctx, s.c, options)
}

func (s side) get(ctx context.Context, ids []vector.ID) documents {
	if s.c == nil {
		return vector.Each[document](nil)
	}
	return s.sizes.get(ctx, s.c, ids)
}

// batchSize is the most points in a page, within the strict modes of both sides.
func (p *pair) batchSize() int {
	return readableAtOnce(readableAtOnce(p.from.largestPage(p.m.pageSize), p.from.info), p.to.info)
}

// scan reads both sides whole, and keeps the ids that differ.
func (p *pair) scan(ctx context.Context, act string, options ...vector.Option) (found tally, err error) {
	prefix := filepath.Join(p.m.directory, strconv.Itoa(slices.Index(p.m.pairs, p)))
	p.toWrite = idFile{path: prefix + "-write", batchSize: p.batchSize()}
	p.surplus = idFile{path: prefix + "-surplus", batchSize: p.batchSize()}
	show := p.reporter(act, p.plan.Points)
	defer func() { show.close(err == nil) }()
	p.plan.Points, p.scanned = 0, 0
	for index, key := range p.keys {
		from, to := p.sides(index)
		err := diffPoints(p.counted(from.all(ctx, options), show), to.all(ctx, options), p.from.dense(), func(d difference) error {
			found.add(d, key)
			if d.kind == surplusPoint {
				return p.surplus.add(index, d.id)
			}
			return p.toWrite.add(index, d.id)
		})
		if err != nil {
			return found, fmt.Errorf("%s collection %s: %w", act, p.plan.Collection, err)
		}
	}
	return found, nil
}

func (p *pair) reporter(act string, total int64) *reporter {
	process := p.m.s.process
	return newReporter(process.Err, process.Terminal, act+" "+p.plan.Collection, 0, func() int64 { return total })
}

func (p *pair) counted(all documents, show *reporter) documents {
	return func(yield func(document, error) bool) {
		for one, err := range all {
			p.plan.Points++
			p.scanned.add(one.ID)
			p.from.rounding.find(one)
			show.update(vector.LoadStats{Phase: vector.LoadUploading, Acknowledged: int(p.plan.Points)})
			if !yield(one, err) {
				return
			}
		}
	}
}

// copyMissing is the first pass. It compares only the ids, so a run continues wherever an earlier one has stopped.
func (p *pair) copyMissing(ctx context.Context) error {
	if p.plan.State == newCopy {
		if err := p.create(ctx); err != nil {
			return err
		}
	}
	if p.plan.State == emptyCollection {
		if err := p.adopt(ctx); err != nil {
			return err
		}
	}
	if err := p.to.raiseMaxTimeout(ctx); err != nil {
		return err
	}
	if err := p.completeSchema(ctx); err != nil {
		return err
	}
	found, err := p.scan(ctx, "listing", vector.WithoutPayload(), vector.WithoutVectors())
	if err != nil {
		return err
	}
	return p.write(ctx, found.Missing, vector.DeferAuto)
}

// compare finds the points that differ, and whether the source was read whole.
func (p *pair) compare(ctx context.Context) error {
	info, err := p.from.c.Info(ctx)
	if err != nil {
		return fmt.Errorf("at the source: %w", err)
	}
	p.plan.Doubt = doubtOf(info.Raw)
	if p.plan.tally, err = p.scan(ctx, "comparing"); err != nil {
		return err
	}
	if !strictmode.RefusesExact(info.Raw) {
		points, err := p.from.c.Count(ctx, vector.Filter{})
		if err != nil {
			return fmt.Errorf("at the source: %w", err)
		}
		if int64(points) != p.plan.Points {
			p.plan.Doubt = fmt.Sprintf("the source counts %s points, but returned %s, so it is being written to, or its replicas differ", count(int64(points)), count(p.plan.Points))
		}
	}
	p.plan.Compared = true
	if p.plan.Surplus > 0 {
		p.plan.Kept = p.m.keepsSurplus(p.plan)
	}
	return nil
}

// catchUp is a later pass. It leaves the differences that remain in the plan.
func (p *pair) catchUp(ctx context.Context) error {
	if !p.plan.Compared {
		if err := p.compare(ctx); err != nil {
			return err
		}
	}
	if !p.m.yes || !p.plan.differs() {
		return nil
	}
	if err := p.voidOtherRecord(ctx); err != nil {
		return err
	}
	if err := p.completeSchema(ctx); err != nil {
		return err
	}
	// The optimizers stay as they are, because a change of them can undo updates and deletes.
	if err := p.write(ctx, p.plan.Missing+p.plan.Changed, vector.DeferNever); err != nil {
		return fmt.Errorf("writing to collection %s: %w", p.plan.Collection, err)
	}
	if p.m.keepsSurplus(p.plan) == "" {
		if err := p.surplus.each(func(batch idBatch) error { return p.deleteSurplus(ctx, batch) }); err != nil {
			return err
		}
	}
	if err := p.setAliases(ctx); err != nil {
		return err
	}
	p.plan.tally = tally{}
	recheck := func(batch idBatch) error { return p.recheck(ctx, batch) }
	return errors.Join(p.toWrite.each(recheck), p.surplus.each(recheck))
}

// write copies the points of toWrite as the source has them now.
func (p *pair) write(ctx context.Context, total int64, deferral vector.Deferral) error {
	if total == 0 {
		return nil
	}
	show := p.reporter("writing", total)
	const none = -1 // the ids of a scan are distinct
	stats, err := p.to.load(ctx, p.pointsToWrite(ctx), vector.LoadOptions{DeferIndexing: deferral, RememberIDs: none, Progress: show.update})
	show.close(err == nil)
	p.plan.Written += int64(stats.Documents)
	if failed, is := errors.AsType[*vector.LoadError](err); is {
		err = failed.Err
	}
	if errors.Is(err, vector.ErrInvalid) {
		return fmt.Errorf("%w; if that names a point, correct or delete it at the source", err)
	}
	return err
}

func (p *pair) pointsToWrite(ctx context.Context) documents {
	return func(yield func(document, error) bool) {
		err := p.toWrite.each(func(batch idBatch) error {
			from, _ := p.sides(batch.Key)
			for one, err := range from.get(ctx, batch.IDs) {
				if err != nil {
					return fmt.Errorf("at the source: %w; --page-size makes the requests smaller", err)
				}
				one.shardKey = p.keys[batch.Key]
				if err := p.from.rounding.check(p.m.s, one); err != nil {
					return err
				}
				if !yield(one, nil) {
					return errLoadEnded
				}
			}
			return nil
		})
		if err != nil && !errors.Is(err, errLoadEnded) {
			yield(document{}, err)
		}
	}
}

// deleteSurplus asks the source once more, by id, and spares the points that it has.
func (p *pair) deleteSurplus(ctx context.Context, batch idBatch) error {
	from, to := p.sides(batch.Key)
	present := map[vector.ID]bool{}
	for one, err := range from.get(ctx, batch.IDs) {
		if err != nil {
			return fmt.Errorf("at the source: %w", err)
		}
		present[one.ID] = true
	}
	if err := p.checkRecord(ctx); err != nil {
		return err
	}
	absent := slices.DeleteFunc(batch.IDs, func(id vector.ID) bool { return present[id] })
	p.plan.Deleted += int64(len(absent))
	return to.c.Delete(ctx, absent...)
}

// recheck reads points back from both sides, so that the verdict rests on what is stored.
func (p *pair) recheck(ctx context.Context, batch idBatch) error {
	from, to := p.sides(batch.Key)
	return diffPoints(from.get(ctx, batch.IDs), to.get(ctx, batch.IDs), p.from.dense(), func(d difference) error {
		p.plan.add(d, p.keys[batch.Key])
		return nil
	})
}
