package command

import (
	"context"
	"errors"
	"fmt"
	"time"
	"uuid"

	"github.com/qdrant/go-client/qdrant"

	"github.com/qdrant-shepherd/shepherd/client/internal/metadata"
	"github.com/qdrant-shepherd/shepherd/client/vector"
)

// permitEvery is the longest time for which a pass reads points to write without asking whether it still may.
const permitEvery = 200 * time.Millisecond

func readMarks(ctx context.Context, db *vector.DB, name string) (copyMarks, error) {
	info, err := db.Raw().GetCollectionInfo(ctx, name)
	if err != nil {
		return copyMarks{}, fmt.Errorf("reading the metadata of collection %s: %w", name, err)
	}
	aliases, err := db.Aliases(ctx)
	if err != nil {
		return copyMarks{}, err
	}
	return marksOf(name, info, aliases)
}

// permit reads the marks again, because an alias may have moved, or another pass may have begun.
func (r *passes) permit(ctx context.Context) error {
	marks, err := readMarks(ctx, r.to.db, r.record.Collection)
	if err != nil {
		return err
	}
	return marks.refusesPass(r.record, r.previous)
}

// permitted ends a sequence of points to write once that is no longer allowed.
func (r *passes) permitted(ctx context.Context, points documents) documents {
	var asked time.Time
	return visiting(points, func(document) error {
		if time.Since(asked) < permitEvery {
			return nil
		}
		defer func() { asked = time.Now() }()
		return r.permit(ctx)
	})
}

// save waits for the peers, because the next run may ask any of them.
func (r *passes) save(ctx context.Context, record copyRecord) error {
	if err := r.permit(ctx); err != nil {
		return err
	}
	if err := metadata.Write(ctx, r.to.db.Raw(), record.Collection, metadata.Copy, record); err != nil {
		return err
	}
	if record.Pass != r.record.Pass {
		r.previous = r.record.Pass
	}
	r.record = record
	return awaitOnPeers(ctx, r.pair.to.c, func(info *qdrant.CollectionInfo) error {
		if stored, _ := metadata.Read[copyRecord](info, metadata.Copy); stored == nil || *stored != record {
			return errors.New("a peer has another record of the copy")
		}
		return nil
	})
}

// begin must precede the first change of a pass. A pass that is still running stops at it.
func (r *passes) begin(ctx context.Context, shared bool) error {
	record := r.record
	record.Pass, record.IDs, record.Shared = uuid.New().String(), "", shared
	return r.save(ctx, record)
}

// end records what the pass has left in the copy. Without surplus points, none of them is from elsewhere.
func (r *passes) end(ctx context.Context, shared bool) error {
	p := r.pair
	r.result.Copied += int(p.plan.Written)
	r.result.Deleted += p.plan.Deleted
	r.result.Points = uint64(p.inCopy.points) //nolint:gosec // a number of points
	if err := p.to.setPostponedTenantFilter(ctx); err != nil {
		return err
	}
	record := r.record
	record.IDs, record.Shared = p.inCopy.String(), shared && p.plan.Kept != ""
	if record == r.record {
		return nil
	}
	return r.save(ctx, record)
}

// markShared protects the points that another kind of copy is about to write. After a pass that has ended, the sum of the
// ids shows them anyway.
func (c *copying) markShared(ctx context.Context) error {
	record, _ := metadata.Read[copyRecord](c.to.info.Raw, metadata.Copy) // no pass of this version accepts what cannot be read
	if record == nil || record.IDs != "" || record.Shared {
		return nil
	}
	record.Shared = true
	return metadata.Write(ctx, c.to.db.Raw(), c.to.name, metadata.Copy, record)
}

// markServed closes those of some collections that are copies to further passes, also after a rollback. The alias has
// moved by then, so a failure is only a warning.
func markServed(ctx context.Context, s *settings, db *vector.DB, collections ...string) {
	for _, name := range collections {
		if name == "" {
			continue
		}
		marks, err := readMarks(ctx, db, name)
		if err == nil && marks.record != nil && !marks.promoted {
			err = metadata.Write(ctx, db.Raw(), name, metadata.CopyPromoted, struct{}{})
		}
		if err != nil {
			s.note("WARNING: %v; if %s is a copy, never run vector copy into it again", err, name)
		}
	}
}

// markVerified lets the last pass of a copy do without the slow checks, or has it repeat those that have failed.
func markVerified(ctx context.Context, s *settings, db *vector.DB, v verdict) {
	marks, err := readMarks(ctx, db, v.Collection)
	if err != nil || marks.record == nil || marks.hasServed() {
		return
	}
	switch {
	case v.Passed:
		err = metadata.Write(ctx, db.Raw(), v.Collection, metadata.CopyVerified, verifiedMark{Points: v.points()})
	case marks.verified != nil:
		err = db.Raw().UpdateCollection(ctx, &qdrant.UpdateCollection{
			CollectionName: v.Collection, Metadata: map[string]*qdrant.Value{metadata.CopyVerified: qdrant.NewValueNull()},
		})
	}
	if err != nil {
		s.note("the result is not recorded, so it does not count for vector copy --alias: %v", err)
	}
}
