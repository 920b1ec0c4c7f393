package command

import (
	"context"
	"fmt"
	"hash/maphash"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/vector"
)

// writerWindow is the least time for which a source must stay the same. A small one is compared between two writes.
const writerWindow = time.Second

var idSeed = maphash.MakeSeed()

// idSum identifies a set of ids. Unlike a count, it changes if one point is inserted and another deleted.
type idSum uint64

func (s *idSum) add(id vector.ID) { *s += idSum(maphash.Comparable(idSeed, id)) }

// verdict lists the ids of all sources once more before it calls both sides equal.
func (m *migration) verdict(ctx context.Context) (migrationReport, error) {
	if !m.report().accepted {
		return m.report(), nil
	}
	select {
	case <-time.After(writerWindow):
	case <-ctx.Done():
		return migrationReport{}, ctx.Err()
	}
	names, err := m.source.Collections(ctx)
	if err != nil {
		return migrationReport{}, fmt.Errorf("listing the collections of the source: %w; run the command again", err)
	}
	for _, p := range m.pairs {
		if p.plan.Doubt, err = p.changeOfSource(ctx); err != nil {
			return migrationReport{}, fmt.Errorf("listing collection %s at the source: %w; run the command again", p.plan.Collection, err)
		}
		names = slices.DeleteFunc(names, func(name string) bool { return name == p.plan.Collection || belongsToShepherd(name) })
	}
	if first := m.pairs[0]; len(names) > 0 && !first.plan.named {
		first.plan.Doubt = fmt.Sprintf("the source has the new collections %v, so a writer is still running", names)
	}
	return m.report(), nil
}

// changeOfSource returns what has changed since the comparison, or "".
func (p *pair) changeOfSource(ctx context.Context) (string, error) {
	now, err := readDefinition(ctx, p.m.source, p.plan.Collection, p.from.info.Raw)
	if err != nil {
		return "", err
	}
	if slices.ContainsFunc(now.keys(), func(key any) bool { return !slices.Contains(p.from.keys(), key) }) {
		return "the source has a new shard key, so a writer is still running", nil
	}
	sum, err := p.sumSourceIDs(ctx)
	if err != nil || sum == p.scanned {
		return "", err
	}
	return "points of the source were inserted or deleted after the comparison, so a writer is still running", nil
}

func (p *pair) sumSourceIDs(ctx context.Context) (sum idSum, err error) {
	for index := range p.keys {
		from, _ := p.sides(index)
		for one, err := range from.all(ctx, []vector.Option{vector.WithoutPayload(), vector.WithoutVectors()}) {
			if err != nil {
				return 0, err
			}
			sum.add(one.ID)
		}
	}
	return sum, nil
}
