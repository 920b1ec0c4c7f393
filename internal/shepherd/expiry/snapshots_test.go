package expiry

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// keptSnapshots returns the paths of all peers for the collection c, which has the alias a.
func (s *scene) keptSnapshots(t *testing.T) (paths []string, err error) {
	t.Helper()
	peers, err := s.Client().Peers(t.Context())
	require.NoError(t, err)
	names := Names{Aliases: map[string]string{"a": "c"}, Former: map[string][]string{"c": nil, "d": nil}}
	kept, err := Eraser{Peers: peers, Timeout: time.Minute, Waiting: func(string) {}}.KeptSnapshots(t.Context(), names, []Target{{Collection: "c"}})
	for _, peer := range kept {
		paths = append(paths, peer.Paths...)
	}
	assert.Empty(t, s.Changes(""))
	return paths, err
}

func TestWhichSnapshotsMayHaveErasedPoints(t *testing.T) {
	t.Parallel()
	s := newScene()
	delete(s.c.Shards[0].Replicas, 2)
	s.Snapshotting = map[clusterapi.PeerID]string{1: "d"}
	s.Snapshots = map[clusterapi.PeerID][]string{
		1: {"/collections/c/shards/0/snapshots/shard", "/collections/d/snapshots/unrelated"},
		2: {"/collections/c/snapshots/moved", "/snapshots/full"},
	}
	paths, err := s.keptSnapshots(t)
	require.NoError(t, err)
	assert.ElementsMatch(t, []string{"/collections/c/shards/0/snapshots/shard", "/collections/c/snapshots/moved", "/snapshots/full"}, paths)
}

func TestASnapshotThatIsBeingWrittenIsFound(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newScene()
		s.Snapshotting = map[clusterapi.PeerID]string{2: "a"}
		complete := time.Now().Add(30 * time.Second)
		s.On("", func() {
			if time.Now().After(complete) {
				s.Snapshotting, s.Snapshots = nil, map[clusterapi.PeerID][]string{2: {"/collections/c/snapshots/late"}}
			}
		})
		paths, err := s.keptSnapshots(t)
		require.NoError(t, err)
		assert.Equal(t, []string{"/collections/c/snapshots/late"}, paths)
	})
}

func TestSnapshotsThatCannotBeSeenAreAnError(t *testing.T) {
	t.Parallel()
	for why, arrange := range map[string]func(*scene){
		"only 1 of 2":                           func(s *scene) { s.Away[2] = true },
		"is writing a snapshot of collection c": func(s *scene) { s.Snapshotting = map[clusterapi.PeerID]string{2: "c"} },
		"reading the running snapshots":         func(s *scene) { s.Fail("telemetry", 0) },
		"listing /snapshots":                    func(s *scene) { s.Fail("GET /snapshots", 0) },
		"listing /collections/c/snapshots":      func(s *scene) { s.Fail("c/snapshots", 0) },
		"listing /collections/c/shards/0":       func(s *scene) { s.Fail("0/snapshots", 0) },
		"opening /snapshots/full": func(s *scene) {
			s.Snapshots = map[clusterapi.PeerID][]string{1: {"/snapshots/full"}}
			s.Fail("GET /snapshots/full", 0)
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newScene()
			arrange(s)
			_, err := s.keptSnapshots(t)
			assert.ErrorContains(t, err, why, why)
		})
	}
}
