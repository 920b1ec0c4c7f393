package command

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/client/internal/strictmode"
	"github.com/qdrant-shepherd/shepherd/client/vector"
)

// query has the flags of the sub-command.
type query struct {
	vector, like, vectorName, filter, output string
	text                                     string
	embedding                                embedding
	limit, offset, ef                        int
	exact, withVectors, noPayload            bool
	threshold                                float64
	payload                                  []string
	ids                                      []string
	count, noBM25                            bool
	flags                                    *commandline.Set
}

func queryCommand(p Process) *cobra.Command {
	q := &query{}
	use := "query COLLECTION"
	cmd := command(p, use, "Search a collection", commandline.Arguments(1, 1), q.define, q.run)
	cmd.Long = "Search a collection for the points nearest to --text, to --vector, to the point --like, or to a vector on standard input.\n" +
		"A text is also searched by its words if the collection was loaded with --bm25. With only --filter or --id, it lists points by ID.\n\n" +
		"A filter has the short form, with =, !=, <, <=, >, >=, in, not in, ~ (full text), exists, empty and null:\n\n" +
		`  lang = en and year >= 2020 and not (tags in [draft, old] or title ~ "two words")` + "\n\n" +
		"Or it is JSON, as in Qdrant's REST API: a condition, or several with must, should and must_not:\n\n" +
		`  {"key": "lang", "match": {"value": "en"}}` + "\n" +
		`  {"must": [{"key": "year", "range": {"gte": 2020}}], "must_not": [{"key": "tags", "match": {"any": ["draft", "old"]}}]}` +
		"\n\nThe server does not find a whole number that is stored as a floating-point number by its value, but by a range."
	return cmd
}

func (q *query) define(f *commandline.Set) {
	q.flags = f
	f.StringVar(&q.vector, "vector", "", "vector to search for, as JSON: '[0.1, 0.2, …]', a list of such lists, or an object with indices and values; without --vector and --like, it is read from standard input")
	f.StringVar(&q.text, "text", "", "text to search for, embedded with the model of the collection")
	q.embedding.define(f)
	f.StringVar(&q.like, "like", "", "ID of a point, or its name from --name-ids; search for its nearest neighbors")
	f.StringVar(&q.vectorName, "vector-name", "", "name of the vector in the collection; by default the unnamed or the only vector")
	f.StringVar(&q.filter, "filter", "", "what hits must match")
	f.StringArrayVar(&q.ids, "id", nil, "ID or name of a point that hits must be among; may be repeated")
	f.BoolVar(&q.count, "count", false, "print the number of points that match --filter and --id")
	f.BoolVar(&q.noBM25, "no-bm25", false, "search --text only by its dense vector")
	f.IntVar(&q.limit, "limit", 10, "number of hits")
	f.IntVar(&q.offset, "offset", 0, "number of hits to skip; pages stay apart only with one --ef of at least the last offset "+
		"plus the limit, and with an affinity: send all to the address of one server")
	f.IntVar(&q.ef, "ef", 0, "number of candidates of the search (hnsw_ef); 0 means that of vector tune --save, or 128")
	f.BoolVar(&q.exact, "exact", false, "compare all vectors, without the index")
	f.Float64Var(&q.threshold, "threshold", 0, "leave out hits with a worse score")
	f.StringSliceVar(&q.payload, "payload", nil, "payload fields to show, separated by commas; by default all")
	f.BoolVar(&q.noPayload, "no-payload", false, "show no payload")
	f.BoolVar(&q.withVectors, "with-vectors", false, "show the vectors of the hits")
	f.StringVar(&q.output, "output", "table", "table or json")
}

func (q *query) run(ctx context.Context, s *settings, args []string) (err error) {
	if _, err := commandline.OneOf("output", q.output, commandline.Word("table", true), commandline.Word("json", true)); err != nil {
		return err
	}
	options, err := q.options()
	if err != nil {
		return err
	}
	nearest, err := q.nearest(ctx, s.process)
	if err != nil {
		return err
	}
	db, err := s.connect(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	name := args[0]
	if q.text != "" { // the alias may move to another model between the embedding and the search
		aliases, err := db.Aliases(ctx)
		if err != nil {
			return err
		}
		name = cmp.Or(aliases[name], name)
	}
	c, info, err := openToRead(ctx, db, name)
	if err != nil {
		return err
	}
	filter, err := q.filterOf(ctx, c, info)
	if err != nil {
		return err
	}
	if q.count {
		return q.writeCount(ctx, s, c, info, filter)
	}
	if nearest != nil || q.text != "" {
		var more []vector.Option
		if nearest, more, err = q.search(ctx, s, args[0], info, nearest, filter); err != nil {
			return err
		}
		options = append(options, more...)
	}
	hits, err := c.Search(ctx, nearest, append(options, filter)...)
	if err != nil {
		return err
	}
	return q.write(s.process.Out, hits)
}

func (q *query) write(out io.Writer, hits []vector.Hit[document]) error {
	if q.output == "json" {
		return writeHits(out, hits)
	}
	return q.table(out, hits)
}

func (q *query) filterOf(ctx context.Context, c *vector.Collection[document], info vector.Info) (vector.Filter, error) {
	filter, err := filterFor(ctx, q.filter, c, info)
	if len(q.ids) == 0 {
		return filter, err
	}
	var ids []vector.ID
	for _, text := range q.ids {
		ids = append(ids, idOrName(text))
	}
	return filter.And(vector.IDs(ids...)), err
}

func (q *query) writeCount(ctx context.Context, s *settings, c *vector.Collection[document], info vector.Info, filter vector.Filter) error {
	var options []vector.Option
	if strictmode.RefusesExact(info.Raw) {
		s.note("the strict mode refuses exact counts, so this is an estimate")
		options = append(options, vector.Approximate())
	}
	n, err := c.Count(ctx, filter, options...)
	if err != nil {
		return err
	}
	if q.output == "json" {
		return writeJSON(s.process.Out, map[string]any{"count": n})
	}
	_, err = fmt.Fprintln(s.process.Out, n)
	return err
}

// search completes a search for the nearest points, and returns its further options.
func (q *query) search(ctx context.Context, s *settings, name string, info vector.Info, nearest vector.Query, filter vector.Filter) (vector.Query, []vector.Option, error) {
	using, err := chooseVector(name, info.Raw, q.vectorName)
	if err != nil {
		return nil, nil, err
	}
	var dense []vector.Option
	if using != "" {
		dense = append(dense, vector.Using(using))
	}
	if q.ef > 0 {
		dense = append(dense, vector.EF(q.ef))
	}
	if q.exact {
		dense = append(dense, vector.Exact())
	}
	if q.flags.Changed("threshold") {
		dense = append(dense, vector.Threshold(float32(q.threshold)))
	}
	if q.text == "" {
		return nearest, dense, nil
	}
	if err := q.embedding.connect(ctx, s, info, using); err != nil {
		return nil, nil, err
	}
	if nearest, err = q.embedding.query(ctx, q.text); err != nil || q.noBM25 {
		return nearest, dense, err
	}
	fused, options := q.embedding.fuse(nearest, q.text, textSearch{dense, filter, q.offset + q.limit, strictmode.Of(info.Raw).GetMaxQueryLimit()})
	return fused, options, nil
}

// nearest is what is searched for; nil for a text, and for a list of points.
func (q *query) nearest(ctx context.Context, p Process) (vector.Query, error) {
	if q.count && q.like+q.vector+q.text != "" {
		return nil, commandline.Usage("--count cannot be used with --text, --vector or --like")
	}
	if q.flags.Changed("text") {
		if q.like+q.vector != "" || strings.TrimSpace(q.text) == "" {
			return nil, commandline.Usage("--text must not be empty, and cannot be used with --vector or --like")
		}
		return nil, nil
	}
	if q.like != "" {
		if q.vector != "" {
			return nil, commandline.Usage("--vector and --like cannot be used together")
		}
		return vector.NearestID(idOrName(q.like)), nil
	}
	if q.vector != "" {
		return parseQueryVector("--vector", q.vector)
	}
	if q.count || len(q.ids) > 0 {
		return nil, nil
	}
	return q.nearestToInput(ctx, p)
}

// nearestToInput reads a vector from standard input. A query with a filter needs none.
func (q *query) nearestToInput(ctx context.Context, p Process) (vector.Query, error) {
	var text string
	if !p.InTerminal {
		content, err := readAll(ctx, p.In)
		if err != nil {
			return nil, fmt.Errorf("reading standard input: %w", err)
		}
		text = strings.TrimSpace(string(content))
	}
	if text == "" && q.filter != "" {
		return nil, nil
	}
	if text == "" {
		return nil, commandline.Usage("nothing to search for: use --text, --vector '[…]', --like ID, --filter, --id, or a vector on standard input")
	}
	return parseQueryVector("standard input", text)
}

// parseQueryVector reads a vector in JSON. where names its source in errors.
func parseQueryVector(where, text string) (vector.Query, error) {
	var multi [][]float32
	if json.Unmarshal([]byte(text), &multi) == nil && len(multi) > 0 && !strings.Contains(text, "null") {
		return vector.NearestMulti(multi), nil
	}
	var sparse struct {
		Indices []uint32
		Values  []float32
	}
	if strict([]byte(text), &sparse) == nil && sparse.Indices != nil {
		return vector.NearestSparse(vector.Sparse{Indices: sparse.Indices, Values: sparse.Values}), nil
	}
	var numbers []*float64 // pointers tell null from 0
	if err := json.Unmarshal([]byte(text), &numbers); err != nil {
		return nil, commandline.Usage("%s is not a list of numbers: %w", where, err)
	}
	v := make([]float32, len(numbers))
	for i, x := range numbers {
		if x == nil || math.Abs(*x) > math.MaxFloat32 {
			return nil, commandline.Usage("%s: number %d is not valid in a vector", where, i)
		}
		v[i] = float32(*x)
	}
	if len(v) == 0 {
		return nil, commandline.Usage("%s is empty", where)
	}
	return vector.Nearest(v), nil
}

// readAll reads a vector's text, or until ctx is over. The reader then may still be read from, by a goroutine that
// ends with it.
func readAll(ctx context.Context, in io.Reader) ([]byte, error) {
	var content []byte
	var err error
	read := make(chan struct{})
	go func() {
		defer close(read)
		content, err = io.ReadAll(io.LimitReader(in, 8<<20)) // 65,536 dimensions take about 1 MB
	}()
	select {
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	case <-read:
		return content, err
	}
}

// options returns those that do not depend on the collection.
func (q *query) options() ([]vector.Option, error) {
	if q.limit < 1 || q.offset < 0 || q.ef < 0 {
		return nil, commandline.Usage("--limit must be positive, and --offset and --ef must not be negative")
	}
	if !q.flags.Changed("limit") {
		q.limit = max(q.limit, len(q.ids))
	}
	options := []vector.Option{vector.Limit(q.limit), vector.Offset(q.offset)}
	if _, err := filterOfFlag(q.filter); err != nil {
		return nil, err
	}
	switch {
	case q.noPayload && len(q.payload) > 0:
		return nil, commandline.Usage("--payload and --no-payload cannot be used together")
	case q.noPayload:
		options = append(options, vector.WithoutPayload())
	case len(q.payload) > 0:
		options = append(options, vector.WithPayload(q.payload...))
	}
	if q.withVectors {
		return append(options, vector.WithVectors()), nil
	}
	return append(options, vector.WithoutVectors()), nil
}

// hitJSON is a hit as JSON has it.
type hitJSON struct {
	ID      vector.ID      `json:"id"`
	Score   float32        `json:"score"`
	Payload map[string]any `json:"payload,omitempty"`
	Vector  any            `json:"vector,omitempty"`
	Vectors map[string]any `json:"vectors,omitempty"`
}

func writeHits(out io.Writer, hits []vector.Hit[document]) error {
	list := make([]hitJSON, len(hits))
	for i, hit := range hits {
		vectors := maps.Clone(hit.Document.Vectors)
		list[i] = hitJSON{ID: hit.ID, Score: hit.Score, Payload: hit.Document.Payload, Vector: vectors[""]}
		delete(vectors, "")
		list[i].Vectors = vectors
	}
	return writeJSON(out, list)
}

func (q *query) table(out io.Writer, hits []vector.Hit[document]) error {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	head := "SCORE\tID"
	if !q.noPayload {
		head += "\tPAYLOAD"
	}
	if q.withVectors {
		head += "\tVECTORS"
	}
	_, _ = fmt.Fprintln(w, head)
	for _, hit := range hits {
		line := fmt.Sprintf("%.6g\t%s", hit.Score, hit.ID)
		if !q.noPayload {
			line += "\t" + cell(hit.Document.Payload)
		}
		if q.withVectors {
			line += "\t" + cell(hit.Document.Vectors)
		}
		_, _ = fmt.Fprintln(w, line)
	}
	return w.Flush()
}

// cell is JSON on one line, cut where it is long.
func cell(values map[string]any) string {
	if len(values) == 0 {
		return ""
	}
	var b strings.Builder
	encoder := json.NewEncoder(&b)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(values); err != nil {
		return err.Error()
	}
	const most = 160
	text := []rune(strings.TrimSpace(b.String()))
	if len(text) > most {
		return string(text[:most]) + "…"
	}
	return string(text)
}
