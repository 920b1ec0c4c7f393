package topology_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/clustertest"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

func TestOnlyAReplicaThatCouldBeRecoveredIsUnrecovered(t *testing.T) {
	t.Parallel()
	unrecovered := func(before func(*clustertest.Cluster), after func(*topology.ClusterState)) int {
		c := clustertest.New(3)
		c.Replicas["c"][1].State = clusterapi.Dead
		if before != nil {
			before(c)
		}
		state := c.State()
		if after != nil {
			after(&state)
		}
		return state.Unrecovered(state.Collections[0])
	}
	full := &clusterapi.Quota{}
	full.Exceeded.Disk = true
	assert.Equal(t, 1, unrecovered(nil, nil))
	assert.Zero(t, unrecovered(func(c *clustertest.Cluster) { c.Silence(1) }, nil), "its peer is down")
	assert.Zero(t, unrecovered(func(c *clustertest.Cluster) { c.Silence(0) }, nil), "its source is down")
	assert.Zero(t, unrecovered(nil, func(p *topology.ClusterState) { p.Members[1].Quota = full }), "its peer is full")
	assert.Zero(t, unrecovered(nil, func(p *topology.ClusterState) { p.Members[1].RecoveryMode = true }))
	assert.Zero(t, unrecovered(nil, func(p *topology.ClusterState) {
		p.Collections[0].Shards[0].Transfers = []clusterapi.Transfer{{From: 101, To: 103}}
	}))
}
