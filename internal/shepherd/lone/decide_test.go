package lone

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

func TestDecide(t *testing.T) {
	t.Parallel()
	assert.Equal(t, fenceAndRecord, decide(false, false))
	assert.Equal(t, recordOnly, decide(false, true), "an operator has lifted the fence")
	assert.Equal(t, letRun, decide(true, false), "all others are gone")
	assert.Equal(t, letRun, decide(true, true))
}

func TestTroubled(t *testing.T) {
	t.Parallel()
	view := func(leader clusterapi.PeerID, failures int) clusterapi.Cluster {
		c := clusterapi.Cluster{Enabled: true, Raft: clusterapi.Raft{Leader: leader}}
		if failures > 0 {
			c.MessageSendFailures = map[string]clusterapi.MessageSendFailure{"q-3": {Count: failures}}
		}
		return c
	}
	assert.False(t, troubled(view(1, 0), view(1, 0)))
	assert.False(t, troubled(view(1, 7), view(1, 7)), "the entry of a peer that was scaled away")
	assert.False(t, troubled(clusterapi.Cluster{}, view(1, 7)), "the same after a restart of the sidecar")
	assert.False(t, troubled(view(1, 7), view(1, 0)))
	assert.True(t, troubled(view(1, 0), view(0, 0)))
	assert.True(t, troubled(view(1, 7), view(1, 8)))
	assert.True(t, troubled(view(1, 7), view(1, 2)), "a lossy link")
}

func TestOnlyShardKeysWithThreeActiveReplicasAreRead(t *testing.T) {
	t.Parallel()
	var listed clusterapi.CollectionCluster
	for shard, active := range []int{3, 2, 3, 3} {
		for range active {
			listed.Replicas = append(listed.Replicas, clusterapi.Replica{Shard: clusterapi.ShardID(shard), State: clusterapi.Active})
		}
	}
	keys := map[clusterapi.ShardID]json.RawMessage{0: []byte(`7`), 1: []byte(`"small"`), 2: []byte(`"7"`), 3: []byte(`7`)}
	assert.Equal(t, []json.RawMessage{[]byte(`"7"`), []byte(`7`)}, keysWorthReading(listed, keys))
}
