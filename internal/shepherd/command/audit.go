package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"text/tabwriter"
	"time"
	"unicode"

	"github.com/spf13/cobra"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

func auditCommand(b builder) *cobra.Command {
	define := func(f *flags) {
		s := f.settings
		f.looking()
		f.output()
		f.StringVar(&s.audit.request, "request", "", "id of a request (x-request-id), which clients, the proxy and shepherd give theirs")
		f.StringVar(&s.audit.collection, "collection", "", "name of a collection")
		f.duration(&s.audit.since, "since", 24*time.Hour, "how far to look back")
		f.IntVar(&s.audit.limit, "limit", 100, "number of entries, at most 10000")
	}
	return b.command("audit", "Show who did what, from the audit logs of all peers", commandline.Arguments(0, 0), define, runAudit)
}

// auditSettings select entries of the audit log.
type auditSettings struct {
	request, collection string
	since               time.Duration
	limit               int
}

func runAudit(ctx context.Context, s *settings, _ []string) error {
	if err := oneOf("output", s.output, "text", "json"); err != nil {
		return err
	}
	if s.audit.limit < 1 || s.audit.limit > 10_000 {
		return commandline.Usage("--limit: %d is not from 1 to 10000", s.audit.limit)
	}
	query := clusterapi.AuditQuery{From: time.Now().Add(-s.audit.since), Limit: s.audit.limit, Filters: map[string]string{}}
	for name, value := range map[string]string{"tracing_id": s.audit.request, "collection": s.audit.collection} {
		if value != "" {
			query.Filters[name] = value
		}
	}
	seen, err := s.look(ctx)
	if err != nil {
		return err
	}
	for _, member := range seen.picture.Members {
		if member.Answers {
			records, err := seen.peers.Client(member.Pod).AuditLog(ctx, query)
			if err != nil {
				return fmt.Errorf("%w (audit.enabled turns the audit log on)", err)
			}
			return s.show(auditRecords(records))
		}
	}
	return errors.New("reading the audit log: no server answers")
}

// visible replaces what a terminal would obey: much of a record was sent by clients, also by those that were refused.
func visible(r rune) rune {
	if unicode.IsPrint(r) {
		return r
	}
	return '?'
}

type auditRecords []clusterapi.Record

// Text returns a table, or a sentence if there are no records.
func (r auditRecords) Text() string {
	if len(r) == 0 {
		return "There is no such entry.\n"
	}
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	_, _ = fmt.Fprintln(table, "TIME\tMETHOD\tCOLLECTION\tCLIENT\tRESULT\tREQUEST")
	for _, record := range r {
		client := strings.TrimSpace(record.Subject + " " + record.Remote)
		result := record.Result
		if record.Error != "" {
			result += ": " + record.Error
		}
		row := []string{record.Time.UTC().Format(time.RFC3339), record.Method, record.Collection, client, result, record.RequestID}
		for i, cell := range row {
			row[i] = cmp.Or(strings.Map(visible, cell), "-")
		}
		_, _ = fmt.Fprintln(table, strings.Join(row, "\t"))
	}
	_ = table.Flush()
	return text.String()
}
