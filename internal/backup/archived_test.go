package backup

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
	"github.com/qdrant-shepherd/shepherd/internal/backup/retention"
	"github.com/qdrant-shepherd/shepherd/internal/backup/store"
)

// archive archives the objects whose keys contain a text, and returns the keys.
func (s *scene) archive(containing string) []string {
	s.t.Helper()
	keys := s.bucket.Keys(containing)
	require.NotEmpty(s.t, keys)
	for _, key := range keys {
		s.bucket.Classes[key] = "GLACIER"
	}
	return keys
}

func TestAnArchivedShardStopsOnlyItsCollection(t *testing.T) {
	t.Parallel()
	for _, incremental := range []bool{false, true} {
		s := newScene(t)
		s.Catalog.Incremental = incremental
		s.cluster.Add("c")
		s.cluster.Add("d")
		s.backUp()
		plan, err := s.Plan(t.Context(), s.options)
		require.NoError(t, err)
		key := s.archive(plan.Collections[0].Shards[0].Object.Key)[0]

		plan, err = s.Plan(t.Context(), s.options)
		require.NoError(t, err)
		assert.Equal(t, catalog.ArchivedObjects{Count: 1, Example: key}, plan.Backup.Archived)
		assert.Equal(t, []string{key}, plan.Collections[0].Archived)
		require.ErrorIs(t, s.Restore(t.Context(), plan), store.ErrArchived)
		assert.Len(t, s.cluster.Collections, 1)

		s.bucket.Restored[key] = true
		require.NoError(t, s.restore(t.Context()), "a store need not list that the object is back")
		assert.Len(t, s.cluster.Collections, 2)
	}
}

func TestArchivedDescriptionsStopNeitherTheListNorTheNextBackup(t *testing.T) {
	t.Parallel()
	for _, archived := range []string{"v1/manifests/", "v1/data/", "v2/manifests/", "v2/uses/", "v2/data/"} {
		s := newScene(t)
		s.Catalog.Incremental = archived[1] == '2'
		s.cluster.Add("c")
		first := s.backUp()
		keys := s.archive(archived)
		s.cluster.Add("c")
		second := s.backUp()

		list, err := s.Catalog.Overview(t.Context(), "")
		require.NoError(t, err, archived)
		for _, b := range list {
			assert.Equal(t, b.ID == first, slices.Contains(keys, b.Archived.Example), archived)
		}
		_, err = s.Catalog.Sweep(t.Context())
		require.NoError(t, err, archived)
		s.options.ID = first
		if archived != "v2/uses/" { // only the list and prune read those
			assert.ErrorContains(t, s.restore(t.Context()), "archive", archived)
		}
		s.options.ID = second
		require.NoError(t, s.restore(t.Context()), archived)
	}
}

func TestAnArchivedBackupStillCountsForTheRetention(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.archive("v1/data/" + string(s.commit(40*day, nil)))
	s.commit(time.Hour, nil)
	pruned, err := Prune(t.Context(), s.Catalog, PruneOptions{Policy: retention.Policy{Weekly: 2, StaleAfter: day}, Clusters: []string{"a"}})
	require.NoError(t, err)
	assert.Equal(t, 2, pruned.Kept)
}

func TestABackupIsNotCompleteWithAnObjectThatIsArchivedMeanwhile(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.cluster.Add("c")
	s.cluster.On("/aliases", func() {
		for _, key := range s.bucket.Keys("v1/data/") {
			s.bucket.Classes[key] = "GLACIER"
		}
	})
	_, err := s.Take(t.Context(), TakeOptions{})
	require.ErrorContains(t, err, "has archived")

	s.cluster.Before = nil
	_, err = s.Take(t.Context(), TakeOptions{ResumeWithin: time.Hour})
	require.NoError(t, err)
	clear(s.cluster.Collections)
	require.NoError(t, s.restore(t.Context()))
}
