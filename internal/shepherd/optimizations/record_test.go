package optimizations

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

func TestWhichFindingsOpenASpan(t *testing.T) {
	t.Parallel()
	type record = protocol.CancelledOptimizations
	span := func(from, until int, collections ...string) protocol.Spans {
		return protocol.Spans{{From: at(from), Until: at(until), Collections: collections}}
	}
	for name, c := range map[string]struct {
		before   record
		harmless bool
		open     protocol.Spans
	}{
		"the first":                       {open: span(5, 25, "docs")},
		"a harmless one":                  {harmless: true},
		"an earlier tend has judged it":   {before: record{Judged: map[string]time.Time{"q-0": at(20)}}},
		"it has judged an earlier one":    {before: record{Judged: map[string]time.Time{"q-0": at(9)}}, open: span(5, 25, "docs")},
		"it has judged another pod":       {before: record{Judged: map[string]time.Time{"q-1": at(30)}}, open: span(5, 25, "docs")},
		"another replica has reported it": {before: record{Open: span(4, 24, "docs")}, open: span(4, 24, "docs")},
		"that report was cleared":         {before: record{Cleared: span(4, 24, "docs")}},
		"another collection was cleared":  {before: record{Cleared: span(4, 24, "words")}, open: span(5, 25, "docs")},
		"a part of its time was cleared":  {before: record{Cleared: span(12, 24, "docs")}, open: span(5, 25, "docs")},
		"another collection is open":      {before: record{Open: span(4, 24, "words")}, open: span(4, 25, "docs", "words")},
	} {
		after := withFindings(c.before, "q-0", []finding{{"docs", at(10), at(20), c.harmless}})
		assert.Equal(t, c.open, after.Open, name)
		assert.Equal(t, at(20), after.Judged["q-0"], name)
	}
}
