package kube

import (
	"context"
	"fmt"
	"regexp"
	"strconv"

	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// ReadAutoscaler makes the client read the HorizontalPodAutoscaler of the release, which has the name of the
// StatefulSet.
func (c *Client) ReadAutoscaler() *Client {
	c.readAutoscaler = true
	return c
}

// refusedScale is the guard's refusal (charts/qdrant/templates/guard/policy.yaml) with the number of pods that was
// asked for.
var refusedScale = regexp.MustCompile(`cannot scale down to (\d+) now`)

// DesiredReplicas returns the smaller number of pods that the autoscaler wants and that the guard has refused; 0 if there is none.
//
// The number is in no field: desiredReplicas of the status stays at the present number until the API server has
// accepted another one. What the autoscaler keeps of a refusal is its text, in the condition AbleToScale, until it
// tries again 15 seconds later (pkg/controller/podautoscaler/horizontal.go).
func (c *Client) DesiredReplicas(ctx context.Context) (int, error) {
	if !c.readAutoscaler {
		return 0, nil
	}
	ctx, cancel := bounded(ctx)
	defer cancel()
	autoscaler, err := c.api.AutoscalingV2().HorizontalPodAutoscalers(c.names.Namespace).Get(ctx, c.names.StatefulSet, metav1.GetOptions{})
	if IsNotFound(err) {
		return 0, nil
	}
	if err != nil {
		return 0, fmt.Errorf("reading the autoscaler %s: %w", c.names.StatefulSet, err)
	}
	return refusedWish(autoscaler), nil
}

func refusedWish(autoscaler *autoscalingv2.HorizontalPodAutoscaler) int {
	for _, condition := range autoscaler.Status.Conditions {
		if condition.Type != autoscalingv2.AbleToScale || condition.Status != corev1.ConditionFalse {
			continue
		}
		if found := refusedScale.FindStringSubmatch(condition.Message); found != nil {
			desired, _ := strconv.Atoi(found[1]) // 0 if it is too large for a number of pods
			return desired
		}
	}
	return 0
}
