package vector

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/qdrant/go-client/qdrant"

	"github.com/qdrant-shepherd/shepherd/client/internal/metadata"
	"github.com/qdrant-shepherd/shepherd/client/internal/strictmode"
)

// SearchParams trade recall for speed. Their JSON is the `params` of a search in Qdrant's REST API. They are an Option.
type SearchParams struct {
	EF           int                 `json:"hnsw_ef"`
	Quantization *QuantizationParams `json:"quantization,omitempty"`
}

// QuantizationParams are the values of Rescoring and Oversampling. An oversampling of 0 means 1.
type QuantizationParams struct {
	Rescore      bool    `json:"rescore"`
	Oversampling float64 `json:"oversampling,omitempty"`
}

func (p SearchParams) applyOption(o *queryOptions) {
	EF(p.EF).applyOption(o)
	if q := p.Quantization; q != nil {
		Rescoring(q.Rescore).applyOption(o)
		Oversampling(cmp.Or(q.Oversampling, 1)).applyOption(o)
	}
}

func (p SearchParams) String() string {
	switch q := p.Quantization; {
	case q == nil:
		return fmt.Sprintf("ef %d", p.EF)
	case !q.Rescore:
		return fmt.Sprintf("ef %d, no rescore", p.EF)
	default:
		return fmt.Sprintf("ef %d, rescore, oversampling %g", p.EF, cmp.Or(q.Oversampling, 1))
	}
}

// Tuning is the default of searches in one vector of a collection, with the recall that it had at a limit.
type Tuning struct {
	Params SearchParams `json:"params"`
	Recall float64      `json:"recall"`
	Limit  int          `json:"limit"`
}

// tuningLife bounds how long a program searches with replaced parameters, or with those of an alias's former collection.
const tuningLife = time.Minute

// SaveTuning stores the parameters for a vector ("" is the unnamed one) in the metadata of a collection. Searches use them
// unless an option or Config.EF says otherwise. Running programs follow within a minute.
func (db *DB) SaveTuning(ctx context.Context, collection, vector string, tuning Tuning) error {
	act := "saving the search parameters of collection " + collection
	if _, err := collectOptions(inSearch, []Option{tuning.Params}); err != nil {
		return fmt.Errorf("%s: %w", act, err)
	}
	return wrap(act, metadata.Write(ctx, db.Raw(), collection, metadata.Key(metadata.Tuning, vector), tuning))
}

// tuningOf returns the saved parameters by vector. Searches go on without those that cannot be used.
func (c *Collection[T]) tuningOf(info *qdrant.CollectionInfo) map[string]SearchParams {
	saved := map[string]SearchParams{}
	for name := range sizesOf(info) {
		tuning, err := metadata.Read[Tuning](info, metadata.Key(metadata.Tuning, name))
		if tuning != nil {
			_, err = collectOptions(inSearch, []Option{tuning.Params})
		}
		if err != nil {
			c.db.config.Logger.Warn("ignoring the saved search parameters", "collection", c.name, "error", err)
		} else if tuning != nil {
			if q, most := tuning.Params.Quantization, strictmode.Of(info).GetSearchMaxOversampling(); q != nil && most > 0 {
				q.Oversampling = min(q.Oversampling, float64(most))
			}
			saved[name] = tuning.Params
		}
	}
	return saved
}

// refreshTuning reads outdated parameters again. No search waits for that, because the call hangs while a shard is away.
func (c *Collection[T]) refreshTuning(ctx context.Context) {
	old := c.server.Load()
	if time.Since(old.read) < tuningLife {
		return
	}
	pending := *old
	if pending.read = time.Now(); !c.server.CompareAndSwap(old, &pending) {
		return
	}
	go func() {
		if info, err := c.db.Raw().GetCollectionInfo(context.WithoutCancel(ctx), c.name); err == nil {
			c.server.CompareAndSwap(&pending, c.propertiesOf(info))
		}
	}()
}

// searchDefaults returns what applies to a search that sets nothing.
func (c *Collection[T]) searchDefaults(at place) defaults {
	server := c.server.Load()
	d := defaults{ef: uint64(strictmode.Within(c.db.config.EF, server.ef)), consistency: c.reads, shards: c.shards, place: at}
	if len(server.tuning) > 0 {
		d.tuned = func(query *qdrant.Query, using *string) SearchParams {
			saved := server.tuning[*cmp.Or(using, c.using(query), new(""))]
			if saved.EF = strictmode.Within(saved.EF, server.ef); c.db.explicitEF {
				saved.EF = 0
			}
			return saved
		}
	}
	return d
}

// completeParams adds the defaults to the parameters of a search in a graph.
func (o *queryOptions) completeParams(query *qdrant.Query, d defaults) {
	var saved SearchParams
	if d.tuned != nil {
		saved = d.tuned(query, o.using)
	}
	if ef := cmp.Or(uint64(saved.EF), d.ef); ef > 0 && !o.serverEF && o.params.GetHnswEf() == 0 {
		o.search().HnswEf = &ef
	}
	if q := saved.Quantization; q != nil && !o.params.GetQuantization().GetIgnore() {
		given := o.quantization()
		given.Rescore = cmp.Or(given.Rescore, new(q.Rescore))
		given.Oversampling = cmp.Or(given.Oversampling, new(max(q.Oversampling, 1)))
	}
}
