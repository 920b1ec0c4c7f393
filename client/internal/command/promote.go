package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/client/vector"
)

// previousSuffix ends the alias of the collection that a promotion replaced.
const previousSuffix = "_previous"

// switched is the result of promote and rollback in JSON.
type switched struct {
	Alias string `json:"alias"`
	// Collection is where the alias points now, and Before where it did.
	Collection   string   `json:"collection"`
	Before       string   `json:"before"`
	Verification *verdict `json:"verification,omitempty"`
	// Counts is set if the alias was to leave a collection that could be counted.
	Counts *replacement `json:"counts,omitempty"`
	// Late is set if the source of a copy has changed after the move.
	Late *sourceChange `json:"late,omitempty"`
}

func (r switched) String() string { return r.move() + r.lateWrites() }

func (r switched) move() string {
	text := cmp.Or(r.Verification, &verdict{}).String()
	if r.Counts != nil {
		text += r.Counts.String()
	}
	switch {
	case r.Collection == "":
		return text
	case r.Before == r.Collection:
		return text + fmt.Sprintf("alias %s still points to %s\n", r.Alias, r.Collection)
	case r.Before == "":
		return text + fmt.Sprintf("alias %s points to %s\n", r.Alias, r.Collection)
	}
	return text + fmt.Sprintf("alias %s points to %s instead of %s\n", r.Alias, r.Collection, r.Before)
}

// lateWrites has a line for each point that a late write has changed at the source.
func (r switched) lateWrites() string {
	var b strings.Builder
	for _, d := range cmp.Or(r.Late, &sourceChange{}).Points {
		fmt.Fprintf(&b, "late write: %s in %s\n", d, r.Collection)
	}
	return b.String()
}

// promoteOptions holds the flags of promote and rollback.
type promoteOptions struct {
	verifyOptions
	alias                          string
	allowChanges, allowDifferences bool
}

func (o *promoteOptions) defineAlias(f *commandline.Set) {
	f.StringVar(&o.alias, "alias", "", "the alias that applications search")
	f.Require("alias")
}

func promoteCommand(p Process) *cobra.Command {
	o := &promoteOptions{}
	define := func(f *commandline.Set) {
		o.define(f)
		o.defineAlias(f)
		f.BoolVar(&o.allowChanges, "allow-changes", false, "accept a lost vector, payload index or shard key, and another size or distance")
		f.BoolVar(&o.allowDifferences, "allow-differences", false, "accept a copy of vector copy whose points differ from those of its source")
	}
	cmd := command(p, "promote COLLECTION --alias NAME", "Verify a collection, and switch an alias to it", commandline.Arguments(1, 1), define, o.promote)
	cmd.Long = "Run the checks of vector verify, compare with the collection in use, and switch the alias if all pass. Otherwise the exit code is 1.\n" +
		"A copy that vector copy has made within the cluster must also equal its source, which is read once more for late writes afterwards.\n" +
		"The former collection stays, with the alias NAME" + previousSuffix + ". Running the command again changes nothing."
	return cmd
}

func rollbackCommand(p Process) *cobra.Command {
	o := &promoteOptions{}
	define := func(f *commandline.Set) { o.defineAlias(f); f.StringVar(&o.output, "output", "text", "text or json") }
	cmd := command(p, "rollback --alias NAME", "Switch an alias back to the collection before the last promotion", commandline.Arguments(0, 0), define, o.rollback)
	cmd.Long = "Switch the alias to the collection of NAME" + previousSuffix + ", which lacks the writes since the promotion.\n" +
		"Running the command again changes nothing."
	return cmd
}

func (o *promoteOptions) promote(ctx context.Context, s *settings, args []string) (err error) {
	if err := o.check(); err != nil {
		return err
	}
	db, err := s.connect(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	collections, err := db.Collections(ctx)
	if err != nil {
		return err
	}
	if !slices.Contains(collections, args[0]) {
		return fmt.Errorf("there is no collection %s; vector inspect lists them", args[0])
	}
	if err := checkAliasName(o.alias, collections); err != nil {
		return err
	}
	if err := o.expectHalf(ctx, s, db); err != nil {
		return err
	}
	v, err := o.verify(ctx, s, db, args[0])
	if err != nil {
		return err
	}
	record, err := o.sourceToEqual(ctx, s, db, args[0], collections)
	if err != nil {
		return err
	}
	if record == nil || !v.Passed {
		return o.switchIfPassed(ctx, s, db, v, nil)
	}
	return withIDFiles(func(files *idFiles) error {
		p, err := checkSource(ctx, s, db, *record, files, &v)
		if err != nil {
			return err
		}
		return o.switchIfPassed(ctx, s, db, v, p)
	})
}

// switchIfPassed ends a promotion. p is nil unless the collection has been compared with its source.
func (o *promoteOptions) switchIfPassed(ctx context.Context, s *settings, db *vector.DB, v verdict, p *pair) error {
	aliases, err := db.Aliases(ctx)
	if err != nil {
		return err
	}
	inUse := aliases[o.alias]
	if err := o.compare(ctx, s, db, inUse, &v); err != nil {
		return err
	}
	result := switched{Alias: o.alias, Collection: inUse, Before: inUse, Verification: &v}
	result.Counts = countReplacement(ctx, s, db, inUse, v.Collection)
	if !v.Passed {
		return errors.Join(writeResult(s, o.output, result), v.err())
	}
	if err := switchAlias(ctx, db, o.alias, result.Before, v.Collection); err != nil {
		return err
	}
	result.Collection = v.Collection
	result.warnOfCounts(s)
	err = result.complete(ctx, s, db, p)
	return errors.Join(writeResult(s, o.output, result), err)
}

// checkAliasName refuses an alias whose name, or that of its way back, belongs to a collection.
func checkAliasName(alias string, collections []string) error {
	for _, name := range []string{alias, alias + previousSuffix} {
		if slices.Contains(collections, name) {
			return fmt.Errorf("%s is a collection, so it cannot be an alias: choose another --alias", name)
		}
	}
	return nil
}

// switchAlias moves an alias between collections, and keeps the way back. from is "" for a new alias.
func switchAlias(ctx context.Context, db *vector.DB, alias, from, to string) error {
	switch from {
	case to:
		return nil
	case "":
		return db.ChangeAliases(ctx, vector.SetAlias(alias, to))
	}
	// The server applies the changes in order, and the way back has to exist first.
	return db.ChangeAliases(ctx, vector.SetAlias(alias+previousSuffix, from), vector.SetAlias(alias, to))
}

// expectHalf keeps a load that has failed early from replacing the collection in use.
func (o *promoteOptions) expectHalf(ctx context.Context, s *settings, db *vector.DB) error {
	aliases, err := db.Aliases(ctx)
	if aliases[o.alias] == "" || s.flags.Changed("points") || s.flags.Changed("min-points") {
		return err
	}
	_, info, err := openToRead(ctx, db, aliases[o.alias])
	if err != nil {
		return fmt.Errorf("%w; --min-points does without the collection in use", err)
	}
	o.minPoints = max(o.minPoints, info.Points/2)
	s.note("expecting half of the points of collection %s; --min-points changes that", aliases[o.alias])
	return nil
}

func (o *promoteOptions) rollback(ctx context.Context, s *settings, _ []string) (err error) {
	if err := checkOutput(o.output); err != nil {
		return err
	}
	db, err := s.connect(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	aliases, err := db.Aliases(ctx)
	if err != nil {
		return err
	}
	result := switched{Alias: o.alias, Collection: aliases[o.alias+previousSuffix], Before: aliases[o.alias]}
	if result.Collection == "" {
		return fmt.Errorf("there is no alias %s%s: no promotion has replaced a collection, or that was deleted; choose one with vector promote", o.alias, previousSuffix)
	}
	if err := db.Alias(ctx, o.alias, result.Collection); err != nil {
		return err
	}
	markServed(ctx, s, db, result.Before)
	return writeResult(s, o.output, result)
}
