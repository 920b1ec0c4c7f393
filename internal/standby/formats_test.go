package standby

import (
	"encoding/json"
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/clusterstub"
)

func fixture[T any](t *testing.T, name string) (value T) {
	t.Helper()
	text, err := os.ReadFile("testdata/" + name)
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(text, &value))
	return value
}

func TestStoredMarksOpen(t *testing.T) {
	t.Parallel()
	for name, promoted := range map[string]string{
		"copy-v1.json":          `{"optimizer_config": {"max_optimization_threads": 2}, "metadata": {"owner": "search"}}`,
		"copy-v2-compared.json": `{"optimizer_config": {"max_optimization_threads": 2}, "metadata": {"owner": "search"}}`,
		"copy-v2.json": `{"optimizer_config": {"max_optimization_threads": 2}, "metadata": {"owner": "search"},
			"strict_mode_config": {"enabled": true, "upsert_max_batchsize": 100}}`,
	} {
		config := fixture[object](t, name)
		assert.JSONEq(t, fmt.Sprint(config.Child("metadata")["shepherd-follow-v1-0"]), encode(marks.RecordOf(config, 0)), name)
		require.NoError(t, conflict(config, object{"uuid": "u"}), name)
		assert.JSONEq(t, promoted, encode(marks.Unfollow(config)), name)
	}
}

func TestTheStoredMetadataOfAClusterOpens(t *testing.T) {
	t.Parallel()
	c := clusterstub.New(1)
	c.Metadata = fixture[map[string]string](t, "cluster-v1.json")
	seen, err := observe(t.Context(), c.Client())
	require.NoError(t, err)
	assert.Equal(t, marks.Terms{Own: 2, Rival: 3}, seen.terms)
	assert.JSONEq(t, c.Metadata["shepherd-standby-progress-v1"], encode(seen.progress))
}

// asUpgraded gives the standby what the follower of ca5ec73 has left: the fixture's record, whose last snapshot has the
// version 7 and the one before 6.
func (s *scene) asUpgraded(versions map[peerID]uint64) {
	stored := fixture[object](s.t, "copy-v1.json")
	s.copied().Config["optimizer_config"] = stored["optimizer_config"]
	s.copied().Metadata()[marks.Follow] = `{"uuid": "first", "threads": null, "schema": "old", "settings": "old"}`
	s.copied().Metadata()[marks.RecordKey(0)] = stored.Child("metadata")[marks.RecordKey(0)]
	for peer, version := range versions {
		s.copied().Replica(peer).Version = version
	}
	s.restart()
}

func TestAStandbyOfPartialSnapshotsCanBePromoted(t *testing.T) {
	t.Parallel()
	deletes := time.Date(2026, 12, 1, 10, 1, 0, 0, time.UTC)
	for name, c := range map[string]struct {
		versions map[peerID]uint64
		away     peerID
		dropped  string
		point    time.Time
	}{
		"all are current":      {nil, 0, "", deletes},
		"one is behind":        {map[peerID]uint64{12: 6}, 0, "12", deletes},
		"one is not loaded":    {map[peerID]uint64{11: 0}, 0, "11", deletes},
		"one is away":          {nil, 13, "13", deletes},
		"none has applied":     {map[peerID]uint64{11: 6, 12: 5, 13: 6}, 0, "12", deletes},
		"somebody has written": {map[peerID]uint64{11: 9, 12: 9, 13: 9}, 0, "", time.Time{}},
	} {
		play(t, name, func(s *scene) {
			s.asUpgraded(c.versions)
			s.to.Away[c.away] = true
			points, err := s.Promote(s.patiently(), Promotion{Force: true}, s.say)
			require.NoError(s.t, err)
			s.requirePromoted()
			assert.Equal(s.t, c.point, points["c"])
			assert.Len(s.t, s.to.Changes("drop_replica"), len(c.dropped)/2)
			assert.Len(s.t, s.to.Changes(`drop_replica.*"peer_id":`+c.dropped), len(c.dropped)/2)
			assert.Len(s.t, s.to.Changes(`"max_optimization_threads":"auto"`), 1)
		})
	}
	play(t, "not while the current replica may be away", func(s *scene) {
		s.asUpgraded(map[peerID]uint64{11: 3, 12: 3})
		s.to.Away[13] = true
		require.ErrorContains(s.t, s.promote(Promotion{Force: true}), "is current")
		s.requireNone(promotes)
	})
}

func TestAStandbyOfPartialSnapshotsIsUpgradedInPlace(t *testing.T) {
	t.Parallel()
	const optimizes = `"max_optimization_threads":"auto"`
	play(t, "its optimizers start after the whole copy", func(s *scene) {
		s.asUpgraded(map[peerID]uint64{12: 6, 13: 6})
		s.write()
		require.NoError(s.t, s.Cycle(s.t.Context()))
		s.requireCopied(2, 3, 4, 5)
		s.requireNone(optimizes)
		assert.Equal(s.t, clusterapi.PeerID(11), s.to.Changes(overwrites)[2].Peer, "a promotion in between would keep the newest replica")
		assert.Zero(s.t, s.stored().PartialRecord)

		require.NoError(s.t, s.Cycle(s.t.Context()))
		assert.Len(s.t, s.to.Changes(optimizes), 1)
	})
	play(t, "it knows its age without the primary", func(s *scene) {
		s.asUpgraded(nil)
		s.from.Fail("/changes/", 0)
		require.Error(s.t, s.Cycle(s.t.Context()))
		assert.Equal(s.t, "10:01", s.Status().Collections[0].Writes.Format("15:04"))
		s.requireNone("")
	})
	play(t, "a new index waits for the whole copy", func(s *scene) {
		s.asUpgraded(nil)
		s.original().Indexes = object{"new": "bool"}
		require.NoError(s.t, s.Cycle(s.t.Context()))
		assert.Empty(s.t, s.to.Changes("/index"))
		require.NoError(s.t, s.Cycle(s.t.Context()))
		assert.Len(s.t, s.to.Changes("/index"), 1)
	})
	play(t, "it is still the last copy", func(s *scene) {
		s.asUpgraded(nil)
		s.replace(9, 1)
		require.ErrorContains(s.t, s.Cycle(s.t.Context()), "less than half")
		s.requireNone(destroys)
	})
}
