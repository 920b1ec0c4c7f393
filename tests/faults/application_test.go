//go:build linux

package faults

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/require"
)

const (
	// loadedPoints gives each of three shards the thousand points from which tend watches a collection.
	loadedPoints = 3900
	// The application never writes the points below untouched again, and deletes none below undeleted.
	untouched, undeleted = 300, 1500
	appDimensions        = 16
)

// application sends the same requests to several servers with Qdrant's own client. All that it draws follows from its seed.
type application struct {
	*rand.Rand
	t testing.TB
	// sides has the clients of each installation.
	sides   [][]*qdrant.Client
	writes  int
	highest int
}

// appID makes every fourth id a UUID.
func appID(n int) *qdrant.PointId {
	if n%4 == 3 {
		return qdrant.NewIDUUID(fmt.Sprintf("00000000-0000-4000-8000-%012x", n))
	}
	return qdrant.NewIDNum(uint64(n))
}

func oneOf[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }

// send repeats a request on each side until one of its servers has acknowledged it.
func (a *application) send(what string, request func(context.Context, *qdrant.Client) error) {
	a.writes++
	for _, clients := range a.sides {
		turn := a.writes
		poll.Eventually(a.t, what, func(ctx context.Context) error {
			turn++
			return request(ctx, clients[turn%len(clients)])
		})
	}
}

func completed(result *qdrant.UpdateResult, err error) error {
	if err == nil && result.GetStatus() != qdrant.UpdateStatus_Completed {
		return fmt.Errorf("the write has the status %s", result.GetStatus())
	}
	return err
}

// vector repeats some, so that searches have ties.
func (a *application) vector() []float32 {
	if a.IntN(200) == 0 {
		return slices.Repeat([]float32{1}, appDimensions)
	}
	vector := make([]float32, appDimensions)
	for i := range vector {
		vector[i] = float32(a.NormFloat64())
	}
	return vector
}

func (a *application) payload() map[string]*qdrant.Value {
	var shares []any
	for range a.IntN(3) {
		shares = append(shares, map[string]any{"to": oneOf(a.Rand, "a", "b", "c"), "end": oneOf[any](a.Rand, nil, 10, 20, 30)})
	}
	payload := map[string]any{
		"team": fmt.Sprint("t", a.IntN(10)), "year": 2000 + a.IntN(20), "price": oneOf[any](a.Rand, 3, 3.0, 5, 7.5, 9),
		"mixed":  oneOf[any](a.Rand, 3, 3.0, "3", "a", true, nil, []any{}, []any{"a", 3}, map[string]any{"x": 1}),
		"shares": shares, "meta": map[string]any{"kind": oneOf(a.Rand, "public", "private", "draft")},
		"day": fmt.Sprintf("2026-03-%02dT00:00:00Z", 1+a.IntN(28)),
	}
	delete(payload, oneOf(a.Rand, "price", "mixed", "shares", "meta", "day", "", "", ""))
	return qdrant.NewValueMap(payload)
}

// condition has those that an index would change only on the fields that the application does not index.
func (a *application) condition() *qdrant.Condition {
	number := func(from, below int) *float64 { return new(float64(from + a.IntN(below-from))) }
	to := qdrant.NewMatch("to", oneOf(a.Rand, "a", "b", "c"))
	return oneOf(a.Rand,
		qdrant.NewMatch("team", fmt.Sprint("t", a.IntN(10))),
		qdrant.NewMatchInt("year", int64(2000+a.IntN(20))),
		qdrant.NewRange("year", &qdrant.Range{Gte: number(2000, 2020)}),
		qdrant.NewMatchInt("price", 3),
		qdrant.NewRange("price", &qdrant.Range{Gt: number(0, 8), Gte: number(0, 8)}),
		qdrant.NewMatchInt("mixed", 3),
		qdrant.NewMatchExcept("mixed", "a"),
		qdrant.NewIsEmpty("mixed"),
		qdrant.NewIsNull("mixed"),
		qdrant.NewMatch("meta.kind", oneOf(a.Rand, "public", "private")),
		qdrant.NewRange("shares[].end", &qdrant.Range{Lt: number(5, 35)}),
		qdrant.NewIsEmpty("shares[].end"),
		qdrant.NewNestedFilter("shares", &qdrant.Filter{Must: []*qdrant.Condition{to, qdrant.NewIsEmpty("end")}}),
		qdrant.NewMatchText("day", "03"),
	)
}

func (a *application) filter() *qdrant.Filter {
	f := &qdrant.Filter{}
	for range 1 + a.IntN(3) {
		clause := oneOf(a.Rand, &f.Must, &f.Should, &f.MustNot)
		*clause = append(*clause, a.condition())
	}
	return f
}

// some returns so many ids from a range, of which some may be deleted.
func (a *application) some(count, from, below int) (ids []*qdrant.PointId) {
	for _, n := range a.Perm(below - from)[:count] {
		ids = append(ids, appID(from+n))
	}
	return ids
}

// among selects by a filter among some ids.
func (a *application) among(ids []*qdrant.PointId) *qdrant.PointsSelector {
	f := a.filter()
	f.Must = append(f.Must, qdrant.NewHasID(ids...))
	return qdrant.NewPointsSelectorFilter(f)
}

func (a *application) create(collection string) {
	for _, clients := range a.sides {
		require.NoError(a.t, clients[0].CreateCollection(a.t.Context(), &qdrant.CreateCollection{
			CollectionName: collection, ShardNumber: new(uint32(3)), Timeout: new(uint64(120)),
			VectorsConfig:    qdrant.NewVectorsConfig(&qdrant.VectorParams{Size: appDimensions, Distance: qdrant.Distance_Cosine}),
			HnswConfig:       &qdrant.HnswConfigDiff{FullScanThreshold: new(uint64(10))},
			OptimizersConfig: &qdrant.OptimizersConfigDiff{IndexingThreshold: new(uint64(20)), DefaultSegmentNumber: new(uint64(1))},
			WalConfig:        &qdrant.WalConfigDiff{WalCapacityMb: new(uint64(1))},
		}))
	}
}

func (a *application) index(collection, field string, kind qdrant.FieldType) {
	a.send("the index of "+field, func(ctx context.Context, c *qdrant.Client) error {
		return completed(c.CreateFieldIndex(ctx, &qdrant.CreateFieldIndexCollection{CollectionName: collection, FieldName: field, FieldType: &kind, Wait: new(true)}))
	})
}

func (a *application) upsert(collection string, ids []*qdrant.PointId) {
	request := &qdrant.UpsertPoints{CollectionName: collection, Wait: new(true)}
	for _, id := range ids {
		request.Points = append(request.Points, &qdrant.PointStruct{Id: id, Vectors: qdrant.NewVectorsDense(a.vector()), Payload: a.payload()})
	}
	a.send("an upsert", func(ctx context.Context, c *qdrant.Client) error { return completed(c.Upsert(ctx, request)) })
}

func (a *application) load(collection string) {
	for ids := range slices.Chunk(a.some(loadedPoints, 0, loadedPoints), 500) {
		a.upsert(collection, ids)
	}
	a.highest = loadedPoints
}

func (a *application) setPayload(collection string, which *qdrant.PointsSelector, payload map[string]any) {
	request := &qdrant.SetPayloadPoints{CollectionName: collection, Wait: new(true), PointsSelector: which, Payload: qdrant.NewValueMap(payload)}
	a.send("a change of payloads", func(ctx context.Context, c *qdrant.Client) error { return completed(c.SetPayload(ctx, request)) })
}

func (a *application) delete(collection string, which *qdrant.PointsSelector) {
	request := &qdrant.DeletePoints{CollectionName: collection, Wait: new(true), Points: which}
	a.send("a delete", func(ctx context.Context, c *qdrant.Client) error { return completed(c.Delete(ctx, request)) })
}

// tagMany is an update of which the receiver of a stream misses a part.
func (a *application) tagMany(collection string) {
	tag := map[string]any{fmt.Sprint("tag", a.IntN(20)): a.writes}
	a.setPayload(collection, qdrant.NewPointsSelector(a.some(200, untouched, undeleted)...), tag)
}

// step makes one write, and one search in each collection.
func (a *application) step(written string, searched ...string) {
	switch a.IntN(6) {
	case 0:
		a.highest += 5
		a.upsert(written, append(a.some(5, a.highest-5, a.highest), a.some(10, undeleted, a.highest-5)...))
	case 1, 2:
		a.tagMany(written)
	case 3:
		a.setPayload(written, a.among(a.some(40, untouched, a.highest)), map[string]any{"mixed": oneOf[any](a.Rand, 3.0, "a", nil)})
	case 4:
		a.delete(written, a.among(a.some(8, undeleted, a.highest)))
	case 5:
		a.delete(written, qdrant.NewPointsSelector(a.some(2, undeleted, a.highest)...))
	}
	for _, collection := range searched {
		search := &qdrant.QueryPoints{CollectionName: collection, Query: qdrant.NewQueryDense(a.vector()), Filter: a.filter()}
		a.send("a search", func(ctx context.Context, c *qdrant.Client) error { _, err := c.Query(ctx, search); return err })
	}
}

// until goes on writing and searching until something has happened.
func (a *application) until(what string, happened func() bool) {
	a.t.Logf("after %d requests, waiting for %s", a.writes, what)
	poll.EventuallyTrue(a.t, what, func() bool {
		for range 3 {
			a.step("docs", "docs", "idle")
		}
		return happened()
	})
}
