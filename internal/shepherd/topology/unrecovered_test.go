package topology

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

func TestOnlyAReplicaThatCouldBeRecoveredIsUnrecovered(t *testing.T) {
	t.Parallel()
	const nobody = -1
	unrecovered := func(silent int, change func(*ClusterState)) int {
		c := collection("c", 2, on(1, 2))
		c.Replicas[1].State = clusterapi.Dead
		views := fixture(3, c)
		if silent != nobody {
			away(views, silent)
		}
		state := Draw(time.Now(), views)
		if change != nil {
			change(&state)
		}
		return state.Unrecovered(state.Collections[0])
	}
	full := &clusterapi.Quota{}
	full.Exceeded.Disk = true
	assert.Equal(t, 1, unrecovered(nobody, nil))
	assert.Zero(t, unrecovered(1, nil), "its peer is down")
	assert.Zero(t, unrecovered(0, nil), "its source is down")
	assert.Zero(t, unrecovered(nobody, func(p *ClusterState) { p.Members[1].Quota = full }), "its peer is full")
	assert.Zero(t, unrecovered(nobody, func(p *ClusterState) { p.Members[1].RecoveryMode = true }))
	assert.Zero(t, unrecovered(nobody, func(p *ClusterState) { p.Collections[0].Shards[0].Transfers = []clusterapi.Transfer{{From: 1, To: 3}} }))
}
