package backup

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
	"github.com/qdrant-shepherd/shepherd/internal/backup/retention"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/clusterstub"
)

func minute(n int) time.Time { return time.Date(2026, 1, 1, 0, n, 0, 0, time.UTC) }

// copiedIn returns the revision of a stub's replica with a version, which was copied in the minute of that number.
func copiedIn(version int) marks.Revision {
	return marks.Revision{
		Signature:     marks.Signature(clusterapi.Manifest{"s": {Version: uint64(version)}}),
		RecoveryPoint: marks.RecoveryPoint{Writes: minute(version), Deletes: minute(version)},
		Received:      minute(version).Add(time.Second),
	}
}

// followed is a standby's copy, whose replicas have the version 7.
type followed struct {
	*clusterstub.Collection
	marks.Record
	*scene
}

func newFollowed(t *testing.T) *followed {
	t.Helper()
	s := newScene(t)
	return &followed{s.cluster.Add("c"), marks.Record{Source: 9, Is: copiedIn(7), Was: copiedIn(6)}, s}
}

func (f *followed) storeRecord() {
	text, err := json.Marshal(f.Record)
	require.NoError(f.t, err)
	f.Metadata()[marks.Follow] = "{}"
	f.Metadata()[marks.RecordKey(0)] = string(text)
}

func TestABackupOfAStandbyHasTheTimeOfItsCopy(t *testing.T) {
	t.Parallel()
	advance := func(f *followed) { f.Is, f.Was = copiedIn(8), copiedIn(7) }
	for name, c := range map[string]struct {
		arrange     func(*followed)
		from, until int
		suspect     int
	}{
		"current":                   {func(*followed) {}, 7, 7, 0},
		"the next is not applied":   {advance, 7, 8, 0},
		"after a change of indexes": {func(f *followed) { f.Is, f.Altered = copiedIn(5), true }, 5, 5, 0},
		"the deletes lag":           {func(f *followed) { f.Is.Deletes = minute(6) }, 7, 7, 1},
		"the deletes have no time":  {func(f *followed) { f.Is.Deletes = time.Time{} }, 7, 7, 1},
		"an old replica is the fullest": {
			func(f *followed) { f.Replica(1).Content = clusterstub.Content{Version: 2, IDs: []int{1, 2, 3, 4, 5}} }, 7, 7, 0,
		},
		"a replica is not loaded": {func(f *followed) { f.Replica(1).Version = 0 }, 7, 7, 0},
		"an optimizing source meanwhile": {func(f *followed) {
			f.cluster.On("/snapshot ", func() {
				advance(f)
				f.Is.Deletes = time.Time{}
				f.storeRecord()
			})
		}, 7, 8, 1},
	} {
		f := newFollowed(t)
		c.arrange(f)
		f.storeRecord()
		_, err := f.Take(t.Context(), TakeOptions{})
		require.NoError(t, err, name)
		list, err := f.Catalog.List(t.Context())
		require.NoError(t, err)
		b := list[0]
		assert.Equal(t, minute(c.from), b.RecoveryPoint(), name)
		assert.Equal(t, copiedIn(c.until).Received, b.LastWrite(), name)
		assert.Equal(t, c.suspect, b.Suspect, name)
		assert.EqualValues(t, 4, b.Points, name)
		assert.Contains(t, b.Caveat(), "of a standby, and has the primary's writes up to 2026-01-01T00:0", name)
	}
}

func TestACopyOfAnUnknownTimeMakesABackupPartial(t *testing.T) {
	t.Parallel()
	for name, arrange := range map[string]func(*followed){
		"the first is not applied": func(f *followed) { f.Is, f.Was = copiedIn(8), marks.Revision{Signature: f.Is.Signature} },
		"all replicas are old":     func(f *followed) { f.Is, f.Was = copiedIn(9), copiedIn(8) },
		"it differs":               func(f *followed) { f.Faulty = true },
	} {
		f := newFollowed(t)
		f.cluster.Add("own")
		arrange(f)
		f.storeRecord()
		_, err := f.Take(t.Context(), TakeOptions{})
		require.ErrorIs(t, err, ErrPartial, name)
		assert.ErrorContains(t, err, "from a known time", name)
	}
}

func TestAHaltedCopyIsSavedWithoutATime(t *testing.T) {
	t.Parallel()
	f := newFollowed(t)
	f.Is, f.Halt = copiedIn(5), "somebody has written to it"
	f.storeRecord()
	taken, err := f.Take(t.Context(), TakeOptions{})
	require.NoError(t, err)
	assert.EqualValues(t, 4, taken.Points)
	assert.Zero(t, taken.RecoveryPoint())
	assert.False(t, taken.LastWrite().Before(taken.Started))
	assert.Contains(t, taken.Caveat(), "unknown time")
}

func TestAnOldCopyIsNoNewBackup(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	stopped := time.Now().Add(-20 * day).UTC()
	s.commit(25*day, nil)
	newer := s.commit(10*day, nil)
	ofStandby := s.commit(time.Hour, func(b *catalog.Summary) {
		b.Standby = catalog.Standby{Copy: true, From: stopped, Until: stopped}
	})
	for at, want := range map[time.Time]catalog.ID{{}: newer, stopped.Add(day): ofStandby} {
		list, err := s.candidates(t.Context(), RestoreOptions{At: at})
		require.NoError(t, err)
		assert.Equal(t, want, list[len(list)-1].ID, at)
	}

	pruned, err := Prune(t.Context(), s.Catalog, PruneOptions{Policy: retention.Policy{StaleAfter: day}})
	require.ErrorContains(t, err, "of a standby whose copy is too old")
	assert.Empty(t, pruned.Deleted)
}

func TestACollectionWithoutACopyMakesABackupPartial(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		arrange func(*followed)
		partial bool
	}{
		"it waits for its copy":   {func(*followed) {}, true},
		"it exists by now":        {func(f *followed) { f.cluster.Add("tenant") }, false},
		"the standby is promoted": {func(f *followed) { clear(f.Metadata()) }, false},
		"it is excluded":          {func(f *followed) { f.cluster.Metadata["shepherd-standby-uncopied-v1"] = `["scratch"]` }, false},
	} {
		f := newFollowed(t)
		f.storeRecord()
		f.cluster.Metadata["shepherd-standby-uncopied-v1"] = `["shepherd-tokens","tenant"]`
		c.arrange(f)
		taken, err := f.Take(t.Context(), TakeOptions{Exclude: Patterns{"scratch"}})
		if !c.partial {
			require.NoError(t, err, name)
			continue
		}
		require.ErrorIs(t, err, ErrPartial, name)
		require.ErrorContains(t, err, "collection tenant: it has not been copied", name)
		assert.Equal(t, 1, taken.Failed, name)
	}
}

func TestAFormerPrimaryIsNoCurrentCopy(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		readOnly       string
		follows, dated bool
	}{
		"a primary":         {"false", false, true},
		"before its rejoin": {"true", false, false},
		"after its rejoin":  {"true", true, true},
	} {
		f := newFollowed(t)
		f.cluster.Add("own")
		f.cluster.Metadata["shepherd-standby-fenced-v1"] = c.readOnly
		if c.follows {
			f.storeRecord()
		}
		taken, err := f.Take(t.Context(), TakeOptions{})
		require.NoError(t, err, name)
		assert.EqualValues(t, 8, taken.Points, name)
		assert.Equal(t, c.dated, !taken.RecoveryPoint().IsZero(), name)
	}
}
