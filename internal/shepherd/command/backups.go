package command

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"text/tabwriter"
	"time"

	humanduration "k8s.io/apimachinery/pkg/util/duration"

	"github.com/qdrant-shepherd/shepherd/internal/backup"
	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
)

type backupsOptions struct {
	storeFlags
	outputFlags
}

func (o *backupsOptions) addFlags(f *flags) {
	o.storeFlags.addFlags(f)
	o.outputFlags.addFlags(f)
}

func (o *backupsOptions) run(ctx context.Context, s *session, _ []string) error {
	list, err := o.listBackups(ctx, s)
	if err != nil {
		return err
	}
	return o.show(s, append(backupList{}, list...))
}

type backupList catalog.Backups

// Text returns a table, and below it the problems.
func (l backupList) Text() string {
	if len(l) == 0 {
		return "There is no backup.\n"
	}
	var text, problems strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	_, _ = fmt.Fprintln(table, "BACKUP\tAGE\tQDRANT\tCOLLECTIONS\tPOINTS\tSIZE\tVERIFIED\tCLUSTER")
	for _, b := range l {
		verified := "no"
		switch {
		case b.Problem() != "":
			verified = "FAILED"
			fmt.Fprintf(&problems, "%s: %s\n", b.ID, strings.Map(visible, b.Problem()))
		case b.Verified():
			verified = fmt.Sprintf("yes, in %.0f s", b.Verification.Seconds)
		case b.Verification != nil:
			verified = "inconclusive"
			fmt.Fprintf(&problems, "%s: %s\n", b.ID, strings.Map(visible, b.Verification.Problem))
		}
		if b.Failed > 0 {
			fmt.Fprintf(&problems, "%s: it is partial, and lacks %d collections\n", b.ID, b.Failed)
		}
		if b.Caveat() != "" {
			fmt.Fprintf(&problems, "%s: %s\n", b.ID, b.Caveat())
		}
		_, _ = fmt.Fprintf(table, "%s\t%s\t%s\t%d\t%d\t%s\t%s\t%s\n", b.ID, age(b.Started), strings.Map(visible, b.Server), b.Collections, b.Points, backup.Size(b.Stored), verified, cmp.Or(strings.Map(visible, b.Cluster), "-"))
	}
	_ = table.Flush()
	return text.String() + problems.String()
}

// caveat returns the end of a sentence about a backup that may hold deleted points, or "".
func caveat(s catalog.Summary) string {
	if s.Caveat() == "" {
		return ""
	}
	return "; " + s.Caveat()
}

// withNotes appends notes to the result of an operation.
func withNotes(result string, notes []string) string {
	return strings.Map(visible, strings.Join(append([]string{result}, notes...), "; "))
}

func age(since time.Time) string { return humanduration.HumanDuration(time.Since(since)) }
