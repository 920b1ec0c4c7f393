//go:build e2e

package e2e

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/tests/internal/evidence"
	"github.com/qdrant-shepherd/shepherd/tests/internal/images"
)

// TestCore installs the production profile once, and tests four subjects through its proxy. Each has a file of its name.
func TestCore(t *testing.T) {
	c := requireCluster(t)
	const zones, setting = "rebalance: {readNodeZones: true}", "performance: {maxSearchThreads: 2}"
	requireImages(t, c, images.Nginx, images.Shepherd)
	d := prepare(t, c)
	d.shepherd, d.keepsProxy = true, true
	proxy, grpc := d.exposeProxy(t)
	d.installThree(t, zones)
	proxy.awaitProxy(t, 2)
	d.grpc = grpc
	d.longestOutage = 18 * time.Second
	// On two shared cores, the full rates can overload the servers without any disruption.
	d.slowLedgers = true
	require.NoError(t, c.HideZone(t.Context(), d.namespace, d.Pods(t)[0].Name)) // and its node is asked

	d.createWithDefaults(t, "defaults", profileReplicas, profileConsistency)
	dropCollection(t, d.connect(t, d.keys["api-key"]), "defaults")

	evidence.Run(t, "vector_workload", func(t *testing.T) { testVectors(t, d) })
	evidence.Run(t, "high_availability", func(t *testing.T) { d.testHighAvailability(t, zones, setting) })
	evidence.Run(t, "PodDisruptionBudget", d.testPodDisruptionBudget)
	// Last, because the load of the others would make it add a pod in the middle of them.
	evidence.Run(t, "HorizontalPodAutoscaler", func(t *testing.T) { d.testHorizontalPodAutoscaler(t, zones, setting) })
}
