//go:build e2e

package e2e

import (
	"crypto/tls"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	terratest "github.com/gruntwork-io/terratest/modules/k8s"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/tests/internal/evidence"
	"github.com/qdrant-shepherd/shepherd/tests/internal/images"
	"github.com/qdrant-shepherd/shepherd/tests/internal/release"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// TestHardened: Given values-hardened.yaml on top of the production profile, and an objective; When a client connects through the load
// balancer's Service; Then it speaks TLS to the proxy alone and is tied to no peer, and the probe and the volume snapshots work.
func TestHardened(t *testing.T) {
	t.Parallel()
	c := requireCluster(t)
	requireNetworkPolicy(t, c)
	driver := requireCSI(t, c)
	requireImages(t, c, images.Nginx, images.Shepherd)
	file, err := os.ReadFile("../../values/values-hardened.yaml")
	require.NoError(t, err)
	d := prepare(t, c)
	d.shepherd = true
	d.Install(t, release.Chart, d.values(t, string(file), smallLogs,
		fmt.Sprintf("{persistence: {data: {storageClass: %s}}, volumeSnapshots: {className: %s}}", driver.StorageClass, driver.SnapshotClass),
		// kind has no load balancer, so the test uses a node port, which must lead to both pods of the proxy.
		"loadBalancer: {externalTrafficPolicy: Cluster}",
		"{collections: {words: {config: {vectors: {size: 2, distance: Dot}}}}, slo: {collections: {words: {availability: 99.9, recall: 0.95}}}}"))
	d.WaitReady(t, 3)
	ca := d.followTrust(t)
	p := &proxied{deployment: d}
	p.awaitProxy(t, 2)
	d.awaitActive(t, "words", 3)

	balancer := terratest.GetServiceContext(t, t.Context(), d.Kubectl(), "q-qdrant-lb")
	nodes, err := c.NodePortTargets(t.Context(), balancer.Spec.Ports[0].NodePort)
	require.NoError(t, err)
	entrance := clusterapi.NewWithHTTP("https://"+nodes[0], d.keys["api-key"], &http.Client{Transport: &http.Transport{
		DisableKeepAlives: true, TLSClientConfig: &tls.Config{RootCAs: ca.pool.Load(), ServerName: "q-qdrant-lb"},
	}})
	require.NoError(t, entrance.Upsert(t.Context(), "words", clusterapi.Object{"id": 1, "vector": []int{1, 2}}))

	evidence.Run(t, "the_proxy_is_the_only_way_in", p.testOnlyWayIn)
	evidence.Run(t, "a_client_is_tied_to_no_peer", func(t *testing.T) {
		// At the same time, or nginx would use one connection for all.
		peers := make([]clusterapi.PeerID, 40)
		var requests sync.WaitGroup
		for i := range peers {
			requests.Go(func() {
				view, err := entrance.CollectionCluster(t.Context(), "words")
				assert.NoError(t, err)
				peers[i] = view.PeerID
			})
		}
		requests.Wait()
		assert.Greater(t, len(slices.Compact(peers)), 1)
	})
	evidence.Run(t, "two_acknowledgements", func(t *testing.T) {
		words, err := entrance.Describe(t.Context(), "words")
		require.NoError(t, err)
		assert.EqualValues(t, "2", words.Config.Child("params")["write_consistency_factor"])
	})
	evidence.Run(t, "volume_snapshots", func(t *testing.T) {
		assert.Contains(t, d.shell(t, "", runbook(t, "snapshots.md")[takeSet]), "kept 1 sets")
	})
	evidence.Run(t, "the_probe_and_the_audit_log", func(t *testing.T) {
		probes, err := c.Pods(t.Context(), d.namespace, "app=qdrant-slo")
		require.NoError(t, err)
		require.Len(t, probes, 1)
		require.EventuallyWithT(t, func(c *assert.CollectT) {
			for _, name := range []string{"shepherd_slo_events_total", "shepherd_slo_exact_bytes_total"} {
				value, err := d.metric(t.Context(), probes[0].Name, name)
				require.NoError(c, err)
				require.Positive(c, value, name)
			}
			var shipped string
			for _, pod := range d.Pods(t) {
				text, err := d.cluster.Logs(t.Context(), d.namespace, pod.Name, "shepherd-audit", false)
				require.NoError(c, err)
				shipped += text
			}
			assert.Positive(c, strings.Count(shipped, `"subject":"slo-probe"`))
		}, timeouts.Rollout, 2*time.Second)
	})
}

// withoutCloud is for kind, which has neither a load balancer nor a CSI driver of its own.
const withoutCloud = "{loadBalancer: {enabled: false}, volumeSnapshots: {enabled: false}}"

// hardenedValues are those of the default installation.
func (d *deployment) hardenedValues(t *testing.T, own ...string) release.Values {
	t.Helper()
	hardened, err := os.ReadFile("../../values/values-hardened.yaml")
	require.NoError(t, err)
	lowLatency, err := os.ReadFile("../../values/values-low-latency.yaml")
	require.NoError(t, err)
	base := []string{string(hardened), string(lowLatency), smallLogs, withoutCloud}
	return d.values(t, append(base, own...)...)
}

// installHardened installs them. Clients of the deployment then go through its proxy.
func (d *deployment) installHardened(t *testing.T, own ...string) {
	t.Helper()
	d.shepherd = true
	proxy, grpc := d.exposeProxy(t)
	d.Install(t, release.Chart, d.hardenedValues(t, own...))
	d.WaitReady(t, 3)
	d.followTrust(t)
	d.grpc = grpc
	proxy.awaitProxy(t, 2)
}
