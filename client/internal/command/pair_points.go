package command

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/internal/strictmode"
	"github.com/qdrant-shepherd/shepherd/client/vector"
)

// permit is asked before a change of the copy. Its error stops the pass.
type permit func(context.Context) error

// scan reads both sides whole with diff, and keeps the ids that differ.
func (p *pair) scan(act string, diff func(*keyPart, *reporter, func(difference) error) error) (found tally, err error) {
	show := p.reporter(act, p.plan.Points)
	defer func() { show.close(err == nil) }()
	p.plan.Points, p.inCopy = 0, idSum{}
	for _, part := range p.parts {
		part.missing, part.changed, part.surplus, part.seen = p.files.next(), p.files.next(), p.files.next(), p.files.next()
		byKind := map[differenceKind]*idFile{missingPoint: part.missing, changedPoint: part.changed, surplusPoint: part.surplus}
		err := diff(part, show, func(d difference) error {
			d.ShardKey = part.key
			found.add(d)
			return byKind[d.Kind].add(listed{id: d.ID})
		})
		if err := errors.Join(err, part.missing.flush(), part.changed.flush(), part.surplus.flush(), part.seen.flush()); err != nil {
			return found, fmt.Errorf("%s collection %s: %w", act, p.plan.Collection, err)
		}
	}
	return found, nil
}

func (p *pair) reporter(act string, total int64) *reporter {
	process := p.s.process
	return newReporter(process.Err, process.Terminal, act+" "+p.plan.Collection, 0, func() int64 { return total })
}

// visiting passes each element of a sequence to a function first, whose error ends it.
func visiting[T any](all iter.Seq2[T, error], visit func(T) error) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		for one, err := range all {
			if err == nil {
				err = visit(one)
			}
			if !yield(one, err) || err != nil {
				return
			}
		}
	}
}

func (p *pair) countPoint(show *reporter) {
	p.plan.Points++
	show.update(vector.LoadStats{Phase: vector.LoadUploading, Acknowledged: int(p.plan.Points)})
}

// findMissing compares only the ids.
func (p *pair) findMissing(ctx context.Context) (tally, error) {
	return p.scan("listing", func(part *keyPart, show *reporter, report func(difference) error) error {
		from, to := p.sides(part.key)
		counted := visiting(from.ids(ctx), func(listed) error { p.countPoint(show); return nil })
		return diffPoints(counted, to.ids(ctx), sameContent, report)
	})
}

// compare finds the points that differ, and whether the source was read whole. changeOfSource needs the fingerprints.
func (p *pair) compare(ctx context.Context, fingerprints bool) error {
	info, err := p.from.c.Info(ctx)
	if err != nil {
		return fmt.Errorf("at the source: %w", err)
	}
	p.plan.Doubt, p.compared = doubtOf(info.Raw), time.Now()
	p.plan.tally, err = p.scan("comparing", func(part *keyPart, show *reporter, report func(difference) error) error {
		from, to := p.sides(part.key)
		var prints fingerprinter
		originals := visiting(from.all(ctx), func(one document) error {
			p.countPoint(show)
			p.from.rounding.find(one)
			if !fingerprints {
				return nil
			}
			return part.seen.add(prints.of(one))
		})
		copies := visiting(to.all(ctx), func(one document) error { p.inCopy.add(part.key, one.ID); return nil })
		return diffPoints(originals, copies, samePointIn(p.from.dense()), report)
	})
	if err != nil {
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
	return nil
}

// differing yields the points that the last scan has found missing or changed, as the source has them now.
func (p *pair) differing(ctx context.Context) documents {
	return p.fromSource(func(part *keyPart, from side) []documents {
		return []documents{p.adding(part, from.get(ctx, part.missing.all)), from.get(ctx, part.changed.all)}
	})
}

// everything yields all points of the source, for an empty copy.
func (p *pair) everything(ctx context.Context) documents {
	return p.fromSource(func(part *keyPart, from side) []documents { return []documents{p.adding(part, from.all(ctx))} })
}

func (p *pair) adding(part *keyPart, points documents) documents {
	return visiting(points, func(one document) error { p.inCopy.add(part.key, one.ID); return nil })
}

// fromSource yields the points that read returns for each shard key, ready to be written.
func (p *pair) fromSource(read func(*keyPart, side) []documents) documents {
	return func(yield func(document, error) bool) {
		for _, part := range p.parts {
			from, _ := p.sides(part.key)
			for _, points := range read(part, from) {
				if !yieldWithKey(points, part.key, yield) {
					return
				}
			}
		}
	}
}

func yieldWithKey(points documents, key any, yield func(document, error) bool) bool {
	for one, err := range points {
		if err != nil {
			yield(document{}, fmt.Errorf("at the source: %w; --page-size makes the requests smaller", err))
			return false
		}
		one.shardKey = key
		if !yield(one, nil) {
			return false
		}
	}
	return true
}

// write loads points into the copy. total is their expected number.
func (p *pair) write(ctx context.Context, points documents, total int64, deferral vector.Deferral) error {
	show := p.reporter("writing", total)
	checked := visiting(points, func(one document) error { return p.from.rounding.check(p.s, one) })
	const none = -1 // the ids of a scan are distinct
	stats, err := p.to.load(ctx, checked, vector.LoadOptions{DeferIndexing: deferral, RememberIDs: none, Progress: show.update})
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

// writeDifferences writes those of points that the last comparison has found missing or changed.
func (p *pair) writeDifferences(ctx context.Context, points documents) error {
	total := p.plan.Missing + p.plan.Changed
	if total == 0 {
		return nil
	}
	// The optimizers stay as they are, because a change of them can undo updates and deletes.
	if err := p.write(ctx, points, total, vector.DeferNever); err != nil {
		return fmt.Errorf("writing to collection %s: %w", p.to.name, err)
	}
	return nil
}

// deleteSurplus deletes the points that the last comparison has found only in the copy.
func (p *pair) deleteSurplus(ctx context.Context, allowed permit) error {
	// The server refuses a request for good that is larger than the rate limit.
	size := strictmode.Within(p.copied.sizes.most, (strictmode.Of(p.to.info.Raw).GetWriteRateLimit()+9)/10)
	for _, part := range p.parts {
		for ids, err := range batches(part.surplus.all, func() int { return size }) {
			if err == nil {
				err = p.deleteAbsent(ctx, part.key, ids, allowed)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// deleteAbsent asks the source once more, by id, and spares the points that it has.
func (p *pair) deleteAbsent(ctx context.Context, key any, ids []vector.ID, allowed permit) error {
	from, to := p.sides(key)
	present := map[vector.ID]bool{}
	for one, err := range from.get(ctx, listOf(ids)) {
		if err != nil {
			return fmt.Errorf("at the source: %w", err)
		}
		present[one.ID] = true
	}
	if err := allowed(ctx); err != nil {
		return err
	}
	absent := slices.DeleteFunc(ids, func(id vector.ID) bool { return present[id] })
	for _, id := range absent {
		p.inCopy.remove(key, id)
	}
	p.plan.Deleted += int64(len(absent))
	return to.c.Delete(ctx, absent...)
}

// recheck reads the points that differed back from both sides, so that the verdict rests on what is stored.
func (p *pair) recheck(ctx context.Context) error {
	p.plan.tally = tally{}
	for _, part := range p.parts {
		for _, ids := range []*idFile{part.missing, part.changed, part.surplus} {
			if err := p.diffListed(ctx, part.key, ids, p.plan.add); err != nil {
				return err
			}
		}
	}
	return nil
}

// diffListed compares some points as both sides have them now.
func (p *pair) diffListed(ctx context.Context, key any, ids *idFile, report func(difference)) error {
	from, to := p.sides(key)
	return diffPoints(from.get(ctx, ids.all), to.get(ctx, ids.all), samePointIn(p.from.dense()), func(d difference) error {
		d.ShardKey = key
		report(d)
		return nil
	})
}
