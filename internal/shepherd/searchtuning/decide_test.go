package searchtuning

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/declaration"
)

func TestWhichIndexServesAFilter(t *testing.T) {
	t.Parallel()
	for proposed, want := range map[string]string{
		"keyword": "keyword", "integer": "integer", "float integer": "float", "datetime": "datetime", "keyword text": "keyword", "geo": "geo",
		"bool datetime float geo integer keyword text": "", "sparse": "",
	} {
		assert.Equal(t, want, typeFor(strings.Fields(proposed)), proposed)
	}
}

func description(t *testing.T, text string) (d clusterapi.Description) {
	t.Helper()
	require.NoError(t, json.Unmarshal([]byte(text), &d))
	return d
}

func TestWhenAFieldMayGetAnIndex(t *testing.T) {
	t.Parallel()
	const other = `"payload_schema": {"other": {"data_type": "bool"}}`
	for described, refusal := range map[string]string{
		other: "<nil>",
		other + `, "config": {"strict_mode_config": {"enabled": true, "max_payload_index_count": 2}}`:  "<nil>",
		other + `, "config": {"strict_mode_config": {"enabled": false, "max_payload_index_count": 1}}`: "<nil>",
		other + `, "config": {"strict_mode_config": {"enabled": true, "max_payload_index_count": 1}}`:  "max_payload_index_count",
		`"payload_schema": {"f": {"data_type": "text"}}`:                                               "an index of the type text, which this one would replace",
		`"config": {"metadata": {"shepherd-restore": "x"}}`:                                            "its restore has not finished",
	} {
		assert.Contains(t, fmt.Sprint(checkIndexable(description(t, "{"+described+"}"), "f")), refusal, described)
	}
}

func TestWhichAddedIndexesNeedADecision(t *testing.T) {
	t.Parallel()
	stored, err := os.ReadFile("../../../tests/compatibility/testdata/formats/added-indexes.json")
	require.NoError(t, err)
	assert.Equal(t, texts{"team": "keyword", "year": "integer"}, unaccepted(description(t, string(stored))))
	assert.Empty(t, unaccepted(description(t, `{"payload_schema": {"team": {"data_type": "keyword"}}}`)))
}

func TestWhenARebuildMayBegin(t *testing.T) {
	t.Parallel()
	var described clusterapi.Description
	require.NoError(t, json.Unmarshal([]byte(`{"payload_schema": {"team": {"data_type": "keyword"}}, "config": {"hnsw_config": {"full_scan_threshold": 101},
		"params": {"vectors": {"shared": {"size": 2}, "own": {"size": 2, "hnsw_config": {"full_scan_threshold": 20}}}}}}`), &described))
	type thresholds = map[string]int
	indexed, rebuilt := clusterapi.Object{"team": "keyword"}, thresholds{"shared": 101, "own": 20}
	for name, c := range map[string]struct {
		thresholds
		indexes    clusterapi.Object
		optimizing bool
		want       error
	}{
		"all are rebuilt":                 {rebuilt, indexed, false, nil},
		"beside the optimizers of writes": {rebuilt, indexed, true, nil},
		"no graph":                        {nil, indexed, true, nil},
		"a graph that a merge holds":      {thresholds{"shared": 100, "own": 20}, indexed, true, errRebuilding},
		"one of a vector with its own":    {thresholds{"shared": 101, "own": 21}, indexed, true, errRebuilding},
		"one after a restart":             {thresholds{"shared": 100}, indexed, false, errAsleep},
		"a peer with other defaults":      {thresholds{"shared": 10000}, indexed, false, nil},
		"the index is queued":             {rebuilt, nil, false, errUnindexed},
		"its new type is queued":          {rebuilt, clusterapi.Object{"team": "text"}, false, errUnindexed},
	} {
		segments := []clusterapi.SegmentIndexes{{Thresholds: rebuilt, Indexes: indexed}, {Thresholds: c.thresholds, Indexes: c.indexes}}
		assert.ErrorIs(t, checkSegments(described, segments, c.optimizing), c.want, name)
	}
}

func TestActivity(t *testing.T) {
	t.Parallel()
	of := func(started int64, replicas ...clusterapi.Replica) activity {
		return activities([]clusterapi.State{{Started: time.Unix(started, 0), Collections: []clusterapi.CollectionState{{Name: "c", Replicas: replicas}}}})["c"]
	}
	replica := func(applied uint64, points int) clusterapi.Replica {
		return clusterapi.Replica{Local: true, State: clusterapi.Active, Applied: applied, Points: points}
	}
	assert.NotEqual(t, of(1, replica(1, 5)).applied, of(2, replica(1, 5)).applied, "writes may have come before a restart")
	assert.NotEmpty(t, of(1, replica(1, 0), clusterapi.Replica{State: clusterapi.Dead}).unsettled)
}

func TestRoom(t *testing.T) {
	t.Parallel()
	limits := clusterapi.Quotas{Enabled: true, Memory: 80, Disk: 90}
	assert.NoError(t, room{limits, clusterapi.QuotaUsage{Memory: 74, Disk: 84}, 600, 1000}.check(10))
	assert.NoError(t, room{usage: clusterapi.QuotaUsage{Memory: 99}}.check(10), "no limit is known")
	assert.ErrorContains(t, room{limits, clusterapi.QuotaUsage{Memory: 75}, 0, 0}.check(1), "memory")
	assert.ErrorContains(t, room{limits, clusterapi.QuotaUsage{Disk: 85}, 0, 0}.check(1), "disk")
	assert.ErrorContains(t, room{maps: 700, mostMaps: 1000}.check(10), "vm.max_map_count")
}

func TestWhenSearchesKeepFilteringByAField(t *testing.T) {
	t.Parallel()
	team := unindexed{collection: "docs", field: "team"}
	for name, c := range map[string]struct {
		periods []int
		want    bool
	}{
		"one search":                     {[]int{1}, false},
		"a burst at the end of a period": {[]int{1, 2}, false},
		"steady searches":                {[]int{1, 2, 3}, true},
		"one every half hour":            {[]int{1, 11, 21}, true},
		"one every two hours":            {[]int{1, 41, 81}, false},
		"an hour after the last":         {[]int{1, 2, 3, -24}, false},
	} {
		var known []unindexed
		for _, period := range c.periods {
			listed := []unindexed{team, team, team} // by three peers
			if period < 0 {
				period, listed = -period, nil
			}
			known = withPeriod(known, listed, period)
		}
		assert.Equal(t, c.want, len(known) == 1 && known[0].periods >= leastPeriods, name)
	}
}

func TestSingleSearchesKeepNoSteadyFilterOut(t *testing.T) {
	t.Parallel()
	var known []unindexed
	for period := 1; period <= 10; period++ {
		var listed []unindexed
		for i := range mostListed / 2 {
			listed = append(listed, unindexed{collection: "docs", field: fmt.Sprint(period, " ", i)})
		}
		if period > 10-leastPeriods {
			listed = append(listed, unindexed{collection: "docs", field: "team"})
		}
		known = withPeriod(known, listed, period)
	}
	assert.Len(t, known, mostListed)
	assert.Equal(t, unindexed{collection: "docs", field: "team", periods: leastPeriods, last: 10}, known[0])
}

func TestANoteQuotesTheFieldForTheShell(t *testing.T) {
	t.Parallel()
	assert.Equal(t, `create-index docs '--field="$(a'"'"'b)"[]'`, commandLine("create-index", "docs", `--field="$(a'b)"[]`))
}

func TestWhoGetsALimitOnTheFanOut(t *testing.T) {
	t.Parallel()
	scope, none := Scope{Enabled: true, Except: []string{"exempt"}}, declaration.Collection{}
	assert.True(t, scope.LimitsFanOut("docs", none, 3, 4))
	assert.False(t, scope.LimitsFanOut("docs", none, 3, 3))
	scope.MostPods = 10
	assert.True(t, scope.LimitsFanOut("docs", none, 3, 3))
	assert.False(t, scope.LimitsFanOut("exempt", none, 3, 3))
	assert.False(t, scope.LimitsFanOut("docs", declaration.Collection{Config: clusterapi.Object{"read_fan_out_factor": 1}}, 3, 3))
	assert.False(t, Scope{}.LimitsFanOut("docs", none, 1, 3))
}
