//go:build e2e

package e2e

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/qdrant-shepherd/shepherd/client/childprocess"
	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/client/vector"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/tests/internal/evidence"
	"github.com/qdrant-shepherd/shepherd/tests/internal/images"
	"github.com/qdrant-shepherd/shepherd/tests/internal/k8s"
	"github.com/qdrant-shepherd/shepherd/tests/internal/ledger"
	"github.com/qdrant-shepherd/shepherd/tests/internal/manual"
	"github.com/qdrant-shepherd/shepherd/tests/internal/release"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// officialValues are three peers of the official chart, one on each node, with the update slots of oneOnEachNode. Its default pods
// do not meet the restricted Pod Security Standard, which the namespaces of the tests enforce.
const officialValues = `
replicaCount: 3
config:
  telemetry_disabled: true
  storage: {performance: {update_rate_limit: 4}}
  # The log must show which server has a client of gRPC.
  log_level: INFO,qdrant::tonic::logging=TRACE
service: {type: NodePort}
affinity:
  podAntiAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: qdrant}}}
updateVolumeFsOwnership: false
containerSecurityContext: {capabilities: {drop: [ALL]}, seccompProfile: {type: RuntimeDefault}}
`

// rounds is the number of runs of the events whose median is a target.
const rounds = 3

// TestOutages measures the table of outages of docs/performance.md: for the default installation, and for the official chart, whose
// directory is E2E_OFFICIAL_CHART. Each event prints a line that begins with OUTAGE.
func TestOutages(t *testing.T) {
	c := requireCluster(t)
	requireNodeContainers(t, c)
	official := os.Getenv("E2E_OFFICIAL_CHART")
	require.NotEmpty(t, official, "set E2E_OFFICIAL_CHART to the directory of the official chart")
	evidence.Run(t, "default", func(t *testing.T) {
		requireImages(t, c, images.Nginx, images.Shepherd)
		d := prepare(t, c)
		d.installHardened(t, oneOnEachNode)
		b := outageBenchmark{entrance: d.enterThrough(t, "q-qdrant-proxy"), chart: release.Chart}
		b.run(t)
		b.repeat(t, "leader_stops", b.stopLeader)
		evidence.Run(t, "without_handover", func(t *testing.T) {
			d.Upgrade(t, release.Chart, keeping("rollout: {transferLeadership: false}"))
			d.WaitReady(t, 3)
			b.repeat(t, "leader_stops", b.stopLeader)
		})
	})
	evidence.Run(t, "official", func(t *testing.T) {
		requireImages(t, c, images.QdrantRoot)
		d := prepare(t, c)
		d.keys["api-key"] = ""
		d.Install(t, official, release.Values{YAML: []string{officialValues, image("v" + images.Version())}})
		d.WaitReady(t, 3)
		d.awaitOneCluster(t, 3)
		outageBenchmark{entrance: d.enterThrough(t, "q-qdrant"), chart: official}.run(t)
	})
}

// outageBenchmark is one installation under the events.
type outageBenchmark struct {
	entrance
	chart string
}

// event disrupts a scene, and returns the times between which its outage counts.
type event func(t *testing.T, s *outageScene) (from, to time.Time)

func (b outageBenchmark) run(t *testing.T) {
	t.Helper()
	b.repeat(t, "node_of_the_client", b.loseNodeOfClient)
	b.repeat(t, "rollout", b.rollOut)
	b.repeat(t, "node_of_the_leader", b.loseNodeOf(true))
	inRounds(t, "go_client", func(t *testing.T) { b.measure(t, b.goClient(t), 1, b.loseNodeOfClient) })
	inRounds(t, "python_client", func(t *testing.T) { b.measure(t, b.pythonClient(t), 1, b.loseNodeOfClient) })
	inRounds(t, "new_connections", func(t *testing.T) { b.measure(t, b.unpooled(t), 1, b.loseNodeOfClient) })
	inRounds(t, "ten_collections", func(t *testing.T) { b.measure(t, b.pooled(t), 10, b.loseNodeOfClient) })
	evidence.Run(t, "node_of_a_follower", func(t *testing.T) { b.measure(t, b.pooled(t), 1, b.loseNodeOf(false)) })
	evidence.Run(t, "killed_server", func(t *testing.T) { b.measure(t, b.pooled(t), 1, b.killServer) })
	evidence.Run(t, "returning_pod", func(t *testing.T) { b.measure(t, b.pooled(t), 1, b.returnAfterTwoMinutes) })
}

func (b outageBenchmark) repeat(t *testing.T, name string, happen event) {
	t.Helper()
	inRounds(t, name, func(t *testing.T) { b.measure(t, b.pooled(t), 1, happen) })
}

func inRounds(t *testing.T, name string, run func(*testing.T)) {
	t.Helper()
	for round := range rounds {
		evidence.Run(t, fmt.Sprintf("%s_%d", name, round+1), run)
	}
}

func (b outageBenchmark) measure(t *testing.T, client ledger.Transport, collections int, happen event) {
	t.Helper()
	s := b.d.beginOutageScene(t, client, collections)
	from, to := happen(t, s)
	s.finish(t, from, to)
}

// goClient has the retries and keepalives of client/vector.
func (e entrance) goClient(t *testing.T) ledger.GRPC {
	t.Helper()
	db, err := vector.Connect(t.Context(), vector.Config{Target: e.grpc, APIKey: e.d.keys["api-key"], TLS: e.d.tls})
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, db.Close()) })
	return ledger.GRPC{db.Raw()}
}

// pythonClient is Qdrant's, over gRPC and with the options of the manual. The stream reaches it over loopback.
func (e entrance) pythonClient(t *testing.T) ledger.REST {
	t.Helper()
	ca := filepath.Join(t.TempDir(), "ca.crt")
	require.NoError(t, os.WriteFile(ca, nil, 0o600))
	if e.d.tls != nil {
		require.NoError(t, os.WriteFile(ca, []byte(e.d.trustedCAs(t)), 0o600))
	}
	options, _, _ := strings.Cut(manual.Under(t, "connect.md", "Python over gRPC").Text, "client = ")
	address := qdrantprocess.FreeAddress(t)
	command := exec.Command("qdrant-python", "testdata/python_client.py", address, e.grpc, options)
	command.Env = append(os.Environ(), "QDRANT_CA="+ca, "QDRANT_API_KEY="+e.d.keys["api-key"])
	command.Stderr = os.Stderr
	python, err := childprocess.Start(command, childprocess.Files{})
	require.NoError(t, err, "`make programs` installs qdrant-python")
	t.Cleanup(python.Kill)
	return ledger.REST{URLs: []string{"http://" + address}, Client: ledger.Pool(nil)}
}

func (e entrance) unpooled(t *testing.T) ledger.REST {
	t.Helper()
	rest := e.pooled(t)
	rest.Client = &http.Client{Transport: &http.Transport{TLSClientConfig: e.d.tls, DisableKeepAlives: true}}
	return rest
}

func (b outageBenchmark) pod(t *testing.T, leads bool) corev1.Pod {
	t.Helper()
	leader, name := b.d.leaderAndFollower(t)
	if leads {
		name = leader
	}
	pods := b.d.Pods(t)
	return pods[slices.IndexFunc(pods, func(pod corev1.Pod) bool { return pod.Name == name })]
}

func (b outageBenchmark) loseNodeOf(leader bool) event {
	return func(t *testing.T, s *outageScene) (from, to time.Time) {
		if b.d.shepherd {
			b.d.forgetEviction(t)
		}
		return s.letNodeDie(t, b.pod(t, leader).Spec.NodeName)
	}
}

// forgetEviction spares each event the five minutes between two evictions of a proxy.
func (d *deployment) forgetEviction(t *testing.T) {
	t.Helper()
	patch := fmt.Appendf(nil, `{"data": {%q: null}}`, protocol.KeyProxyEvicted)
	_, err := d.cluster.CoreV1().ConfigMaps(d.namespace).Patch(t.Context(), "q-shepherd", types.MergePatchType, patch, metav1.PatchOptions{})
	require.NoError(t, err)
}

// loseNodeOfClient takes the node that has most of the client's requests. It has a server, and in this chart a proxy.
func (b outageBenchmark) loseNodeOfClient(t *testing.T, s *outageScene) (from, to time.Time) {
	if b.d.shepherd {
		b.d.forgetEviction(t)
		return s.letNodeDie(t, s.busiestNode(t, (&proxied{deployment: b.d}).pods(t), "nginx"))
	}
	return s.letNodeDie(t, s.busiestNode(t, b.d.Pods(t), k8s.Container))
}

func (b outageBenchmark) rollOut(t *testing.T, s *outageScene) (from, to time.Time) {
	before, from := uids(b.d.Pods(t)), time.Now()
	b.d.Upgrade(t, b.chart, keeping(fmt.Sprintf(`podAnnotations: {scene: %q}`, t.Name())))
	s.ledgers[0].awaitWhole(t, 3)
	require.NotEqual(t, before, uids(b.d.Pods(t)), "no pod was replaced")
	return from, time.Now()
}

// stopLeader counts until the pod is gone and the writes go on, without the pod's return.
func (b outageBenchmark) stopLeader(t *testing.T, s *outageScene) (from, to time.Time) {
	leader, from := b.pod(t, true), time.Now()
	b.d.keepAway(t, leader)
	s.awaitWrites(t)
	to = time.Now()
	require.NoError(t, b.d.cluster.Cordon(t.Context(), leader.Spec.NodeName, false))
	return from, to
}

func (b outageBenchmark) killServer(t *testing.T, s *outageScene) (from, to time.Time) {
	pod, from := b.pod(t, false), time.Now()
	require.NoError(t, b.d.cluster.Kill(t.Context(), b.d.namespace, pod.Name, k8s.Container))
	restarts := pod.Status.ContainerStatuses[0].RestartCount
	_, err := b.d.cluster.WaitPod(t.Context(), b.d.namespace, pod.Name, "restarted", timeouts.PodRunning, func(now *corev1.Pod) bool {
		return now.Status.ContainerStatuses[0].RestartCount > restarts
	})
	require.NoError(t, err)
	s.ledgers[0].awaitWhole(t, 3)
	return from, time.Now()
}

// returnAfterTwoMinutes counts from the return.
func (b outageBenchmark) returnAfterTwoMinutes(t *testing.T, s *outageScene) (from, to time.Time) {
	pod := b.pod(t, false)
	b.d.keepAway(t, pod)
	require.NoError(t, s.ledgers[0].AwaitWrites(t.Context(), 120*outageRate))
	from = time.Now()
	require.NoError(t, b.d.cluster.Cordon(t.Context(), pod.Spec.NodeName, false))
	s.ledgers[0].awaitWhole(t, 3)
	return from, time.Now()
}
