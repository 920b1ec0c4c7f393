package chart

import (
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	rbacv1 "k8s.io/api/rbac/v1"
)

// unnamed are the verbs that RBAC can't tie to a name, for there is none yet, or because they are about many.
var unnamed = []string{"create", "list", "watch"}

// namedByKind are the resources of which roles may name objects that the chart renders itself.
var namedByKind = map[string]string{"configmaps": "ConfigMap", "horizontalpodautoscalers": "HorizontalPodAutoscaler", "leases": "Lease", "statefulsets": "StatefulSet"}

// rights: a role says which objects, those are there, somebody has the role, and that is an account that pods run as.
func (f *findings) rights(o Objects) {
	bound := map[string]bool{}
	for _, object := range o.All {
		switch typed := object.Typed.(type) {
		case *rbacv1.RoleBinding:
			f.binding(o, object, typed.RoleRef, typed.Subjects, bound)
		case *rbacv1.ClusterRoleBinding:
			f.binding(o, object, typed.RoleRef, typed.Subjects, bound)
		case *rbacv1.Role:
			f.rules(o, object, typed.Rules)
		case *rbacv1.ClusterRole:
			f.rules(o, object, typed.Rules)
		}
	}
	for _, object := range o.All {
		if (object.Kind == "Role" || object.Kind == "ClusterRole") && !bound[object.ID()] {
			f.addf(object, "is bound to nobody")
		}
	}
}

func (f *findings) binding(o Objects, object Object, role rbacv1.RoleRef, subjects []rbacv1.Subject, bound map[string]bool) {
	bound[role.Kind+"/"+role.Name] = true
	if !o.Has(role.Kind, role.Name) {
		f.addf(object, "binds %s/%s, which is not rendered", role.Kind, role.Name)
	}
	if len(subjects) == 0 {
		f.addf(object, "binds nobody")
	}
	for _, subject := range subjects {
		runs := slices.ContainsFunc(o.workloads(), func(w workload) bool { return w.pod.ServiceAccountName == subject.Name })
		if subject.Kind != rbacv1.ServiceAccountKind || subject.Namespace != o.namespace || !runs {
			f.addf(object, "gives rights to %s/%s of namespace %q, which no pod of the release runs as", subject.Kind, subject.Name, subject.Namespace)
		}
	}
}

func (f *findings) rules(o Objects, object Object, rules []rbacv1.PolicyRule) {
	for _, rule := range rules {
		resources, verbs := strings.Join(rule.Resources, ", "), strings.Join(rule.Verbs, ", ")
		if slices.Contains(slices.Concat(rule.APIGroups, rule.Resources, rule.Verbs), "*") {
			f.addf(object, "has a wildcard in its rule for %s", resources)
		}
		// Events are made by their author under a name that nobody knows before; so are volume snapshots. A node or a
		// volume is any that a pod has.
		free := slices.Contains([]string{"events", "volumesnapshots", "nodes", "persistentvolumes"}, resources) ||
			slices.Equal(rule.Resources, []string{"namespaces"}) && object.Kind == "Role" // its own
		named := slices.ContainsFunc(rule.Verbs, func(verb string) bool { return !slices.Contains(unnamed, verb) })
		if named && !free && len(rule.ResourceNames) == 0 {
			f.addf(object, "may %s any of %s", verbs, resources)
		}
		// Only Secrets with certificates or tokens change: the two of the authority, or one that the chart creates.
		issues := verbs == "get, update" && (len(rule.ResourceNames) == 2 && slices.Contains(o.secretsOfKeys(), rule.ResourceNames[0]) ||
			len(rule.ResourceNames) == 1 && o.Has("Secret", rule.ResourceNames[0]))
		if slices.Contains(rule.Resources, "secrets") && verbs != "create" && verbs != "get" && !issues {
			f.addf(object, "may %s secrets", verbs)
		}
		for _, resource := range rule.Resources {
			kind, _, _ := strings.Cut(resource, "/") // a subresource belongs to its object
			for _, name := range rule.ResourceNames {
				if !o.names(kind, name) {
					f.addf(object, "names %s/%s, which is none of this release", resource, name)
				}
			}
		}
	}
}

// names reports whether an object of the release is called so: one that is rendered, or a pod or claim of its
// StatefulSet.
func (o Objects) names(resource, name string) bool {
	if kind, ok := namedByKind[resource]; ok {
		return o.Has(kind, name)
	}
	if resource == "secrets" {
		return o.Has("Secret", name) || slices.Contains(o.secretsOfKeys(), name)
	}
	return slices.ContainsFunc(list[*appsv1.StatefulSet](o), func(sts *appsv1.StatefulSet) bool {
		ordinal := func(prefix string) bool {
			number, found := strings.CutPrefix(name, prefix+sts.Name+"-")
			return found && number != "" && strings.Trim(number, "0123456789") == ""
		}
		switch resource {
		case "pods":
			return ordinal("")
		case "persistentvolumeclaims":
			// Roles name the claims of volumes that are switched off too, so that a refused upgrade does not change them.
			return slices.ContainsFunc([]string{"qdrant-storage-", "qdrant-snapshots-", "qdrant-audit-"}, ordinal)
		}
		return false
	})
}

// secretsOfKeys returns the names of the Secrets that containers take their environment from, and of those that shepherd is told to
// write.
func (o Objects) secretsOfKeys() []string {
	var names []string
	for _, w := range o.workloads() {
		for _, container := range slices.Concat(w.pod.InitContainers, w.pod.Containers) {
			for _, variable := range container.Env {
				if strings.HasSuffix(variable.Name, "_SECRET") {
					names = append(names, variable.Value)
				}
				if variable.ValueFrom != nil && variable.ValueFrom.SecretKeyRef != nil {
					names = append(names, variable.ValueFrom.SecretKeyRef.Name)
				}
			}
		}
	}
	return names
}
