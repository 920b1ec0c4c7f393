package decide

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

func TestTheWaitForAnIndexBuildIsBounded(t *testing.T) {
	t.Parallel()
	builds, now := indexBuilds{}, time.Now()
	waits := func(after time.Duration, r topology.Replica) bool {
		now = now.Add(after)
		collection := topology.Collection{Name: "a", Shards: []topology.Shard{{Replicas: []topology.Replica{r}}}}
		return builds.observe(topology.ClusterState{At: now, Collections: []topology.Collection{collection}})[plan.ShardName{Collection: "a"}]
	}
	building, resting := topology.Replica{Optimizing: true, Bytes: 1 << 30}, topology.Replica{Bytes: 1 << 30}
	assert.False(t, waits(0, topology.Replica{Optimizing: true, Bytes: 1 << 20}), "a small shard")
	for minute := range 40 {
		assert.Equal(t, minute < 30, waits(30*time.Second, building), "minute %d, after a short pause", minute)
		assert.False(t, waits(30*time.Second, resting))
	}
	assert.True(t, waits(2*time.Minute, building), "another build")
}
