package backup

import (
	"log/slog"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
	"github.com/qdrant-shepherd/shepherd/internal/standby"
)

func TestTheBackupOfAStandbyRestoresOrdinaryCollections(t *testing.T) {
	t.Parallel()
	primary, copied, f := startServers(t, 1, qdrantprocess.Options{}), startServers(t, 1, qdrantprocess.Options{}), newFolder(t, startStore(t))
	primary.CreateTuned(t, 1)
	want := primary.Read(t, "live")
	version, err := copied.api.Version(t.Context())
	require.NoError(t, err)
	follower := standby.New(standby.Options{
		Primary: clusterclient.Cluster{Seeds: []*clusterapi.Client{primary.api}}, Standby: clusterclient.Cluster{Seeds: []*clusterapi.Client{copied.api}},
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
		Primary: clusterclient.Cluster{Seeds: []*clusterapi.Client{primary.api}},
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
