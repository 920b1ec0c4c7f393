package searchtuning

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/fieldsample"
	"github.com/qdrant-shepherd/shepherd/client/payloadpath"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/declaration"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/slo"
)

const (
	enoughRecall = 0.95
	// A graph with its links finds about as much with a filter as without. One without them loses far more than this.
	lossOfMissingLinks = 0.15
	// mostLinked is the share of the points up to which a value gets links. Qdrant allows 4 divided by the mean number of a point's
	// links, which is at most 32 with an m of 16 (lib/segment/src/index/hnsw_index/hnsw/build.rs, max_block_size).
	mostLinked = 0.125

	measureEvery    = 10 * time.Minute
	measureTimeout  = 2 * time.Minute
	sampledPayloads = 200
	queriesOfFilter = 30
	// mostMeasured bounds the bytes of the vectors that the exact searches of one filter read.
	mostMeasured = 4 << 30
)

var errUnmeasurable = errors.New("the collection is too large for exact searches, or its strict mode refuses them")

// recall is that of the worst filter, beside that of the same vector without one.
type recall struct{ filtered, plain float64 }

// lacksLinks judges graphs of which it is not known whether they are older than an index.
func (r recall) lacksLinks() bool {
	return r.filtered < enoughRecall && r.filtered < r.plain-lossOfMissingLinks
}

// measure tries filters on the unlinked fields.
func (c *collection) measure(ctx context.Context, peer *clusterapi.Client) (worst recall, err error) {
	ctx, cancel := context.WithTimeout(ctx, measureTimeout)
	defer cancel()
	if c.described, err = peer.Describe(ctx, c.name); err != nil {
		return worst, err
	}
	unlinked := maps.Clone(c.Indexes)
	maps.DeleteFunc(unlinked, func(field, _ string) bool { return !slices.Contains(c.Unlinked, field) })
	m := meter{peer, c.name, c.described, slices.Sorted(maps.Keys(c.Graphs))}
	conditions, err := m.sampleConditions(ctx, unlinked)
	if err == nil {
		conditions, err = m.withoutCommon(ctx, conditions)
	}
	if err != nil {
		return worst, err
	}
	return m.worst(ctx, conditions)
}

// meter searches in the graphs of some vectors of a collection, as an application without search parameters does.
type meter struct {
	peer      *clusterapi.Client
	name      string
	described clusterapi.Description
	vectors   []string
}

func (m meter) worst(ctx context.Context, conditions []fieldsample.Condition) (worst recall, err error) {
	worst.filtered = 1
	for _, vector := range m.vectors {
		one, err := m.measureVector(ctx, vector, conditions)
		if err != nil {
			return worst, err
		}
		if one.filtered < worst.filtered {
			worst = one
		}
	}
	return worst, nil
}

func (m meter) measureVector(ctx context.Context, vector string, conditions []fieldsample.Condition) (r recall, err error) {
	config := m.described.Config
	params := collectionconfig.DenseVectors(config).Child(vector)
	if 4*m.described.Points*collectionconfig.Number(params["size"]) > mostMeasured || !collectionconfig.StrictMode(config).AllowsExactCount() {
		return r, errUnmeasurable
	}
	searches := declaration.Objectives{Vector: vector, EF: collectionconfig.DefaultEF(config, vector)}
	if r.plain, err = slo.Recall(ctx, m.peer, m.name, m.described, searches, queriesOfFilter); err != nil {
		return r, err
	}
	r.filtered = 1
	for _, condition := range conditions {
		searches.Filter = map[string]any{"must": []any{condition}}
		one, err := slo.Recall(ctx, m.peer, m.name, m.described, searches, queriesOfFilter)
		if err != nil {
			return r, fmt.Errorf("measuring a filter on %q: %w", condition["key"], err)
		}
		r.filtered = min(r.filtered, one)
	}
	return r, nil
}

// withoutCommon leaves out the filters that can miss hits with an early index too, and so say nothing about its age.
func (m meter) withoutCommon(ctx context.Context, all []fieldsample.Condition) (rare []fieldsample.Condition, err error) {
	for _, condition := range all {
		kept, err := m.peer.Count(ctx, m.name, clusterapi.Object{"must": condition}, false)
		if err != nil {
			return nil, err
		}
		if float64(kept) <= mostLinked*float64(m.described.Points) {
			rare = append(rare, condition)
		}
	}
	return rare, nil
}

// sampleConditions takes the type of the index of each field.
func (m meter) sampleConditions(ctx context.Context, types map[string]string) (conditions []fieldsample.Condition, err error) {
	var selectors []string
	fields := slices.Sorted(maps.Keys(types))
	for _, field := range fields {
		selectors = append(selectors, payloadpath.Parse(field).Selector())
	}
	hits, err := m.peer.Query(ctx, m.name, clusterapi.Object{
		"query": clusterapi.Object{"sample": "random"}, "with_payload": selectors,
		"limit": collectionconfig.StrictMode(m.described.Config).MostIDs(sampledPayloads),
	})
	if err != nil {
		return nil, err
	}
	payloads := make([]map[string]any, len(hits))
	for i, hit := range hits {
		if payloads[i], err = decodePayload(hit.Point); err != nil {
			return nil, err
		}
	}
	for _, field := range fields {
		conditions = append(conditions, fieldsample.Conditions(field, types[field], payloads)...)
	}
	return conditions, nil
}
