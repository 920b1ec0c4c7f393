package vector

import (
	"cmp"
	"context"
	"math"
	"slices"
	"strings"

	"github.com/qdrant/go-client/qdrant"

	"github.com/qdrant-shepherd/shepherd/client/fieldsample"
	"github.com/qdrant-shepherd/shepherd/client/internal/jsonvalue"
	"github.com/qdrant-shepherd/shepherd/client/internal/strictmode"
	"github.com/qdrant-shepherd/shepherd/client/payloadpath"
	"github.com/qdrant-shepherd/shepherd/client/vector/internal/codec"
)

// To fill its groups, the server multiplies the limits of the prefetches, and repeats a search without the points that it
// has seen (lib/shard/src/grouping/driver.rs). Ranks then begin again, and it compares scores of different searches. So a
// search whose scores depend on the candidates runs once, and its hits are grouped here.

// defaultGroupSize is the server's.
const defaultGroupSize = 3

// dependsOnCandidates reports whether the place of a hit can change if other points are left out. A formula of several
// searches takes a default for the score of each that has not found the hit.
func dependsOnCandidates(part queryPart) bool {
	query, prefetch := part.GetQuery(), part.GetPrefetch()
	joins := fused(query) || query.GetFormula() != nil && len(prefetch) > 1
	return joins || query.GetNearestWithMmr() != nil ||
		slices.ContainsFunc(prefetch, func(p *qdrant.PrefetchQuery) bool { return dependsOnCandidates(p) })
}

// groupHits answers a request for groups from the hits of one search. Those come with nothing but the field, because most
// of them end in no group.
func (c *Collection[T]) groupHits(ctx context.Context, r *qdrant.QueryPointGroups) ([]pointGroup, error) {
	if err := codec.CheckPath(r.GetGroupBy()); err != nil {
		return nil, invalidf("%w", err)
	}
	path, server := payloadpath.Parse(r.GetGroupBy()), c.server.Load()
	hits, err := c.hitsToGroup(ctx, r, path, server)
	// The caller has not chosen this limit, so a strict mode that has changed meanwhile must not fail the call.
	if err != nil && strings.Contains(err.Error(), "Limit exceeded") && c.reread(ctx).hits != server.hits {
		hits, err = c.hitsToGroup(ctx, r, path, c.server.Load())
	}
	if err != nil {
		return nil, err
	}
	groups, err := c.withDocuments(ctx, r, firstGroups(hits, path, limitOf(r.Limit), groupSizeOf(r)))
	if err != nil || r.GetWithLookup() == nil {
		return groups, err
	}
	return groups, c.lookUp(ctx, r, groups)
}

func groupSizeOf(r *qdrant.QueryPointGroups) uint64 {
	return cmp.Or(r.GetGroupSize(), defaultGroupSize)
}

// searchBeside returns a search without a query in the same points as r.
func searchBeside(r *qdrant.QueryPointGroups) *qdrant.QueryPoints {
	return &qdrant.QueryPoints{
		CollectionName: r.CollectionName, Filter: r.Filter, ShardKeySelector: r.ShardKeySelector, ReadConsistency: r.ReadConsistency, Timeout: r.Timeout,
	}
}

func (c *Collection[T]) hitsToGroup(ctx context.Context, r *qdrant.QueryPointGroups, path payloadpath.Path, server *properties[T]) ([]*qdrant.ScoredPoint, error) {
	search := searchBeside(r)
	search.Query, search.Prefetch, search.Using, search.LookupFrom = r.Query, r.Prefetch, r.Using, r.LookupFrom
	search.Params, search.ScoreThreshold, search.WithPayload = r.Params, r.ScoreThreshold, qdrant.NewWithPayloadInclude(path.NarrowSelector())
	search.Limit = new(uint64(strictmode.Within(mostHits(r, server.shards), server.hits)))
	found, err := c.query(ctx, []*qdrant.QueryPoints{search})
	if err != nil {
		return nil, err
	}
	return found[0], nil
}

// mostHits returns a limit that leaves out no hit of a search. A diverse one is cut short, because the server's time grows
// with the square of that limit.
func mostHits(r *qdrant.QueryPointGroups, shards uint32) int {
	const leastDiverse, diversePerDocument = 128, 3
	documents := float64(limitOf(r.Limit)) * float64(groupSizeOf(r)) // which cannot overflow
	var hits float64
	for _, p := range r.GetPrefetch() {
		hits += float64(limitOf(p.Limit))
	}
	switch diverse := r.GetQuery().GetNearestWithMmr(); {
	case diverse != nil:
		hits = min(max(leastDiverse, diversePerDocument*documents), float64(cmp.Or(diverse.GetMmr().GetCandidatesLimit(), maxCandidates)))
	case !fused(r.GetQuery()): // each shard may apply the limits by itself
		hits = max(documents, hits*float64(shards)*float64(max(1, len(r.GetShardKeySelector().GetShardKeys()))))
	}
	return int(max(1, min(hits, math.MaxInt32)))
}

// firstGroups returns up to count groups in the order of their first hits, each with up to size hits. As on the server, a hit
// with a value that is neither a keyword nor an integer is in no group.
func firstGroups(hits []*qdrant.ScoredPoint, path payloadpath.Path, count, size uint64) (groups []pointGroup) {
	type member struct {
		group int
		id    pointKey
	}
	places, members := map[any]int{}, map[member]bool{}
	for _, hit := range hits {
		values := fieldsample.Elements(path.All(jsonvalue.Map(hit.GetPayload())))
		if slices.ContainsFunc(values, namesNoGroup) {
			continue
		}
		for _, value := range values {
			at, known := places[value]
			if !known && uint64(len(groups)) < count {
				at, known = len(groups), true
				places[value], groups = at, append(groups, pointGroup{value: value})
			}
			// A list can repeat a value, and OrderBy a point.
			if m := (member{at, keyOf(hit.GetId())}); known && uint64(len(groups[at].hits)) < size && !members[m] {
				members[m], groups[at].hits = true, append(groups[at].hits, hit)
			}
		}
	}
	return groups
}

func namesNoGroup(value any) bool {
	switch value.(type) {
	case string, int64:
		return false
	default:
		return true
	}
}

// pointKey is an id as the key of a map.
type pointKey struct {
	number uint64
	uuid   string
}

func keyOf(id *qdrant.PointId) pointKey { return pointKey{id.GetNum(), id.GetUuid()} }

// withDocuments gives the hits of groups the payloads and vectors that r asks for. It reads them through the filter, which
// holds the tenant, and leaves out a point that has gone or ceased to match meanwhile.
func (c *Collection[T]) withDocuments(ctx context.Context, r *qdrant.QueryPointGroups, groups []pointGroup) ([]pointGroup, error) {
	var hits []*qdrant.ScoredPoint
	for _, g := range groups {
		hits = append(hits, g.hits...)
	}
	documents := make(map[pointKey]*qdrant.ScoredPoint, len(hits))
	for some := range slices.Chunk(hits, c.server.Load().ids) {
		read := searchBeside(r)
		read.Filter, read.Limit = both(r.GetFilter(), among(some)), new(uint64(len(some)))
		read.WithPayload, read.WithVectors = r.WithPayload, r.WithVectors
		found, err := c.sendQueries(ctx, []*qdrant.QueryPoints{read})
		if err != nil {
			return nil, err
		}
		for _, point := range found[0] {
			documents[keyOf(point.GetId())] = point
		}
	}
	for i, g := range groups {
		groups[i].hits = slices.DeleteFunc(g.hits, func(hit *qdrant.ScoredPoint) bool { return documents[keyOf(hit.GetId())] == nil })
		for _, hit := range groups[i].hits {
			document := documents[keyOf(hit.GetId())]
			hit.Payload, hit.Vectors = document.GetPayload(), document.GetVectors()
		}
	}
	return slices.DeleteFunc(groups, func(g pointGroup) bool { return len(g.hits) == 0 }), nil
}

// lookUp adds the points of WithLookup to groups. Like the server, it looks under the shard keys of the search.
func (c *Collection[T]) lookUp(ctx context.Context, r *qdrant.QueryPointGroups, groups []pointGroup) error {
	with := r.GetWithLookup()
	request := &qdrant.GetPoints{
		CollectionName: with.GetCollection(), WithPayload: cmp.Or(with.GetWithPayload(), qdrant.NewWithPayload(true)),
		ShardKeySelector: r.ShardKeySelector, ReadConsistency: r.ReadConsistency,
	}
	for _, g := range groups {
		if id := idOfGroup(g.value); id != nil {
			request.Ids = append(request.Ids, id)
		}
	}
	ctx, request.Timeout = c.patient(ctx, r.Timeout)
	points, err := c.db.Raw().Get(ctx, request)
	found := make(map[pointKey]*qdrant.RetrievedPoint, len(points))
	for _, point := range points {
		found[keyOf(point.GetId())] = point
	}
	for i, g := range groups {
		if id := idOfGroup(g.value); id != nil {
			groups[i].lookup = found[keyOf(id)]
		}
	}
	return err
}

// idOfGroup returns the id that the value of a group is, or nil. The keyword "7" is no id.
func idOfGroup(value any) *qdrant.PointId {
	if number, is := value.(int64); is && number >= 0 {
		return qdrant.NewIDNum(uint64(number))
	}
	text, _ := value.(string)
	id, err := ParseID(text)
	if _, isUUID := id.UUID(); err != nil || !isUUID {
		return nil
	}
	return id.Proto()
}
