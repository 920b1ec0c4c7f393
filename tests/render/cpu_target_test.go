package render

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
)

// cpuTarget is in millicores.
func cpuTarget(t testing.TB, o chart.Objects) int64 {
	t.Helper()
	target := o.HorizontalPodAutoscaler(t, chart.Fullname).Spec.Metrics[0].ContainerResource.Target
	require.NotNil(t, target.AverageValue, "a percentage would follow a request that the cluster has raised")
	return target.AverageValue.MilliValue()
}

func TestTheCPUTargetOfProductionStaysWithinReach(t *testing.T) {
	t.Parallel()
	for values, want := range map[string]int64{
		`{}`:                                 2800,
		`resources: {requests: {cpu: 4}}`:    2800,
		`resources: {requests: {cpu: 0.25}}`: 700,
		`resources: {requests: {cpu: 500m}, limits: {cpu: "1"}}`:                                 700,
		`resources: {limits: {cpu: "8"}}`:                                                        2800,
		`{resources: {requests: {cpu: "4"}}, autoscaling: {targetCPUUtilizationPercentage: 95}}`: 3800,
		`{resources: {requests: {cpu: 10m}}, autoscaling: {targetCPUUtilizationPercentage: 1}}`:  1,
	} {
		assert.Equal(t, want, cpuTarget(t, chart.Render(t, values, chart.Over(productionFiles...))), values)
	}
}

func TestTheNotesWarnOfACPUTargetThatCannotWork(t *testing.T) {
	t.Parallel()
	for values, want := range map[string]struct{ outOfReach, exceeded bool }{
		`{}`: {},
		`resources: {requests: {cpu: 4}, limits: {cpu: null}}`:                                 {outOfReach: true, exceeded: true},
		`resources: {limits: {cpu: 8}}`:                                                        {exceeded: true},
		`{resources: {limits: {cpu: 8}}, performance: {optimizerCpuBudget: 2}}`:                {},
		`{resources: {requests: {cpu: 4}}, autoscaling: {targetCPUUtilizationPercentage: 95}}`: {outOfReach: true},
	} {
		notes := chart.Render(t, values, chart.Over(productionFiles...)).Notes
		assert.Equal(t, want.outOfReach, strings.Contains(notes, "adds pods only above"), values)
		assert.Equal(t, want.exceeded, strings.Contains(notes, "an index build can exceed"), values)
	}
}
