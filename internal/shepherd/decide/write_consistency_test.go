package decide

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	reserved "github.com/qdrant-shepherd/shepherd/internal/marks"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

func TestWritesNeedingOnePeer(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		collection                      string
		replicas, factor, defaultFactor int
		noted                           bool
	}{
		"an earlier default":       {"docs", 2, 1, 2, true},
		"one of three":             {"docs", 3, 1, 2, true},
		"a single replica":         {"docs", 1, 2, 2, true},
		"two of three":             {"docs", 3, 2, 2, false},
		"two of two":               {"docs", 2, 2, 2, false},
		"the default is 1 too":     {"docs", 2, 1, 1, false},
		"the ids of the tokens":    {reserved.TokenCollection, 3, 1, 2, false},
		"a collection for a check": {reserved.SmokePrefix + "x", 1, 1, 2, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			shards := []topology.Shard{{Replicas: make([]topology.Replica, c.replicas)}}
			state := topology.ClusterState{Collections: []topology.Collection{{Name: c.collection, WriteConsistencyFactor: c.factor, Shards: shards}}}
			notes := BelowTheDefaults(state, Factors{WriteConsistency: c.defaultFactor})
			if !c.noted {
				assert.Empty(t, notes)
				return
			}
			require.Len(t, notes, 1)
			assert.Contains(t, notes[0].Text, "a write to docs,")
			assert.False(t, notes[0].Warning)
		})
	}
}

func TestACollectionWithFewerReplicasGetsTheCommand(t *testing.T) {
	t.Parallel()
	state := topology.ClusterState{Collections: []topology.Collection{
		{Name: "it's new", ReplicationFactor: 1}, {Name: "tenants", ReplicationFactor: 1, Keyed: true}, {Name: "whole", ReplicationFactor: 2},
	}}
	notes := BelowTheDefaults(state, Factors{Replication: 2, WriteConsistency: 1})
	require.Len(t, notes, 1)
	assert.Contains(t, notes[0].Text, `those of it's new: raise the factors with qcurl /collections/it%27s%20new -X PATCH --json '{"params": {"replication_factor": 2,`)
}
