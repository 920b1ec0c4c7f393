package preflight

import (
	"testing"

	"github.com/stretchr/testify/assert"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
)

func TestFittedCPUTarget(t *testing.T) {
	t.Parallel()
	var s Settings
	s.Autoscaling.Enabled = true
	s.Autoscaling.TargetCPUUtilizationPercentage = 280
	s.Resources.Requests = corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("1")}
	for name, c := range map[string]struct{ node, request, want int64 }{
		"a large node, on which only the memory is short": {8000, 1000, 280},
		"a large node that is busy":                       {8000, 250, 1120},
		"two cores":                                       {2000, 1000, 140},
		"two cores that are busy":                         {2000, 500, 280},
	} {
		size := amount{c.node, 8 << 30}
		target, _ := fittedCPUTarget(s, []host{{size: size, free: size}}, amount{c.request, 4 << 30})
		assert.Equal(t, c.want, target, name)
	}
}
