package render

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
)

func cpuTarget(t testing.TB, o chart.Objects) int32 {
	t.Helper()
	return *o.HorizontalPodAutoscaler(t, chart.Fullname).Spec.Metrics[0].ContainerResource.Target.AverageUtilization
}

func TestTheCPUTargetOfProductionStaysWithinReach(t *testing.T) {
	t.Parallel()
	for values, want := range map[string]int32{
		`{}`:                              280,
		`resources: {requests: {cpu: 4}}`: 70,
		`resources: {requests: {cpu: 500m}, limits: {cpu: "1"}}`:                                 140,
		`resources: {limits: {cpu: "8"}}`:                                                        280,
		`{resources: {requests: {cpu: "4"}}, autoscaling: {targetCPUUtilizationPercentage: 95}}`: 95,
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
