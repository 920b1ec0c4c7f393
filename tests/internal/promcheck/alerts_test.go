package promcheck

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/rulefmt"
	"github.com/prometheus/prometheus/promql/promqltest"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// alertCases has, for each alert, series on which it has to fire and series on which it must not. A sample a minute,
// in the notation of promtool: `5x90` is 5 for 90 minutes, `0+2x90` rises by 2 each minute. x600 makes the evaluation
// last that long too.
var alertCases = map[string]struct {
	fires  []string
	silent []string
}{
	"QdrantInstanceDown": {
		fires:  []string{`up{job="qdrant", instance="a"} 0x90`},
		silent: []string{`up{job="qdrant", instance="a"} 1x90`, `up{job="qdrant", instance="a"} 0 1x90`, `up{job="other", instance="a"} 0x90`},
	},
	"QdrantErrorBudgetFastBurn": {
		fires:  []string{burning(15, "1h", "5m"), burning(7, "6h", "30m")},
		silent: []string{burning(14, "1h", "5m"), burning(99, "1h", "6h"), burning(99, "5m", "30m")},
	},
	"QdrantErrorBudgetSlowBurn": {
		fires:  []string{burning(4, "1d", "2h"), burning(2, "3d", "6h")},
		silent: []string{burning(2, "1d", "2h"), burning(99, "1d", "3d"), burning(99, "2h", "6h")},
	},
	"ShepherdStandbyBehind": {
		fires:  []string{standbyAge("writes", "301x90")},
		silent: []string{standbyAge("writes", "299x90"), standbyAge("deletes", "301x90")},
	},
	"ShepherdStandbyHalted": {
		fires:  []string{`shepherd_standby_halted{job="shepherd", collection="c"} 1x90`},
		silent: []string{`shepherd_standby_halted{job="shepherd", collection="c"} 1 0x90`},
	},
	"ShepherdStandbyDiffers": {
		fires:  []string{`shepherd_standby_audits_total{job="shepherd", result="different"} 0x60 1x30`},
		silent: []string{`shepherd_standby_audits_total{job="shepherd", result="passed"} 0+1x90`},
	},
	"ShepherdStandbyNotFollowing": {
		fires:  []string{`shepherd_standby_following{job="shepherd"} 0x90`, `up{job="shepherd"} 1x90`},
		silent: []string{`shepherd_standby_following{job="shepherd"} 0 0 1x90`},
	},
	"QdrantRecallLow": {
		fires:  []string{recallOf("0.94x90")},
		silent: []string{recallOf("0.96x90"), recallOf("0.94x5 0.96x90")},
	},
	"QdrantRecallUnknown": {
		fires:  []string{`shepherd_slo_recall_unknown{job="shepherd", reason="budget"} 1x90`},
		silent: []string{`shepherd_slo_recall_unknown{job="shepherd", reason="collecting"} 1x90`},
	},
	"QdrantProbeAbsent": {
		fires:  []string{`up{job="shepherd"} 1x90`, `shepherd_slo_events_total{job="shepherd"} 7x90`},
		silent: []string{`shepherd_slo_events_total{job="shepherd"} 0+60x90`},
	},
	"QdrantMetricsAbsent": {
		fires: []string{
			`up{job="qdrant", instance="a"} 1x90`,
		},
		silent: []string{
			`up{job="qdrant", instance="a"} 1x90
			app_status_recovery_mode{job="qdrant", instance="a"} 0x90`,
			`up{job="qdrant", instance="a"} 0x90`,
		},
	},
	"QdrantAbsent": {
		fires:  []string{`up{job="other", instance="a"} 1x90`},
		silent: []string{`up{job="qdrant", instance="a"} 0x90`},
	},
	"QdrantRecoveryMode": {
		fires:  []string{`app_status_recovery_mode{job="qdrant"} 1x90`},
		silent: []string{`app_status_recovery_mode{job="qdrant"} 0x90`},
	},
	"QdrantQuorumLost": {
		fires: []string{
			up(1, 0, 0) + peersAt("a", 3),
			up(1, 0) + peersAt("a", 2),
			// Another release with all its peers does not make up for it.
			up(1, 0, 0) + peersAt("a", 3) + `
				up{job="qdrant", namespace="other", instance="x"} 1x90
				cluster_peers_total{job="qdrant", namespace="other", instance="x"} 1x90`,
		},
		silent: []string{
			up(1, 1, 1) + peersAt("a", 3),
			up(1, 1, 0) + peersAt("a", 3),
			up(1) + peersAt("a", 1),
			// A single server, not in cluster mode.
			`up{job="qdrant", instance="a"} 1x90`,
		},
	},
	"QdrantPeersMissing": {
		fires:  []string{up(1, 1, 0) + peersAt("a", 3), up(1, 1) + peersAt("a", 3)},
		silent: []string{up(1, 1, 1) + peersAt("a", 3), `up{job="qdrant", instance="a"} 0x90`},
	},
	"QdrantPeerOutsideCluster": {
		fires:  []string{up(1, 1, 1, 1) + peersAt("a", 3) + peersAt("d", 1)},
		silent: []string{up(1, 1, 1) + peersAt("a", 3), up(1, 1, 0) + peersAt("a", 3)},
	},
	"QdrantPeersDisagree": {
		fires:  []string{peersAt("a", 3) + peersAt("b", 1)},
		silent: []string{peersAt("a", 3) + peersAt("b", 3), `cluster_peers_total{job="qdrant", instance="a"} 1 1 3x90` + peersAt("b", 3)},
	},
	"QdrantConsensusStopped": {
		fires: []string{`
			cluster_working_state{job="qdrant", instance="a", state="working"} 0x90
			cluster_working_state{job="qdrant", instance="a", state="stopped"} 1x90`},
		silent: []string{
			`cluster_working_state{job="qdrant", instance="a", state="working"} 1x90
			cluster_working_state{job="qdrant", instance="a", state="stopped"} 0x90`,
			// It was restarted, and works.
			`cluster_working_state{job="qdrant", instance="a", state="stopped"} 0x10 1x3 0x75`,
		},
	},
	"QdrantConsensusRestarts": {
		fires: []string{
			`cluster_working_state{job="qdrant", instance="a", state="stopped"} 0x10 1x3 0x75`,
			`cluster_working_state{job="qdrant", instance="a", state="stopped"} 1x90`,
		},
		silent: []string{
			`cluster_working_state{job="qdrant", instance="a", state="stopped"} 0x90`,
			// One failure, which the restart cured.
			`cluster_working_state{job="qdrant", instance="a", state="stopped"} 0x10 1 0x78`,
			// The last answer of a server that was stopped.
			`cluster_working_state{job="qdrant", instance="a", state="stopped"} 0x10 1 stale`,
		},
	},
	"QdrantConsensusPending": {
		fires:  []string{`cluster_pending_operations_total{job="qdrant", instance="a"} 2x90`},
		silent: []string{`cluster_pending_operations_total{job="qdrant", instance="a"} 0x90`, `cluster_pending_operations_total{job="qdrant", instance="a"} 2 0 1 0 2 1 0x90`},
	},
	"QdrantLeaderChanges": {
		fires: []string{`cluster_term{job="qdrant", instance="a"} 1 1 2 2 3 3 4 4 5 5 6 6 7 7 8x80`},
		silent: []string{
			`cluster_term{job="qdrant", instance="a"} 7x90`,
			// A rollout of three pods.
			`cluster_term{job="qdrant", instance="a"} 7x9 8x9 9x9 10x60`,
		},
	},
	"QdrantShardUnavailable": {
		fires: []string{replicas(0, 1)},
		// No collection at all: 0 active replicas, and none that is not active.
		silent: []string{replicas(0, 0), replicas(1, 1), replicas(2, 0)},
	},
	"QdrantReplicasNotActive": {
		fires:  []string{replicas(1, 1)},
		silent: []string{replicas(2, 0), `collection_dead_replicas{job="qdrant", instance="a"} 4 3 2 1 0x90`},
	},
	"QdrantReplicasMissing": {
		fires:  []string{replicas(1, 0) + peersAt("a", 3)},
		silent: []string{replicas(2, 0) + peersAt("a", 3), replicas(0, 0) + peersAt("a", 3), replicas(1, 0) + peersAt("a", 1), replicas(1, 0)},
	},
	"QdrantRestErrors": {
		fires: []string{
			requests("rest", "200", 950) + requests("rest", "500", 50),
			requests("rest", "200", 950) + requests("rest", "408", 50),
			// Nothing but errors.
			requests("rest", "503", 10),
		},
		silent: []string{
			requests("rest", "200", 1000),
			requests("rest", "200", 1000) + requests("rest", "500", 1),
			requests("rest", "200", 500) + requests("rest", "404", 500),
			requests("rest", "200", 0) + requests("rest", "500", 0),
		},
	},
	"QdrantGrpcErrors": {
		fires:  []string{requests("grpc", "0", 950) + requests("grpc", "14", 50), requests("grpc", "13", 10)},
		silent: []string{requests("grpc", "0", 1000), requests("grpc", "0", 500) + requests("grpc", "3", 500) + requests("grpc", "16", 100)},
	},
	"QdrantSearchLatencyHigh": {
		fires: []string{
			latency("rest", "/collections/{collection_name}/points/query", 900, 900, 1000),
			latency("rest", "/collections/{collection_name}/points/search/batch", 900, 900, 1000),
			latency("grpc", "/qdrant.Points/QueryBatch", 900, 900, 1000),
			// Slow over gRPC, fast and rare over REST.
			latency("grpc", "/qdrant.Points/Search", 900, 900, 1000) + latency("rest", "/collections/{collection_name}/points/query", 10, 10, 10),
		},
		silent: []string{
			latency("rest", "/collections/{collection_name}/points/query", 990, 1000, 1000),
			latency("rest", "/collections/{collection_name}/points/query", 0, 0, 0),
			// Writes and scrolls may take their time.
			latency("rest", "/collections/{collection_name}/points", 0, 0, 1000),
			latency("grpc", "/qdrant.Points/Upsert", 0, 0, 1000),
			latency("grpc", "/qdrant.Points/Scroll", 0, 0, 1000),
		},
	},
	"QdrantQuotaExceeded": {
		fires:  []string{`quota_exceeded{job="qdrant", resource="disk"} 1x90`},
		silent: []string{`quota_exceeded{job="qdrant", resource="disk"} 0x90`, `quota_exceeded{job="qdrant", resource="memory"} 0x10 1 0x78`},
	},
	"QdrantOpenFilesHigh": {
		fires:  []string{"process_open_fds{job=\"qdrant\"} 60000x90\nprocess_max_fds{job=\"qdrant\"} 65536x90"},
		silent: []string{"process_open_fds{job=\"qdrant\"} 200x90\nprocess_max_fds{job=\"qdrant\"} 65536x90", "process_open_fds{job=\"qdrant\"} 200x90\nprocess_max_fds{job=\"qdrant\"} 0x90"},
	},
	"QdrantMemoryMapsHigh": {
		fires:  []string{"process_open_mmaps{job=\"qdrant\"} 60000x90\nsystem_max_mmaps{job=\"qdrant\"} 65530x90"},
		silent: []string{"process_open_mmaps{job=\"qdrant\"} 200x90\nsystem_max_mmaps{job=\"qdrant\"} 65530x90"},
	},

	"QdrantVolumeNearlyFull": {
		fires:  []string{volume("qdrant-claims", "10x90")},
		silent: []string{volume("qdrant-claims", "20x90"), volume("other", "1x90")},
	},
	"QdrantVolumeFillingUp": {
		// 100 when empty; 49 left, and 0.05 less each minute: gone after 980 minutes.
		fires: []string{volume("qdrant-claims", "49-0.05x600")},
		silent: []string{
			volume("qdrant-claims", "49x600"),
			// Slow: 0.005 a minute leaves enough for days.
			volume("qdrant-claims", "49-0.005x600"),
			// Fast, and much left.
			volume("qdrant-claims", "100-0.08x600"),
			volume("other", "49-0.05x600"),
		},
	},
	"QdrantVolumeInodesLow": {
		fires:  []string{inodes(5, 100)},
		silent: []string{inodes(50, 100), inodes(0, 0)},
	},
	"QdrantKubernetesMetricsAbsent": {
		fires: []string{
			`container_memory_working_set_bytes{namespace="qdrant", pod="qdrant-pods"} 1x90
			kube_pod_status_ready{namespace="qdrant", pod="qdrant-pods"} 1x90`,
			`kubelet_volume_stats_available_bytes{namespace="qdrant", persistentvolumeclaim="qdrant-claims"} 1x90
			container_memory_working_set_bytes{namespace="qdrant", pod="qdrant-pods"} 1x90`,
			`kubelet_volume_stats_available_bytes{namespace="qdrant", persistentvolumeclaim="qdrant-claims"} 1x90
			kube_pod_status_ready{namespace="qdrant", pod="qdrant-pods"} 1x90`,
		},
		silent: []string{
			`kubelet_volume_stats_available_bytes{namespace="qdrant", persistentvolumeclaim="qdrant-claims"} 1x90
			container_memory_working_set_bytes{namespace="qdrant", pod="qdrant-pods"} 1x90
			kube_pod_status_ready{namespace="qdrant", pod="qdrant-pods"} 1x90`,
		},
	},
	"QdrantClaimPending": {
		fires: []string{`kube_persistentvolumeclaim_status_phase{namespace="qdrant", persistentvolumeclaim="qdrant-claims", phase="Pending"} 1x90`},
		silent: []string{
			`kube_persistentvolumeclaim_status_phase{namespace="qdrant", persistentvolumeclaim="qdrant-claims", phase="Bound"} 1x90`,
			`kube_persistentvolumeclaim_status_phase{namespace="qdrant", persistentvolumeclaim="qdrant-claims", phase="Pending"} 1x5 0x84`,
		},
	},
	"QdrantAutoscalerAtMaximum": {
		fires:  []string{autoscaler("10x90")},
		silent: []string{autoscaler("9x90"), autoscaler("10x20 9x69")},
	},
	"QdrantMemoryNearLimit": {
		fires:  []string{memory("container_memory_rss", 90, 100)},
		silent: []string{memory("container_memory_rss", 50, 100), memory("container_memory_working_set_bytes", 99, 100)},
	},
	"QdrantWorkingSetNearLimit": {
		fires:  []string{memory("container_memory_working_set_bytes", 97, 100)},
		silent: []string{memory("container_memory_working_set_bytes", 90, 100), memory("container_memory_rss", 99, 100)},
	},
	"QdrantOutOfMemoryKilled": {
		fires: []string{`
			kube_pod_container_status_last_terminated_reason{namespace="qdrant", pod="qdrant-pods", container="qdrant", reason="OOMKilled"} 1x90
			kube_pod_container_status_restarts_total{namespace="qdrant", pod="qdrant-pods", container="qdrant"} 0x9 1x80`},
		silent: []string{
			// Long ago.
			`kube_pod_container_status_last_terminated_reason{namespace="qdrant", pod="qdrant-pods", container="qdrant", reason="OOMKilled"} 1x90
			kube_pod_container_status_restarts_total{namespace="qdrant", pod="qdrant-pods", container="qdrant"} 1x90`,
			// For another reason.
			`kube_pod_container_status_last_terminated_reason{namespace="qdrant", pod="qdrant-pods", container="qdrant", reason="Error"} 1x90
			kube_pod_container_status_restarts_total{namespace="qdrant", pod="qdrant-pods", container="qdrant"} 0x9 1x80`,
		},
	},
	"QdrantPodRestarts": {
		fires:  []string{`kube_pod_container_status_restarts_total{namespace="qdrant", pod="qdrant-pods", container="qdrant"} 0x9 1x9 2x9 3x9 4x80`},
		silent: []string{`kube_pod_container_status_restarts_total{namespace="qdrant", pod="qdrant-pods", container="qdrant"} 0x9 1x80`},
	},
	"QdrantPodNotReady": {
		fires:  []string{`kube_pod_status_ready{namespace="qdrant", pod="qdrant-pods", condition="true"} 0x90`},
		silent: []string{`kube_pod_status_ready{namespace="qdrant", pod="qdrant-pods", condition="true"} 1x90`, `kube_pod_status_ready{namespace="qdrant", pod="qdrant-pods", condition="true"} 0x10 1x80`},
	},

	"ShepherdMetricsAbsent": {
		fires: []string{
			`shepherd_leader{job="shepherd"} 1x90
			up{job="shepherd", container="shepherd-watch"} 1x90`,
			`shepherd_leader{job="shepherd"} 1x90
			shepherd_last_observation_timestamp_seconds{job="shepherd"} 1x90`,
			`shepherd_leader{job="shepherd"} 1x90
			up{job="shepherd", container="shepherd-watch"} 1x90
			shepherd_last_observation_timestamp_seconds{job="shepherd"} 1x90
			shepherd_backup_objective_seconds{job="shepherd"} 1x90`,
			`shepherd_leader{job="shepherd"} 1x90
			up{job="shepherd", container="shepherd-watch"} 1x90
			shepherd_last_observation_timestamp_seconds{job="shepherd"} 1x90
			shepherd_volume_snapshot_objective_seconds{job="shepherd"} 1x90`,
			`shepherd_leader{job="shepherd"} 1x90
			up{job="shepherd", container="shepherd-watch"} 1x90
			shepherd_last_observation_timestamp_seconds{job="shepherd"} 1x90
			shepherd_certificate_pending{job="shepherd"} 1x90`,
		},
		silent: []string{
			`shepherd_leader{job="shepherd"} 1x90
			up{job="shepherd", container="shepherd-watch"} 1x90
			shepherd_last_observation_timestamp_seconds{job="shepherd"} 1x90
			shepherd_backup_objective_seconds{job="shepherd"} 1x90
			shepherd_backup_newest_timestamp_seconds{job="shepherd"} 1x90`,
		},
	},
	"ShepherdNotLeading": {
		fires: []string{
			`up{job="shepherd", container="tend"} 1x90`,
			`up{job="shepherd", container="tend"} 1x90
			shepherd_leader{job="shepherd"} 0x90`,
		},
		silent: []string{
			`up{job="shepherd", container="tend"} 1x90
			shepherd_leader{job="shepherd"} 1x90`,
			`up{job="shepherd", container="tend"} 0x90`,
		},
	},
	"ShepherdTendDown": {
		fires: []string{
			tend("up", "", "0x90"),
			// There is none, and the pods' own answer.
			watch("up", "", "1x90"),
		},
		silent: []string{
			tend("up", "", "1x90"),
			tend("up", "", "1x20 0x5 1x60"),
			// Two during an update of it, of which one is not there yet.
			tend("up", `, pod="old"`, "1x90") + tend("up", `, pod="new"`, "0x90"),
		},
	},
	"ShepherdNotObserving": {
		fires: []string{
			// Never.
			tend("shepherd_last_observation_timestamp_seconds", "", "0x90"),
			// Not since minute 30. That each sidecar sees its own server does not help.
			tend("shepherd_last_observation_timestamp_seconds", "", "0+60x30 1800x60") + watch("shepherd_last_observation_timestamp_seconds", "", "0+60x90"),
		},
		silent: []string{
			tend("shepherd_last_observation_timestamp_seconds", "", "0+60x90"),
			// A second one, which does not lead.
			tend("shepherd_last_observation_timestamp_seconds", `, pod="old"`, "0+60x90") + tend("shepherd_last_observation_timestamp_seconds", `, pod="new"`, "0x90"),
			// A sidecar whose server loads for long.
			tend("shepherd_last_observation_timestamp_seconds", "", "0+60x90") + watch("shepherd_last_observation_timestamp_seconds", "", "0x90"),
		},
	},
	"ShepherdKeyRefused": {
		fires: []string{
			tend("shepherd_servers_without_answer", `, reason="refused-key"`, "1x90"),
			// One of two tends leads.
			tend("shepherd_servers_without_answer", `, reason="refused-key", pod="old"`, "0x90") + tend("shepherd_servers_without_answer", `, reason="refused-key", pod="new"`, "3x90"),
		},
		silent: []string{
			tend("shepherd_servers_without_answer", `, reason="refused-key"`, "0x90"),
			tend("shepherd_servers_without_answer", `, reason="unreachable"`, "3x90"),
			// Until the kubelet has updated the files of the Secret.
			tend("shepherd_servers_without_answer", `, reason="refused-key"`, "0x20 3x3 0x66"),
		},
	},
	"ShepherdKubernetesErrors": {
		fires:  []string{watch("shepherd_observation_errors_total", `, target="kubernetes"`, "0+2x90"), tend("shepherd_observation_errors_total", `, target="kubernetes"`, "0+2x90")},
		silent: []string{watch("shepherd_observation_errors_total", `, target="kubernetes"`, "0x40 20x50"), watch("shepherd_observation_errors_total", `, target="qdrant"`, "0+60x90")},
	},
	"ShepherdUnsupportedServer": {
		fires:  []string{tend("shepherd_unsupported_server", "", "1x90")},
		silent: []string{tend("shepherd_unsupported_server", "", "0x90"), tend("shepherd_unsupported_server", "", "0 1 1 0x90")},
	},
	"ShepherdFeatureFailed": {
		fires: []string{tend("shepherd_feature_check", `, feature="backups", result="failed"`, "1x90")},
		silent: []string{
			tend("shepherd_feature_check", `, feature="backups", result="unknown"`, "1x90"),
			tend("shepherd_feature_check", `, feature="backups", result="works"`, "1x90"),
		},
	},
	"ShepherdPaused": {
		fires:  []string{tend("shepherd_paused", "", "1x600")},
		silent: []string{tend("shepherd_paused", "", "0x600"), tend("shepherd_paused", "", "1x200 0x400")},
	},
	"ShepherdMovesFail": {
		fires: []string{tend("shepherd_moves_total", `, kind="move", why="drain", result="failed"`, "0+1x90")},
		silent: []string{
			tend("shepherd_moves_total", `, kind="move", why="drain", result="finished"`, "0+1x90"),
			tend("shepherd_moves_total", `, kind="move", why="drain", result="failed"`, "0x20 1x70"),
		},
	},
	"ShepherdLeadersDisagree": {
		fires: []string{peerInfo("1", "1", "1x90") + peerInfo("2", "1", "1x90") + peerInfo("3", "3", "1x90")},
		silent: []string{
			peerInfo("1", "1", "1x90") + peerInfo("2", "1", "1x90") + peerInfo("3", "1", "1x90"),
			// One that has none is another matter.
			peerInfo("1", "1", "1x90") + peerInfo("2", "0", "1x90"),
			// An election.
			peerInfo("1", "1", "1x20 stale") + peerInfo("1", "2", "_x21 1x60") + peerInfo("2", "2", "_x20 1x61"),
			// Another release has a leader of its own.
			peerInfo("1", "1", "1x90") + "\n" + `shepherd_peer_info{job="shepherd", container="tend", namespace="other", peer="9", leader="9"} 1x90`,
		},
	},
	"ShepherdNoLeader": {
		fires:  []string{peerInfo("1", "0", "1x90") + peerInfo("2", "0", "1x90"), peerInfo("1", "1", "1x90") + peerInfo("2", "0", "1x90")},
		silent: []string{peerInfo("1", "1", "1x90"), peerInfo("1", "0", "1 1 1 stale") + peerInfo("1", "1", "_x3 1x87")},
	},
	"ShepherdReplicasMissing": {
		fires: []string{tend("shepherd_replicas_missing", `, collection="docs"`, "2x90")},
		silent: []string{
			tend("shepherd_replicas_missing", `, collection="docs"`, "0x90"),
			tend("shepherd_replicas_missing", `, collection="docs"`, "12-1x12 0x78"),
		},
	},
	"ShepherdReplicasNotLoaded": {
		fires: []string{tend("shepherd_replicas", `, collection="docs", state="Dummy"`, "1x90")},
		silent: []string{
			tend("shepherd_replicas", `, collection="docs", state="Active"`, "6x90"),
			tend("shepherd_replicas", `, collection="docs", state="Dummy"`, "1x3 stale"),
		},
	},
	"ShepherdReplicasNotRecovered": {
		fires: []string{tend("shepherd_replicas_unrecovered", `, collection="docs"`, "1x90")},
		silent: []string{
			tend("shepherd_replicas_unrecovered", `, collection="docs"`, "0x90"),
			tend("shepherd_replicas_unrecovered", `, collection="docs"`, "3x1 0x88"),
		},
	},
	"ShepherdReplicasUnknown": {
		fires: []string{tend("shepherd_replicas", `, collection="docs", state="Unknown"`, "1x90")},
		silent: []string{
			tend("shepherd_replicas", `, collection="docs", state="Dummy"`, "1x90"),
			tend("shepherd_replicas", `, collection="docs", state="Unknown"`, "1x20 stale"),
		},
	},
	"ShepherdConsensusStuck": {
		fires:  []string{tend("shepherd_blocked", `, reason="ConsensusStuck"`, "1x90")},
		silent: []string{tend("shepherd_blocked", `, reason="LostVolume"`, "1x90"), tend("shepherd_blocked", `, reason="ConsensusStuck"`, "0x90")},
	},
	"ShepherdDrainBlocked": {
		fires:  []string{tend("shepherd_blocked", `, reason="DrainBlocked"`, "3x90")},
		silent: []string{tend("shepherd_blocked", `, reason="LostVolume"`, "1x90"), tend("shepherd_blocked", `, reason="DrainBlocked"`, "1x5 0x85")},
	},
	"ShepherdNeedsAttention": {
		fires: []string{tend("shepherd_blocked", `, reason="LostVolume"`, "1x90"), tend("shepherd_blocked", `, reason="PodWaits"`, "1x90")},
		silent: []string{
			// These have alerts of their own.
			tend("shepherd_blocked", `, reason="ConsensusStuck"`, "1x90"),
			tend("shepherd_blocked", `, reason="DrainBlocked"`, "1x90"), tend("shepherd_blocked", `, reason="KeyRefused"`, "1x90"), tend("shepherd_blocked", `, reason="PeerFull"`, "1x90"),
			tend("shepherd_blocked", `, reason="LostVolume"`, "1x10 0x80"),
		},
	},
	"ShepherdPeersWithoutPod": {
		fires:  []string{tend("shepherd_peers_without_pod", "", "1x90")},
		silent: []string{tend("shepherd_peers_without_pod", "", "0x90"), tend("shepherd_peers_without_pod", "", "1x10 0x80")},
	},
	"ShepherdTransferStuck": {
		fires: []string{tend("shepherd_transfer_age_seconds", `, collection="docs", shard="4", from="1", to="2"`, "0+60x90")},
		silent: []string{
			tend("shepherd_transfer_age_seconds", `, collection="docs", shard="4", from="1", to="2"`, "0+60x50 _x40"),
			// One after the other.
			tend("shepherd_transfer_age_seconds", `, collection="docs", shard="4", from="1", to="2"`, "0+60x45 _x45") +
				tend("shepherd_transfer_age_seconds", `, collection="docs", shard="5", from="1", to="2"`, "_x45 0+60x45"),
		},
	},
	"ShepherdRestoreUnfinished": {
		fires:  []string{tend("shepherd_unfinished_restore", `, collection="words"`, "_x20 1x69")},
		silent: []string{tend("shepherd_unfinished_restore", `, collection="words"`, "_x20 1x2 stale")},
	},
	"ShepherdReplicasDiffer": {
		fires:  []string{tend("shepherd_differing_points", `, collection="words", shard="0"`, "_x20 20x69")},
		silent: []string{tend("shepherd_differing_points", `, collection="words", shard="0"`, "_x20 20x2 stale")},
	},
	"ShepherdCollectionRed": {
		fires:  []string{tend("shepherd_red_replicas", `, collection="words"`, "_x20 1x69")},
		silent: []string{tend("shepherd_red_replicas", `, collection="words"`, "1x3 stale")},
	},
	"ShepherdPrimarySteppedDown": {
		fires:  []string{tend("shepherd_standby_stepped_down", "", "0x20 1x69")},
		silent: []string{tend("shepherd_standby_stepped_down", "", "0x90")},
	},
	"ShepherdPayloadIndexMissing": {
		fires:  []string{tend("shepherd_missing_payload_index", `, collection="words", field="team", command="create-index words"`, "_x20 1x69")},
		silent: []string{tend("shepherd_missing_payload_index", `, collection="words", field="team", command="create-index words"`, "1 stale")},
	},
	"ShepherdGraphsLackLinks": {
		fires:  []string{tend("shepherd_late_index_timestamp_seconds", `, collection="words"`, "60x90")},
		silent: []string{tend("shepherd_late_index_timestamp_seconds", `, collection="words"`, "60x30 stale")},
	},
	"ShepherdCollectionNotIndexed": {
		fires:  []string{tend("shepherd_unindexed_vectors", `, collection="words"`, "_x20 100000x69")},
		silent: []string{tend("shepherd_unindexed_vectors", `, collection="words"`, "100000x10 stale")},
	},
	"ShepherdDeclarationUnmet": {
		fires:  []string{tend("shepherd_declarations_unmet", `, feature="tokens"`, "0x20 1x69")},
		silent: []string{tend("shepherd_declarations_unmet", `, feature="tokens"`, "1x10 0x79")},
	},
	"ShepherdPointsUndated": {
		fires:  []string{tend("shepherd_retention_undated_points", `, collection="chats"`, "3x600")},
		silent: []string{tend("shepherd_retention_undated_points", `, collection="chats"`, "0x10 3x60 0x530")},
	},
	"ShepherdAuditNotShipped": {
		fires:  []string{watch("shepherd_audit_lag_bytes", "", rising(1_000_000)), watch("shepherd_audit_dropped_bytes_total", "", "0x60 500x29")},
		silent: []string{watch("shepherd_audit_lag_bytes", "", constant(100_000)) + watch("shepherd_audit_dropped_bytes_total", "", constant(500))},
	},
	"ShepherdPeerFenced": {
		fires:  []string{tend("shepherd_last_fenced_timestamp_seconds", `, pod="q-qdrant-1"`, "_x20 1200+60x69")},
		silent: []string{tend("shepherd_last_fenced_timestamp_seconds", `, pod="q-qdrant-1"`, "-4000x90")},
	},
	"ShepherdLoneWrites": {
		fires:  []string{tend("shepherd_lone_write_spans", `, pod="q-qdrant-1"`, "0x20 1x69")},
		silent: []string{tend("shepherd_lone_write_spans", `, pod="q-qdrant-1"`, "0x90")},
	},
	"ShepherdStopForced": {
		fires: []string{tend("shepherd_last_forced_stop_timestamp_seconds", `, pod="q-qdrant-1", reason="max_wait"`, "_x20 1200x69")},
		silent: []string{
			// Long ago, before the cluster had any metrics.
			tend("shepherd_last_forced_stop_timestamp_seconds", `, pod="q-qdrant-1", reason="max_wait"`, "-4000x90"),
			tend("shepherd_replicas", `, state="Active"`, "1x90"),
		},
	},
	"ShepherdStopHeld": {
		fires:  []string{watch("shepherd_stop_wait_seconds", "", "0x10 0+60x80")},
		silent: []string{watch("shepherd_stop_wait_seconds", "", "0x90"), watch("shepherd_stop_wait_seconds", "", "0x10 0+60x10 0x70")},
	},
	// The tests begin at the time 0.
	"ShepherdCertificateExpires": {
		fires:  []string{watch("shepherd_certificate_expiry_timestamp_seconds", `, port="6333"`, "864000x90") + watch("shepherd_certificate_expiry_timestamp_seconds", `, port="6334"`, "86400x90")},
		silent: []string{watch("shepherd_certificate_expiry_timestamp_seconds", `, port="6334"`, "864000x90")},
	},
	"ShepherdCertificateOutdated": {
		fires:  []string{watch("shepherd_certificate_outdated", `, port="6333"`, "0x600") + watch("shepherd_certificate_outdated", `, port="6334"`, "1x600")},
		silent: []string{watch("shepherd_certificate_outdated", `, port="6334"`, "0x10 1x60 0x530")},
	},
	"ShepherdCertificatePending": {
		fires:  []string{tend("shepherd_certificate_pending", "", "1x600")},
		silent: []string{tend("shepherd_certificate_pending", "", "0x10 1x60 0x530")},
	},
	"ShepherdBackupTooOld": {
		fires:  []string{tend("shepherd_backup_newest_timestamp_seconds", "", "0x300") + tend("shepherd_backup_objective_seconds", `, objective="rpo"`, "600x300")},
		silent: []string{tend("shepherd_backup_newest_timestamp_seconds", "", "0+60x300") + tend("shepherd_backup_objective_seconds", `, objective="rpo"`, "600x300"), tend("shepherd_backup_newest_timestamp_seconds", "", "0x300")},
	},
	"ShepherdBackupUnverified": {
		fires:  []string{tend("shepherd_backup_verified_timestamp_seconds", "", "0x300") + tend("shepherd_backup_objective_seconds", `, objective="verify"`, "600x300")},
		silent: []string{tend("shepherd_backup_verified_timestamp_seconds", "", "0+60x300") + tend("shepherd_backup_objective_seconds", `, objective="verify"`, "600x300"), tend("shepherd_backup_verified_timestamp_seconds", "", "0x300")},
	},
	"ShepherdBackupLogBroken": {
		fires:  []string{tend("shepherd_backup_broken_logs", "", "3x600")},
		silent: []string{tend("shepherd_backup_broken_logs", "", "0x600"), tend("shepherd_backup_broken_logs", "", "3x60 0x540")},
	},
	"ShepherdRestoreTooSlow": {
		fires:  []string{tend("shepherd_backup_restore_seconds", "", "700x300") + tend("shepherd_backup_objective_seconds", `, objective="rto"`, "600x300")},
		silent: []string{tend("shepherd_backup_restore_seconds", "", "500x300") + tend("shepherd_backup_objective_seconds", `, objective="rto"`, "600x300"), tend("shepherd_backup_restore_seconds", "", "700x300")},
	},
	"ShepherdBackupFailed": {
		fires:  []string{tend("shepherd_backup_failed", `, operation="verify"`, "1x90")},
		silent: []string{tend("shepherd_backup_failed", `, operation="restore"`, "1x90"), tend("shepherd_backup_failed", `, operation="list"`, "0x10 1x5 0x70")},
	},
	"ShepherdVolumeSnapshotsTooOld": {
		fires:  []string{tend("shepherd_volume_snapshot_newest_timestamp_seconds", "", "0x300") + tend("shepherd_volume_snapshot_objective_seconds", "", "600x300")},
		silent: []string{tend("shepherd_volume_snapshot_newest_timestamp_seconds", "", "0+60x300") + tend("shepherd_volume_snapshot_objective_seconds", "", "600x300")},
	},
	"ShepherdVolumeSnapshotsFailed": {
		fires:  []string{tend("shepherd_volume_snapshot_failed", `, operation="volumeSnapshotPrune"`, "1x90")},
		silent: []string{tend("shepherd_volume_snapshot_failed", `, operation="list"`, "0x10 1x5 0x70")},
	},
	"QdrantProxyAbsent": {
		fires: []string{
			`up{job="shepherd", container="tend"} 1x90`,
		},
		silent: []string{
			`shepherd_proxy_up{job="shepherd"} 0x90`,
		},
	},
	"QdrantProxyDown": {
		fires: []string{
			proxy("up", "", "0x90") + proxy("up", `, pod="other"`, "0x90"),
			proxy("up", "", "1x90") + proxy("shepherd_proxy_up", "", "0x90"),
		},
		silent: []string{
			proxy("up", "", "0x90") + proxy("up", `, pod="other"`, "1x90") + proxy("shepherd_proxy_up", `, pod="other"`, "1x90"),
			tend("up", "", "0x90"), // there is no proxy
		},
	},
	"QdrantProxyErrors": {
		fires: []string{
			proxy("shepherd_proxy_requests_total", `, api="rest", status="200"`, "0+90x90") + proxy("shepherd_proxy_requests_total", `, api="rest", status="502"`, "0+10x90"),
			proxy("shepherd_proxy_requests_total", `, api="grpc", status="0"`, "0+90x90") + proxy("shepherd_proxy_requests_total", `, api="grpc", status="14"`, "0+10x90"),
		},
		silent: []string{
			proxy("shepherd_proxy_requests_total", `, api="rest", status="200"`, "0+90x90") + proxy("shepherd_proxy_requests_total", `, api="rest", status="404"`, "0+10x90"),
			proxy("shepherd_proxy_requests_total", `, api="rest", status="200"`, "0x90") + proxy("shepherd_proxy_requests_total", `, api="rest", status="502"`, "0x90"),
		},
	},
	"QdrantOverloaded":         {fires: []string{refusals(10, 10)}, silent: []string{refusals(10, 0), refusals(0, 0)}},
	"QdrantProxyLimitsReached": {fires: []string{refusals(10, 0)}, silent: []string{refusals(1, 0), refusals(10, 10)}},
	"ShepherdPrimaryCannotStepDown": {
		fires:  []string{proxy("shepherd_standby_reaches_other_region", "", "1x20 0x69")},
		silent: []string{proxy("shepherd_standby_reaches_other_region", "", "1x20 0x3 1x65")},
	},
	"QdrantProxyCertificateExpires": {
		fires:  []string{proxy("shepherd_proxy_certificate_expiry_timestamp_seconds", "", "86400x90")},
		silent: []string{proxy("shepherd_proxy_certificate_expiry_timestamp_seconds", "", "864000x90")},
	},
}

// autoscaler gives the number of pods that an autoscaler of at most ten wants.
func autoscaler(wanted string) string {
	const labels = `{namespace="qdrant", horizontalpodautoscaler="qdrant-autoscaler"} `
	return "\nkube_horizontalpodautoscaler_status_desired_replicas" + labels + wanted + "\nkube_horizontalpodautoscaler_spec_max_replicas" + labels + "10x90"
}

// tend gives a series of the Deployment's, and watch one of a pod's sidecar.
func tend(metric, labels, samples string) string {
	return "\n" + metric + `{job="shepherd", container="tend"` + labels + `} ` + samples
}

func watch(metric, labels, samples string) string {
	return "\n" + metric + `{job="shepherd", container="shepherd-watch", pod="q-qdrant-0"` + labels + `} ` + samples
}

// proxy gives a series of a pod of the proxy.
func proxy(metric, labels, samples string) string {
	return "\n" + metric + `{job="shepherd", container="shepherd-proxy-metrics"` + labels + `} ` + samples
}

// peerInfo gives which leader a peer names.
func peerInfo(peer, leader, samples string) string {
	return tend("shepherd_peer_info", `, peer="`+peer+`", leader="`+leader+`"`, samples)
}

// up gives the series of that name for instances a, b, c…: 1 answers, 0 does not.
func up(states ...int) string {
	var series strings.Builder
	for i, state := range states {
		series.WriteString("\n" + `up{job="qdrant", instance="` + string(rune('a'+i)) + `"} ` + constant(state))
	}
	return series.String()
}

// peersAt gives how many peers an instance counts.
func peersAt(instance string, count int) string {
	return "\n" + `cluster_peers_total{job="qdrant", instance="` + instance + `"} ` + constant(count)
}

func replicas(fewestActive, notWhole int) string {
	return "\n" + `collection_active_replicas_min{job="qdrant", instance="a"} ` + constant(fewestActive) +
		"\n" + `collection_dead_replicas{job="qdrant", instance="a"} ` + constant(notWhole)
}

func requests(protocol, status string, perMinute int) string {
	return "\n" + protocol + `_responses_total{job="qdrant", instance="a", endpoint="e", status="` + status + `"} ` + rising(perMinute)
}

// latency gives the buckets of a histogram: how many requests a minute take up to 0.1 s, up to 0.5 s, and at all.
func latency(protocol, endpoint string, within100ms, within500ms, all int) string {
	bucket := func(le string, perMinute int) string {
		return "\n" + protocol + `_responses_duration_seconds_bucket{job="qdrant", endpoint="` + endpoint + `", le="` + le + `"} ` + rising(perMinute)
	}
	return bucket("0.1", within100ms) + bucket("0.5", within500ms) + bucket("1", all) + bucket("+Inf", all)
}

func volume(claim, available string) string {
	return "\n" + `kubelet_volume_stats_available_bytes{namespace="qdrant", persistentvolumeclaim="` + claim + `"} ` + available +
		"\n" + `kubelet_volume_stats_capacity_bytes{namespace="qdrant", persistentvolumeclaim="` + claim + `"} 100x600`
}

func inodes(free, all int) string {
	return "\n" + `kubelet_volume_stats_inodes_free{namespace="qdrant", persistentvolumeclaim="qdrant-claims"} ` + constant(free) +
		"\n" + `kubelet_volume_stats_inodes{namespace="qdrant", persistentvolumeclaim="qdrant-claims"} ` + constant(all)
}

func burning(rate int, windows ...string) (series string) {
	for _, window := range windows {
		series += "\nshepherd_slo:burn_rate:" + window + `{job="shepherd"} ` + constant(rate)
	}
	return series
}

func standbyAge(kind, samples string) string {
	return `shepherd_standby_rpo_seconds{job="shepherd", kind="writes"} 300x90
		shepherd_standby_rpo_seconds{job="shepherd", kind="deletes"} 3600x90
		shepherd_standby_age_seconds{job="shepherd", collection="c", kind="` + kind + `"} ` + samples
}

func recallOf(samples string) string {
	return `shepherd_slo_objective_ratio{job="shepherd", collection="c", objective="recall"} 0.95x90
		shepherd_slo_objective_ratio{job="shepherd", collection="c", objective="availability"} 0.999x90
		shepherd_slo_recall_ratio{job="shepherd", collection="c"} ` + samples
}

func constant(value int) string { return fmt.Sprintf("%dx90", value) }

func rising(perMinute int) string { return fmt.Sprintf("0+%dx90", perMinute) }

// memory gives the metric as cAdvisor does while a container restarts: the old container's series beside the new one's.
func memory(metric string, used, limit int) string {
	container := `namespace="qdrant", pod="qdrant-pods", container="qdrant"`
	return "\n" + metric + `{` + container + `, id="/old"} 1x90` +
		"\n" + metric + `{` + container + `, id="/new"} ` + constant(used) +
		"\n" + `kube_pod_container_resource_limits{` + container + `, resource="memory"} ` + constant(limit) +
		"\n" + `kube_pod_container_resource_limits{` + container + `, resource="cpu"} 4x90`
}

func TestAlertsFire(t *testing.T) {
	known := map[string]bool{}
	for _, file := range ruleFiles(t) {
		alerts, err := Alerts(file)
		require.NoError(t, err)
		for _, alert := range alerts {
			known[alert.Alert] = true
			t.Run(alert.Alert, func(t *testing.T) {
				t.Parallel()
				cases, ok := alertCases[alert.Alert]
				require.True(t, ok && len(cases.fires) > 0 && len(cases.silent) > 0, "no cases: alertCases needs series on which it fires and on which it does not")
				for _, series := range cases.fires {
					assert.True(t, fires(t, alert, series), "it does not fire on\n%s", series)
				}
				for _, series := range cases.silent {
					assert.False(t, fires(t, alert, series), "it fires on\n%s", series)
				}
			})
		}
	}
	for name := range alertCases {
		assert.True(t, known[name], "no alert is called %s", name)
	}
}

// fires reports whether the alert fires at any time on the series, evaluated once a minute as Prometheus does.
func fires(t *testing.T, alert rulefmt.Rule, series string) bool {
	t.Helper()
	storage, err := promqltest.NewLazyLoader("load 1m\n"+indented(series), promqltest.LazyLoaderOpts{EnableAtModifier: true, EnableNegativeOffset: true})
	require.NoError(t, err, series)
	defer func() { require.NoError(t, storage.Close()) }()

	// Since when each labelled result of the expression has been there without a gap.
	since := map[string]time.Time{}
	start, end := time.Unix(0, 0).UTC(), 90*time.Minute
	if strings.Contains(series, "x600") {
		end = 600 * time.Minute
	}
	for now := start; now.Before(start.Add(end)); now = now.Add(time.Minute) {
		storage.WithSamplesTill(now, func(err error) { require.NoError(t, err) })
		query, err := storage.QueryEngine().NewInstantQuery(t.Context(), storage.Queryable(), nil, alert.Expr, now)
		require.NoError(t, err)
		result, err := query.Exec(t.Context()).Vector()
		require.NoError(t, err)
		present := map[string]time.Time{}
		for _, sample := range result {
			labels := sample.Metric.String()
			if first, ok := since[labels]; ok {
				present[labels] = first
			} else {
				present[labels] = now
			}
			if now.Sub(present[labels]) >= time.Duration(alert.For) {
				query.Close()
				return true
			}
		}
		query.Close()
		since = present
	}
	return false
}

// indented is the form that the loader wants its series in.
func indented(series string) string {
	var lines []string
	for line := range strings.Lines(series) {
		if line = strings.TrimSpace(line); line != "" {
			lines = append(lines, "  "+line)
		}
	}
	return strings.Join(lines, "\n")
}

// refusals has the series of a proxy that refuses some percent of the requests, and some of those for overload.
func refusals(all, overload int) string {
	return proxy("shepherd_proxy_requests_total", `, api="rest", status="200"`, fmt.Sprintf("0+%dx90", 100-all)) +
		proxy("shepherd_proxy_requests_total", `, api="rest", status="429"`, fmt.Sprintf("0+%dx90", all)) +
		proxy("shepherd_proxy_overload_refusals_total", `, kind="writes"`, fmt.Sprintf("0+%dx90", overload))
}
