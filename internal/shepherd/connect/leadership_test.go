package connect

import (
	"context"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/apikeys"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
)

func TestTheRequestForAHandoverHasThreeFields(t *testing.T) {
	t.Parallel()
	frame, wrapper := []byte{0, 0, 0, 0, 9}, []byte{0x0a, 7}
	kind, to, from := []byte{0x08, 13}, []byte{0x10, 0xac, 0x02}, []byte{0x18, 5}
	assert.Equal(t, slices.Concat(frame, wrapper, kind, to, from), transferLeader(300, 5))
}

// TestARealLeaderHandsOver: Given three peers that require the key of each other; When each in turn hands over while a collection is
// changed; Then its successor leads, the consensus goes on, and the change succeeds, at the latest when it is repeated.
func TestARealLeaderHandsOver(t *testing.T) {
	slowtest.Skip(t)
	t.Parallel()
	const key, patience = "the-key-of-the-peers", 5 * time.Minute
	options := qdrantprocess.Options{APIKey: key, Env: []string{"QDRANT__SERVICE__ENFORCE_INTERNAL_AUTH=true"}}
	servers := qdrantprocess.Start(t, 3, options).Servers
	api := func(i int) *clusterapi.Client { return clusterapi.New(servers[i%3].URL(), key) }
	var ids []clusterapi.PeerID
	for i := range servers {
		view, err := api(i).Cluster(t.Context())
		require.NoError(t, err)
		ids = append(ids, view.PeerID)
	}
	sidecarOf := func(i int, key string) *Cluster {
		dial := func(ctx context.Context, network, _ string) (net.Conn, error) {
			return Dial(ctx, network, strings.TrimPrefix(servers[i].URI(), "http://"))
		}
		c, err := New(Config{Domain: "peers", OwnPod: servers[i].Name, Keys: apikeys.Fixed(key), Dial: dial})
		require.NoError(t, err)
		return c
	}
	require.NoError(t, api(0).CreateCollection(t.Context(), "c", clusterapi.Object{}))
	require.ErrorContains(t, sidecarOf(0, "wrong").TransferLeadership(t.Context(), nil, ids[0], ids[1]), "gRPC status")

	for round := range 6 {
		before, err := api(0).Cluster(t.Context())
		require.NoError(t, err)
		leader := slices.Index(ids, before.Raft.Leader)
		successor := ids[(leader+1)%3]
		change := func() error {
			return api(leader+round).UpdateCollection(t.Context(), "c", clusterapi.Object{"metadata": clusterapi.Object{"round": round}})
		}
		var changing sync.WaitGroup
		changing.Go(func() {
			if err := change(); err != nil {
				t.Logf("the change of round %d is repeated: %v", round, err)
				assert.NoError(t, change())
			}
		})
		require.NoError(t, sidecarOf(leader, key).TransferLeadership(t.Context(), nil, ids[leader], successor))
		require.EventuallyWithT(t, func(c *assert.CollectT) {
			for i := range servers {
				view, err := api(i).Cluster(t.Context())
				require.NoError(c, err)
				require.Equal(c, successor, view.Raft.Leader)
				require.True(c, view.Consensus.Working())
			}
		}, patience, 20*time.Millisecond)
		changing.Wait()
	}
}
