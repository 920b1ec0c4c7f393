package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

type auditOptions struct {
	observeFlags
	outputFlags
	request, collection string
	since               time.Duration
	limit               int
}

func (o *auditOptions) addFlags(f *flags) {
	f.include(&o.observeFlags, &o.outputFlags)
	f.StringVar(&o.request, "request", "", "request ID (x-request-id), as set by a client, the proxy or shepherd")
	f.StringVar(&o.collection, "collection", "", "name of a collection")
	f.duration(&o.since, "since", 24*time.Hour, "how far to look back")
	f.IntVar(&o.limit, "limit", 100, "number of entries, at most 10000")
}

func (o *auditOptions) run(ctx context.Context, s *session, _ []string) error {
	if o.limit < 1 || o.limit > 10_000 {
		return commandline.Usage("--limit: %d is not from 1 to 10000", o.limit)
	}
	query := clusterapi.AuditQuery{From: time.Now().Add(-o.since), Limit: o.limit, Filters: map[string]string{}}
	for name, value := range map[string]string{"tracing_id": o.request, "collection": o.collection} {
		if value != "" {
			query.Filters[name] = value
		}
	}
	seen, err := o.observe(ctx, s)
	if err != nil {
		return err
	}
	for _, member := range seen.state.Members {
		if member.Answers {
			records, err := seen.peers.Client(member.Pod).AuditLog(ctx, query)
			if err != nil {
				return fmt.Errorf("%w (audit.enabled turns the audit log on)", err)
			}
			return o.show(s, auditRecords(records))
		}
	}
	return errors.New("reading the audit log: no server answers")
}

type auditRecords []clusterapi.Record

// Text returns a table, or a sentence if there are no records.
func (r auditRecords) Text() string {
	if len(r) == 0 {
		return "There is no such entry.\n"
	}
	var text strings.Builder
	table := newTable(&text, "TIME\tMETHOD\tCOLLECTION\tCLIENT\tRESULT\tREQUEST")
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
