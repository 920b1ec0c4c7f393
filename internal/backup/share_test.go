package backup

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
	"github.com/qdrant-shepherd/shepherd/internal/backup/retention"
	"github.com/qdrant-shepherd/shepherd/internal/backup/segments"
	"github.com/qdrant-shepherd/shepherd/internal/backup/store"
	"github.com/qdrant-shepherd/shepherd/internal/backup/wal"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// storedAgo adds an object of an age to a base.
func storedAgo(last *catalog.Base, age time.Duration, name string) catalog.Object {
	last.ID = catalog.NewID(time.Now().Add(-age))
	o := catalog.Object{Key: fmt.Sprintf("v2/data/%s/%s-aaaa.seg", last.ID, name), Stored: 5}
	last.Sizes[o.Key] = o.Stored
	return o
}

func emptyBase() *catalog.Base {
	return &catalog.Base{Sizes: map[string]int64{}, Damaged: map[string]time.Time{}}
}

func TestWhichSegmentsAreShared(t *testing.T) {
	t.Parallel()
	sealed := clusterapi.Segment{ID: "s", Files: map[string]*uint64{"id_tracker.mappings": nil}}
	failedAgo := func(age time.Duration) func(*catalog.Base, *Sharing) {
		return func(b *catalog.Base, _ *Sharing) { b.Damaged["another"] = time.Now().Add(-age) }
	}
	withAccess := func(access store.Access) func(*catalog.Base, *Sharing) {
		return func(b *catalog.Base, _ *Sharing) {
			b.Access = map[string]store.Access{b.Snapshots[0].Shared[0].Key: access}
		}
	}
	// The segment was stored six and a half days ago.
	for name, c := range map[string]struct {
		change   func(*catalog.Base, *Sharing)
		salt     string
		whyWhole string
	}{
		"a young one":           {func(*catalog.Base, *Sharing) {}, "", ""},
		"after a failure":       {failedAgo(7 * day), "", ""},
		"before a failure":      {failedAgo(day), "", "a verification has failed"},
		"a full backup":         {func(_ *catalog.Base, s *Sharing) { s.Full = true }, "", "--full "},
		"an old one":            {func(_ *catalog.Base, s *Sharing) { s.FullEvery = 6 * day }, "", "--full-every"},
		"old before a log ends": {func(_ *catalog.Base, s *Sharing) { s.WAL = &wal.Client{} }, "", "--full-every"},
		"a lost one":            {func(b *catalog.Base, _ *Sharing) { clear(b.Sizes) }, "", "has lost"},
		"an archived one":       {withAccess(store.Archived), "", "has archived"},
		"one that is back":      {withAccess(store.Uncertain), "", "has archived"},
		"of another size":       {func(b *catalog.Base, _ *Sharing) { b.Snapshots[0].Shared[0].Stored++ }, "", "has lost"},
		"for other recipients":  {func(*catalog.Base, *Sharing) {}, "other", "none of its segments"},
		"no base":               {func(b *catalog.Base, _ *Sharing) { *b = catalog.Base{} }, "", "no earlier"},
	} {
		last, sharing := emptyBase(), Sharing{FullEvery: 7 * day}
		last.Snapshots = []catalog.Snapshot{{Shared: []catalog.Object{storedAgo(last, 13*day/2, segments.Name(sealed, ""))}}}
		c.change(last, &sharing)
		got := newBase(*last, sharing, time.Now()).offerOf(clusterapi.Manifest{"s": sealed, "appendable": {}}, c.salt)
		assert.Equal(t, c.whyWhole == "", len(got.stored) == 1, name)
		assert.Contains(t, got.whyWhole, c.whyWhole, name)
	}
}

func TestAContinuedFullBackupKeepsOnlyItsOwnObjects(t *testing.T) {
	t.Parallel()
	last := emptyBase()
	shared, own := storedAgo(last, day, "shared"), storedAgo(last, time.Hour, "own")
	b := newBase(*last, Sharing{FullEvery: 7 * day}, time.Now())
	sharing := catalog.Snapshot{Object: own, Shared: []catalog.Object{shared}}
	assert.True(t, b.mayResume(last.ID, sharing))
	b.Full = true
	assert.False(t, b.mayResume(last.ID, sharing))
	assert.True(t, b.mayResume(last.ID, catalog.Snapshot{Object: own}))
}

func TestTheReplicaWithStoredSegmentsIsPreferredUnlessItLacksPoints(t *testing.T) {
	t.Parallel()
	candidates := []candidate{{id: 1, status: clusterapi.ReplicaStatus{Status: "green"}}, {id: 2, storedBytes: 1}}
	assert.EqualValues(t, 2, bestCandidate(candidates, nil, nil).id)
	candidates[1].lacks = 1
	assert.EqualValues(t, 1, bestCandidate(candidates, nil, nil).id)
}

func TestWhichLogsAreRenewed(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		ages     []time.Duration
		logBytes int64
		due      []string
	}{
		"young ones":         {[]time.Duration{time.Hour, 83 * time.Hour}, 1, nil},
		"the oldest first":   {[]time.Duration{85 * time.Hour, 86 * time.Hour}, 1, []string{"1"}},
		"a long one":         {[]time.Duration{2 * time.Hour}, 2 * longLog, []string{"0"}},
		"a long and new one": {[]time.Duration{time.Minute}, 2 * longLog, nil},
		"many shards":        {slices.Repeat([]time.Duration{4 * day}, renewalRuns), 1, []string{"0", "1"}},
	} {
		last := emptyBase()
		for i, age := range c.ages {
			log := storedAgo(last, age, "log")
			log.Bytes = c.logBytes
			cursor := &catalog.Cursor{Lineage: fmt.Sprint(i), Segments: time.Now().Add(-age)}
			last.Snapshots = append(last.Snapshots, catalog.Snapshot{Object: storedAgo(last, age, "rest"), Log: []catalog.Object{log}, Cursor: cursor})
		}
		b := newBase(*last, Sharing{FullEvery: 7 * day, FallbackEvery: time.Hour, WAL: &wal.Client{}}, time.Now())
		assert.Equal(t, c.due, slices.Sorted(maps.Keys(b.due)), name)
	}
}

func TestTheLogsOfManyShardsAreRenewedSooner(t *testing.T) {
	t.Parallel()
	for shards, renewed := range map[int]bool{100: false, 1000: true} {
		last := emptyBase()
		rest, log := storedAgo(last, 2*day, "rest"), slices.Repeat([]catalog.Object{storedAgo(last, day, "log")}, 192)
		for i := range shards {
			cursor := &catalog.Cursor{Lineage: fmt.Sprint(i), Segments: time.Now().Add(-2 * day)}
			last.Snapshots = append(last.Snapshots, catalog.Snapshot{Object: rest, Log: log, Cursor: cursor})
		}
		b := newBase(*last, Sharing{FullEvery: 7 * day, FallbackEvery: time.Hour, WAL: &wal.Client{}}, time.Now())
		assert.Equal(t, renewed, len(b.due) > 0, shards)
	}
}

func TestWhichShardKeepsItsOlderRecoveryPoint(t *testing.T) {
	t.Parallel()
	b := base{FallbackEvery: time.Hour, now: time.Now()}
	for name, c := range map[string]struct {
		task task
		age  time.Duration
		kept bool
	}{
		"new segments":    {task{source: source{uuid: "u"}}, time.Minute, true},
		"old segments":    {task{source: source{uuid: "u"}}, time.Hour, false},
		"a shard key":     {task{source: source{uuid: "u"}, key: json.RawMessage("1")}, time.Minute, false},
		"a single server": {task{}, time.Minute, false},
	} {
		assert.Equal(t, c.kept, b.mayKeep(c.task, catalog.Snapshot{Cursor: &catalog.Cursor{Segments: b.now.Add(-c.age)}}), name)
	}
}

func TestNoShardIsKeptAfterAnotherIsGone(t *testing.T) {
	t.Parallel()
	collection := func(name string, aliases ...string) source {
		return source{uuid: "u", Name: name, Aliases: aliases, Shards: []catalog.Shard{{}}}
	}
	old, next := collection("old", "live"), collection("next")
	for name, c := range map[string]struct {
		sources []source
		kept    bool
	}{
		"the same collections": {[]source{old, next}, true},
		"a new collection":     {[]source{old, next, collection("new")}, true},
		"a deleted collection": {[]source{next}, false},
		"an alias has moved":   {[]source{collection("old"), collection("next", "live")}, false},
	} {
		run := &taker{}
		last := catalog.Base{}
		for _, s := range []source{old, next} {
			cursor := &catalog.Cursor{Lineage: run.lineage(task{source: s}), Segments: time.Now()}
			last.Snapshots = append(last.Snapshots, catalog.Snapshot{Cursor: cursor})
		}
		b := base{FallbackEvery: time.Hour, now: time.Now(), lostShard: run.lacksShardOf(last, c.sources)}
		assert.Equal(t, c.kept, b.mayKeep(task{source: next}, last.Snapshots[1]), name)
	}
}

func TestALockThatIsTooShortIsReported(t *testing.T) {
	t.Parallel()
	for lock, notes := range map[time.Duration]int{0: 0, 30 * day: 1, 37 * day: 0} {
		s := newScene(t)
		s.cluster.Add("c")
		s.Catalog.Incremental = true
		s.bucket.Lock = lock
		taken, err := s.Take(t.Context(), TakeOptions{KeepWithin: 30 * day, FullEvery: 7 * day})
		require.NoError(t, err)
		assert.Len(t, taken.Notes, notes, lock)
	}
}

func TestBothFormatsAreOneHistory(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	var ids []catalog.ID
	for i, age := range []time.Duration{50 * day, 40 * day, 2 * time.Hour, time.Hour} {
		s.Catalog.Incremental = i%2 == 0
		ids = append(ids, s.commit(age, nil))
	}
	s.bucket.Objects["v2/data/"+string(catalog.NewID(time.Now().Add(-60*day)))+"/unused"] = []byte("x")
	before := s.bucket.Keys("")
	policy := retention.Policy{Within: 30 * day, StaleAfter: day, MaxShrink: 50}
	for _, harmless := range []PruneOptions{{Policy: policy, DryRun: true}, {Policy: retention.Policy{StaleAfter: time.Minute}}} {
		_, _ = Prune(t.Context(), s.Catalog, harmless)
		require.Equal(t, before, s.bucket.Keys(""))
	}
	pruned, err := Prune(t.Context(), s.Catalog, PruneOptions{Policy: policy})
	require.NoError(t, err)
	assert.Equal(t, ids[:2], pruned.Deleted)
	assert.ElementsMatch(t, slices.Concat(s.bucket.Keys(string(ids[2])), s.bucket.Keys(string(ids[3]))), s.bucket.Keys(""))
	plan, err := s.Plan(t.Context(), RestoreOptions{At: time.Now().Add(-90 * time.Minute)})
	assert.Equal(t, ids[2], plan.Backup.ID, err)
}

func TestObjectsStayWhenAllManifestsAreLost(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.Catalog.Incremental = true
	s.commit(40*day, nil)
	delete(s.bucket.Objects, s.bucket.Keys("manifests")[0])
	_, err := Prune(t.Context(), s.Catalog, PruneOptions{})
	require.NoError(t, err)
	assert.Len(t, s.bucket.Keys("v2/data/"), 1)
}
