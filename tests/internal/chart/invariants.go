package chart

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	monitoringv1 "github.com/prometheus-operator/prometheus-operator/pkg/apis/monitoring/v1"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/apimachinery/pkg/util/validation"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
)

// selectorKeys are the labels that everything selects pods by. They are the official chart's and can't be changed in
// a release.
var selectorKeys = []string{"app", "app.kubernetes.io/instance", "app.kubernetes.io/name"}

// p2pPort is where peers talk to each other; it asks for no key, so it is in no other Service than the peers' own.
const p2pPort = 6335

// linkerdPort is that of a sidecar that Linkerd injects, so no rendered container has it.
const linkerdPort = 4143

// findings collects what is wrong, each with the object that it is about.
type findings []string

func (f *findings) addf(object Object, format string, args ...any) {
	*f = append(*f, object.ID()+": "+fmt.Sprintf(format, args...))
}

// Violations checks what must be true of every render, whatever the values. It returns a sentence for each violation.
func (o Objects) Violations() []string {
	var found findings
	found.names(o)
	found.selectors(o)
	found.references(o)
	found.pods(o)
	found.secrets(o)
	found.rights(o)
	return found
}

// workload is an object that has pods.
type workload struct {
	object   Object
	meta     *metav1.ObjectMeta
	pod      *corev1.PodSpec
	selector *metav1.LabelSelector
	claims   []string
}

// workloads returns all that have pods.
func (o Objects) workloads() []workload {
	var all []workload
	for _, object := range o.All {
		switch typed := object.Typed.(type) {
		case *appsv1.StatefulSet:
			template := &typed.Spec.Template
			found := workload{object: object, meta: &template.ObjectMeta, pod: &template.Spec, selector: typed.Spec.Selector}
			for _, claim := range typed.Spec.VolumeClaimTemplates {
				found.claims = append(found.claims, claim.Name)
			}
			all = append(all, found)
		case *appsv1.Deployment:
			template := &typed.Spec.Template
			all = append(all, workload{object: object, meta: &template.ObjectMeta, pod: &template.Spec, selector: typed.Spec.Selector})
		case *batchv1.Job:
			template := &typed.Spec.Template
			all = append(all, workload{object: object, meta: &template.ObjectMeta, pod: &template.Spec})
		case *batchv1.CronJob:
			template := &typed.Spec.JobTemplate.Spec.Template
			all = append(all, workload{object: object, meta: &template.ObjectMeta, pod: &template.Spec})
		case *corev1.Pod:
			all = append(all, workload{object: object, meta: &typed.ObjectMeta, pod: &typed.Spec})
		}
	}
	return all
}

// lasting reports whether its pods are there as long as the release: those of a Job or a test come and go, and
// nothing may select them.
func (w workload) lasting() bool { return w.selector != nil }

// containers are those that run as long as the pod does.
func (w workload) containers() []corev1.Container {
	all := slices.Clone(w.pod.Containers)
	for _, container := range w.pod.InitContainers {
		if container.RestartPolicy != nil && *container.RestartPolicy == corev1.ContainerRestartPolicyAlways {
			all = append(all, container)
		}
	}
	return all
}

// names: each object once, in the namespace of the release, under a name and labels that the API server takes.
func (f *findings) names(o Objects) {
	seen := map[string]bool{}
	for _, object := range o.All {
		meta := object.Typed
		if seen[object.ID()] {
			f.addf(object, "is rendered twice")
		}
		seen[object.ID()] = true

		switch cluster := slices.Contains(clusterScoped, object.Kind); {
		case cluster && meta.GetNamespace() != "":
			f.addf(object, "has a namespace, and its kind has none")
		case !cluster && meta.GetNamespace() != o.namespace && !strings.HasSuffix(meta.GetName(), "-verify"): // backup.verify.namespace
			f.addf(object, "is in namespace %q, not in that of the release", meta.GetNamespace())
		}

		valid := validation.IsDNS1123Subdomain
		if object.Kind == "Service" {
			valid = validation.IsDNS1035Label
		}
		for _, wrong := range valid(meta.GetName()) {
			f.addf(object, "name: %s", wrong)
		}
		f.labels(object, meta.GetLabels())
		for key := range meta.GetAnnotations() {
			for _, wrong := range validation.IsQualifiedName(strings.ToLower(key)) {
				f.addf(object, "annotation %q: %s", key, wrong)
			}
		}
	}
	for _, w := range o.workloads() {
		f.labels(w.object, w.meta.Labels)
		if _, ok := w.object.Typed.(*appsv1.StatefulSet); ok {
			// The controller gives pods a label of this name and a hash.
			for _, wrong := range validation.IsValidLabelValue(w.object.Typed.GetName() + "-0123456789") {
				f.addf(w.object, "label controller-revision-hash of its pods: %s", wrong)
			}
		}
	}
}

func (f *findings) labels(object Object, all map[string]string) {
	for _, key := range slices.Sorted(maps.Keys(all)) {
		for _, wrong := range append(validation.IsQualifiedName(key), validation.IsValidLabelValue(all[key])...) {
			f.addf(object, "label %s=%q: %s", key, all[key], wrong)
		}
	}
}

// selectors: what selects pods selects those of one workload by the three labels and nothing else, and no pod that
// comes and goes.
func (f *findings) selectors(o Objects) {
	for _, object := range o.All {
		switch typed := object.Typed.(type) {
		case *corev1.Service:
			f.podSelector(o, object, selectorOf(typed))
		case *policyv1.PodDisruptionBudget:
			f.podSelector(o, object, typed.Spec.Selector)
		case *networkingv1.NetworkPolicy:
			// Also one that comes and goes: a Job and a test pod need a way out.
			// Hooks of different events never run together, so they can share one.
			selected := slices.DeleteFunc(selectedBy(o, &typed.Spec.PodSelector), func(w workload) bool {
				return w.object.Typed.GetAnnotations()["helm.sh/hook"] == "pre-rollback"
			})
			if len(selected) != 1 {
				f.addf(object, "its selector %s matches the pods of %d workloads, not of one", metav1.FormatLabelSelector(&typed.Spec.PodSelector), len(selected))
			}
		case *monitoringv1.ServiceMonitor:
			f.serviceMonitor(o, object, typed)
		case *monitoringv1.PodMonitor:
			f.podMonitor(o, object, typed)
		}
	}
	for _, w := range o.workloads() {
		if !w.lasting() {
			continue
		}
		for _, selector := range append(scheduling(*w.pod), w.selector) {
			f.podSelector(o, w.object, selector)
			if avoidsProxies(w, selector) {
				continue
			}
			if match, err := metav1.LabelSelectorAsSelector(selector); err == nil && !match.Matches(labels.Set(w.meta.Labels)) {
				f.addf(w.object, "its selector %s does not match its own pods", match)
			}
		}
	}
}

// avoidsProxies recognizes the one selector for another workload's pods: tend must outlive the node of a proxy to evict it.
func avoidsProxies(w workload, selector *metav1.LabelSelector) bool {
	return selector != w.selector && w.meta.Labels["app"] == "qdrant-shepherd" && selector.MatchLabels["app"] == "qdrant-proxy"
}

func (f *findings) podSelector(o Objects, object Object, selector *metav1.LabelSelector) {
	if selector == nil {
		f.addf(object, "has no selector")
		return
	}
	if keys := slices.Sorted(maps.Keys(selector.MatchLabels)); !slices.Equal(keys, selectorKeys) || len(selector.MatchExpressions) > 0 {
		f.addf(object, "selects by %v, not by exactly %v", keys, selectorKeys)
	}
	selected := selectedBy(o, selector)
	lasting := 0
	for _, w := range selected {
		if w.lasting() {
			lasting++
		} else {
			f.addf(object, "its selector %s matches the pods of %s, which come and go", metav1.FormatLabelSelector(selector), w.object.ID())
		}
	}
	if lasting != 1 {
		f.addf(object, "its selector %s matches the pods of %d workloads, not of one", metav1.FormatLabelSelector(selector), lasting)
	}
}

// selectorOf returns that of a Service without the name of a pod, which no template has: the StatefulSet controller adds it.
func selectorOf(service *corev1.Service) *metav1.LabelSelector {
	selector := maps.Clone(service.Spec.Selector)
	delete(selector, appsv1.StatefulSetPodNameLabel)
	return &metav1.LabelSelector{MatchLabels: selector}
}

// selectedBy returns the workloads whose pods a selector matches. A selector that says nothing, or nothing sensible,
// matches none here.
func selectedBy(o Objects, selector *metav1.LabelSelector) []workload {
	match, err := metav1.LabelSelectorAsSelector(selector)
	if err != nil || match.Empty() {
		return nil
	}
	var selected []workload
	for _, w := range o.workloads() {
		if match.Matches(labels.Set(w.meta.Labels)) {
			selected = append(selected, w)
		}
	}
	return selected
}

// scheduling returns the selectors by which a pod is kept apart from others: they must count the workload's own pods.
func scheduling(pod corev1.PodSpec) []*metav1.LabelSelector {
	var selectors []*metav1.LabelSelector
	for _, constraint := range pod.TopologySpreadConstraints {
		selectors = append(selectors, constraint.LabelSelector)
	}
	if pod.Affinity != nil && pod.Affinity.PodAntiAffinity != nil {
		for _, term := range pod.Affinity.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution {
			selectors = append(selectors, term.LabelSelector)
		}
		for _, term := range pod.Affinity.PodAntiAffinity.PreferredDuringSchedulingIgnoredDuringExecution {
			selectors = append(selectors, term.PodAffinityTerm.LabelSelector)
		}
	}
	return selectors
}

// serviceMonitor: each of its ports is scraped once in each pod, by one Service that it selects.
func (f *findings) serviceMonitor(o Objects, object Object, monitor *monitoringv1.ServiceMonitor) {
	match, err := metav1.LabelSelectorAsSelector(&monitor.Spec.Selector)
	if err != nil {
		f.addf(object, "selector: %v", err)
		return
	}
	if ns := monitor.Spec.NamespaceSelector; ns.Any || len(ns.MatchNames) > 0 {
		f.addf(object, "looks into other namespaces than its own: %v", ns)
	}
	for _, endpoint := range monitor.Spec.Endpoints {
		scrapes := map[string][]string{}
		for _, service := range list[*corev1.Service](o) {
			if !match.Matches(labels.Set(service.Labels)) ||
				!hasServicePort(service, func(port corev1.ServicePort) bool { return port.Name == endpoint.Port }) {
				continue
			}
			for _, w := range selectedBy(o, selectorOf(service)) {
				scrapes[w.object.ID()] = append(scrapes[w.object.ID()], service.Name)
			}
		}
		if len(scrapes) == 0 {
			f.addf(object, "scrapes port %q, which no Service that it selects has", endpoint.Port)
		}
		for _, id := range slices.Sorted(maps.Keys(scrapes)) {
			if len(scrapes[id]) > 1 {
				f.addf(object, "scrapes the pods of %s by the Services %v, not by one", id, scrapes[id])
			}
		}
	}
}

// podMonitor: each of its ports is that of a pod, and it looks into its own namespace.
func (f *findings) podMonitor(o Objects, object Object, monitor *monitoringv1.PodMonitor) {
	if ns := monitor.Spec.NamespaceSelector; ns.Any || len(ns.MatchNames) > 0 {
		f.addf(object, "looks into other namespaces than its own: %v", ns)
	}
	selected := selectedBy(o, &monitor.Spec.Selector)
	for _, endpoint := range monitor.Spec.PodMetricsEndpoints {
		if !slices.ContainsFunc(selected, func(w workload) bool {
			return slices.ContainsFunc(w.containers(), func(c corev1.Container) bool {
				return endpoint.Port != nil && hasPort(c, intstr.FromString(*endpoint.Port))
			})
		}) {
			f.addf(object, "scrapes a port that no pod has")
		}
	}
}

func hasServicePort(service *corev1.Service, match func(corev1.ServicePort) bool) bool {
	return slices.ContainsFunc(service.Spec.Ports, match)
}

// references: what an object names is there.
func (f *findings) references(o Objects) {
	for _, object := range o.All {
		switch typed := object.Typed.(type) {
		case *corev1.Service:
			f.servicePorts(o, object, typed)
		case *networkingv1.NetworkPolicy:
			f.policyPorts(o, object, typed)
		case *policyv1.PodDisruptionBudget:
			for _, w := range selectedBy(o, typed.Spec.Selector) {
				if d, ok := w.object.Typed.(*appsv1.Deployment); ok && *d.Spec.Replicas < 2 {
					f.addf(object, "is a budget of %s, whose only pod it would keep on its node", w.object.ID())
				}
			}
		case *autoscalingv2.HorizontalPodAutoscaler:
			if target := typed.Spec.ScaleTargetRef; !o.Has(target.Kind, target.Name) {
				f.addf(object, "scales %s/%s, which is not rendered", target.Kind, target.Name)
			}
		case *networkingv1.Ingress:
			f.ingress(o, object, typed)
		case *gatewayv1.HTTPRoute:
			for _, rule := range typed.Spec.Rules {
				for _, backend := range rule.BackendRefs {
					f.backend(o, object, backend.BackendObjectReference)
				}
			}
		case *gatewayv1.GRPCRoute:
			for _, rule := range typed.Spec.Rules {
				for _, backend := range rule.BackendRefs {
					f.backend(o, object, backend.BackendObjectReference)
				}
			}
		case *appsv1.StatefulSet:
			service := typed.Spec.ServiceName
			if !slices.ContainsFunc(list[*corev1.Service](o), func(s *corev1.Service) bool { return s.Name == service && s.Spec.ClusterIP == "None" }) {
				f.addf(object, "serviceName is %s, which is no headless Service", service)
			}
		case *admissionv1.ValidatingAdmissionPolicyBinding:
			f.admission(o, object, typed)
		}
	}
}

func (f *findings) policyPorts(o Objects, object Object, policy *networkingv1.NetworkPolicy) {
	selected := selectedBy(o, &policy.Spec.PodSelector)
	for _, rule := range policy.Spec.Ingress {
		for _, port := range rule.Ports {
			ofLinkerd := port.Port != nil && port.Port.IntVal == linkerdPort
			if !ofLinkerd {
				f.pointsAtPort(selected, object, port.Port)
			}
		}
	}
}

func (f *findings) servicePorts(o Objects, object Object, service *corev1.Service) {
	peers := slices.ContainsFunc(list[*appsv1.StatefulSet](o), func(sts *appsv1.StatefulSet) bool { return sts.Spec.ServiceName == service.Name })
	if service.Spec.PublishNotReadyAddresses && !peers {
		f.addf(object, "sends clients to pods that are not ready")
	}
	selected := selectedBy(o, selectorOf(service))
	for _, port := range service.Spec.Ports {
		f.pointsAtPort(selected, object, &port.TargetPort)
		f.numbersPortOfSidecar(selected, object, port.TargetPort)
		if (port.Port == p2pPort || port.TargetPort.IntValue() == p2pPort || port.TargetPort.String() == "p2p") && !peers {
			f.addf(object, "has the peers' port, which asks for no key")
		}
	}
}

// pointsAtPort: each of the workloads has a container that listens there.
func (f *findings) pointsAtPort(workloads []workload, object Object, port *intstr.IntOrString) {
	if port == nil {
		return
	}
	for _, w := range workloads {
		if !slices.ContainsFunc(w.containers(), func(c corev1.Container) bool { return hasPort(c, *port) }) {
			f.addf(object, "names the port %q, which no container of %s has", port.String(), w.object.ID())
		}
	}
}

// numbersPortOfSidecar: before 1.33, Kubernetes leaves a port out of the endpoints if only a native sidecar has its name.
func (f *findings) numbersPortOfSidecar(workloads []workload, object Object, port intstr.IntOrString) {
	if port.Type == intstr.Int {
		return
	}
	for _, w := range workloads {
		if slices.ContainsFunc(w.pod.InitContainers, func(c corev1.Container) bool { return hasPort(c, port) }) {
			f.addf(object, "names the port %q of a native sidecar of %s, which needs its number", port.String(), w.object.ID())
		}
	}
}

func hasPort(container corev1.Container, wanted intstr.IntOrString) bool {
	return slices.ContainsFunc(container.Ports, func(port corev1.ContainerPort) bool {
		return wanted == intstr.FromString(port.Name) || wanted == intstr.FromInt32(port.ContainerPort)
	})
}

func (f *findings) ingress(o Objects, object Object, ingress *networkingv1.Ingress) {
	for _, rule := range ingress.Spec.Rules {
		for _, path := range rule.HTTP.Paths {
			backend := path.Backend.Service
			for _, service := range list[*corev1.Service](o) {
				if service.Name == backend.Name && !hasServicePort(service, func(port corev1.ServicePort) bool { return port.Name == backend.Port.Name }) {
					f.addf(object, "leads to port %q, which Service %s does not have", backend.Port.Name, service.Name)
				}
			}
		}
	}
}

func (f *findings) backend(o Objects, object Object, backend gatewayv1.BackendObjectReference) {
	for _, service := range list[*corev1.Service](o) {
		if service.Name == string(backend.Name) && backend.Port != nil &&
			hasServicePort(service, func(port corev1.ServicePort) bool { return port.Port == *backend.Port }) {
			return
		}
	}
	f.addf(object, "leads to %s, which has no such port or is not rendered", backend.Name)
}

// admission: a binding names a policy that is rendered, and a parameter of the kind that the policy asks for.
func (f *findings) admission(o Objects, object Object, binding *admissionv1.ValidatingAdmissionPolicyBinding) {
	for _, policy := range list[*admissionv1.ValidatingAdmissionPolicy](o) {
		if policy.Name != binding.Spec.PolicyName {
			continue
		}
		kind, param := policy.Spec.ParamKind, binding.Spec.ParamRef
		if (kind == nil) != (param == nil) {
			f.addf(object, "gives %s another parameter than it asks for", policy.Name)
		}
		if kind != nil && param != nil && (param.Namespace != o.namespace || !o.Has(kind.Kind, param.Name)) {
			f.addf(object, "has the parameter %s/%s of namespace %q, which is not rendered", kind.Kind, param.Name, param.Namespace)
		}
		return
	}
	f.addf(object, "binds the policy %s, which is not rendered", binding.Spec.PolicyName)
}
