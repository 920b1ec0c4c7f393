package catalog

import (
	"context"
	"io"
	"path"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/backup/archive"
	"github.com/qdrant-shepherd/shepherd/internal/backup/store/storetest"
)

func idOfDay(day int) ID { return ID(someID.Time().AddDate(0, 0, day).Format(timeLayout) + "-aaaa") }

// beginSharing stores a snapshot with a new segment, and with the newest one of its base.
func beginSharing(ctx context.Context, c Catalog, id ID) (s Snapshot, _ error) {
	runs, err := c.Runs(ctx)
	if err != nil {
		return s, err
	}
	if err := c.Begin(ctx, id, "a"); err != nil {
		return s, err
	}
	base, err := c.Pin(ctx, id, runs)
	if err != nil {
		return s, err
	}
	if base.ID != "" && base.Has(base.Snapshots[0].Object) {
		s.Shared = []Object{base.Snapshots[0].Object}
	}
	s.Object, err = c.Write(ctx, id, "segment", ".seg", archive.Format{}, func(to io.Writer) error {
		_, err := io.WriteString(to, "ten bytes.")
		return err
	})
	return s, err
}

func takeSharing(ctx context.Context, c Catalog, id ID) error {
	s, err := beginSharing(ctx, c, id)
	if err != nil {
		return err
	}
	contents := Contents{Collections: []Collection{{Shards: []Shard{{Snapshot: s}}}}}
	contents.Summary = Summary{ID: id, Started: id.Time(), Cluster: "a"}.WithTotals(contents)
	return c.Commit(ctx, contents, archive.Format{})
}

// history has the backups of the days 0 to 3. Each uses the segment of the day before too.
type history struct {
	Catalog
	*storetest.Bucket
	t *testing.T
}

func newHistory(t *testing.T) history {
	t.Helper()
	bucket := storetest.New(t)
	h := history{Catalog{Store: bucket.Store, Incremental: true}, bucket, t}
	for day := range 4 {
		require.NoError(t, takeSharing(t.Context(), h.Catalog, idOfDay(day)))
	}
	return h
}

func (h history) expire(days ...int) {
	for _, day := range days {
		require.NoError(h.t, h.Delete(h.t.Context(), idOfDay(day)))
	}
}

func (h history) lose(folder string, day int) {
	for _, key := range h.Bucket.Keys(folder + string(idOfDay(day))) {
		delete(h.Objects, key)
	}
}

func (h history) segment(day int) string { return h.Bucket.Keys(string(idOfDay(day)) + "/segment")[0] }

func (h history) list() Backups {
	list, err := h.List(h.t.Context())
	require.NoError(h.t, err)
	return list
}

func (h history) withProblems() (days []int) {
	for _, b := range h.list() {
		if b.Problem() != "" {
			days = append(days, b.Started.Day()-1)
		}
	}
	return days
}

func TestWhatASweepKeeps(t *testing.T) {
	t.Parallel()
	// The backups of the days 0 to 2 have expired. Each case says of which days the segments stay.
	for name, c := range map[string]struct {
		change func(history)
		stay   []int
	}{
		"a backup":            {func(history) {}, []int{2, 3}},
		"no backup":           {func(h history) { h.expire(3) }, nil},
		"a lost list":         {func(h history) { h.lose(uses, 3) }, []int{1, 2, 3}},
		"a lost list and pin": {func(h history) { h.lose(uses, 3); h.lose(progress, 3) }, []int{0, 1, 2, 3}},
		"a changed list":      {func(h history) { h.Objects[h.Bucket.Keys(uses)[0]] = []byte("{}") }, []int{1, 2, 3}},
		"an invalid manifest": {func(h history) { h.Objects[h.file(manifests, idOfDay(3))] = []byte("?") }, []int{1, 2, 3}},
		"a refused manifest":  {func(h history) { h.Denied = "^GET /bucket/v2/manifests" }, []int{1, 2, 3}},
		"a lost manifest":     {func(h history) { h.lose(manifests, 3) }, []int{1, 2, 3}},
		"a hidden manifest":   {func(h history) { h.expire(3); h.Hidden = []string{h.file(manifests, idOfDay(2))} }, []int{0, 1, 2}},
		"no list of runs":     {func(h history) { h.Denied = "prefix=v2/progress" }, []int{0, 1, 2, 3}},
		"no list of backups":  {func(h history) { h.Denied = "prefix=v2/manifests" }, []int{0, 1, 2, 3}},
		"a run whose base has expired": {func(h history) {
			_, err := beginSharing(t.Context(), h.Catalog, idOfDay(4))
			require.NoError(t, err)
			h.expire(3)
		}, []int{2, 3, 4}},
	} {
		h := newHistory(t)
		h.Objects["v2/data/notes/a"] = []byte("of somebody else")
		h.expire(0, 1, 2)
		c.change(h)
		_, err := h.Sweep(t.Context())
		var stay []int
		for _, key := range h.Bucket.Keys(".seg") {
			stay = append(stay, Owner(key).Time().Day()-1)
		}
		assert.Equal(t, c.stay, stay, "%s: %v", name, err)
		assert.Contains(t, h.Objects, "v2/data/notes/a", name)
	}
}

func TestASharedObjectCountsOnce(t *testing.T) {
	t.Parallel()
	h := newHistory(t)
	h.expire(0)
	assert.EqualValues(t, 20, h.list()[0].Stored)
	assert.EqualValues(t, 10, h.list()[0].Added())
	assert.EqualValues(t, 40, h.list().Stored())
}

func TestALostObjectMarksAllBackupsThatUseIt(t *testing.T) {
	t.Parallel()
	h := newHistory(t)
	delete(h.Objects, h.segment(1))
	assert.Equal(t, []int{1, 2}, h.withProblems())
	h.lose(uses, 3)
	assert.Equal(t, []int{1, 2, 3}, h.withProblems())
}

func TestDamageOutlivesTheBackupInWhichItWasFound(t *testing.T) {
	t.Parallel()
	h := newHistory(t)
	failure := h.Read(t.Context(), io.Discard, Object{Key: h.segment(1)}, nil)
	require.NoError(t, h.NoteDamage(t.Context(), h.list()[2], time.Now(), failure))
	assert.Equal(t, []int{1, 2}, h.withProblems())
	h.expire(2)
	_, err := h.Sweep(t.Context())
	require.NoError(t, err)
	assert.Equal(t, []int{1}, h.withProblems())

	require.NoError(t, h.NoteVerification(t.Context(), h.list()[1], Verification{At: time.Now().Add(time.Second)}, nil))
	assert.Empty(t, h.withProblems(), "the object was brought back")
	name := string(idOfDay(1)) + "/" + path.Base(h.segment(1))
	h.expire(1)
	_, err = h.Sweep(t.Context())
	require.NoError(t, err)
	assert.Empty(t, h.Bucket.Keys(name), "the record goes with its object")
}

func TestASnapshotThatCannotBeRestoredMarksAllBackupsThatHaveIt(t *testing.T) {
	t.Parallel()
	h := newHistory(t)
	failure := Snapshot{Log: []Object{{Key: h.segment(0)}, {Key: h.segment(2)}}}.Blame(archive.Damaged("a wrong count"))
	require.NoError(t, h.NoteDamage(t.Context(), h.list()[2], time.Now(), failure))
	assert.Equal(t, []int{2, 3}, h.withProblems())
}

func TestPoliciesThatCoverOnlyV1(t *testing.T) {
	t.Parallel()
	h := newHistory(t)
	h.Denied = "^(GET|PUT) /bucket/v2/"
	assert.ErrorContains(t, takeSharing(t.Context(), h.Catalog, idOfDay(4)), "docs/operations/backup-policies")
	assert.Empty(t, h.list().Of("b"), "they do not disturb another cluster")
	assert.Contains(t, h.list().Of("a")[3].Invalid, "must cover v2/")

	h.Denied = "v2/"
	_, err := h.List(t.Context())
	assert.ErrorContains(t, err, "must cover v2/")
	h.Incremental = false
	assert.Empty(t, h.list())
}
