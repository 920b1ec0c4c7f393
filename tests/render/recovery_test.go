package render

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
)

// A stored release may have recovery.bySidecar, and a limit of 0 would leave its replicas Dead.
func TestTheServerRecoversItsReplicasWhateverAReleaseHasStored(t *testing.T) {
	t.Parallel()
	o := chart.Render(t, "{recovery: {bySidecar: true}, performance: {incomingShardTransfersLimit: 2}}", chart.Scenario("values-prod.yaml"))
	assert.Nil(t, env(o.Server(t), "QDRANT__STORAGE__PERFORMANCE__INCOMING_SHARD_TRANSFERS_LIMIT"))
	assert.Contains(t, o.ConfigMap(t, "q-qdrant").Data["production.yaml"], "incoming_shard_transfers_limit: 2")
}

// Several at once let a receiver erase a copy that has just arrived: see docs/operations/recovery.md.
func TestReplicasRecoverOneAtATime(t *testing.T) {
	t.Parallel()
	o := chart.Render(t, "", chart.Scenario("values-prod.yaml"))
	assert.NotContains(t, o.ConfigMap(t, "q-qdrant").Data["production.yaml"], "shard_transfers_limit")
}
