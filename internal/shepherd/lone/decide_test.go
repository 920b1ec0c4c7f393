package lone

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/fence"
)

func TestDecide(t *testing.T) {
	t.Parallel()
	standings := map[rune]fence.Standing{'?': fence.Unknown, 'r': fence.Reached, 'g': fence.Gone}
	for name, c := range map[string]struct {
		others string
		exempt bool
		want   action
	}{
		"a cut":                          {others: "??", want: fenceAndRecord},
		"a link that has healed":         {others: "rr", want: fenceAndRecord},
		"one is gone, and one cut off":   {others: "g?", want: fenceAndRecord},
		"two of four are cut off":        {others: "r??r", want: fenceAndRecord},
		"one peer is silent":             {others: "?r", want: letRun},
		"one peer is gone":               {others: "rg", want: letRun},
		"all others are gone":            {others: "gg", want: letRun},
		"an operator has lifted it":      {others: "??", exempt: true, want: recordOnly},
		"and the others are gone anyway": {others: "gg", exempt: true, want: letRun},
	} {
		var others []fence.Standing
		for _, letter := range c.others {
			others = append(others, standings[letter])
		}
		assert.Equal(t, c.want, decide(others, c.exempt), name)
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
