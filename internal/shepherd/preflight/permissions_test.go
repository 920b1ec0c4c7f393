package preflight

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAUserWhoSeesNoClassGetsTheDefaultOne(t *testing.T) {
	t.Parallel()
	cluster := clusterWith(t, denying("get", "storage.k8s.io", "storageclasses", ""))
	cluster.Drivers.Err, cluster.Classes.Err = errors.New("forbidden"), errors.New("forbidden")
	report, byNeed := check(t, hardened(t, "persistence: {snapshots: {storageClass: own}}"), cluster)
	found := byNeed["class permissions"]
	assert.Equal(t, map[string]string{"storageClass.create": "false", "persistence.data.storageClass": "null"}, found.Values.Leaves())
	assert.Contains(t, found.TurnsOff, "encrypted volumes")
	assert.Equal(t, []Right{{Verb: "get", Group: "storage.k8s.io", Resource: "storageclasses"}}, found.Rights)
	assert.True(t, report.Fits())
}

func TestRightsAreDescribedWithTheirPlace(t *testing.T) {
	t.Parallel()
	rights := []Right{
		{Verb: "create", Resource: "pods", Namespace: "vectors"},
		{Verb: "get", Resource: "configmaps"},
		{Verb: "create", Resource: "secrets", Namespace: "shop"},
		{Verb: "create", Resource: "services", Namespace: "vectors"},
	}
	assert.Equal(t, "create pods, services; get configmaps cluster-wide; create secrets in the namespace shop", describeRights(rights, "vectors"))
}
