package protocol

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

func TestARecordContainsEverySpanThatWasAdded(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		var record LoneWrites
		var added []Span
		for range rapid.IntRange(1, 30).Draw(t, "spans") {
			from := time.Unix(rapid.Int64Range(0, 5000).Draw(t, "from"), 0).UTC()
			span := Span{
				From: from, Until: from.Add(time.Duration(rapid.IntRange(1, 200).Draw(t, "seconds")) * time.Second),
				Collections: []string{rapid.SampledFrom([]string{"a", "b", "c"}).Draw(t, "collection")},
			}
			added = append(added, span)
			record = record.With(span)
		}
		stored, err := ParseLoneWrites(record.String())
		require.NoError(t, err)
		assert.LessOrEqual(t, len(stored), mostSpans)
		assert.Equal(t, stored, stored.With(added...), "to add a span again changes nothing")
		for _, span := range added {
			assert.True(t, slices.ContainsFunc(stored, func(s Span) bool {
				within := !span.From.Before(s.From) && !span.Until.After(s.Until)
				return within && slices.Contains(s.Collections, span.Collections[0])
			}))
		}
	})
}

func TestARecordOfAnotherVersionIsNotRead(t *testing.T) {
	t.Parallel()
	_, err := ParseLoneWrites(`{"version":2,"spans":[]}`)
	assert.ErrorContains(t, err, "version 2")
}
