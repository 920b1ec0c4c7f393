package preflight

import (
	"slices"
	"strings"
)

// Right is a verb on a resource, as a rule of a Role has it.
type Right struct {
	Verb     string `json:"verb"`
	Group    string `json:"group"`
	Resource string `json:"resource"`
	// Namespace is empty for a right that only a ClusterRoleBinding gives.
	Namespace string `json:"namespace,omitempty"`
}

// rule has rights that an installation asks for if it is needed. Verbs and resources are separated by spaces.
type rule struct {
	verbs, group, resources, namespace string
	needed                             bool
}

const (
	rbacGroup       = "rbac.authorization.k8s.io"
	monitoringGroup = "monitoring.coreos.com"
	gatewayGroup    = "gateway.networking.k8s.io"
	snapshotGroup   = "snapshot.storage.k8s.io"
	clusterWide     = ""

	// Helm looks for an object before it creates it, and Helm 4 creates it by a patch.
	objectVerbs = "create get patch"
	// Helm also waits for a hook, and deletes it.
	hookVerbs = objectVerbs + " delete list watch"
)

func (r rule) rights() []Right {
	var rights []Right
	for verb := range strings.FieldsSeq(r.verbs) {
		for resource := range strings.FieldsSeq(r.resources) {
			rights = append(rights, Right{Verb: verb, Group: r.group, Resource: resource, Namespace: r.namespace})
		}
	}
	return rights
}

// Rights returns all that a check may ask for, whatever values the checks before it have fitted.
func Rights(s Settings, namespace string) []Right {
	c := Cluster{Namespace: namespace}
	rules := slices.Concat(
		releaseRules(s, c), classRules(s, c), snapshotClassRules(s), snapshotRules(s, c), monitorRules(s, c), guardRules(s), nodeRules(s, c),
		[]rule{escalation(namespace), escalation(clusterWide)},
	)
	for _, other := range s.tokenNamespaces() {
		rules = append(rules, escalation(other))
	}
	var rights []Right
	for _, r := range rules {
		rights = appendNew(rights, r.rights()...)
	}
	return rights
}

func appendNew(rights []Right, more ...Right) []Right {
	for _, right := range more {
		if !slices.Contains(rights, right) {
			rights = append(rights, right)
		}
	}
	return rights
}

// lacks returns the rights of the needed rules that the user does not have.
func (c Cluster) lacks(rules ...rule) []Right {
	var lacking []Right
	for _, r := range rules {
		for _, right := range r.rights() {
			if r.needed && slices.Contains(c.Denied, right) {
				lacking = appendNew(lacking, right)
			}
		}
	}
	return lacking
}

// escalation lets a user create and bind a role with rights that the user does not hold.
func escalation(namespace string) rule {
	if namespace == clusterWide {
		return rule{"escalate bind", rbacGroup, "clusterroles", clusterWide, true}
	}
	return rule{"escalate bind", rbacGroup, "roles", namespace, true}
}

// mustHold reports whether Kubernetes lets the user grant only rights that the user holds.
func (c Cluster) mustHold(namespace string) bool { return len(c.lacks(escalation(namespace))) > 0 }

// releaseRules are those without which no values install. A render test compares all rules with the objects of the chart.
func releaseRules(s Settings, c Cluster) []rule {
	_, hasNamespace := c.namespace(c.Namespace)
	rules := slices.Concat(objectRules(s, c.Namespace), helmRules(s, c.Namespace), roleRules(s, c), otherNamespaceRules(s, c))
	return append(rules, rule{"create", "", "namespaces", clusterWide, !hasNamespace && c.Namespaces.Err == nil})
}

func objectRules(s Settings, namespace string) []rule {
	shepherd := s.Shepherd.Enabled
	return []rule{
		{objectVerbs, "", "configmaps secrets serviceaccounts services", namespace, true},
		{objectVerbs, "apps", "statefulsets", namespace, true},
		{objectVerbs, "policy", "poddisruptionbudgets", namespace, true},
		{objectVerbs, "apps", "deployments", namespace, shepherd || s.Proxy.Enabled},
		{objectVerbs, "autoscaling", "horizontalpodautoscalers", namespace, s.Autoscaling.Enabled},
		{objectVerbs, "batch", "cronjobs", namespace, s.Backup.Enabled || s.VolumeSnapshots.Enabled},
		{objectVerbs, "coordination.k8s.io", "leases", namespace, shepherd},
		{objectVerbs, "networking.k8s.io", "networkpolicies", namespace, s.NetworkPolicy.Enabled},
		{objectVerbs, "networking.k8s.io", "ingresses", namespace, s.Ingress.Enabled || s.Ingress.GRPC.Enabled},
		{objectVerbs, rbacGroup, "roles rolebindings", namespace, shepherd},
		{objectVerbs, gatewayGroup, "httproutes", namespace, s.Gateway.HTTPRoute.Enabled},
		{objectVerbs, gatewayGroup, "grpcroutes", namespace, s.Gateway.GRPCRoute.Enabled},
		{objectVerbs, gatewayGroup, "backendtlspolicies", namespace, s.Gateway.BackendTLSPolicy.Enabled},
		{objectVerbs, "cert-manager.io", "certificates", namespace, s.TLS.Issuer == "certManager"},
		{objectVerbs, "networking.istio.io", "destinationrules", namespace, s.Mesh.Provider == "istio"},
	}
}

// helmRules are for the record of the release, the lookups of the chart, helm test, and the hook Jobs.
func helmRules(s Settings, namespace string) []rule {
	hooks := s.hasHookJobs()
	return []rule{
		{"list update", "", "secrets", namespace, true},
		{"list", "apps", "statefulsets", namespace, true},
		{"list", "autoscaling", "horizontalpodautoscalers", namespace, s.Autoscaling.Enabled || s.Autoscaling.External || s.replicasAreNull},
		{hookVerbs, "", "pods", namespace, true},
		{hookVerbs, "batch", "jobs", namespace, hooks},
		{hookVerbs, "", "serviceaccounts", namespace, hooks},
		{hookVerbs, rbacGroup, "roles rolebindings", namespace, hooks},
		{hookVerbs, "networking.k8s.io", "networkpolicies", namespace, hooks && s.NetworkPolicy.Enabled},
	}
}

// roleRules are what the Roles of shepherd grant, beyond the rights for the objects.
func roleRules(s Settings, c Cluster) []rule {
	grants := s.Shepherd.Enabled && c.mustHold(c.Namespace)
	grows := grants && s.Persistence.Growth.Enabled
	evicts := s.NodeFailure.Enabled && s.Proxy.Enabled && s.Guard.Enabled
	return []rule{
		{"get", "", "namespaces", c.Namespace, grants},
		{"create", "", "pods/eviction", c.Namespace, grants && evicts},
		{"get list watch patch", "", "persistentvolumeclaims", c.Namespace, grants},
		{"delete", "", "persistentvolumeclaims", c.Namespace, grants && s.Recovery.DeleteClaims},
		{"update", "", "configmaps", c.Namespace, grants},
		{"create patch", "", "events", c.Namespace, grants},
		{"update", "coordination.k8s.io", "leases", c.Namespace, grants},
		{"get update", "apps", "statefulsets/scale", c.Namespace, grants},
		{"delete", "apps", "statefulsets", c.Namespace, grows},
		{"list", "", "resourcequotas", c.Namespace, grows},
	}
}

// otherNamespaceRules are for the Secrets of tokens, and for the verification of backups.
func otherNamespaceRules(s Settings, c Cluster) []rule {
	var rules []rule
	for _, namespace := range s.tokenNamespaces() {
		rules = append(rules,
			rule{objectVerbs, "", "secrets", namespace, true},
			rule{objectVerbs, rbacGroup, "roles rolebindings", namespace, true},
			rule{"update", "", "secrets", namespace, c.mustHold(namespace)},
		)
	}
	if namespace := s.Backup.Verify.Namespace; namespace != "" && s.verifiesBackups() {
		rules = append(rules,
			rule{objectVerbs, "", "serviceaccounts", namespace, true},
			rule{objectVerbs, "batch", "cronjobs", namespace, true},
			rule{objectVerbs, "networking.k8s.io", "networkpolicies", namespace, s.NetworkPolicy.Enabled},
		)
	}
	return rules
}

// classRules begin with the lookup by which the chart leaves the class of somebody else alone.
func classRules(s Settings, c Cluster) []rule {
	_, hasClass := c.class(s.StorageClass.Name)
	_, hasScratchClass := c.class(s.StorageClass.Name + "-scratch")
	lacksScratchClass := s.createsScratchClass(c) && !hasScratchClass
	return []rule{
		{"get", "storage.k8s.io", "storageclasses", clusterWide, s.StorageClass.Create},
		{"create", "storage.k8s.io", "storageclasses", clusterWide, s.StorageClass.Create && !hasClass || lacksScratchClass},
		{"patch", "storage.k8s.io", "storageclasses", clusterWide, s.ownsClass(c)},
	}
}

func snapshotClassRules(s Settings) []rule {
	return []rule{{objectVerbs, snapshotGroup, "volumesnapshotclasses", clusterWide, s.createsSnapshotClass()}}
}

// snapshotRules are what the Role of the Job grants.
func snapshotRules(s Settings, c Cluster) []rule {
	return []rule{{"create list patch delete", snapshotGroup, "volumesnapshots", c.Namespace, s.VolumeSnapshots.Enabled && c.mustHold(c.Namespace)}}
}

func monitorRules(s Settings, c Cluster) []rule {
	return []rule{
		{objectVerbs, monitoringGroup, "servicemonitors", c.Namespace, s.Metrics.ServiceMonitor.Enabled},
		{objectVerbs, monitoringGroup, "podmonitors", c.Namespace, s.Metrics.PodMonitor.Enabled},
		{objectVerbs, monitoringGroup, "prometheusrules", c.Namespace, s.Metrics.PrometheusRule.Enabled},
	}
}

// guardRules include the kinds of the policies' parameters, which Kubernetes wants their author to read everywhere.
func guardRules(s Settings) []rule {
	const policies = "validatingadmissionpolicies validatingadmissionpolicybindings"
	return []rule{
		{objectVerbs, "admissionregistration.k8s.io", policies, clusterWide, s.Guard.Enabled},
		{"get", "", "configmaps", clusterWide, s.Guard.Enabled},
		{"get", "apps", "statefulsets", clusterWide, s.Guard.Enabled},
	}
}

// nodeRules are for the ClusterRole of tend, and what it grants.
func nodeRules(s Settings, c Cluster) []rule {
	readsNodes := s.Shepherd.Enabled && (s.Rebalance.ReadNodeZones || s.Recovery.ReplaceLostNodes)
	grants := readsNodes && c.mustHold(clusterWide)
	return []rule{
		{objectVerbs, rbacGroup, "clusterroles clusterrolebindings", clusterWide, readsNodes},
		{"get", "", "nodes", clusterWide, grants},
		{"list", "", "nodes", clusterWide, grants && s.Recovery.ReplaceLostNodes},
		{"get", "", "persistentvolumes", clusterWide, grants && s.Recovery.ReplaceLostNodes},
	}
}
