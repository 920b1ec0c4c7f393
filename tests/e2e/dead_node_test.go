//go:build e2e

package e2e

import (
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/tests/internal/cluster"
	"github.com/qdrant-shepherd/shepherd/tests/internal/evidence"
	"github.com/qdrant-shepherd/shepherd/tests/internal/images"
	"github.com/qdrant-shepherd/shepherd/tests/internal/k8s"
	"github.com/qdrant-shepherd/shepherd/tests/internal/ledger"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

const (
	// oneOnEachNode also gives the servers the update slots of a production pod, which has one for each of its four CPUs.
	oneOnEachNode = "{podAntiAffinity: hard, performance: {updateRateLimit: 4}}"
	// outageRate is the number of writes, and of searches, that the stream sends in a second.
	outageRate = 20
	// outageOfADeadNode is what the suite allows. Without nodeFailure.enabled, ten collections have three times as much.
	outageOfADeadNode = 10 * time.Second
)

// TestDeadNode: Given the default installation, and a client of its Service that writes to ten collections and does not retry; When the node
// dies that has a server and the client's proxy; Then writes and searches fail for seconds at most, and none is lost. Either proxy finds the snapshots of the other,
// clients get past the death of both queues, and the leader hands over before it stops.
func TestDeadNode(t *testing.T) {
	c := requireCluster(t)
	requireNodeContainers(t, c)
	requireImages(t, c, images.Nginx, images.Shepherd)
	d := prepare(t, c)
	d.installHardened(t, oneOnEachNode)

	evidence.Run(t, "snapshots_through_either_proxy", d.testSnapshotsThroughEitherProxy)
	evidence.Run(t, "both_queues_are_killed", d.testBothQueuesAreKilled)
	evidence.Run(t, "with_a_server_and_the_proxy", func(t *testing.T) {
		s := d.beginOutageScene(t, d.enterThrough(t, "q-qdrant-proxy").pooled(t), 10)
		node := s.busiestNode(t, (&proxied{deployment: d}).pods(t), "nginx")
		survivors := slices.DeleteFunc(d.Pods(t), func(pod corev1.Pod) bool { return pod.Spec.NodeName == node })
		s.restartContainerAndSandbox(t, survivors[0], survivors[1])
		d.moveTendOff(t, node)
		from, to := s.letNodeDie(t, node, func() {
			for _, pod := range survivors {
				assert.Contains(t, d.hostsOf(t, pod), "\n 224.0.0.0 q-qdrant-")
			}
		})
		writes, searches := s.finish(t, from, to)
		assert.LessOrEqual(t, writes.Outage, outageOfADeadNode, "writes")
		assert.LessOrEqual(t, searches.Outage, outageOfADeadNode, "searches")
		d.awaitEvent(t, "PeerLost")
		d.awaitEvent(t, "ProxyEvicted", node)
		for _, pod := range d.Pods(t) {
			hosts := d.hostsOf(t, pod)
			assert.Contains(t, hosts, pod.Status.PodIP+"\t"+pod.Name+".", "the kubelet's line")
			assert.NotContains(t, hosts, "\n 224.0.0.0")
		}
	})
	evidence.Run(t, "the_leader_hands_over", func(t *testing.T) {
		leader, _ := d.leaderAndFollower(t)
		follow := &corev1.PodLogOptions{Container: "shepherd-watch", Follow: true}
		log, err := c.CoreV1().Pods(d.namespace).GetLogs(leader, follow).Stream(t.Context())
		require.NoError(t, err)
		defer func() { _ = log.Close() }()
		d.deletePod(t, leader)
		said, _ := io.ReadAll(log) // it ends with the pod
		// On a slow host, the wait for the new leader can end first.
		assert.Regexp(t, "handed the leadership over|stopping without a handover.*the new leader", string(said))
		t.Log(regexp.MustCompile(`.*(handed the|without a handover).*`).FindString(string(said)))
	})
}

func (d *deployment) testBothQueuesAreKilled(t *testing.T) {
	const sidecar = "shepherd-proxy-metrics"
	s := d.beginOutageScene(t, d.enterThrough(t, "q-qdrant-proxy").pooled(t), 1)
	from, proxies := time.Now(), (&proxied{deployment: d}).pods(t)
	for _, pod := range proxies {
		require.NoError(t, d.cluster.Kill(t.Context(), d.namespace, pod.Name, sidecar))
	}
	for _, pod := range proxies {
		_, err := d.cluster.WaitPod(t.Context(), d.namespace, pod.Name, "ready with a new queue", timeouts.Rollout, func(now *corev1.Pod) bool {
			restarted := func(c corev1.ContainerStatus) bool { return c.Name == sidecar && c.RestartCount > 0 }
			return k8s.Ready(now) && slices.ContainsFunc(now.Status.InitContainerStatuses, restarted)
		})
		require.NoError(t, err)
	}
	s.awaitWrites(t)
	writes, searches := s.finish(t, from, time.Now())
	assert.LessOrEqual(t, max(writes.Outage, searches.Outage), outageOfADeadNode)
}

// restartContainerAndSandbox has the kubelet mount the servers' /etc/hosts anew, in both ways in which it does that within a pod.
func (s *outageScene) restartContainerAndSandbox(t *testing.T, container, sandbox corev1.Pod) {
	t.Helper()
	await := func(pod corev1.Pod) {
		before := pod.Status.ContainerStatuses[0].RestartCount
		_, err := s.d.cluster.WaitPod(t.Context(), pod.Namespace, pod.Name, "restarted", timeouts.Rollout, func(now *corev1.Pod) bool {
			return now.UID == pod.UID && now.Status.ContainerStatuses[0].RestartCount > before
		})
		require.NoError(t, err)
		s.awaitWhole(t)
	}
	require.NoError(t, s.d.cluster.Kill(t.Context(), container.Namespace, container.Name, k8s.Container))
	await(container)
	require.NoError(t, s.d.cluster.KillSandbox(t.Context(), sandbox))
	await(sandbox)
}

func (d *deployment) hostsOf(t *testing.T, pod corev1.Pod) string {
	t.Helper()
	hosts, err := d.cluster.Bash(t.Context(), d.namespace, pod.Name, "cat /etc/hosts")
	require.NoError(t, err)
	return hosts
}

// moveTendOff has tend scheduled again if it is on the node of a proxy, which it only prefers not to be.
func (d *deployment) moveTendOff(t *testing.T, node string) {
	t.Helper()
	tend, err := d.tend(t.Context())
	require.NoError(t, err)
	if tend.Spec.NodeName != node {
		return
	}
	t.Logf("tend is on node %s too, and is moved", node)
	require.NoError(t, d.cluster.Cordon(t.Context(), node, true))
	defer func() { assert.NoError(t, d.cluster.Cordon(t.Context(), node, false)) }()
	require.NoError(t, d.cluster.CoreV1().Pods(d.namespace).Delete(t.Context(), tend.Name, metav1.DeleteOptions{}))
	require.NoError(t, k8s.Poll(t.Context(), timeouts.Rollout, "another tend", func(ctx context.Context) error {
		if now, err := d.tend(ctx); err != nil || now.UID == tend.UID {
			return errors.Join(errors.New("none runs"), err)
		}
		return nil
	}))
	d.awaitMetric(t, "shepherd_leader", timeouts.Rollout, func(value float64) bool { return value == 1 })
}

func requireNodeContainers(t *testing.T, c *cluster.Cluster) {
	t.Helper()
	if !c.NodesAreContainers() {
		t.Skip("SKIP: a node can die only where nodes are this machine's containers; unset E2E_KUBECONFIG")
	}
}

// snapshotScript takes the addresses of the two proxies. It makes several snapshots, so that no server is met by chance.
const snapshotScript = `
call() {
  curl -sS --fail-with-body --cacert <(echo "$CA") -H "api-key: $KEY" -H 'Content-Type: application/json' \
    --connect-to "q-qdrant-proxy:6333:$1:6333" "https://q-qdrant-proxy:6333/collections/snapshotted$2" "${@:3}"
}
set -e
call "$1" '' -X PUT -d '{"vectors": {"size": 1, "distance": "Dot"}}' --retry 5 --retry-all-errors
for _ in 1 2 3 4; do
  name=$(call "$1" /snapshots -X POST | sed 's/.*"name":"\([^"]*\)".*/\1/')
  [[ $(call "$2" /snapshots) = *"$name"* ]]
  [ "$(call "$2" "/snapshots/$name" | wc -c)" -gt 1000 ]
  call "$2" "/snapshots/$name" -X DELETE
  [[ $(call "$1" /snapshots) != *"$name"* ]]
  set -- "$2" "$1"
done
call "$1" '' -X DELETE
`

func (d *deployment) testSnapshotsThroughEitherProxy(t *testing.T) {
	proxies := (&proxied{deployment: d}).pods(t)
	require.Len(t, proxies, 2)
	assert.NotEqual(t, proxies[0].Spec.NodeName, proxies[1].Spec.NodeName)
	result, err := d.cluster.RunPod(t.Context(), d.namespace, k8s.PodOptions{
		Image: images.Nginx, Labels: map[string]string{"qdrant-client": "true"},
		Script: snapshotScript, Args: []string{proxies[0].Status.PodIP, proxies[1].Status.PodIP},
		Env: []corev1.EnvVar{{Name: "CA", Value: d.trustedCAs(t)}, {Name: "KEY", Value: d.keys["api-key"]}},
	})
	require.NoError(t, err)
	assert.Zero(t, result.ExitCode, result.Output)
}

func (d *deployment) trustedCAs(t *testing.T) string {
	t.Helper()
	trust, err := d.cluster.CoreV1().ConfigMaps(d.namespace).Get(t.Context(), "q-qdrant-trust", metav1.GetOptions{})
	require.NoError(t, err)
	return trust.Data["ca.crt"]
}

// entrance is a Service of the release, as a client on a node that stays alive sees it.
type entrance struct {
	d          *deployment
	rest, grpc string
}

// enterThrough opens node ports on a Service itself, so that its session affinity counts.
func (d *deployment) enterThrough(t *testing.T, name string) entrance {
	t.Helper()
	patch := []byte(`{"spec": {"type": "NodePort"}}`)
	service, err := d.cluster.CoreV1().Services(d.namespace).Patch(t.Context(), name, types.MergePatchType, patch, metav1.PatchOptions{})
	require.NoError(t, err)
	targets := map[int32]string{}
	for _, port := range service.Spec.Ports {
		targets[port.Port], err = d.cluster.ControlPlaneTarget(t.Context(), port.NodePort)
		require.NoError(t, err)
	}
	e := entrance{d: d, rest: "http://" + targets[6333], grpc: targets[6334]}
	if d.tls != nil {
		e.rest = "https://" + targets[6333]
	}
	require.NoError(t, k8s.Poll(t.Context(), timeouts.EndpointsSettled, "the node port of "+name, func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, timeouts.Look)
		defer cancel()
		_, err := clusterapi.NewWithHTTP(e.rest, d.keys["api-key"], ledger.Pool(d.tls)).Collections(ctx)
		return err
	}))
	return e
}

func (e entrance) pooled(t *testing.T) ledger.REST {
	t.Helper()
	pool := ledger.Pool(e.d.tls)
	t.Cleanup(pool.CloseIdleConnections)
	return ledger.REST{URLs: []string{e.rest}, APIKey: e.d.keys["api-key"], Client: pool}
}

// outageScene is one client, whose stream writes to some collections with three replicas and a write consistency factor of 2.
type outageScene struct {
	d       *deployment
	ledgers []*disruption
	// returned is when a dead node came back.
	returned time.Time
}

func (d *deployment) beginOutageScene(t *testing.T, client ledger.Transport, collections int) *outageScene {
	t.Helper()
	s := &outageScene{d: d}
	var names []string
	for i := range collections {
		name := fmt.Sprintf("outage-%d", i)
		createCollection(t, d.connect(t, d.keys["api-key"]), ledgerCollection(name, 3, 3, 2))
		names = append(names, name)
	}
	for _, name := range names {
		d.awaitActive(t, name, 3)
	}
	rate := float64(outageRate) / float64(collections)
	for _, name := range names {
		l, err := ledger.Start(t.Context(), ledger.Config{Stream: client, Collection: name, StreamWrites: rate, StreamSearches: rate})
		require.NoError(t, err)
		t.Cleanup(func() { l.Stop() })
		s.ledgers = append(s.ledgers, &disruption{Ledger: l, d: d, collection: name, factor: 3})
	}
	d.evidence.Timeline(t, s.ledgers[0].Ledger)
	s.awaitWrites(t)
	s.ledgers[0].loseIfAsked(t)
	return s
}

// awaitWrites waits for the writes of five seconds.
func (s *outageScene) awaitWrites(t *testing.T) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), timeouts.ClusterFormed)
	defer cancel()
	require.NoError(t, s.ledgers[0].AwaitWrites(ctx, 5*outageRate/len(s.ledgers)))
}

// loggedSearch is in the path of a client's search, over REST and over gRPC.
var loggedSearch = regexp.MustCompile(`(?i)points/query`)

// busiestNode returns the node of the pod that has logged most of the client's recent searches.
func (s *outageScene) busiestNode(t *testing.T, pods []corev1.Pod, container string) string {
	t.Helper()
	busiest, most := pods[0], 0
	recent := &corev1.PodLogOptions{Container: container, SinceSeconds: new(int64(3))}
	for _, pod := range pods {
		log, err := s.d.cluster.CoreV1().Pods(s.d.namespace).GetLogs(pod.Name, recent).DoRaw(t.Context())
		require.NoError(t, err)
		if searches := len(loggedSearch.FindAll(log, -1)); searches > most {
			busiest, most = pod, searches
		}
	}
	require.Positive(t, most, "no pod logs the client's searches, so its node is unknown")
	t.Logf("pod %s on node %s has logged %d recent searches", busiest.Name, busiest.Spec.NodeName, most)
	return busiest.Spec.NodeName
}

// letNodeDie returns the times of the death, and at which all replicas were Active again. The node stays dead until Kubernetes has
// noticed that, and the client has been served for a while since. Its server returns at another address.
func (s *outageScene) letNodeDie(t *testing.T, node string, atItsEnd ...func()) (from, to time.Time) {
	t.Helper()
	address := func() string {
		pods := s.d.Pods(t)
		return pods[slices.IndexFunc(pods, func(pod corev1.Pod) bool { return pod.Spec.NodeName == node })].Status.PodIP
	}
	before := address()
	from = time.Now()
	revive, err := s.d.cluster.FreezeNode(t.Context(), node)
	if revive != nil {
		t.Cleanup(func() { assert.NoError(t, revive()) })
	}
	require.NoError(t, err)
	require.NoError(t, s.d.cluster.WaitNode(t.Context(), node, false, timeouts.NodeReady))
	s.awaitWrites(t)
	s.awaitWrites(t)
	for _, look := range atItsEnd {
		look()
	}
	s.returned = time.Now()
	require.NoError(t, revive())
	s.awaitWhole(t)
	t.Logf("RETURN %s: all replicas were Active after %.0f s", t.Name(), time.Since(s.returned).Seconds())
	assert.NotEqual(t, before, address())
	return from, time.Now()
}

func (s *outageScene) awaitWhole(t *testing.T) {
	t.Helper()
	s.ledgers[0].awaitWhole(t, 3)
	for _, x := range s.ledgers {
		s.d.awaitActive(t, x.collection, 3)
	}
}

// finish waits until the cluster is whole, and requires that no write is lost. It returns the figures of the requests that fell due
// between two times.
func (s *outageScene) finish(t *testing.T, from, to time.Time) (writes, searches ledger.StreamFigures) {
	t.Helper()
	s.awaitWhole(t)
	for _, x := range s.ledgers {
		x.Stop()
	}
	var atTheReturn ledger.StreamFigures
	for _, x := range s.ledgers {
		report := x.judge(t).Report
		t.Logf("LEDGER %s: %s\n%s", t.Name(), report, report.ErrorSample())
		ofWrites, ofSearches := x.StreamBetween(from, to)
		writes = s.withShare(writes, ofWrites)
		searches = s.withShare(searches, ofSearches)
		ofWrites, _ = x.StreamBetween(s.returned, to)
		atTheReturn = s.withShare(atTheReturn, ofWrites)
		dropCollection(t, s.d.connect(t, s.d.keys["api-key"]), x.collection)
	}
	t.Logf("OUTAGE %s, in %.0f s: writes %.2f s, slow for %.2f s, the longest %.2f s; searches %.2f s", t.Name(),
		to.Sub(from).Seconds(), writes.Outage.Seconds(), writes.Slow.Seconds(), writes.Longest.Seconds(), searches.Outage.Seconds())
	if !s.returned.IsZero() {
		t.Logf("OUTAGE %s, of that since the return: writes %.2f s", t.Name(), atTheReturn.Outage.Seconds())
	}
	return writes, searches
}

// withShare adds the figures of one collection to those of the client.
func (s *outageScene) withShare(sum, one ledger.StreamFigures) ledger.StreamFigures {
	sum.Outage += one.Outage / time.Duration(len(s.ledgers))
	sum.Slow += one.Slow / time.Duration(len(s.ledgers))
	sum.Longest = max(sum.Longest, one.Longest)
	return sum
}
