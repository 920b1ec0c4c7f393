package command

import (
	"context"
	"errors"
	"fmt"
	"strings"
)

// verifyUnlessDone runs the slow checks of promote before the last pass, if the alias is to take applications from the
// source to a copy that vector verify has not seen.
func (r *passes) verifyUnlessDone(ctx context.Context, source *origin) error {
	if r.alias == "" {
		return nil
	}
	name := r.record.Collection
	aliases, err := r.to.db.Aliases(ctx)
	if err != nil {
		return err
	}
	marks, err := marksOf(name, r.to.info.Raw, aliases)
	if err != nil || aliases[r.alias] != r.record.Source || marks.isVerified(source.info.Points) {
		return err
	}
	r.s.note("collection %s has not passed vector verify, so those checks run now; run that command before the writers pause", name)
	if err := r.furtherPass(ctx); err != nil { // the copy may be partial
		return err
	}
	r.result.LastPassSeconds = 0
	checks := defaultChecks()
	checks.minPoints = r.promotion.minPoints
	v, err := checks.verify(ctx, r.s, r.to.db, name)
	if err == nil {
		r.s.note("%s", strings.TrimSpace(v.String()))
		markVerified(ctx, r.s, r.to.db, v)
		err = v.err()
	}
	if err != nil {
		return fmt.Errorf("alias %s has not moved: %w; run vector verify %s with the flags that suit it, and then this command again", r.alias, err, name)
	}
	return nil
}

// switchOver runs the last pass, moves the alias, and looks for late writes.
func (r *passes) switchOver(ctx context.Context) error {
	if err := r.lastPass(ctx); err != nil {
		return fmt.Errorf("alias %s has not moved: %w", r.alias, err)
	}
	moved, err := r.moveAlias(ctx, r.s)
	if err != nil {
		return err
	}
	watched := r.pair
	if r.promotion.allowDifferences {
		watched = nil
	}
	err = moved.complete(ctx, r.s, r.to.db, watched)
	return errors.Join(r.report(moved), err)
}

func (r *passes) lastPass(ctx context.Context) error {
	if err := r.prepareCopy(ctx); err != nil {
		return r.failed(err)
	}
	p := r.pair
	if r.promotion.allowDifferences {
		if err := p.compare(ctx, false); err != nil {
			return r.failed(err)
		}
		return r.failed(r.catchUp(ctx))
	}
	differences, err := p.settle(ctx, r.catchUp)
	if err != nil {
		return r.failed(err)
	}
	if differences != "" {
		return fmt.Errorf("%s; run the command again while all writers pause, or accept that with --allow-differences", differences)
	}
	return r.permit(ctx)
}

func (r *passes) report(moved switched) error {
	result := r.result
	result.Counts, result.Late = moved.Counts, moved.Late
	if r.output == "json" {
		return writeJSON(r.s.process.Out, result)
	}
	text := fmt.Sprintf("copied %s documents", count(int64(result.Copied)))
	if result.Deleted > 0 {
		text += " and deleted " + count(result.Deleted)
	}
	text += fmt.Sprintf(", collection %s has %s\n", result.Collection, count(int64(result.Points))) //nolint:gosec // a number of points
	if result.LastPassSeconds > 0 {
		text += fmt.Sprintf("the last pass will take up to about %.1f seconds if as many points differ\n", result.LastPassSeconds)
	}
	_, err := fmt.Fprint(r.s.process.Out, text, moved)
	return err
}
