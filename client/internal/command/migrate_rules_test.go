package command

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/internal/jsonvalue"
	"github.com/qdrant-shepherd/shepherd/client/internal/metadata"
)

func TestWhichCollectionsAreCopiesOfASource(t *testing.T) {
	source := migrationRecord{Address: "old:6334", Peers: []string{"1", "2"}, Collection: "docs"}
	// These are also the fixtures of version 1 of the record.
	for record, want := range map[string]copyState{
		`{"version": 1, "address": "old:6334", "peers": ["2", "3"], "collection": "docs", "finished": true}`: finishedCopy,
		`{"version": 1, "address": "old:6334", "collection": "docs", "finished": true}`:                      foreignCollection,
		`{"version": 1, "address": "old:6334", "peers": ["1"], "collection": "docs", "finished": false}`:     unfinishedCopy,
		`{"version": 1, "address": "old:6334", "peers": ["3"], "collection": "docs", "finished": true}`:      foreignCollection,
		`{"version": 1, "address": "other:6334", "peers": ["1"], "collection": "docs", "finished": true}`:    foreignCollection,
		`{"version": 1, "address": "old:6334", "peers": ["1"], "collection": "before", "finished": true}`:    foreignCollection,
	} {
		parsed, err := jsonvalue.Parse([]byte(record))
		require.NoError(t, err)
		config := &qdrant.CollectionConfig{Metadata: qdrant.NewValueMap(map[string]any{"migrated_from": parsed})}
		stored, err := metadata.Read[migrationRecord](&qdrant.CollectionInfo{Config: config}, metadata.Migration)
		require.NoError(t, err)
		assert.Equal(t, want, stateOf(stored, source), record)
	}
	assert.Equal(t, foreignCollection, stateOf(nil, source))
}

func TestWhatAMigrationMayChange(t *testing.T) {
	all := consent{yes: true, deleteSurplus: true, intoExisting: true}
	with := func(state copyState, found tally) collectionPlan {
		return collectionPlan{State: state, Compared: true, tally: found}
	}
	surplus := tally{Surplus: 1}
	for name, c := range map[string]struct {
		plan             collectionPlan
		flags            consent
		allowed, deletes bool
	}{
		"a first pass":                 {plan: collectionPlan{State: newCopy, Lacks: []string{"an alias"}}, allowed: true},
		"an alias in use":              {plan: collectionPlan{State: newCopy, movesAlias: true}},
		"equal sides":                  {plan: with(finishedCopy, tally{}), allowed: true},
		"a delete after the switch":    {plan: with(finishedCopy, tally{Missing: 1})},
		"an update after the switch":   {plan: with(finishedCopy, tally{Changed: 1})},
		"only --delete":                {plan: with(finishedCopy, surplus), flags: consent{deleteSurplus: true}},
		"only --yes":                   {plan: with(finishedCopy, surplus), flags: consent{yes: true}, allowed: true},
		"both":                         {plan: with(finishedCopy, surplus), flags: all, allowed: true, deletes: true},
		"a foreign collection":         {plan: with(foreignCollection, surplus), flags: consent{yes: true, deleteSurplus: true}},
		"a foreign one with all flags": {plan: with(foreignCollection, surplus), flags: all, allowed: true},
		"a source in doubt":            {plan: collectionPlan{State: finishedCopy, Compared: true, Doubt: "a restore"}, flags: all, allowed: true},
	} {
		allowed := c.flags.allows(reportOf([]collectionPlan{c.plan})) == nil
		assert.Equal(t, c.allowed, allowed, name)
		assert.Equal(t, c.deletes, allowed && c.flags.keepsSurplus(c.plan) == "", name)
	}
}

// pointsOf reads words such as 1a, which is point 1 with the payload a. The word ! is an error.
func pointsOf(words string) documents {
	return func(yield func(document, error) bool) {
		for word := range strings.FieldsSeq(words) {
			if word == "!" {
				yield(document{}, assert.AnError)
				return
			}
			if !yield(document{ID: idOrName(word[:1]), Payload: map[string]any{"v": word[1:]}}, nil) {
				return
			}
		}
	}
}

func TestDiffPoints(t *testing.T) {
	for _, c := range []struct{ source, destination, want string }{
		{"", "", ""},
		{"0a 2a", "", "0 missing, 2 missing"},
		{"", "0a", "0 surplus"},
		{"1a 2a 4a ua", "2b 3a 4a ua", "1 missing, 2 changed, 3 surplus"},
		{"1a !", "1a 2a", "failed"},
		{"!", "", "failed"},
		{"1a 2a", "1a !", "failed"},
		{"2a 1a", "2a 3a", "failed"},
	} {
		var found []string
		err := diffPoints(pointsOf(c.source), pointsOf(c.destination), samePointIn(nil), func(d difference) error {
			found = append(found, fmt.Sprintf("%s %s", d.ID, d.Kind))
			return nil
		})
		if err != nil {
			found = append(found, "failed")
		}
		assert.Equal(t, c.want, strings.Join(found, ", "), c)
	}
}

func TestOnlyNormalizingMayRoundAVector(t *testing.T) {
	cosine := roundingOf(&qdrant.VectorParams{Distance: qdrant.Distance_Cosine})
	original := [][]float32{{0.6, 0.8}}
	assert.True(t, sameStoredVector(original, [][]float32{{0.6000001, 0.8}}, cosine))
	assert.False(t, sameStoredVector(original, [][]float32{{0.6001, 0.8}}, cosine))
	assert.False(t, sameStoredVector(original, [][]float32{{0.6000001, 0.8}}, roundingOf(&qdrant.VectorParams{Distance: qdrant.Distance_Dot})))
	assert.False(t, sameStoredVector(original, nil, cosine))
}

func TestAnotherAddressNeedsTheFlagAndASharedPeer(t *testing.T) {
	for name, c := range map[string]struct {
		intoExisting  bool
		stored, peers []string
		want          copyState
	}{
		"both":          {true, []string{"1"}, []string{"1"}, finishedCopy},
		"no flag":       {false, []string{"1"}, []string{"1"}, foreignCollection},
		"another peer":  {true, []string{"1"}, []string{"2"}, foreignCollection},
		"unknown peers": {true, nil, nil, foreignCollection},
	} {
		stored := &migrationRecord{Address: "laptop:6334", Peers: c.stored, Finished: true}
		assert.Equal(t, c.want, consent{intoExisting: c.intoExisting}.stateOf(stored, migrationRecord{Address: "pod:6334", Peers: c.peers}), name)
	}
}

func TestAdoptionNeedsBothFlags(t *testing.T) {
	for flags, want := range map[consent]bool{{yes: true}: false, {intoExisting: true}: false, {yes: true, intoExisting: true}: true} {
		assert.Equal(t, want, flags.mayAdopt(foreignCollection), flags)
		assert.False(t, flags.mayAdopt(finishedCopy), flags)
	}
}

func TestADroppedCopyReturnsOnlyOnRequest(t *testing.T) {
	beside := func(named bool) migrationReport {
		return reportOf([]collectionPlan{{State: finishedCopy}, {State: newCopy, named: named}})
	}
	assert.ErrorContains(t, consent{}.allows(beside(false)), "dropped after the switch")
	assert.NoError(t, consent{}.allows(beside(true)))
	assert.NoError(t, consent{yes: true}.allows(beside(false)))
}

func TestManyNewCollectionsGetAWarning(t *testing.T) {
	plans := slices.Repeat([]collectionPlan{{State: newCopy}}, 101)
	assert.Regexp(t, "--shards 1.*vm.max_map_count", reportOf(plans).warningOfMany())
	assert.Empty(t, reportOf(plans[1:]).warningOfMany())
}

func TestOnlyTheLastBitsOfAFractionMayDiffer(t *testing.T) {
	nested := func(value any) any { return map[string]any{"a": []any{value}} }
	assert.True(t, samePayloadValue(nested(3e-12), nested(math.Nextafter(3e-12, 1))))
	assert.False(t, samePayloadValue(nested(1798761600.00001), nested(1798761600.00002)))
	assert.False(t, samePayloadValue(nested(int64(1<<60)), nested(int64(1<<60+1))))
	assert.False(t, samePayloadValue(nested(0.0), nested(nil)))
}
