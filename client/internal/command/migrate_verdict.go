package command

import (
	"context"
	"fmt"
	"hash/maphash"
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
	if !m.report().Equal {
		return m.report(), nil
	}
	select {
	case <-time.After(writerWindow):
	case <-ctx.Done():
		return migrationReport{}, ctx.Err()
	}
	for _, p := range m.pairs {
		now, err := p.sumSourceIDs(ctx)
		if err != nil {
			return migrationReport{}, fmt.Errorf("listing collection %s at the source: %w; run the command again", p.plan.Collection, err)
		}
		if now != p.scanned {
			p.plan.Doubt = "points of the source were inserted or deleted after the comparison, so a writer is still running"
		}
	}
	return m.report(), nil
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
