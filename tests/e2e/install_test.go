//go:build e2e

package e2e

import (
	"encoding/json"
	"testing"

	terratest "github.com/gruntwork-io/terratest/modules/k8s"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/dev/workload"
	"github.com/qdrant-shepherd/shepherd/tests/internal/evidence"
)

// TestInstall: Given a namespace under Pod Security "restricted" and a Secret with keys; When production's values are installed; Then
// three peers form one cluster on three nodes, run with every tuned setting, and do what a vector database is for.
func TestInstall(t *testing.T) {
	c := requireCluster(t)
	d := install(t, c)

	evidence.Run(t, "no_container_was_restarted", func(t *testing.T) {
		for _, pod := range d.Pods(t) {
			assert.Zerof(t, pod.Status.ContainerStatuses[0].RestartCount, "%s waits for the peer that it joins through", pod.Name)
		}
	})
	evidence.Run(t, "each_peer_on_a_node_of_its_own", func(t *testing.T) {
		nodes := map[string]string{}
		for _, pod := range d.Pods(t) {
			assert.Emptyf(t, nodes[pod.Spec.NodeName], "%s shares its node", pod.Name)
			nodes[pod.Spec.NodeName] = pod.Name
		}
	})
	evidence.Run(t, "the_server_is_process_1_and_sees_no_token", func(t *testing.T) {
		for _, pod := range d.Pods(t) {
			out, err := c.Bash(t.Context(), d.namespace, pod.Name, `cat /proc/1/comm; grep 'Max open files' /proc/1/limits | awk '{print ($4 == $5)}'; ls /var/run/secrets 2>&1 || true`)
			require.NoError(t, err)
			assert.Contains(t, out, "qdrant\n1\n", "the server is PID 1, with its soft limit of open files at the hard one")
			assert.Contains(t, out, "No such file", "no service account token")
		}
	})
	evidence.Run(t, "settings_are_in_force", func(t *testing.T) { testSettings(t, d) })
	evidence.Run(t, "keys", func(t *testing.T) { testKeys(t, d) })
	evidence.Run(t, "network_policy", func(t *testing.T) { testNetworkPolicy(t, d) })
	evidence.Run(t, "vectors", func(t *testing.T) { testVectors(t, d) })
	evidence.Run(t, "helm_test", func(t *testing.T) {
		out := d.Test(t)
		assert.Contains(t, out, "is one of 3 peers")
		assert.Contains(t, out, "refused without the key")
	})
	evidence.Run(t, "services_lead_where_they_should", func(t *testing.T) {
		for name, ports := range map[string]int{"": 2, "-clients": 2, "-headless": 4} {
			service := terratest.GetServiceContext(t, t.Context(), d.Kubectl(), d.Fullname()+name)
			assert.Lenf(t, service.Spec.Ports, ports, "ports of %s", service.Name)
		}
		service := terratest.GetServiceContext(t, t.Context(), d.Kubectl(), d.Fullname())
		assert.Equal(t, "ClientIP", string(service.Spec.SessionAffinity))
	})
	evidence.Run(t, "logs_are_json_and_the_audit_log_is_written", func(t *testing.T) {
		pod := d.Pods(t)[0].Name
		text, err := c.Logs(t.Context(), d.namespace, pod, "qdrant", false)
		require.NoError(t, err)
		var entry struct{ Level string }
		require.NoErrorf(t, json.Unmarshal([]byte(lastLine(text)), &entry), "the last line: %s", lastLine(text))
		assert.NotEmpty(t, entry.Level)
		out, err := c.Bash(t.Context(), d.namespace, pod, "ls /qdrant/storage/audit")
		require.NoError(t, err)
		assert.NotEmpty(t, out)
	})
}

// testSettings reads back what values-prod and values-kind set; the server ignores a key that it does not know without a word.
func testSettings(t *testing.T, d *deployment) {
	db := d.connect(t, d.keys["api-key"])
	const name = "settings"
	require.NoError(t, workload.Create(t.Context(), db, workload.Collection{Name: name, Dim: 8}))
	defer func() { require.NoError(t, workload.Drop(t.Context(), db, name)) }()

	err := d.eachPeer(t.Context(), func(pod string, peer *clusterapi.Client) error {
		collection, err := peer.Collection(t.Context(), name)
		if err != nil {
			return err
		}
		config := collection.Config
		assert.Equal(t, 64, config.HNSW.M, "hnsw.m")
		assert.Equal(t, 1024, config.HNSW.EFConstruct, "hnsw.efConstruct")
		assert.Equal(t, 6000, config.HNSW.FullScanThreshold, "hnsw.fullScanThresholdKb")
		assert.Equal(t, 8, config.HNSW.MaxIndexingThreads, "hnsw.maxIndexingThreads")
		assert.Equal(t, new(9000), config.Optimizers.IndexingThreshold, "optimizers.indexingThresholdKb")
		assert.Equal(t, new(4), config.Optimizers.MaxOptimizationThreads, "optimizers.maxOptimizationThreads")
		assert.Equal(t, profileReplicas, config.Params.ReplicationFactor, "collection.replicationFactor")
		assert.Equal(t, profileConsistency, config.Params.WriteConsistencyFactor, "collection.writeConsistencyFactor")
		assert.Equal(t, 3, config.Params.ShardNumber, "collection.shardNumber")
		assert.JSONEq(t, `{"size":8,"distance":"Cosine","on_disk":true}`, string(config.Params.Vectors), "collection.vectorsMemory")

		raw, err := peer.Telemetry(t.Context(), 10)
		if err != nil {
			return err
		}
		var telemetry struct {
			SearchPool struct {
				HighCPUThreads int `json:"high_cpu_threads"`
			} `json:"search_pool"`
			App struct {
				Version string
				Audit   struct {
					Dir      string
					Rotation string
				}
			}
			Cluster struct {
				Config struct {
					Consensus struct {
						TickPeriodMs int `json:"tick_period_ms"`
					}
				}
			}
			Quota struct {
				Config json.RawMessage
			}
		}
		require.NoError(t, json.Unmarshal(raw, &telemetry))
		assert.JSONEq(t, `{"enabled":true,"max_query_limit":10000,"search_max_hnsw_ef":4096}`, string(config.StrictMode), "strictMode")
		assert.JSONEq(t, `{"enabled":true,"max_disk_usage_percent":100}`, string(telemetry.Quota.Config), "quotas")
		assert.Equal(t, 8, telemetry.SearchPool.HighCPUThreads, "performance.maxSearchThreads")
		assert.Equal(t, "/qdrant/storage/audit", telemetry.App.Audit.Dir, "audit.enabled")
		assert.Equal(t, 50, telemetry.Cluster.Config.Consensus.TickPeriodMs, "cluster.tickPeriodMs")

		// What no API tells: that nothing is sent home.
		log, err := d.cluster.Logs(t.Context(), d.namespace, pod, "qdrant", false)
		if err != nil {
			return err
		}
		assert.Contains(t, log, "Telemetry reporting disabled", "telemetry.enabled")
		return nil
	})
	require.NoError(t, err)
}
