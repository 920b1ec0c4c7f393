package render

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/preflight"
	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
)

func TestThePreflightAsksForThePermissionsOfEveryObject(t *testing.T) {
	t.Parallel()
	const more = `{shepherd: {image: {repository: r}}, auth: {tokens: {shop: {collections: {c: read}}}}, volumeSnapshots: {createClass: true}}`
	for name, c := range map[string]struct {
		values string
		files  []string
	}{
		"everything":  {values: everything},
		"development": {files: chart.Layers("values-dev.yaml")},
		"keys":        {values: `{auth: {generate: true}, shepherd: {image: {repository: r}}}`},
		"hardened":    {values: withShepherd, files: chart.Layers("values-hardened.yaml")},
		"tokens":      {values: more, files: chart.Layers("values-hardened.yaml")},
	} {
		asked := askedRights(t, chart.Values(t, c.values, c.files...))
		for _, object := range chart.Render(t, c.values, chart.Over(c.files...)).All {
			for _, right := range rightsToInstall(object) {
				assert.True(t, slices.Contains(asked, right), "%s: %s needs %+v", name, object.ID(), right)
			}
		}
	}
}

// askedRights gives a user without rights those that the preflight asks for, until it asks for no more.
func askedRights(t *testing.T, values preflight.Values) []preflight.Right {
	t.Helper()
	settings, err := values.Settings()
	require.NoError(t, err)
	cluster := preflight.Cluster{
		Namespace: chart.Namespace, Groups: []string{"monitoring.coreos.com", "snapshot.storage.k8s.io"},
		Denied: preflight.Rights(settings, chart.Namespace),
	}
	cluster.Drivers.Err, cluster.SnapshotClasses.Err = assert.AnError, assert.AnError
	var asked []preflight.Right
	for {
		report, err := preflight.Check(values, cluster)
		require.NoError(t, err)
		before := len(asked)
		for _, finding := range report.Findings {
			asked = append(asked, finding.Rights...)
		}
		if len(asked) == before {
			return asked
		}
		cluster.Denied = slices.DeleteFunc(cluster.Denied, func(right preflight.Right) bool { return slices.Contains(asked, right) })
	}
}

// rightsToInstall returns what Helm does with an object, and what Kubernetes demands of its author.
func rightsToInstall(object chart.Object) []preflight.Right {
	namespace := object.Typed.GetNamespace()
	verbs := []string{"get", "create", "patch"}
	if object.Typed.GetAnnotations()["helm.sh/hook"] != "" {
		verbs = append(verbs, "list", "watch", "delete")
	}
	rights := rightsOn(object.GroupVersionKind(), namespace, verbs...)
	switch typed := object.Typed.(type) {
	case *rbacv1.Role:
		return append(rights, grantedRights(typed.Rules, namespace)...)
	case *rbacv1.ClusterRole:
		return append(rights, grantedRights(typed.Rules, "")...)
	case *admissionv1.ValidatingAdmissionPolicy:
		if typed.Spec.ParamKind == nil {
			return rights
		}
		parameter := schema.FromAPIVersionAndKind(typed.Spec.ParamKind.APIVersion, typed.Spec.ParamKind.Kind)
		return append(rights, rightsOn(parameter, "", "get")...)
	}
	return rights
}

func rightsOn(kind schema.GroupVersionKind, namespace string, verbs ...string) []preflight.Right {
	resource, _ := meta.UnsafeGuessKindToResource(kind)
	rule := rbacv1.PolicyRule{APIGroups: []string{kind.Group}, Resources: []string{resource.Resource}, Verbs: verbs}
	return grantedRights([]rbacv1.PolicyRule{rule}, namespace)
}

// grantedRights takes the first group of a rule, because those of the chart have one.
func grantedRights(rules []rbacv1.PolicyRule, namespace string) []preflight.Right {
	var rights []preflight.Right
	for _, rule := range rules {
		for _, resource := range rule.Resources {
			for _, verb := range rule.Verbs {
				rights = append(rights, preflight.Right{Verb: verb, Group: rule.APIGroups[0], Resource: resource, Namespace: namespace})
			}
		}
	}
	return rights
}
