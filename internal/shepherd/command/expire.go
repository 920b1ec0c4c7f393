package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/expiry"
)

type expireOptions struct {
	fileFlags
	changeFlags
	outputFlags
	collection string
	maxPercent float64
}

func (o *expireOptions) addFlags(f *flags) {
	f.include(&o.fileFlags, &o.changeFlags, &o.outputFlags)
	f.StringVar(&o.collection, "collection", "", "name of a collection or alias (default: all with a retention)")
	f.Float64Var(&o.maxPercent, "max-percent", 0, "share of a collection that this run may delete (default: its retention.maxPercent)")
}

func (o *expireOptions) run(ctx context.Context, s *session, _ []string) (err error) {
	if valid := o.maxPercent >= 0 && o.maxPercent <= 100; !valid {
		return commandline.Usage("--max-percent: %v is not from 0 to 100", o.maxPercent)
	}
	results := expiryResults{}
	e := expiry.Expirer{Only: o.collection, DryRun: o.plan, MaxPercent: o.maxPercent}
	e.Report = func(r expiry.Result) {
		results = append(results, r)
		if r.Undated > 0 {
			_, _ = fmt.Fprintf(s.Err, "warning: %d points of %s have no valid date, and never expire; "+
				"a datetime needs a datetime index, and a Unix time an integer or float index\n", r.Undated, r.Collection)
		}
	}
	if e.File, err = o.declarations(s); err != nil {
		return err
	}
	invalid := errors.Join(append(e.File.Collections.Errors(), e.File.Aliases.Errors()...)...)
	if len(e.Collections()) == 0 {
		if invalid != nil {
			return invalid
		}
		return fmt.Errorf("%s declares no collections.%s.retention and no aliases.%[2]s.retention", o.files(), cmp.Or(o.collection, "NAME"))
	}
	if e.Peers, err = o.peers(s); err != nil {
		return err
	}
	problems, err := e.Reconcile(ctx)
	return errors.Join(append(problems, invalid, err, o.show(s, results))...)
}

type expiryResults []expiry.Result

// Text returns a table.
func (list expiryResults) Text() string {
	var text strings.Builder
	table := newTable(&text, "COLLECTION\tOLDER THAN\tPOINTS\tEXPIRED\tDELETED\tUNDATED")
	for _, r := range list {
		_, _ = fmt.Fprintf(table, "%s\t%s\t%d\t%d\t%d\t%d\n", r.Collection, r.Cutoff.Format(time.RFC3339), r.Points, r.Expired, r.Deleted, r.Undated)
	}
	_ = table.Flush()
	return text.String()
}
