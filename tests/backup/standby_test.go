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
