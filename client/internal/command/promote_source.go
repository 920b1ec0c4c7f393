package command

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/vector"
)

// obstacles are the findings that keep an alias from a copy.
type obstacles struct {
	// doubt says why the source may not have been read whole, and kept why surplus points have stayed.
	doubt, kept string
	droppedKeys string
	// remaining are the differences of the points.
	remaining tally
	change    sourceChange
}

// String returns the first, or "" if there is none.
func (o obstacles) String() string {
	switch t := o.remaining; {
	case o.doubt != "":
		return o.doubt
	case o.change.String() != "":
		return o.change.String()
	case o.kept != "":
		return "the copy keeps points that the source lacks, because " + o.kept
	case t.total() > 0:
		return fmt.Sprintf("the copy lacks %s points of the source, has %s in another state, and %s that the source lacks; %s",
			count(t.Missing), count(t.Changed), count(t.Surplus), t.examples())
	}
	return o.droppedKeys
}

// droppedKeys describes the shard keys that only the copy has, or returns "". Even an empty one takes the requests that
// would fall back to another.
func (p *pair) droppedKeys() string {
	keys := keysBeyond(p.copyKeys, p.from.keys())
	if len(keys) == 0 {
		return ""
	}
	return fmt.Sprintf("the source lacks the shard keys %v: delete them in collection %s too", keys, p.to.name)
}

// settle compares a copy with its source, lets catchUp change it unless that is nil, and reads the source again. It
// returns why an alias must not move to the copy, or "".
func (p *pair) settle(ctx context.Context, catchUp func(context.Context) error) (_ string, err error) {
	found := obstacles{droppedKeys: p.droppedKeys()}
	if found.doubt, err = p.awaitQueues(ctx); err != nil || found.String() != "" {
		return found.String(), err
	}
	if err := p.compare(ctx, true); err != nil {
		return "", err
	}
	found.doubt = p.plan.Doubt
	if catchUp == nil {
		found.remaining = p.plan.tally
	} else if err := catchUp(ctx); err != nil {
		return "", err
	}
	found.kept = p.plan.Kept
	if found.String() != "" {
		return found.String(), nil
	}
	if found.change, err = p.changeOfSource(ctx, p.compared); err != nil {
		return "", err
	}
	// This comes last, so that it finds a point that was written in a state that the source has had only for a moment.
	if err := p.recheck(ctx); err != nil {
		return "", err
	}
	found.remaining = p.plan.tally
	return found.String(), nil
}

// sourceToEqual returns the record of a collection that promote must compare with its source, or nil.
func (o *promoteOptions) sourceToEqual(ctx context.Context, s *settings, db *vector.DB, name string, collections []string) (*copyRecord, error) {
	if o.allowDifferences {
		return nil, nil
	}
	marks, err := readMarks(ctx, db, name)
	if err != nil {
		return nil, err
	}
	aliases, err := db.Aliases(ctx)
	if err != nil || !marks.mustEqualSource(aliases[o.alias]) {
		return nil, err
	}
	if !slices.Contains(collections, marks.record.Source) {
		s.note("collection %s is not compared with its source %s, which no longer exists", name, marks.record.Source)
		return nil, nil
	}
	return marks.record, nil
}

// checkSource adds the check whether a copy equals its source, and returns the pair for the search for late writes.
func checkSource(ctx context.Context, s *settings, db *vector.DB, record copyRecord, files *idFiles, v *verdict) (*pair, error) {
	const remedy = "--allow-differences promotes it all the same"
	p, err := openCopyPair(ctx, s, db, record, files, pairPage)
	var differences string
	if err == nil {
		differences, err = p.settle(ctx, nil)
	}
	if err != nil {
		return nil, fmt.Errorf("comparing collection %s with its source %s: %w; %s", record.Collection, record.Source, err, remedy)
	}
	found := finding{Check: "source", Passed: differences == "", Value: float64(p.plan.total()), Detail: "it has the same points as " + record.Source}
	switch {
	case found.Passed:
	case p.plan.Compared && record.sharedWith(p.inCopy):
		found.Detail = fmt.Sprintf("compared with %s, %s; others have changed the copy, and %s", record.Source, differences, remedy)
	default:
		found.Detail = fmt.Sprintf("compared with %s, %s; vector copy %[1]s %[3]s --alias NAME catches up while the writers pause, and %s",
			record.Source, differences, record.Collection, remedy)
	}
	v.add(found)
	return p, nil
}

// complete follows the move of an alias. With the pair of a copy, it looks for writes that have reached only the source.
func (r *switched) complete(ctx context.Context, s *settings, db *vector.DB, p *pair) error {
	moved := time.Now()
	if p != nil {
		s.note("the writers may resume: alias %s points to %s; reading %s once more for late writes", r.Alias, r.Collection, p.plan.Collection)
	}
	markServed(ctx, s, db, r.Collection, r.Before)
	if p == nil {
		return nil
	}
	source := p.plan.Collection
	warnOfOtherAliases(ctx, s, db, source)
	late, err := p.changeOfSource(ctx, moved)
	if late.String() != "" {
		r.Late = &late
	}
	switch {
	case err != nil:
		return fmt.Errorf("alias %s has moved, but late writes to collection %s may be unnoticed: %w", r.Alias, source, err)
	case len(late.Points) > 0:
		return fmt.Errorf("alias %s has moved, but late writes to %s points have reached only collection %s: stop their writer, and repeat them through the alias",
			r.Alias, count(int64(len(late.Points))), source)
	case late.Doubt != "":
		return fmt.Errorf("alias %s has moved, but late writes to collection %s may be unnoticed: %s", r.Alias, source, late.Doubt)
	}
	return nil
}

func warnOfOtherAliases(ctx context.Context, s *settings, db *vector.DB, source string) {
	aliases, _ := db.Aliases(ctx) // it is only a warning
	for _, alias := range aliasesOf(source, aliases) {
		if !strings.HasSuffix(alias, previousSuffix) {
			s.note("WARNING: alias %s still points to %s; move it with vector promote before its writers resume", alias, source)
		}
	}
}
