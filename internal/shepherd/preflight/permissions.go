package preflight

import (
	"slices"
	"strings"
)

// apiResource is a kind of object that the chart can create.
type apiResource struct {
	group, name   string
	clusterScoped bool
	needed        bool
}

// resources lists all that the chart can create. A render test compares them with the objects of each profile.
func resources(s Settings) []apiResource {
	const rbac, admission = "rbac.authorization.k8s.io", "admissionregistration.k8s.io"
	const monitoring, gateway = "monitoring.coreos.com", "gateway.networking.k8s.io"
	hooks := s.Shepherd.Enabled || s.Auth.Generate
	readsNodes := s.Shepherd.Enabled && (s.Rebalance.ReadNodeZones || s.Recovery.ReplaceLostNodes)
	return []apiResource{
		{name: "configmaps", needed: true},
		{name: "pods", needed: true},
		{name: "secrets", needed: true},
		{name: "serviceaccounts", needed: true},
		{name: "services", needed: true},
		{group: "apps", name: "statefulsets", needed: true},
		{group: "policy", name: "poddisruptionbudgets", needed: true},
		{group: "apps", name: "deployments", needed: s.Shepherd.Enabled || s.Proxy.Enabled},
		{group: "autoscaling", name: "horizontalpodautoscalers", needed: s.Autoscaling.Enabled},
		{group: "batch", name: "jobs", needed: hooks},
		{group: "batch", name: "cronjobs", needed: s.Backup.Enabled || s.VolumeSnapshots.Enabled},
		{group: "coordination.k8s.io", name: "leases", needed: s.Shepherd.Enabled},
		{group: "networking.k8s.io", name: "networkpolicies", needed: s.NetworkPolicy.Enabled},
		{group: "networking.k8s.io", name: "ingresses", needed: s.Ingress.Enabled || s.Ingress.GRPC.Enabled},
		{group: rbac, name: "roles", needed: hooks},
		{group: rbac, name: "rolebindings", needed: hooks},
		{group: monitoring, name: "servicemonitors", needed: s.Metrics.ServiceMonitor.Enabled},
		{group: monitoring, name: "podmonitors", needed: s.Metrics.PodMonitor.Enabled},
		{group: monitoring, name: "prometheusrules", needed: s.Metrics.PrometheusRule.Enabled},
		{group: gateway, name: "httproutes", needed: s.Gateway.HTTPRoute.Enabled},
		{group: gateway, name: "grpcroutes", needed: s.Gateway.GRPCRoute.Enabled},
		{group: gateway, name: "backendtlspolicies", needed: s.Gateway.BackendTLSPolicy.Enabled},
		{group: "cert-manager.io", name: "certificates", needed: s.TLS.Issuer == "certManager"},
		{group: "networking.istio.io", name: "destinationrules", needed: s.Mesh.Provider == "istio"},
		{group: "storage.k8s.io", name: "storageclasses", clusterScoped: true, needed: s.StorageClass.Create},
		{group: "snapshot.storage.k8s.io", name: "volumesnapshotclasses", clusterScoped: true, needed: s.createsSnapshotClass()},
		{group: rbac, name: "clusterroles", clusterScoped: true, needed: readsNodes},
		{group: rbac, name: "clusterrolebindings", clusterScoped: true, needed: readsNodes},
		{group: admission, name: "validatingadmissionpolicies", clusterScoped: true, needed: s.Guard.Enabled},
		{group: admission, name: "validatingadmissionpolicybindings", clusterScoped: true, needed: s.Guard.Enabled},
		{name: "namespaces", clusterScoped: true},
	}
}

func checkGuard(s Settings, c Cluster) *Finding {
	if !s.Guard.Enabled {
		return nil
	}
	if !slices.Contains(c.Denied, "validatingadmissionpolicies") && !slices.Contains(c.Denied, "validatingadmissionpolicybindings") {
		return finding(Met, "you may create those of the guard")
	}
	return finding(Unmet, "you may not create those of the guard").remedy("ask for the permission").
		set("guard.enabled", false).turnsOff("the guard, which refuses unsafe scale-downs")
}

func checkPermissions(s Settings, c Cluster) *Finding {
	_, hasNamespace := c.namespace(c.Namespace)
	_, hasClass := c.class(s.StorageClass.Name)
	_, hasScratchClass := c.class(s.StorageClass.Name + "-scratch")
	var denied []string
	for _, r := range resources(s) {
		switch r.name {
		case "namespaces":
			r.needed = !hasNamespace && c.Namespaces.Err == nil
		case "storageclasses":
			r.needed = r.needed && !hasClass || s.createsScratchClass(c) && !hasScratchClass
		}
		if r.needed && slices.Contains(c.Denied, r.name) {
			denied = append(denied, r.name)
		}
	}
	if len(denied) > 0 {
		return finding(Unmet, "you may not create %s", strings.Join(denied, ", ")).remedy("ask for the permissions, or let an administrator install")
	}
	return finding(Met, "you may create the objects of the release")
}
