//go:build e2e

package e2e

import (
	"testing"
	"time"

	terratest "github.com/gruntwork-io/terratest/modules/k8s"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/qdrant-shepherd/shepherd/internal/dev/wordvectors"
	"github.com/qdrant-shepherd/shepherd/internal/dev/workload"
	"github.com/qdrant-shepherd/shepherd/tests/internal/images"
	"github.com/qdrant-shepherd/shepherd/tests/internal/release"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// TestShepherdEndings: Given a release under shepherd with data, and keys that the chart has made, in a namespace that allows little; When it is
// put to rest, uninstalled, or its namespace is deleted; Then no pod holds that up, what is put to rest comes back as it was, the keys stay the
// same, and `helm test` passes.
func TestShepherdEndings(t *testing.T) {
	t.Parallel()
	c := requireCluster(t)
	requireImages(t, c, images.Shepherd)
	d := prepare(t, c)
	d.shepherd = true
	d.restrict(t)
	expectDenials(d.namespace) // the roles go before the last pod does
	const generated = "auth: {existingSecret: null, generate: true}"
	d.Install(t, release.Chart, d.values(t, generated))
	d.keys = d.generatedKeys(t)
	d.WaitReady(t, 3)
	d.awaitOneCluster(t, 3)
	d.Test(t)
	// An uninstall deletes the chart's policies before the pods have stopped, and under this one they could ask nobody any more: docs/operations/uninstall.md.
	require.NoError(t, c.NetworkingV1().NetworkPolicies(d.namespace).Delete(t.Context(), "platform", metav1.DeleteOptions{}))
	x := d.beginLedgerOf(t, 2, 1)
	x.Stop()

	step(t, "replicas: 0", func() {
		d.Upgrade(t, release.Chart, d.values(t, generated, "replicas: 0"))
		assert.Less(t, d.awaitPods(t, 0, timeouts.PodGone), timeouts.Ended)
	})
	step(t, "and back, with everything", func() {
		d.Upgrade(t, release.Chart, d.values(t, generated))
		d.WaitReady(t, 3)
		d.awaitOneCluster(t, 3)
		d.awaitActive(t, x.collection, 2)
		x.judge(t)
	})
	step(t, "helm uninstall", func() {
		d.Uninstall(t)
		assert.Less(t, d.awaitPods(t, 0, timeouts.PodGone), timeouts.Ended)
	})
	step(t, "installed again it is the same cluster", func() {
		d.Install(t, release.Chart, d.values(t, generated))
		assert.Equal(t, d.keys, d.generatedKeys(t))
		d.WaitReady(t, 3)
		d.awaitOneCluster(t, 3)
		d.awaitActive(t, x.collection, 2)
		x.judge(t)
	})
	step(t, "the namespace is deleted", func() {
		begin := time.Now()
		require.NoError(t, c.CoreV1().Namespaces().Delete(t.Context(), d.namespace, metav1.DeleteOptions{}))
		require.NoError(t, c.WaitPodsGone(t.Context(), d.namespace, d.Selector(), timeouts.PodGone))
		assert.Less(t, time.Since(begin), timeouts.Ended)
	})
}

// generatedKeys are the keys that the chart has made.
func (d *deployment) generatedKeys(t *testing.T) map[string]string {
	t.Helper()
	secret := terratest.GetSecretContext(t, t.Context(), d.Kubectl(), d.Fullname()+"-keys")
	keys := map[string]string{}
	for name, value := range secret.Data {
		require.GreaterOrEqual(t, len(value), 32)
		keys[name] = string(value)
	}
	require.Len(t, keys, 2)
	return keys
}

// TestUninstall: Given a release with data; When it is uninstalled, and installed again under its name; Then its volumes have stayed,
// and the new release is the old cluster with all of its data.
func TestUninstall(t *testing.T) {
	t.Parallel()
	c := requireCluster(t)
	d := install(t, c)
	const name = "kept"
	words, err := wordvectors.Frequent(1000)
	require.NoError(t, err)
	db := d.connect(t, d.keys["api-key"])
	require.NoError(t, workload.Create(t.Context(), db, workload.Words(name, 3, profileReplicas)))
	_, err = workload.Load(t.Context(), db, name, words.Base)
	require.NoError(t, err)
	before, peers := d.claims(t), d.peerIDs(t)

	step(t, "uninstall", func() {
		d.Uninstall(t)
		require.NoError(t, c.WaitPodsGone(t.Context(), d.namespace, d.Selector(), timeouts.PodGone))
	})
	step(t, "install again", func() {
		d.Install(t, release.Chart, d.values(t))
		d.WaitReady(t, 3)
		d.awaitOneCluster(t, 3)
	})
	after := d.claims(t)
	require.Len(t, before, 6, "data and snapshots of three pods")
	for claim, uid := range before {
		assert.Equalf(t, uid, after[claim], "the volume %s is the same", claim)
	}
	assert.Equal(t, peers, d.peerIDs(t), "the peers are the same")
	require.NoError(t, workload.RequireWords(t.Context(), d.connect(t, d.keys["api-key"]), name, words.Base))
}
