//go:build e2e

package e2e

import (
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
)

// showsLoad reports whether a metric is missing, or above 40 % of its request. The status has CPU in cores, like its target.
func showsLoad(metric *autoscalingv2.ContainerResourceMetricStatus, cpuRequest string) bool {
	const calmPercent = 40
	used := metric.Current
	if metric.Name != corev1.ResourceCPU {
		return used.AverageUtilization == nil || *used.AverageUtilization > calmPercent
	}
	request := resource.MustParse(cpuRequest)
	return used.AverageValue == nil || used.AverageValue.MilliValue() > request.MilliValue()*calmPercent/100
}
