package command

import (
	"context"
	"math"
	"os"
	"slices"
	"testing"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/internal/metadata"
	"github.com/qdrant-shepherd/shepherd/client/vector"
)

// assertReason checks a text that is "" if nothing speaks against an act.
func assertReason(t *testing.T, want, got, name string) {
	t.Helper()
	assert.Equal(t, want == "", got == "", "%s: %s", name, got)
	assert.Contains(t, got, want, name)
}

func TestWhenAPassMayChangeACopy(t *testing.T) {
	own := copyRecord{Source: "v1", Collection: "v2", Pass: "own"}
	for name, c := range map[string]struct {
		marks copyMarks
		want  string
	}{
		"its own record":      {copyMarks{record: &own}, ""},
		"a peer that lags":    {copyMarks{record: &copyRecord{Source: "v1", Pass: "previous"}}, ""},
		"a later pass":        {copyMarks{record: &copyRecord{Source: "v1", Pass: "later"}}, "another pass"},
		"no record":           {copyMarks{}, "was replaced"},
		"another source":      {copyMarks{record: &copyRecord{Source: "v0", Pass: "own"}}, "was replaced"},
		"an alias":            {copyMarks{record: &own, aliases: []string{"docs"}}, "alias docs points to"},
		"a way back":          {copyMarks{record: &own, aliases: []string{"docs_previous"}}, "would undo"},
		"after a rollback":    {copyMarks{record: &own, promoted: true}, "has pointed to"},
		"only a verification": {copyMarks{record: &own, verified: &verifiedMark{}}, ""},
	} {
		got := ""
		if err := c.marks.refusesPass(own, "previous"); err != nil {
			got = err.Error()
		}
		assertReason(t, c.want, got, name)
	}
}

func TestWhenAPassDeletes(t *testing.T) {
	for name, c := range map[string]struct {
		facts passFacts
		want  string
	}{
		"a few":                  {passFacts{Surplus: 1, inCopy: 10}, ""},
		"half":                   {passFacts{Surplus: 5, inCopy: 10}, ""},
		"more than half":         {passFacts{Surplus: 6, inCopy: 10}, "more than half"},
		"all, with the flag":     {passFacts{Surplus: 10, inCopy: 10, forced: true}, ""},
		"another writer":         {passFacts{Surplus: 1, inCopy: 10, shared: true}, "may be theirs"},
		"that, with --overwrite": {passFacts{Surplus: 1, inCopy: 10, shared: true, overwrite: true}, "may be theirs"},
		"that, with the flag":    {passFacts{Surplus: 1, inCopy: 10, shared: true, forced: true}, ""},
		"a restore, even forced": {passFacts{Surplus: 1, inCopy: 10, unfinished: "a restore", forced: true}, "a restore"},
		"nothing to delete":      {passFacts{inCopy: 10, shared: true, unfinished: "a restore"}, ""},
	} {
		assertReason(t, c.want, c.facts.keptBecause(), name)
	}
}

func TestWhenAPassMayUndoTheWritesOfOthers(t *testing.T) {
	for name, c := range map[string]struct {
		facts   passFacts
		refused bool
	}{
		"nobody else has written": {passFacts{Missing: 1, Changed: 1, Surplus: 1}, false},
		"their delete":            {passFacts{Missing: 1, shared: true}, true},
		"their update":            {passFacts{Changed: 1, shared: true}, true},
		"their insert":            {passFacts{Surplus: 1, shared: true}, true},
		"the same on both sides":  {passFacts{shared: true}, false},
		"--overwrite":             {passFacts{Changed: 1, shared: true, overwrite: true}, false},
		"--delete":                {passFacts{Changed: 1, shared: true, forced: true}, false},
	} {
		assert.Equal(t, c.refused, c.facts.refusal() != nil, name)
	}
}

func TestWhenOthersHaveChangedACopy(t *testing.T) {
	var found, swapped idSum
	found.add(nil, vector.Num(1))
	swapped.add(nil, vector.Num(2))
	for record, want := range map[copyRecord]bool{
		{IDs: found.String()}: false, {IDs: swapped.String()}: true, {IDs: idSum{}.String()}: true,
		{}: false, {Shared: true}: true, {IDs: found.String(), Shared: true}: true,
	} {
		assert.Equal(t, want, record.sharedWith(found), record)
	}
}

// The sum is stored, so it must never change. tests/compatibility has one without shard keys.
func TestTheSumOfIDsWithShardKeys(t *testing.T) {
	var sum idSum
	for _, key := range []any{"eu", uint64(7), "7", "gone"} {
		sum.add(key, vector.Num(1))
	}
	sum.add(uint64(7), idOrName("0e1f2a3b-4c5d-4e6f-8a9b-0c1d2e3f4a5b"))
	sum.remove("gone", vector.Num(1))
	assert.Equal(t, "ad8a8eebb50f6fe2", sum.String())
	assert.EqualValues(t, 4, sum.points)
}

func TestARecordCountsOnlyUnderItsOwnName(t *testing.T) {
	record, err := metadata.Encode(copyRecord{Source: "v1", Collection: "v2"})
	require.NoError(t, err)
	info := &qdrant.CollectionInfo{Config: &qdrant.CollectionConfig{Metadata: map[string]*qdrant.Value{metadata.Copy: record}}}
	for name, isCopy := range map[string]bool{"v2": true, "v2-restored": false} {
		marks, err := marksOf(name, info, nil)
		require.NoError(t, err)
		assert.Equal(t, isCopy, marks.record != nil, name)
	}
	record.GetStructValue().Fields["version"] = qdrant.NewValueInt(2)
	_, err = marksOf("v2", info, nil)
	assert.ErrorContains(t, err, "has the version 2")
}

func TestWhichPromotionsCompareWithTheSource(t *testing.T) {
	record := &copyRecord{Source: "v1", Collection: "v2"}
	for name, c := range map[string]struct {
		marks copyMarks
		inUse string
		want  bool
	}{
		"no copy":                     {copyMarks{}, "v1", false},
		"from the source":             {copyMarks{record: record}, "v1", true},
		"a new alias":                 {copyMarks{record: record}, "", true},
		"from a third collection":     {copyMarks{record: record}, "v0", true},
		"once more":                   {copyMarks{record: record, aliases: []string{"docs"}}, "v2", false},
		"a new alias of a live copy":  {copyMarks{record: record, promoted: true}, "", false},
		"back from a later copy":      {copyMarks{record: record, promoted: true}, "v3", false},
		"again after a rollback":      {copyMarks{record: record, promoted: true}, "v1", true},
		"another alias of the source": {copyMarks{record: record, aliases: []string{"docs"}}, "v1", true},
	} {
		assert.Equal(t, c.want, c.marks.mustEqualSource(c.inUse), name)
	}
}

func TestAVerificationOfAPartialCopyDoesNotCount(t *testing.T) {
	marks := copyMarks{verified: &verifiedMark{Points: 100}}
	assert.True(t, marks.isVerified(200))
	assert.False(t, marks.isVerified(201))
	assert.False(t, copyMarks{}.isVerified(0))
}

func TestWhatKeepsAnAliasFromACopy(t *testing.T) {
	changed := sourceChange{Points: []difference{{ID: vector.Num(7), ShardKey: "eu", Kind: changedPoint}}}
	for want, found := range map[string]obstacles{
		"":                                   {},
		"a restore":                          {doubt: "a restore"},
		"point 7 of shard key eu is changed": {change: changed},
		"a new shard key":                    {change: sourceChange{Doubt: "a new shard key"}},
		"keeps points":                       {kept: "of others"},
		"lacks 1 points":                     {remaining: tally{Missing: 1}},
		"has 1 in another state":             {remaining: tally{Changed: 1}},
		"1 that the source lacks":            {remaining: tally{Surplus: 1}},
		"a dropped key":                      {droppedKeys: "a dropped key"},
	} {
		assertReason(t, want, found.String(), want)
	}
}

func TestEachChangeOfAPointChangesItsFingerprint(t *testing.T) {
	type object = map[string]any
	sparse := func(index uint32, value float32) any {
		return vector.Sparse{Indices: []uint32{index}, Values: []float32{value}}
	}
	var points []document
	for _, v := range []any{[]float32{1, 2}, []float32{2, 1}, [][]float32{{1, 2}}, [][]float32{{1}, {2}}, sparse(1, 2), sparse(2, 2), sparse(1, 1)} {
		points = append(points, document{Vectors: object{"a": v}}, document{Vectors: object{"b": v}})
	}
	for _, v := range []any{
		nil, true, false, "", "1", int64(1), 1.0, math.Nextafter(1, 2), []any{}, []any{"a", "b"}, []any{"b", "a"}, []any{"ab"}, []any{[]any{"a"}, "b"},
		object{}, object{"a": "b"}, object{"b": "a"}, object{"a": "x", "b": "y"}, object{"a": "y", "b": "x"},
	} {
		points = append(points, document{Payload: object{"a": v}})
	}
	seen := map[listed]document{}
	var prints fingerprinter
	for _, one := range append(points, document{}) {
		assert.NotContains(t, seen, prints.of(one), one)
		seen[prints.of(one)] = one
		assert.Contains(t, seen, new(fingerprinter).of(one), "it must not depend on the order of a map")
	}
}

func TestAListOfIDsIsReadWholeOrFails(t *testing.T) {
	file := (&idFiles{directory: t.TempDir()}).next()
	want := []listed{{vector.Num(math.MaxUint64), 1}, {vector.NameID("a"), math.MaxUint64}}
	want = slices.Repeat(want, 3000) // several buffers
	for _, one := range want {
		require.NoError(t, file.add(one))
	}
	require.NoError(t, file.flush())
	read := func() (all []listed, err error) {
		for one, err := range file.all {
			if err != nil {
				return nil, err
			}
			all = append(all, one)
		}
		return all, nil
	}
	got, err := read()
	require.NoError(t, err)
	assert.Equal(t, want, got)
	require.NoError(t, os.Truncate(file.path, int64(len(entry{}))))
	_, err = read()
	assert.Error(t, err)
}

// Otherwise the rest of a source would seem deleted.
func TestAReadThatIsCancelledEndsWithAnError(t *testing.T) {
	s := startInProcess(t)
	writeLines(t, "rows.jsonl", randomVectors(40, 2))
	s.line("load rows.jsonl --collection a")
	c, info, err := openToRead(t.Context(), s.db, "a")
	require.NoError(t, err)
	for cancelAt := range 30 {
		ctx, cancel := context.WithCancel(t.Context())
		var last error
		points := 0
		for _, last = range newSide(c, info, 1, 1).all(ctx) {
			if points == cancelAt {
				cancel()
			}
			points++
		}
		cancel()
		assert.Error(t, last, cancelAt)
	}
}
