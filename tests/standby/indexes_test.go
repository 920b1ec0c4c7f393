package standby_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/standby"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
)

// withTexts returns a current copy of a collection whose index of prefixes takes some seconds.
func withTexts(t *testing.T) *pair {
	t.Helper()
	p := follow(t, startRegion(t, 1), startRegion(t, 1))
	p.from.Call(t, "PUT", "/collections/c?timeout=120", `{"shard_number": 1, "optimizers_config": {"default_segment_number": 1}}`)
	for from := 0; from < 10_000; from += 1000 {
		var points []object
		for id := from; id < from+1000; id++ {
			var text strings.Builder
			for range 40 {
				fmt.Fprintf(&text, "%x ", rand.Uint64()>>24)
			}
			points = append(points, object{"id": id, "vector": object{}, "payload": object{"text": text.String(), "user": "a"}})
		}
		require.NoError(t, p.from.api.Upsert(t.Context(), "c", points...))
	}
	p.catchUp(t, "c")
	return p
}

var prefixes = object{"type": "text", "tokenizer": "prefix"}

func (r *region) indexes(t *testing.T) []string {
	t.Helper()
	return slices.Sorted(maps.Keys(must(r.api.Definition(t.Context(), "c"))(t).Indexes))
}

// Given a slow index, behind which another one and a deletion are queued; When nothing else changes the primary's
// consensus; Then the standby gets all three.
func TestAnIndexThatIsListedLateArrives(t *testing.T) {
	slowtest.Skip(t)
	ctx, p := t.Context(), withTexts(t)
	require.NoError(t, p.from.api.CreateIndex(ctx, "c", "old", "bool"))
	p.catchUp(t, "c")
	p.run(t)
	require.NoError(t, p.from.api.StartIndex(ctx, "c", "text", prefixes))
	require.NoError(t, p.from.api.StartIndex(ctx, "c", "user", "keyword"))
	p.from.Call(t, "DELETE", "/collections/c/index/old", "")
	eventually(t, "the indexes", func(context.Context) error {
		if got := p.to.indexes(t); !slices.Equal(got, []string{"text", "user"}) {
			return errors.New("the standby has " + strings.Join(got, ", "))
		}
		return nil
	})
}

func TestASwitchWaitsForAnIndexThatIsBeingBuilt(t *testing.T) {
	slowtest.Skip(t)
	ctx, p := t.Context(), withTexts(t)
	p.from.publishGate(t, true)
	require.NoError(t, p.from.api.StartIndex(ctx, "c", "text", prefixes))
	must(p.Promote(ctx, standby.Promotion{AllowDifferingReplicas: true}, logTo(t)))(t)
	assert.Equal(t, []string{"text"}, p.to.indexes(t))
}
