package command

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/qdrant/go-client/qdrant"

	"github.com/qdrant-shepherd/shepherd/client/fieldsample"
	"github.com/qdrant-shepherd/shepherd/client/internal/strictmode"
	"github.com/qdrant-shepherd/shepherd/client/vector"
	"github.com/qdrant-shepherd/shepherd/client/vector/tune"
)

const (
	// payloadSample points show the values of a field, and filterQueries measure one filter.
	payloadSample = 200
	filterQueries = 50
)

// filterRecall is the measurement of one condition.
type filterRecall struct {
	condition string
	tune.Measurement
}

// needsLinks reports whether a collection whose recall is measured has both an index and a graph.
func needsLinks(info vector.Info, measured bool) bool {
	return measured && len(info.Raw.GetPayloadSchema()) > 0 && info.Indexed > 0
}

// checkFilters finds graphs that lack the links of an index, because they are older than it.
func (o *verifyOptions) checkFilters(ctx context.Context, db *vector.DB, c *vector.Collection[document], info vector.Info) (finding, error) {
	indexes := info.Raw.GetPayloadSchema()
	limit := vector.Limit(strictmode.Within(payloadSample, strictmode.Of(info.Raw).GetMaxQueryLimit()))
	sample, err := c.Search(ctx, vector.Sample(), vector.HasVector(o.searches.Vector), o.searches.Filter, limit, vector.WithoutVectors())
	if err != nil {
		return finding{}, err
	}
	var payloads []map[string]any
	for _, hit := range sample {
		payloads = append(payloads, hit.Document.Payload)
	}
	var measured []filterRecall
	for _, field := range slices.Sorted(maps.Keys(indexes)) {
		for _, condition := range fieldsample.Conditions(field, filteredAs(indexes[field]), payloads) {
			one, err := o.measureFilter(ctx, db, c, condition)
			if err != nil {
				return finding{}, err
			}
			measured = append(measured, one)
		}
	}
	return judgeFilters(c.Name(), measured, o.recall), nil
}

func filteredAs(index *qdrant.PayloadSchemaInfo) string {
	if params := index.GetParams().GetIntegerIndexParams(); params != nil && params.Lookup != nil && !params.GetLookup() {
		return "float"
	}
	return strings.ToLower(index.GetDataType().String())
}

// measureFilter makes no search if a sampled value gives no filter that keeps two points, as a stop word or an invalid date does.
func (o *verifyOptions) measureFilter(ctx context.Context, db *vector.DB, c *vector.Collection[document], condition fieldsample.Condition) (filterRecall, error) {
	text, err := json.Marshal(condition)
	if err != nil {
		return filterRecall{}, err
	}
	measured := filterRecall{condition: string(text)}
	filter, invalid := parseFilter(measured.condition)
	if invalid != nil {
		return measured, nil //nolint:nilerr // the index lacks that value too
	}
	options := tune.Options{
		Vector: o.searches.Vector, Limit: o.searches.Limit, Sample: min(o.searches.Sample, filterQueries), Filter: vector.And(o.searches.Filter, filter),
	}
	kept, err := c.Search(ctx, vector.Sample(), vector.HasVector(options.Vector), options.Filter, vector.Limit(2), vector.WithoutPayload(), vector.WithoutVectors())
	if err != nil || len(kept) < 2 {
		return measured, err
	}
	tuner, err := tune.New(ctx, db, c.Name(), options)
	if err == nil {
		measured.Measurement, err = tuner.Measure(ctx)
	}
	return measured, err
}

// judgeFilters fails only beyond the margin of error, because the least of many small samples is low by chance.
func judgeFilters(collection string, measured []filterRecall, target float64) finding {
	measured = slices.DeleteFunc(measured, func(m filterRecall) bool { return m.Queries == 0 || m.Unknown() })
	if len(measured) == 0 {
		return finding{"filters", true, 1, "the sampled values of the indexed fields give no filter to measure"}
	}
	worst := slices.MinFunc(measured, func(a, b filterRecall) int { return cmp.Compare(a.Recall+a.Margin, b.Recall+b.Margin) })
	f := finding{"filters", worst.Recall+worst.Margin >= target, worst.Recall, fmt.Sprintf(
		"%.4f in %d searches with %s, the worst of %d filters", worst.Recall, worst.Queries, worst.condition, len(measured))}
	if !f.Passed {
		f.Detail += fmt.Sprintf(", expected at least %g; if the index came after the points, run shepherd rebuild-graphs %s, "+
			"and otherwise vector tune --save with that --filter", target, collection)
	}
	return f
}
