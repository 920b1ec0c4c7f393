package lone

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

func TestDecide(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		standing
		want action
	}{
		"a cut":                              {standing{}, fenceAndRecord},
		"an operator has lifted the fence":   {standing{exempt: true}, recordOnly},
		"all others are gone":                {standing{allGone: true, exempt: true}, letRun},
		"they return":                        {standing{survivor: true, ledFor: 14 * time.Second}, letRun},
		"its reports still do not get there": {standing{survivor: true, ledFor: 15 * time.Second}, fenceAndRecord},
	} {
		assert.Equal(t, c.want, decide(c.standing), name)
	}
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
