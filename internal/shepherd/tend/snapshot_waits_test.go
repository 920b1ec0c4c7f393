package tend

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
)

func TestAMoveWaitsFiveMinutesForASnapshot(t *testing.T) {
	t.Parallel()
	waits, began := snapshotWaits{}, time.Now()
	spare := plan.Move{Kind: plan.ReplicateShard, Why: plan.WhySpare, Shard: plan.ShardName{Collection: "c"}}
	drain := spare
	drain.Why = plan.WhyDrain
	assert.False(t, waits.pauses(spare, began))
	assert.True(t, waits.goesOn(spare.Shard, began))
	assert.True(t, waits.pauses(spare, began.Add(time.Second)))
	assert.False(t, waits.pauses(drain, began.Add(time.Second)))
	assert.False(t, waits.pauses(spare, began.Add(5*time.Second)))
	assert.True(t, waits.goesOn(spare.Shard, began.Add(299*time.Second)))
	assert.False(t, waits.goesOn(spare.Shard, began.Add(5*time.Minute)))
	assert.False(t, waits.goesOn(spare.Shard, began.Add(6*time.Minute)), "after a start that has failed")

	other := spare
	other.Shard.Shard = 1
	assert.Equal(t, []plan.Move{drain, other, spare}, waits.inTurn([]plan.Move{spare, drain, other}))
}
