package render

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
)

// A server with the limit of 0 beside a sidecar without the flag would leave its replicas Dead.
func TestEitherTheServerOrItsSidecarRecovers(t *testing.T) {
	t.Parallel()
	type outcome struct {
		values    string
		bySidecar bool
	}
	each(t, map[string]outcome{
		"production":       {bySidecar: true},
		"deltas":           {values: "config: {storage: {shard_transfer_method: wal_delta}}", bySidecar: true},
		"declined":         {values: "{recovery: {bySidecar: false}, performance: {incomingShardTransfersLimit: 2}}"},
		"another method":   {values: "config: {storage: {shard_transfer_method: stream_records}}"},
		"in a variable":    {values: "extraEnv: [{name: QDRANT__STORAGE__SHARD_TRANSFER_METHOD, value: snapshot}]"},
		"a later version":  {values: `image: {tag: v1.20.0-unprivileged, allowUntestedMinor: "1.20"}`},
		"without shepherd": {values: "{shepherd: {enabled: false}, guard: {enabled: false}, autoscaling: {enabled: false, searchReplicas: {enabled: false}}}"},
	}, func(t *testing.T, c outcome) {
		o := chart.Render(t, c.values, chart.Scenario("values-prod.yaml"))
		limit := env(o.Server(t), "QDRANT__STORAGE__PERFORMANCE__INCOMING_SHARD_TRANSFERS_LIMIT")
		assert.Equal(t, c.bySidecar, limit != nil && limit.Value == "0")
		flagged := false
		for _, container := range o.StatefulSet(t, "q-qdrant").Spec.Template.Spec.InitContainers {
			flagged = flagged || slices.Contains(container.Args, "--recover")
		}
		assert.Equal(t, c.bySidecar, flagged)
		assert.NotContains(t, o.ConfigMap(t, "q-qdrant").Data["production.yaml"], "incoming_shard_transfers_limit: 0", "an old pod mounts this file too")
	})
}

func TestALimitOfIncomingTransfersIsRefusedBesideTheSidecar(t *testing.T) {
	t.Parallel()
	each(t, map[string]string{
		"the value":  "performance: {incomingShardTransfersLimit: 2}",
		"config":     "config: {storage: {performance: {incoming_shard_transfers_limit: 2}}}",
		"a variable": `extraEnv: [{name: QDRANT__STORAGE__PERFORMANCE__INCOMING_SHARD_TRANSFERS_LIMIT, value: "2"}]`,
	}, func(t *testing.T, values string) {
		assert.ErrorContains(t, chart.RenderErr(t, values, chart.Scenario("values-prod.yaml")), "set recovery.bySidecar=false")
	})
}
