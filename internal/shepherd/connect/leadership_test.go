package connect

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/client/vector"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/apikeys"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/resttest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
	"google.golang.org/protobuf/proto"
)

func TestTheRequestForAHandoverHasThreeFields(t *testing.T) {
	t.Parallel()
	wrapper := []byte{0x0a, 7}
	kind, to, from := []byte{0x08, 13}, []byte{0x10, 0xac, 0x02}, []byte{0x18, 5}
	message, err := proto.Marshal(transferLeader(300, 5))
	require.NoError(t, err)
	assert.Equal(t, slices.Concat(wrapper, kind, to, from), message)
}

// changeOverREST sets a key of the collection's metadata as the manual says: a request that the server has given up is repeated.
// The client must wait for that answer, because the server lets an equal request join the wait for the lost proposal.
func changeOverREST(t *testing.T, server *qdrantprocess.Server, key string, round int) {
	t.Helper()
	change := func(query string) resttest.Answer {
		body := fmt.Sprintf(`{"metadata": {"rest": %d}}`, round)
		answer, err := resttest.SendJSON(t.Context(), key, http.MethodPatch, server.URL()+"/collections/c"+query, body)
		assert.NoError(t, err)
		return answer
	}
	answer := change("")
	if strings.Contains(answer.Text, "Waiting for consensus operation commit failed") {
		t.Logf("the change of round %d is repeated: %s", round, answer.Text)
		answer = change("?timeout=300") // for a slow machine
	}
	assert.Equal(t, http.StatusOK, answer.StatusCode, answer.Text)
}

// changeWithTheGoClient sets a key of the collection's metadata, and leaves repeats to the client.
func changeWithTheGoClient(t *testing.T, db *vector.DB, round int) {
	t.Helper()
	metadata := qdrant.NewValueMap(map[string]any{"go": round})
	assert.NoError(t, db.Raw().UpdateCollection(t.Context(), &qdrant.UpdateCollection{CollectionName: "c", Metadata: metadata}))
}

// TestARealLeaderHandsOver: Given three peers that require the key of each other; When each in turn hands over while a collection is
// changed, once over REST and twice alike by the Go client; Then its successor leads, the consensus goes on, and all peers get the changes.
func TestARealLeaderHandsOver(t *testing.T) {
	slowtest.Skip(t)
	t.Parallel()
	const key, patience = "the-key-of-the-peers", 5 * time.Minute
	options := qdrantprocess.Options{APIKey: key, Env: []string{"QDRANT__SERVICE__ENFORCE_INTERNAL_AUTH=true"}}
	servers := qdrantprocess.Start(t, 3, options).Servers
	api := func(i int) *clusterapi.Client { return clusterapi.New(servers[i].URL(), key) }
	var ids []clusterapi.PeerID
	var clients []*vector.DB
	for i := range servers {
		view, err := api(i).Cluster(t.Context())
		require.NoError(t, err)
		ids = append(ids, view.PeerID)
		db, err := vector.Connect(t.Context(), vector.Config{Target: servers[i].GRPC(), APIKey: key, Timeout: patience})
		require.NoError(t, err)
		t.Cleanup(func() { assert.NoError(t, db.Close()) })
		clients = append(clients, db)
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
	require.ErrorContains(t, sidecarOf(0, "wrong").TransferLeadership(t.Context(), nil, ids[0], ids[1]), "401")

	for round := 1; round <= 6; round++ {
		before, err := api(0).Cluster(t.Context())
		require.NoError(t, err)
		leader := slices.Index(ids, before.Raft.Leader)
		successor := ids[(leader+1)%3]
		entry := (leader + round) % 3
		var changing sync.WaitGroup
		changing.Go(func() { changeOverREST(t, servers[entry], key, round) })
		for range 2 {
			changing.Go(func() { changeWithTheGoClient(t, clients[entry], round) })
		}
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
		require.EventuallyWithT(t, func(c *assert.CollectT) {
			for _, db := range clients {
				info, err := db.Raw().GetCollectionInfo(t.Context(), "c")
				require.NoError(c, err)
				metadata := info.GetConfig().GetMetadata()
				require.EqualValues(c, round, metadata["rest"].GetIntegerValue())
				require.EqualValues(c, round, metadata["go"].GetIntegerValue())
			}
		}, patience, 20*time.Millisecond)
	}
}
