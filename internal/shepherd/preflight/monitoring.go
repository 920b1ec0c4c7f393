package preflight

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/qdrant-shepherd/shepherd/internal/helmvalues"
)

func checkMetricsServer(s Settings, c Cluster) *Finding {
	if !s.Autoscaling.Enabled {
		return nil
	}
	if c.MetricsErr == nil {
		return finding(Met, "it answers")
	}
	if c.serves("metrics.k8s.io") {
		return finding(Warning, "it is installed, but does not answer: %v", c.MetricsErr).remedy("look at the log of metrics-server")
	}
	return finding(Warning, "it is not installed, so the autoscaler does nothing").remedy("install metrics-server").
		set("autoscaling.enabled", false).set("replicas", s.Peers()).turnsOff("the autoscaler, so the number of peers stays fixed")
}

// monitored is an object of the release that a Prometheus must select.
type monitored struct {
	// key is the section of metrics that enables it, and labelsKey the one with its labels.
	key, labelsKey string
	labels         map[string]string
	// selectors returns those of a Prometheus for the object, and for its namespace.
	selectors func(Prometheus) (object, namespace *metav1.LabelSelector)
}

func monitoredObjects(s Settings) []monitored {
	var all []monitored
	if s.Metrics.ServiceMonitor.Enabled {
		selectors := func(p Prometheus) (_, _ *metav1.LabelSelector) {
			return p.Spec.ServiceMonitorSelector, p.Spec.ServiceMonitorNamespaceSelector
		}
		all = append(all, monitored{"serviceMonitor", "serviceMonitor", s.Metrics.ServiceMonitor.Labels, selectors})
	}
	if s.Metrics.PodMonitor.Enabled {
		selectors := func(p Prometheus) (_, _ *metav1.LabelSelector) {
			return p.Spec.PodMonitorSelector, p.Spec.PodMonitorNamespaceSelector
		}
		all = append(all, monitored{"podMonitor", "serviceMonitor", s.Metrics.ServiceMonitor.Labels, selectors})
	}
	if s.Metrics.PrometheusRule.Enabled {
		selectors := func(p Prometheus) (_, _ *metav1.LabelSelector) {
			return p.Spec.RuleSelector, p.Spec.RuleNamespaceSelector
		}
		all = append(all, monitored{"prometheusRule", "prometheusRule", s.Metrics.PrometheusRule.Labels, selectors})
	}
	return all
}

func checkOperator(s Settings, c Cluster) *Finding {
	objects := monitoredObjects(s)
	if len(objects) == 0 {
		return nil
	}
	if c.serves("monitoring.coreos.com") {
		return finding(Met, "its API is installed")
	}
	found := finding(Unmet, "it is not installed").remedy("install it, for example with kube-prometheus-stack").turnsOff("monitoring and alerts")
	for _, object := range objects {
		found.set("metrics."+object.key+".enabled", false)
	}
	return found
}

// matches is false for a selector that is nil or invalid.
func matches(selector *metav1.LabelSelector, set map[string]string) bool {
	parsed, err := metav1.LabelSelectorAsSelector(selector)
	return err == nil && parsed.Matches(labels.Set(set))
}

// watches reports whether a Prometheus looks for such objects in the namespace. Without a selector, it looks in its own.
func (m monitored) watches(p Prometheus, c Cluster) bool {
	_, selector := m.selectors(p)
	if selector == nil {
		return p.Namespace == c.Namespace
	}
	namespace, _ := c.namespace(c.Namespace)
	return matches(selector, namespace.Labels)
}

// missingLabels returns the labels to add so that a Prometheus selects the object, or false if there are none.
func (m monitored) missingLabels(p Prometheus, s Settings, c Cluster) (map[string]any, bool) {
	selector, _ := m.selectors(p)
	if selector == nil || !m.watches(p, c) {
		return nil, false
	}
	has := labels.Set{
		"app": s.Name(), "app.kubernetes.io/name": s.Name(), "app.kubernetes.io/instance": c.Release,
		"app.kubernetes.io/managed-by": "Helm", "app.kubernetes.io/part-of": "qdrant",
	}
	has = labels.Merge(labels.Merge(has, s.CommonLabels), m.labels)
	wanted := labels.Merge(has, selector.MatchLabels)
	for _, term := range selector.MatchExpressions {
		switch {
		case matches(&metav1.LabelSelector{MatchExpressions: []metav1.LabelSelectorRequirement{term}}, wanted):
		case term.Operator == metav1.LabelSelectorOpIn && len(term.Values) > 0:
			wanted[term.Key] = term.Values[0]
		case term.Operator == metav1.LabelSelectorOpExists:
			wanted[term.Key] = "true"
		}
	}
	missing := map[string]any{}
	for key, value := range wanted {
		if !has.Has(key) || has[key] != value {
			missing[key] = value
		}
	}
	return missing, matches(selector, wanted)
}

// nearestPrometheus returns the one that selects all objects with the fewest further labels, and those labels as values.
func nearestPrometheus(s Settings, c Cluster) (nearest *Prometheus, further Values) {
	for _, p := range c.Prometheuses.Items {
		values, possible := labelsFor(p, s, c)
		if possible && (nearest == nil || len(values.Leaves()) < len(further.Leaves())) {
			nearest, further = &p, values
		}
	}
	return nearest, further
}

func labelsFor(p Prometheus, s Settings, c Cluster) (values Values, possible bool) {
	for _, object := range monitoredObjects(s) {
		missing, possible := object.missingLabels(p, s, c)
		if !possible {
			return nil, false
		}
		if len(missing) > 0 {
			values = helmvalues.Merge(values, nested("metrics."+object.labelsKey+".labels", missing))
		}
	}
	return values, true
}

func checkSelectors(s Settings, c Cluster) *Finding {
	switch {
	case len(monitoredObjects(s)) == 0:
		return nil
	case c.Prometheuses.Err != nil:
		return finding(Unknown, "%v", c.Prometheuses.Err)
	case len(c.Prometheuses.Items) == 0:
		return finding(Unknown, "there is no Prometheus object; make sure that another program reads the monitors and alerts")
	}
	p, further := nearestPrometheus(s, c)
	if p == nil {
		return finding(Warning, "no Prometheus can select all monitors and alerts in the namespace %s", c.Namespace).
			remedy("label the namespace as the namespace selectors of your Prometheus ask, or change its selectors")
	}
	if further == nil {
		return finding(Met, "the Prometheus %s/%s selects the monitors and alerts", p.Namespace, p.Name)
	}
	found := finding(Unmet, "the Prometheus %s/%s ignores monitors and alerts without its labels", p.Namespace, p.Name)
	found.Values = further
	return found
}

// checkScrapers looks only at the namespaces in networkPolicy.metrics, and trusts its other conditions.
func checkScrapers(s Settings, c Cluster) *Finding {
	scraped := s.Metrics.ServiceMonitor.Enabled || s.Metrics.PodMonitor.Enabled
	p, _ := nearestPrometheus(s, c)
	if !scraped || !s.NetworkPolicy.Enabled || p == nil {
		return nil
	}
	namespace, _ := c.namespace(p.Namespace)
	admits := func(peer networkingv1.NetworkPolicyPeer) bool {
		if peer.NamespaceSelector == nil {
			return peer.IPBlock != nil || p.Namespace == c.Namespace
		}
		return matches(peer.NamespaceSelector, namespace.Labels)
	}
	if slices.ContainsFunc(s.NetworkPolicy.Metrics, admits) {
		return finding(Met, "the network policies admit the namespace %s", p.Namespace)
	}
	selector := &metav1.LabelSelector{MatchLabels: map[string]string{corev1.LabelMetadataName: p.Namespace}}
	peers := slices.Concat(s.NetworkPolicy.Metrics, []networkingv1.NetworkPolicyPeer{{NamespaceSelector: selector}})
	return finding(Unmet, "the network policies do not admit Prometheus from the namespace %s", p.Namespace).set("networkPolicy.metrics", peers)
}
