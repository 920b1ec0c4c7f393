package backup

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
	"github.com/qdrant-shepherd/shepherd/internal/standby"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/busytest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/sidecartest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/waittest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

func TestTheBackupOfAStandbyRestoresOrdinaryCollections(t *testing.T) {
	t.Parallel()
	primary, copied, f := startServers(t, 1, qdrantprocess.Options{}), startServers(t, 1, qdrantprocess.Options{}), newFolder(t, startStore(t))
	primary.CreateTuned(t, 1)
	want := primary.Read(t, "live")
	version, err := copied.api.Version(t.Context())
	require.NoError(t, err)
	follower := standby.New(standby.Options{
		Primary: sidecartest.Cluster(t, apiKey, primary.Servers...), Standby: clusterclient.Cluster{Seeds: []*clusterapi.Client{copied.api}},
		Peers: 1, Versions: []string{version}, Log: slog.New(slog.DiscardHandler),
	})
	require.NoError(t, follower.Cycle(t.Context()))
	assert.Contains(t, f.works(t, "backup", copied.flag), "it is of a standby, and has the primary's writes up to 20")
	require.NoError(t, follower.Cycle(t.Context()), "a backup is no write")
	primary.empty(t)
	f.works(t, "restore", primary.flag)
	assert.Equal(t, want, primary.Read(t, "live"))
}

func TestTheBackupOfAStandbyNamesTheCollectionsThatItLacks(t *testing.T) {
	t.Parallel()
	primary, copied := startServers(t, 1, qdrantprocess.Options{}), startServers(t, 1, qdrantprocess.Options{})
	f, copied := withLog(t, startStore(t), copied)
	primary.createSealed(t, 1, 1)
	follower := standby.New(standby.Options{
		Primary: sidecartest.Cluster(t, apiKey, primary.Servers...),
		Standby: clusterclient.Cluster{Seeds: []*clusterapi.Client{copied.api}},
		Peers:   1, Log: slog.New(slog.DiscardHandler),
	})
	require.NoError(t, follower.Cycle(t.Context()))
	f.works(t, "backup", copied.flag)

	primary.Call(t, "PUT", "/collections/tenant?timeout=120", `{"vectors": {"size": 1, "distance": "Dot"}}`)
	follower.Peers = 2
	require.ErrorContains(t, follower.Cycle(t.Context()), "new shards wait for all peers")
	f.fails(t, "collection tenant: it has not been copied", "backup", copied.flag)

	follower.Peers = 1
	primary.Call(t, "POST", "/collections/words/points/delete?wait=true", `{"points": [1, 2]}`)
	require.NoError(t, follower.Cycle(t.Context()))
	f.works(t, "backup", copied.flag)
	assert.Positive(t, f.list(t)[2].Reused, "a standby shares its sealed segments")
	want := primary.Read(t, "words")
	primary.empty(t)
	f.works(t, "restore", primary.flag)
	assert.Equal(t, want, primary.Read(t, "words"))
	assert.ElementsMatch(t, []string{"tenant", "words"}, primary.collections(t))
}

// Given a standby whose optimizer holds deletes back, after a whole copy of a primary whose optimizer does too;
// When it is backed up and restored; Then no deleted point is back, and the backup has the time of the copy.
func TestTheBackupOfAnOptimizingStandby(t *testing.T) {
	slowtest.Skip(t)
	primary, copied, f := startServers(t, 1, qdrantprocess.Options{}), startServers(t, 1, qdrantprocess.Options{}), newFolder(t, startStore(t))
	primary.busy().Create(t, "words")
	follower := standby.New(standby.Options{
		Primary: sidecartest.Cluster(t, apiKey, primary.Servers...),
		Standby: clusterclient.Cluster{Seeds: []*clusterapi.Client{copied.api}},
		Peers:   1, AuditEvery: time.Hour, Log: slog.New(slog.DiscardHandler),
	})
	require.NoError(t, follower.Cycle(t.Context()))
	// The optimizer has wrapped the segment when it has copied its data.
	waittest.Poll{Within: timeouts.Rollout, Every: 100 * time.Millisecond}.Eventually(t, "the standby's optimizer", func(context.Context) error {
		if !strings.Contains(copied.busy().Call(t, "GET", "/collections/words/optimizations", ""), "finished_at") {
			return errors.New("it has not begun")
		}
		return nil
	})
	primary.Call(t, "POST", "/collections/words/points/delete?wait=true", fmt.Sprintf(`{"points": [%d]}`, busytest.Deleted))
	want := primary.Read(t, "words")
	began := time.Now()
	require.NoError(t, follower.Cycle(t.Context()))
	primary.Close()

	assert.NotContains(t, f.works(t, "backup", copied.flag), "may hold deleted points")
	assert.WithinRange(t, f.list(t)[0].RecoveryPoint(), began.Add(-time.Minute), time.Now())
	copied.Close()
	restored := startServers(t, 1, qdrantprocess.Options{})
	f.works(t, "restore", restored.flag)
	points, err := restored.api.Count(t.Context(), "words", nil, true)
	require.NoError(t, err)
	assert.Equal(t, busytest.Live-1, points)
	assert.Equal(t, want, restored.Read(t, "words"))
}
