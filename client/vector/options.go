package vector

import (
	"errors"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/qdrant/go-client/qdrant"

	"github.com/qdrant-shepherd/shepherd/client/vector/internal/codec"
)

// Option is an option of a search: a Filter, a limit, what to return, how to search. If an option is given twice, the
// last one applies; filters are combined, and points must match all of them. Count, Facets and Scroll accept some of
// the options. An option that is not valid in its place, such as Offset in Fetch, is an error that is returned before
// anything is sent.
type Option interface{ applyOption(*queryOptions) }

// place is where an option is valid.
type place uint8

const (
	inSearch place = 1 << iota
	inGroups
	inFetch
	inCount
	inFacets
	inScroll

	inQuery = inSearch | inGroups | inFetch
	inRead  = inSearch | inGroups | inCount | inFacets | inScroll
)

func (p place) String() string {
	return map[place]string{
		inSearch: "Search", inGroups: "SearchGroups", inFetch: "Fetch", inCount: "Count", inFacets: "Facets", inScroll: "Scroll",
	}[p]
}

type queryOption struct {
	name  string
	valid place
	set   func(*queryOptions)
}

func option(name string, valid place, set func(*queryOptions)) Option {
	return queryOption{name, valid, set}
}

func (q queryOption) applyOption(o *queryOptions) {
	if q.valid&o.place == 0 {
		o.invalid("%s is not an option of %s", q.name, o.place)
		return
	}
	q.set(o)
}

// queryOptions are the combined options. Options that were not given are nil or empty.
type queryOptions struct {
	place       place
	filter      Filter
	limit       *uint64
	offset      *uint64
	params      *qdrant.SearchParams
	serverEF    bool
	threshold   *float32
	using       *string
	payload     *qdrant.WithPayloadSelector
	vectors     *qdrant.WithVectorsSelector
	consistency *qdrant.ReadConsistency
	shards      *qdrant.ShardKeySelector
	timeout     *uint64
	approximate bool
	pageSize    *uint64
	from        *ID
	lookup      *qdrant.LookupLocation
	withLookup  *qdrant.WithLookup
	raw         []func(*qdrant.QueryPoints)
	rawGroups   []func(*qdrant.QueryPointGroups)
	rawFetch    []func(*qdrant.PrefetchQuery)
	errs        []error
}

// collectOptions combines the options of a call. The error covers all of them.
func collectOptions(at place, options []Option) (*queryOptions, error) {
	o := &queryOptions{place: at}
	for i, option := range options {
		if option == nil {
			o.invalid("option %d is nil", i)
			continue
		}
		option.applyOption(o)
	}
	if o.shards != nil && len(o.shards.ShardKeys) == 0 && len(o.errs) == 0 {
		o.invalid("ShardFallback needs ShardKeys")
	}
	return o, filterJoin(o.filter.err, errors.Join(o.errs...))
}

func (o *queryOptions) invalid(format string, args ...any) {
	o.errs = append(o.errs, invalidf(format, args...))
}

// search returns the search parameters, which it creates on first use.
func (o *queryOptions) search() *qdrant.SearchParams {
	if o.params == nil {
		o.params = &qdrant.SearchParams{}
	}
	return o.params
}

func (o *queryOptions) quantization() *qdrant.QuantizationSearchParams {
	p := o.search()
	if p.Quantization == nil {
		p.Quantization = &qdrant.QuantizationSearchParams{}
	}
	return p.Quantization
}

func optionNumber(name string, valid place, n, least int, set func(*queryOptions, *uint64)) Option {
	return option(name, valid, func(o *queryOptions) {
		if n < least {
			o.invalid("%s: %d is less than %d", strings.ToLower(name), n, least)
			return
		}
		value := uint64(n)
		set(o, &value)
	})
}

// Limit is the maximum number of hits, or of groups. The default of the server is 10.
func Limit(n int) Option {
	return optionNumber("Limit", inQuery, n, 1, func(o *queryOptions, n *uint64) { o.limit = n })
}

// Offset is the number of hits to skip. The server still has to find them.
//
// Each page is a search of its own, so pages can overlap. To keep them apart, give all pages one EF, of at least the last
// offset plus the limit, and a context of WithAffinity with one token.
func Offset(n int) Option {
	return optionNumber("Offset", inSearch, n, 0, func(o *queryOptions, n *uint64) { o.offset = n })
}

// EF is the number of candidates of the search (hnsw_ef). A higher value finds better hits and takes longer. It
// replaces the EF of the connection.
func EF(n int) Option {
	return optionNumber("EF", inQuery, n, 1, func(o *queryOptions, n *uint64) { o.search().HnswEf = n })
}

// ServerEF sends no ef, so the server uses the ef_construct of the graph. It is often higher than a search needs.
func ServerEF() Option {
	return option("ServerEF", inQuery, func(o *queryOptions) { o.serverEF = true })
}

// Exact compares the query with all vectors that match the filter, without a graph.
func Exact() Option {
	return option("Exact", inQuery, func(o *queryOptions) { o.search().Exact = new(true) })
}

// IndexedOnly skips segments that are not indexed yet, except small ones. The search stays fast during a load, but
// does not find new points.
func IndexedOnly() Option {
	return option("IndexedOnly", inQuery, func(o *queryOptions) { o.search().IndexedOnly = new(true) })
}

// Oversampling is a factor of 1 or more. The search selects this multiple of the limit with quantized vectors, and
// then compares the original vectors.
func Oversampling(factor float64) Option {
	return option("Oversampling", inQuery, func(o *queryOptions) {
		if !(factor >= 1) || math.IsInf(factor, 0) {
			o.invalid("oversampling: %v is not 1 or more", factor)
			return
		}
		o.quantization().Oversampling = new(factor)
	})
}

// Rescoring controls whether hits found with quantized vectors are compared again with the original vectors. By
// default the server decides by the kind of quantization. To order hits by another query, use Rescore.
func Rescoring(on bool) Option {
	return option("Rescoring", inQuery, func(o *queryOptions) { o.quantization().Rescore = new(on) })
}

// IgnoreQuantization searches with the original vectors only.
func IgnoreQuantization() Option {
	return option("IgnoreQuantization", inQuery, func(o *queryOptions) { o.quantization().Ignore = new(true) })
}

// Acorn lets the server search the graph with ACORN, which finds more hits if several weak filters are combined, and
// takes longer. The server uses it if it estimates that the filter matches at most this share of the points, between
// 0 and 1. The default of the server is 0.4.
func Acorn(maxSelectivity float64) Option {
	return option("Acorn", inQuery, func(o *queryOptions) {
		if !(maxSelectivity >= 0 && maxSelectivity <= 1) {
			o.invalid("acorn: a selectivity of %v is not between 0 and 1", maxSelectivity)
			return
		}
		o.search().Acorn = &qdrant.AcornSearchParams{Enable: new(true), MaxSelectivity: new(maxSelectivity)}
	})
}

// IDFCorpus counts how rare a word is among the documents that match the filter, such as those of one language, instead of
// all documents. It is for sparse vectors with the option idf and for BM25. It needs Qdrant 1.19 or later.
func IDFCorpus(documents Filter) Option {
	return option("IDFCorpus", inQuery, func(o *queryOptions) {
		if documents.err != nil {
			o.errs = append(o.errs, documents.err)
			return
		}
		o.search().Idf = &qdrant.IdfParams{Corpus: documents.proto()}
	})
}

// Threshold omits hits with a worse score: a lower one, or a higher one for Euclidean and Manhattan distance.
func Threshold(score float32) Option {
	return option("Threshold", inQuery, func(o *queryOptions) {
		if !codec.Finite(score) {
			o.invalid("threshold: %v is not a valid score", score)
			return
		}
		o.threshold = new(score)
	})
}

// Using is the name of the vector to search, for collections with named vectors.
func Using(vector string) Option {
	return option("Using", inQuery, func(o *queryOptions) { o.using = new(vector) })
}

// WithPayload selects the payload fields to return. Without names it returns all of them, which is the default.
func WithPayload(fields ...string) Option {
	return option("WithPayload", inSearch|inGroups|inScroll, func(o *queryOptions) {
		if len(fields) == 0 {
			o.payload = qdrant.NewWithPayloadEnable(true)
			return
		}
		o.payload = qdrant.NewWithPayloadInclude(o.keys("payload", fields)...)
	})
}

// WithoutPayload selects the payload fields to omit. Without names it omits all of them.
func WithoutPayload(fields ...string) Option {
	return option("WithoutPayload", inSearch|inGroups|inScroll, func(o *queryOptions) {
		if len(fields) == 0 {
			o.payload = qdrant.NewWithPayloadEnable(false)
			return
		}
		o.payload = qdrant.NewWithPayloadExclude(o.keys("payload", fields)...)
	})
}

func (o *queryOptions) keys(what string, fields []string) []string {
	for _, field := range fields {
		if err := checkKey(field); err != nil {
			o.invalid("%s: %w", what, err)
		}
	}
	return slices.Clone(fields)
}

// WithVectors selects the vectors to return. Without names it returns all of them. Hit describes the default.
func WithVectors(names ...string) Option {
	return option("WithVectors", inSearch|inGroups|inScroll, func(o *queryOptions) {
		if len(names) == 0 {
			o.vectors = qdrant.NewWithVectorsEnable(true)
			return
		}
		o.vectors = qdrant.NewWithVectorsInclude(slices.Clone(names)...)
	})
}

// WithoutVectors returns documents without vectors.
func WithoutVectors() Option {
	return option("WithoutVectors", inSearch|inGroups|inScroll, func(o *queryOptions) { o.vectors = qdrant.NewWithVectorsEnable(false) })
}

// Approximate lets the server estimate a number instead of looking at every document.
func Approximate() Option {
	return option("Approximate", inCount|inFacets, func(o *queryOptions) { o.approximate = true })
}

// PageSize is the number of documents that Scroll and Page read in one request. The default is 256. If the answer is
// too large for one message or for the strict mode, they ask for fewer.
func PageSize(n int) Option {
	return optionNumber("PageSize", inScroll, n, 1, func(o *queryOptions, n *uint64) { o.pageSize = n })
}

// From starts Scroll and Page at the first id that is not lower than the given one.
func From(id ID) Option {
	return option("From", inScroll, func(o *queryOptions) { o.from = &id })
}

// Consistency sets the number of replicas that a read queries. It replaces the setting of the connection.
func Consistency(c ReadConsistency) Option {
	return option("Consistency", inRead, func(o *queryOptions) {
		if err := c.valid(); err != nil {
			o.invalid("consistency: %w", err)
			return
		}
		o.consistency = c.proto()
	})
}

// ShardKeys limits a search to some shard keys, which are strings or unsigned numbers. It replaces the shard keys of
// the collection.
func ShardKeys(keys ...any) Option {
	return option("ShardKeys", inRead, func(o *queryOptions) {
		if len(keys) == 0 {
			o.invalid("shard keys: none is given")
		}
		o.shardSelector().ShardKeys = o.shardKeys(keys)
	})
}

// ShardFallback is the shard key to search if a key of ShardKeys does not exist, for example for small tenants that
// share a shard.
func ShardFallback(key any) Option {
	return option("ShardFallback", inRead, func(o *queryOptions) {
		for _, key := range o.shardKeys([]any{key}) {
			o.shardSelector().Fallback = key
		}
	})
}

func (o *queryOptions) shardSelector() *qdrant.ShardKeySelector {
	if o.shards == nil {
		o.shards = &qdrant.ShardKeySelector{}
	}
	return o.shards
}

func (o *queryOptions) shardKeys(keys []any) []*qdrant.ShardKey {
	list := make([]*qdrant.ShardKey, 0, len(keys))
	for i, key := range keys {
		v, err := filterValueOf(key)
		number, isUnsigned := key.(uint64)
		switch {
		case isUnsigned: // it may be too large for a value of a filter
			list = append(list, qdrant.NewShardKeyNum(number))
		case err == nil && v.kind == filterString:
			list = append(list, qdrant.NewShardKeyKeyword(v.string))
		case err == nil && v.kind == filterInteger && v.integer >= 0:
			list = append(list, qdrant.NewShardKeyNum(uint64(v.integer)))
		default:
			o.invalid("shard key %d: %v is neither a string nor an unsigned number", i, key)
		}
	}
	return list
}

// Timeout is the time after which the server stops the search. It is rounded up to whole seconds. The deadline of the
// context limits the call on the client.
func Timeout(d time.Duration) Option {
	return option("Timeout", inRead, func(o *queryOptions) {
		if d <= 0 {
			o.invalid("timeout: %v", d)
			return
		}
		o.timeout = new(uint64((d + time.Second - 1) / time.Second))
	})
}

// LookupFrom takes the vectors of the ids in the query from another collection. An empty vector name means the
// default vector.
func LookupFrom(collection, vector string, shardKeys ...any) Option {
	return option("LookupFrom", inQuery, func(o *queryOptions) {
		if collection == "" {
			o.invalid("lookup: no collection is given")
		}
		o.lookup = &qdrant.LookupLocation{CollectionName: collection}
		if vector != "" {
			o.lookup.VectorName = new(vector)
		}
		if len(shardKeys) > 0 {
			o.lookup.ShardKeySelector = &qdrant.ShardKeySelector{ShardKeys: o.shardKeys(shardKeys)}
		}
	})
}

// WithLookup adds to each group the point of another collection whose id is the value of the group. It returns the
// named payload fields, or all.
func WithLookup(collection string, fields ...string) Option {
	return option("WithLookup", inGroups, func(o *queryOptions) {
		if collection == "" {
			o.invalid("group lookup: no collection is given")
		}
		payload := qdrant.NewWithPayloadEnable(true)
		if len(fields) > 0 {
			payload = qdrant.NewWithPayloadInclude(o.keys("group lookup", fields)...)
		}
		o.withLookup = &qdrant.WithLookup{Collection: collection, WithPayload: payload, WithVectors: qdrant.NewWithVectorsEnable(false)}
	})
}

// Raw changes the request of a search after all other options, for parameters without an option.
func Raw(change func(*qdrant.QueryPoints)) Option {
	return option("Raw", inSearch|inGroups, func(o *queryOptions) { o.raw = appendChange(o, "raw", o.raw, change) })
}

// RawGroups is Raw for SearchGroups.
func RawGroups(change func(*qdrant.QueryPointGroups)) Option {
	return option("RawGroups", inGroups, func(o *queryOptions) { o.rawGroups = appendChange(o, "raw groups", o.rawGroups, change) })
}

// RawFetch is Raw for Fetch.
func RawFetch(change func(*qdrant.PrefetchQuery)) Option {
	return option("RawFetch", inFetch, func(o *queryOptions) { o.rawFetch = appendChange(o, "raw fetch", o.rawFetch, change) })
}

func appendChange[R any](o *queryOptions, what string, changes []func(*R), change func(*R)) []func(*R) {
	if change == nil {
		o.invalid("%s: the function is nil", what)
		return changes
	}
	return append(changes, change)
}
