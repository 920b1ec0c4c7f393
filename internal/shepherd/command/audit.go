package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/audit"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

type auditOptions struct {
	observeFlags
	outputFlags
	query        audit.Query
	since, until time.Duration
}

func (o *auditOptions) addFlags(f *flags) {
	f.include(&o.observeFlags, &o.outputFlags)
	f.StringVar(&o.query.Request, "request", "", "request ID (x-request-id), as set by a client, the proxy or shepherd")
	f.StringVar(&o.query.Collection, "collection", "", "name of a collection, which includes its aliases, or of an alias")
	f.StringVar(&o.query.Subject, "subject", "", "name of the caller's token")
	f.BoolVar(&o.query.Denied, "denied", false, "show only requests that were refused")
	f.duration(&o.since, "since", 24*time.Hour, "how far to look back")
	f.duration(&o.until, "until", 0, "leave out entries that are younger than this")
	f.IntVar(&o.query.Limit, "limit", 100, "number of entries, at most 10000")
}

func (o *auditOptions) run(ctx context.Context, s *session, _ []string) error {
	q := o.query
	if q.Limit < 1 || q.Limit > audit.MaxLimit {
		return commandline.Usage("--limit: %d is not from 1 to 10000", q.Limit)
	}
	if q.From = time.Now().Add(-o.since); o.until > 0 {
		q.To = time.Now().Add(-o.until)
	}
	seen, err := o.observe(ctx, s)
	if err != nil {
		return err
	}
	var server *clusterapi.Client
	if i := slices.IndexFunc(seen.state.Members, func(m topology.Member) bool { return m.Answers }); i >= 0 {
		server = seen.peers.Client(seen.state.Members[i].Pod)
	}
	queries := []audit.Query{q}
	if q.Collection != "" {
		queries = throughAliases(ctx, s, server, q)
	}
	err = errors.New("reading the audit log: no server answers")
	if server != nil {
		found, failed := audit.Merge(queries, func(q audit.Query) ([]clusterapi.Record, error) { return q.AtServer(ctx, server) })
		if failed == nil {
			return o.show(s, auditRecords(found))
		}
		err = fmt.Errorf("%w (audit.enabled turns the audit log on)", failed)
	}
	records := []clusterapi.Record{}
	var missing []string
	for ordinal := range seen.snapshot.StatefulSet.Replicas {
		pod := seen.names.Pod(ordinal)
		found, failed := audit.Merge(queries, func(q audit.Query) ([]clusterapi.Record, error) {
			return q.AtSidecar(ctx, seen.peers.Anonymous, seen.peers.SidecarURL(pod), seen.peers.Keys.Keys()[0])
		})
		records = q.Newest(append(records, found...))
		if failed != nil {
			missing = append(missing, fmt.Sprintf("The entries of %s are missing: %s\n", pod, failed))
		}
	}
	if len(missing) == seen.snapshot.StatefulSet.Replicas {
		return err
	}
	_, _ = fmt.Fprint(s.Err, strings.Join(missing, ""))
	return o.show(s, auditRecords(records))
}

// throughAliases returns a query for each name of a collection, and says which these are. server is nil if none answers.
func throughAliases(ctx context.Context, s *session, server *clusterapi.Client, q audit.Query) []audit.Query {
	const unknown = "The aliases are unknown, so requests through them are missing"
	if server == nil {
		_, _ = fmt.Fprintln(s.Err, unknown+": no server answers")
		return []audit.Query{q}
	}
	aliases, err := server.Aliases(ctx)
	if err != nil {
		_, _ = fmt.Fprintf(s.Err, "%s: %s\n", unknown, err)
		return []audit.Query{q}
	}
	queries, note := q.WithAliases(aliases)
	if note != "" {
		_, _ = fmt.Fprintln(s.Err, strings.Map(visible, note))
	}
	return queries
}

type shipAuditOptions struct {
	shipper audit.Shipper
	ship    bool
}

func (o *shipAuditOptions) addFlags(f *flags) {
	f.ownPod(&o.shipper.Pod)
	f.must(&o.shipper.Directory, "audit-directory", "directory of the audit log")
	f.BoolVar(&o.ship, "audit-ship", true, "print the log to standard output")
	f.BoolVar(&o.shipper.Reads, "reads", true, "print allowed reads too")
	f.Var((*size)(&o.shipper.MaxSize), "max-size", "size above which the oldest files are deleted, once they are printed; 0: unlimited")
}

func (o *shipAuditOptions) run(ctx context.Context, s *session, _ []string) error {
	if o.shipper.Log = s.log; o.ship {
		o.shipper.Out = s.Out
	}
	return o.shipper.Run(ctx)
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
