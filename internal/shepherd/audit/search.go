package audit

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

// MaxLimit is the server's limit on the entries of one answer.
const MaxLimit = 10_000

// Query selects entries. An empty field matches all.
type Query struct {
	From       time.Time `json:"from"`
	To         time.Time `json:"to"`
	Request    string    `json:"request"`
	Collection string    `json:"collection"`
	Subject    string    `json:"subject"`
	Denied     bool      `json:"denied"`
	Limit      int       `json:"limit"`
}

// The entry of a collection's deletion names it only in the path of a REST call.
func (q Query) deletion() map[string]string {
	return map[string]string{"method": "delete_collection", "api": "/collections/" + url.PathEscape(q.Collection)}
}

func (q Query) matches(r clusterapi.Record) bool {
	is := func(wanted, value string) bool { return wanted == "" || wanted == value }
	return !r.Time.Before(q.From) && (q.To.IsZero() || r.Time.Before(q.To)) && is(q.Request, r.RequestID) && is(q.Subject, r.Subject) &&
		(!q.Denied || r.Result == "denied") && (is(q.Collection, r.Collection) || r.Method == "delete_collection" && r.API == q.deletion()["api"])
}

// Newest returns the newest entries up to the limit, the latest first.
func (q Query) Newest(records []clusterapi.Record) []clusterapi.Record {
	slices.SortStableFunc(records, func(a, b clusterapi.Record) int { return b.Time.Compare(a.Time) })
	return records[:min(len(records), q.Limit)]
}

// WithAliases returns a query for the collection and for each of its aliases, because an entry has the name that the client
// has used. That includes an alias that a promotion has taken from it. The note is "" if no alias is involved.
func (q Query) WithAliases(aliases map[string]string) (queries []Query, note string) {
	queries = []Query{q}
	if collection := aliases[q.Collection]; collection != "" {
		return queries, fmt.Sprintf("%s is an alias: --collection %s also shows the requests by other names.", q.Collection, collection)
	}
	var names []string
	for alias, collection := range aliases {
		if collection == q.Collection {
			names = append(names, alias, cmp.Or(strings.TrimSuffix(alias, marks.PreviousSuffix), alias))
		}
	}
	if names == nil {
		return queries, ""
	}
	slices.Sort(names)
	names = slices.DeleteFunc(slices.Compact(names), func(name string) bool { return name == q.Collection })
	for _, name := range names {
		other := q
		other.Collection = name
		queries = append(queries, other)
	}
	return queries, fmt.Sprintf("This includes the requests through the aliases %s, also from when they pointed elsewhere.",
		strings.Join(names, ", "))
}

// Merge returns the newest entries of queries that have the same limit. After an error, it returns those so far.
func Merge(queries []Query, search func(Query) ([]clusterapi.Record, error)) ([]clusterapi.Record, error) {
	all := []clusterapi.Record{}
	for _, q := range queries {
		found, err := search(q)
		all = q.Newest(append(all, found...))
		if err != nil {
			return all, err
		}
	}
	return all, nil
}

// AtServer has a server search the logs of all peers. It fails while one is down.
func (q Query) AtServer(ctx context.Context, peer *clusterapi.Client) ([]clusterapi.Record, error) {
	all, searches := []clusterapi.Record{}, []map[string]string{{"collection": q.Collection}}
	if q.Collection != "" {
		searches = append(searches, q.deletion())
	}
	for _, filters := range searches {
		filters["tracing_id"], filters["subject"] = q.Request, q.Subject
		if q.Denied {
			filters["result"] = "denied"
		}
		maps.DeleteFunc(filters, func(_, value string) bool { return value == "" })
		found, err := peer.AuditLog(ctx, clusterapi.AuditQuery{From: q.From, To: q.To, Limit: q.Limit, Filters: filters})
		if err != nil {
			return nil, err
		}
		all = append(all, found...)
	}
	return q.Newest(all), nil
}

// inFiles searches the log of one peer.
func (q Query) inFiles(ctx context.Context, directory string) (found []clusterapi.Record, err error) {
	files, err := logFiles(directory)
	for _, file := range slices.Backward(files) {
		if err != nil || len(found) >= q.Limit || file.ModTime().Before(q.From) {
			break
		}
		_, err = eachLine(filepath.Join(directory, file.Name()), 0, file.Size(), func(line []byte) error {
			var r clusterapi.Record
			if json.Unmarshal(line, &r) == nil && q.matches(r) {
				if found = append(found, r); len(found) > 2*q.Limit {
					found = q.Newest(found)
				}
			}
			return ctx.Err()
		})
	}
	return q.Newest(found), err
}
