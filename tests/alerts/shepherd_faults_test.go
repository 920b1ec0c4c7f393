//go:build compose

package alerts

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	k8stesting "k8s.io/client-go/testing"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/client/qdranttest"
	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/ports"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/connect"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/shepherdtest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/certificatetest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/resttest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/objectstore"
	"github.com/qdrant-shepherd/shepherd/tests/internal/showcase"
)

// shepherdFaults happen to shepherd's tend and watch, with client/qdranttest in place of the servers.
var shepherdFaults = map[string]fault{
	"tend-ends":                    {happen: tendEnds},
	"no-lease":                     {happen: noLease},
	"absent-series":                {happen: absentSeries},
	"paused":                       {happen: paused},
	"another-key":                  {happen: anotherKey},
	"old-servers":                  {happen: oldServers},
	"servers-without-a-route":      {happen: serversWithoutRoute},
	"silent-servers":               {alerts: `{ShepherdNotObserving: {threshold: 10}}`, happen: silentServers},
	"no-kubernetes":                {alerts: `{ShepherdKubernetesErrors: {threshold: 2}}`, happen: noKubernetes},
	"a-leader-that-is-cut-off":     {happen: leaderCutOff},
	"a-wrong-declaration":          {happen: wrongDeclaration},
	"a-point-without-a-date":       {happen: undatedPoint},
	"an-unshipped-audit-log":       {happen: unshippedAudit},
	"lone-writes":                  {happen: loneWrites},
	"a-fenced-peer":                {happen: fencedPeer},
	"replicas-that-differ":         {happen: differingReplicas},
	"a-red-collection":             {happen: redCollection},
	"a-collection-without-a-graph": {happen: collectionWithoutGraph},
	"failing-transfers":            {happen: failingTransfers},
	"a-transfer-that-hangs":        {alerts: `{ShepherdTransferStuck: {threshold: 5}}`, happen: hangingTransfer},
	"a-peer-without-a-report":      {happen: noReport},
	"a-missing-index":              {happen: missingIndex},
	"a-late-index":                 {alerts: `{ShepherdGraphsLackLinks: {threshold: 5}}`, happen: lateIndex},
	"nobody-recovers":              {happen: nobodyRecovers},
	"a-lost-volume":                {happen: lostVolume},
	"a-peer-without-a-pod":         {happen: peerWithoutPod},
	"an-only-copy-leaves":          {happen: onlyCopyLeaves},
	"a-stuck-consensus":            {happen: stuckConsensus},
	"an-old-certificate":           {happen: oldCertificate},
	"an-unfit-certificate":         {happen: unfitCertificate},
	"a-rotten-backup":              {happen: rottenBackup},
	"lost-volume-snapshots":        {happen: lostVolumeSnapshots},
	"a-proxy-without-servers":      {alerts: `{QdrantProxyCertificateExpires: {threshold: 7200}}`, happen: proxyWithoutServers},
	"a-stop-that-must-wait":        {alerts: `{ShepherdStopHeld: {threshold: 3}}`, happen: stopMustWait},
}

// managed is a release with shepherd's tend, which Prometheus scrapes.
type managed struct {
	*shepherdtest.Release
	stopTend func()
}

func (r *release) managed(t *testing.T, n int, options qdranttest.Options) *managed {
	t.Helper()
	m := &managed{Release: shepherdtest.New(t, n, options)}
	m.Cluster.CreateCollection("words", 4, 2)
	r.tend(t, m, m.Dial)
	return m
}

func (r *release) tend(t *testing.T, m *managed, dial dial) {
	t.Helper()
	address := qdrantprocess.FreeAddress(t)
	m.stopTend = m.run(t, dial, m.Env, "tend", "--interval=200ms", "--metrics-listen="+address)
	r.scrape(t, "q-shepherd-1", "tend", address)
	eventually(t, "the first scrape of tend", func(ctx context.Context) error { return r.scraped(ctx, r.namespace) })
}

// managedServers has tend observe real servers.
func (r *release) managedServers(t *testing.T, c *qdrantprocess.Cluster) {
	t.Helper()
	r.managedServersWith(t, c, nil)
}

// managedServersWith gives tend more variables.
func (r *release) managedServersWith(t *testing.T, c *qdrantprocess.Cluster, env map[string]string) *managed {
	t.Helper()
	m := &managed{Release: shepherdtest.New(t, len(c.Servers), qdranttest.Options{})}
	maps.Copy(m.Env, env)
	m.Env["SHEPHERD_COMPARE_REQUESTS_PER_MINUTE"] = "60"
	m.Env["SHEPHERD_CHECK_INDEXING_EVERY"] = "1s"
	for id, server := range peersOf(t, c) {
		claims := m.API.CoreV1().PersistentVolumeClaims(shepherdtest.Namespace)
		claim, err := claims.Get(t.Context(), "qdrant-storage-"+server.Name, metav1.GetOptions{})
		require.NoError(t, err)
		claim.Annotations[protocol.AnnotationPeer] = id.String()
		_, err = claims.Update(t.Context(), claim, metav1.UpdateOptions{})
		require.NoError(t, err)
	}
	r.tend(t, m, dialServers(c))
	return m
}

// dialServers connects as the first pod does.
func dialServers(c *qdrantprocess.Cluster) dial {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		address = strings.Replace(address, "localhost", c.Servers[0].Name+"."+shepherdtest.Domain, 1)
		for _, server := range c.Servers {
			if address == server.Name+"."+shepherdtest.Domain+":6333" {
				return new(net.Dialer).DialContext(ctx, network, strings.TrimPrefix(server.URL(), "http://"))
			}
		}
		return nil, errors.New("no such host: " + address)
	}
}

type dial = func(ctx context.Context, network, address string) (net.Conn, error)

// run runs one of shepherd's daemons until stop, or until the end of the test.
func (m *managed) run(t *testing.T, dial dial, env map[string]string, arguments ...string) (stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(context.WithoutCancel(t.Context()))
	process := &shepherdtest.Release{Cluster: m.Cluster, API: m.API, Snapshots: m.Snapshots, Env: env}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		code, out, problems := process.RunWith(ctx, dial, arguments...)
		assert.Contains(t, []int{commandline.ExitDone, commandline.ExitInterrupted}, code, out+problems)
	}()
	stop = func() {
		cancel()
		<-ended
	}
	t.Cleanup(stop)
	return stop
}

func tendEnds(t *testing.T, r *release) {
	m := r.managed(t, 3, qdranttest.Options{})
	r.fires(t, m.stopTend, "ShepherdTendDown")
}

// changeSet changes the StatefulSet.
func (m *managed) changeSet(t *testing.T, do func(set *appsv1.StatefulSet)) {
	t.Helper()
	sets := m.API.AppsV1().StatefulSets(shepherdtest.Namespace)
	set, err := sets.Get(t.Context(), shepherdtest.StatefulSet, metav1.GetOptions{})
	require.NoError(t, err)
	do(set)
	_, err = sets.Update(t.Context(), set, metav1.UpdateOptions{})
	require.NoError(t, err)
}

// paused also has the replicas that nobody creates meanwhile.
func paused(t *testing.T, r *release) {
	m := r.managed(t, 3, qdranttest.Options{})
	r.fires(t, func() {
		m.changeSet(t, func(set *appsv1.StatefulSet) {
			metav1.SetMetaDataAnnotation(&set.ObjectMeta, protocol.AnnotationPaused, "true")
		})
	}, "ShepherdPaused")
	r.fires(t, func() { m.Cluster.SetReplicationFactor("words", 3) }, "ShepherdReplicasMissing")
}

func anotherKey(t *testing.T, r *release) {
	m := r.managed(t, 3, qdranttest.Options{APIKey: "sesame"})
	r.fires(t, func() {
		for _, server := range m.Cluster.Servers() {
			server.SetAPIKey("open")
		}
	}, "ShepherdKeyRefused")
}

func oldServers(t *testing.T, r *release) {
	m := r.managed(t, 3, qdranttest.Options{})
	r.fires(t, func() { m.Cluster.Server(1).SetVersion("1.15.5") }, "ShepherdUnsupportedServer")
}

func serversWithoutRoute(t *testing.T, r *release) {
	server := qdrantprocess.Start(t, 1, qdrantprocess.Options{Binary: r.server}).Servers[0]
	forwarder := shepherdtest.Forward(t, server.URL())
	r.tend(t, &managed{Release: shepherdtest.New(t, 1, qdranttest.Options{})}, forwarder.Dial)
	r.fires(t, func() { forwarder.Upgrade("/points/count") }, "ShepherdFeatureFailed")
}

func silentServers(t *testing.T, r *release) {
	m := r.managed(t, 3, qdranttest.Options{})
	r.fires(t, func() { m.Cluster.Server(0).Stop(); m.Cluster.Server(1).Stop() }, "ShepherdNoLeader")
	r.fires(t, m.Cluster.Server(2).Stop, "ShepherdNotObserving")
}

func noKubernetes(t *testing.T, r *release) {
	m := r.managed(t, 3, qdranttest.Options{})
	r.fires(t, func() {
		m.API.PrependReactor("get", "statefulsets", func(k8stesting.Action) (bool, runtime.Object, error) {
			return true, nil, errors.New("forbidden")
		})
	}, "ShepherdKubernetesErrors")
}

func leaderCutOff(t *testing.T, r *release) {
	m := r.managed(t, 3, qdranttest.Options{})
	r.fires(t, func() { m.Cluster.Server(0).Isolate() }, "ShepherdLeadersDisagree")
}

// fencedPeer has a sidecar that reaches only the REST ports, which are none of those that it probes.
func fencedPeer(t *testing.T, r *release) {
	m := r.managed(t, 3, qdranttest.Options{})
	r.fires(t, func() {
		m.run(t, m.DialFrom(1), m.podEnv(t, 1), "watch", "--listen="+qdrantprocess.FreeAddress(t), "--metrics-listen="+qdrantprocess.FreeAddress(t), "--fence-after=3s")
	}, "ShepherdPeerFenced")
	r.awaitSeries(t, `ALERTS{alertname="ShepherdPeerFenced", pod="q-1", reason="isolated"}`)
}

// loneWrites has a pod that starts on a volume with a record. tests/faults causes one.
func loneWrites(t *testing.T, r *release) {
	m := r.managed(t, 3, qdranttest.Options{})
	r.fires(t, func() {
		env := m.podEnv(t, 1)
		require.NoError(t, os.CopyFS(env["SHEPHERD_STORAGE"], os.DirFS("../compatibility/testdata/formats/lone-writes")))
		m.run(t, m.DialFrom(1), env, "watch", "--listen="+qdrantprocess.FreeAddress(t), "--metrics-listen="+qdrantprocess.FreeAddress(t))
	}, "ShepherdLoneWrites")
}

// differingReplicas has a replica that is put back to the time before a write.
func differingReplicas(t *testing.T, r *release) {
	c := r.cluster(t, 2)
	words := c.Servers[0].URL() + "/collections/words"
	send(t, http.StatusOK, http.MethodPut, words+"?timeout=120", `{"vectors": {"size": 2, "distance": "Dot"}, "shard_number": 1, "replication_factor": 2}`)
	require.NoError(t, c.AwaitActive(t.Context(), "words", 2))
	empty, err := clusterapi.New(c.Servers[0].URL(), "").SnapshotShard(t.Context(), "words", 0)
	require.NoError(t, err)
	send(t, http.StatusOK, http.MethodPut, words+"/points?wait=true", `{"points": [{"id": 1, "vector": [1, 2]}]}`)
	r.managedServers(t, c)
	r.fires(t, func() {
		send(t, http.StatusOK, http.MethodPut, words+"/shards/0/snapshots/recover?wait=true", `{"priority": "no_sync", "location": "`+empty+`"}`)
	}, "ShepherdReplicasDiffer", "ShepherdRestoreUnfinished")
}

// collectionWithoutGraph has few vectors, which are so wide that the collection is large.
func collectionWithoutGraph(t *testing.T, r *release) {
	c := r.cluster(t, 1)
	words := c.Servers[0].URL() + "/collections/words"
	send(t, http.StatusOK, http.MethodPut, words+"?timeout=120", `{"vectors": {"size": 60000, "distance": "Dot"}, "optimizers_config": {"indexing_threshold": 0}}`)
	r.managedServers(t, c)
	r.fires(t, func() {
		vector := "[1" + strings.Repeat(",1", 59_999) + "]"
		for id := range 260 {
			send(t, http.StatusOK, http.MethodPut, words+"/points", fmt.Sprintf(`{"points": [{"id": %d, "vector": %s}]}`, id, vector))
		}
	}, "ShepherdCollectionNotIndexed")
}

// tunedGraph returns a server, and the URL of a collection whose graph tend knows.
func tunedGraph(t *testing.T, r *release) (peer *clusterapi.Client, words string) {
	c := r.cluster(t, 1, "QDRANT__SERVICE__SLOW_QUERY_SECS=0")
	peer, words = clusterapi.New(c.Servers[0].URL(), ""), c.Servers[0].URL()+"/collections/words"
	send(t, http.StatusOK, http.MethodPut, words+"?timeout=120", `{"vectors": {"size": 2, "distance": "Dot"}, "optimizers_config": {"indexing_threshold": 1}}`)
	var points []clusterapi.Object
	for id := range 2000 {
		points = append(points, clusterapi.Object{"id": id, "vector": []int{id, 1}})
	}
	require.NoError(t, peer.Upsert(t.Context(), "words", points...))
	r.managedServersWith(t, c, map[string]string{"SHEPHERD_SEARCH_TUNING": "true", "SHEPHERD_TUNE_SEARCHES_EVERY": "200ms"})
	eventually(t, "tend's record of the graph", func(ctx context.Context) error {
		if record, err := peer.Metadata(ctx, "shepherd-search-tuning-v1:words"); !strings.Contains(record, "graphs") {
			return errors.Join(err, errors.New("it has none"))
		}
		return nil
	})
	return peer, words
}

func missingIndex(t *testing.T, r *release) {
	peer, _ := tunedGraph(t, r)
	var searching sync.WaitGroup
	t.Cleanup(searching.Wait)
	search := clusterapi.Object{"query": 1, "filter": clusterapi.Object{"must": clusterapi.Object{"key": "team", "match": clusterapi.Object{"value": "a"}}}}
	r.fires(t, func() {
		searching.Go(func() {
			for wait.Sleep(t.Context(), time.Second) == nil {
				_, _ = peer.Query(t.Context(), "words", search) // the alert shows that they have arrived
			}
		})
	}, "ShepherdPayloadIndexMissing")
}

// lateIndex comes after the graph, while the optimizers are off.
func lateIndex(t *testing.T, r *release) {
	peer, words := tunedGraph(t, r)
	send(t, http.StatusOK, http.MethodPatch, words+"?timeout=120", `{"optimizers_config": {"max_optimization_threads": 0}}`)
	r.fires(t, func() { require.NoError(t, peer.CreateIndex(t.Context(), "words", "team", "keyword")) }, "ShepherdGraphsLackLinks")
}

// redCollection has a file in the place of the optimizer's directory.
func redCollection(t *testing.T, r *release) {
	c := r.cluster(t, 1)
	words := c.Servers[0].URL() + "/collections/words"
	send(t, http.StatusOK, http.MethodPut, words+"?timeout=120", `{"vectors": {"size": 10000, "distance": "Dot"}, "optimizers_config": {"indexing_threshold": 10}}`)
	r.managedServers(t, c)
	r.fires(t, func() {
		obstacle := filepath.Join(c.Servers[0].Storage(), "collections", "words", "0", "temp_segments")
		require.NoError(t, os.RemoveAll(obstacle))
		require.NoError(t, os.WriteFile(obstacle, nil, 0o600))
		send(t, http.StatusOK, http.MethodPut, words+"/points", `{"points": [{"id": 1, "vector": [1`+strings.Repeat(",1", 9999)+`]}]}`)
	}, "ShepherdCollectionRed")
}

func failingTransfers(t *testing.T, r *release) {
	m := r.managed(t, 3, qdranttest.Options{StepEvery: 50 * time.Millisecond, NoHealing: true})
	r.fires(t, func() {
		m.Cluster.FailTransfers(1000)
		m.Cluster.SetReplicationFactor("words", 3)
	}, "ShepherdMovesFail")
}

func hangingTransfer(t *testing.T, r *release) {
	m := r.managed(t, 3, qdranttest.Options{TransferSteps: 1000})
	r.fires(t, func() { m.Cluster.SetReplicationFactor("words", 3) }, "ShepherdTransferStuck")
}

func nobodyRecovers(t *testing.T, r *release) {
	m := r.managed(t, 3, qdranttest.Options{NoHealing: true})
	r.fires(t, func() {
		m.Cluster.Place("words", 0, 0, 1)
		m.Cluster.SetState("words", 0, 1, "Dead")
	}, "ShepherdReplicasNotRecovered")
}

// noReport has a peer that does not report its shards to a tend that has just started.
func noReport(t *testing.T, r *release) {
	m := r.managed(t, 3, qdranttest.Options{})
	r.fires(t, func() {
		m.stopTend()
		r.scrapeNothing(t)
		m.Cluster.Server(1).Fail(http.MethodGet, "/telemetry", http.StatusInternalServerError, "a panic")
		r.tend(t, m, m.Dial)
	}, "ShepherdReplicasUnknown")
}

// lostVolume has a pod whose volume is empty. Shepherd's start does not start it, because the peer would lose its data.
func lostVolume(t *testing.T, r *release) {
	m := r.managed(t, 3, qdranttest.Options{})
	r.fires(t, func() {
		server := m.Cluster.Server(2)
		server.Stop()
		server.LoseVolume()
		pods := m.API.CoreV1().Pods(shepherdtest.Namespace)
		pod, err := pods.Get(t.Context(), server.Name(), metav1.GetOptions{})
		require.NoError(t, err)
		pod.Spec.InitContainers = []corev1.Container{{Name: "shepherd-start"}} // which has not ended
		_, err = pods.Update(t.Context(), pod, metav1.UpdateOptions{})
		require.NoError(t, err)
		m.run(t, m.Dial, m.podEnv(t, server.Ordinal()), "start")
	}, "ShepherdNeedsAttention")
}

// podEnv returns the environment of shepherd's containers in a pod of the StatefulSet, with empty volumes.
func (m *managed) podEnv(t *testing.T, ordinal int) map[string]string {
	t.Helper()
	env := maps.Clone(m.Env)
	env["SHEPHERD_POD"], env["SHEPHERD_SHARED"], env["SHEPHERD_STORAGE"] = m.Cluster.Server(ordinal).Name(), t.TempDir(), t.TempDir()
	return env
}

func peerWithoutPod(t *testing.T, r *release) {
	m := r.managed(t, 3, qdranttest.Options{})
	r.fires(t, func() {
		fourth := m.Cluster.Add()
		m.Cluster.Place("words", 0, 0, fourth.Ordinal())
		fourth.Stop()
	}, "ShepherdPeersWithoutPod")
}

func onlyCopyLeaves(t *testing.T, r *release) {
	m := r.managed(t, 3, qdranttest.Options{})
	m.Cluster.Place("single", 0, 2)
	r.fires(t, func() {
		m.Cluster.Server(2).Stop()
		m.changeSet(t, func(set *appsv1.StatefulSet) { set.Spec.Replicas = new(int32(2)) })
	}, "ShepherdDrainBlocked")
}

// stuckConsensus has the reports of two sidecars. tests/faults has real ones.
func stuckConsensus(t *testing.T, r *release) {
	m := r.managed(t, 3, qdranttest.Options{})
	claims := kube.New(m.API, kube.Names{Namespace: shepherdtest.Namespace, StatefulSet: shepherdtest.StatefulSet})
	r.fires(t, func() {
		for ordinal := range 2 {
			require.NoError(t, claims.AnnotateClaim(t.Context(), ordinal, map[string]*string{protocol.AnnotationPendingEntry: new(protocol.Entry{Index: 7}.String())}))
		}
	}, "ShepherdConsensusStuck")
}

// stopMustWait has a pod with an only copy that is deleted: its sidecar holds the stop, until the longest time is over.
func stopMustWait(t *testing.T, r *release) {
	m := r.managed(t, 3, qdranttest.Options{})
	m.Cluster.Place("single", 0, 1)
	listen, metrics := qdrantprocess.FreeAddress(t), qdrantprocess.FreeAddress(t)
	env := m.podEnv(t, 1)
	m.run(t, m.DialFrom(1), env, "watch", "--listen="+listen, "--metrics-listen="+metrics, "--max-wait=20s")
	r.scrape(t, env["SHEPHERD_POD"], "shepherd-watch", metrics)
	eventually(t, "the first scrape of watch", func(ctx context.Context) error { return r.scraped(ctx, r.namespace) })

	r.fires(t, func() {
		go func() {
			_, err := resttest.SendJSON(context.WithoutCancel(t.Context()), "", http.MethodGet, "http://"+listen+"/stop", "")
			assert.NoError(t, err)
		}()
	}, "ShepherdStopHeld", "ShepherdStopForced")
}

// oldCertificate has a pod whose server goes on with its certificate, because another authority has signed the new one. Then the
// certificate is about to expire.
func oldCertificate(t *testing.T, r *release) {
	m := r.managed(t, 3, qdranttest.Options{})
	directory := t.TempDir()
	authority := certificatetest.NewAuthority(t)
	issue := func(life time.Duration) certificatetest.Certificate {
		return authority.Issue(t, x509.Certificate{DNSNames: []string{"*." + shepherdtest.Domain}, NotAfter: time.Now().Add(life)})
	}
	var served atomic.Pointer[tls.Certificate]
	serve := func(c certificatetest.Certificate) { served.Store(new(c.Pair(t))) }
	first := issue(30 * 24 * time.Hour)
	first.Write(t, directory)
	serve(first)
	// All servers speak TLS, and the gRPC port of this one too.
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		behind, err := m.DialFrom(1)(ctx, network, strings.Replace(address, ":6334", ":6333", 1))
		if err != nil {
			return nil, err
		}
		client, front := net.Pipe()
		server := tls.Server(front, &tls.Config{Certificates: []tls.Certificate{*served.Load()}, MinVersion: tls.VersionTLS12})
		go func() { _, _ = io.Copy(behind, server); _ = behind.Close() }()
		go func() { _, _ = io.Copy(server, behind); _ = server.Close() }()
		return client, nil
	}
	env := m.podEnv(t, 1)
	env["SHEPHERD_SCHEME"] = "https"
	metrics := qdrantprocess.FreeAddress(t)
	m.run(t, dial, env, "watch", "--listen="+qdrantprocess.FreeAddress(t), "--metrics-listen="+metrics, "--ca-file="+directory+"/ca.crt", "--cert-file="+directory+"/tls.crt", "--key-file="+directory+"/tls.key")
	r.scrape(t, env["SHEPHERD_POD"], "shepherd-watch", metrics)
	eventually(t, "the first scrape of watch", func(ctx context.Context) error { return r.scraped(ctx, r.namespace) })

	r.fires(t, func() {
		certificatetest.NewAuthority(t).Issue(t, x509.Certificate{}).Write(t, directory)
	}, "ShepherdCertificateOutdated")
	r.fires(t, func() { serve(issue(time.Hour)) }, "ShepherdCertificateExpires")
}

// rottenBackup has a verification that is slow, and then one that finds an altered payload in the only backup.
func rottenBackup(t *testing.T, r *release) {
	minio, identity := objectstore.Start(t, "127.0.0.1"), objectstore.NewIdentity(t)
	server := showcase.Server{URL: qdrantprocess.Start(t, 1, qdrantprocess.Options{Single: true}).Servers[0].URL()}
	server.CreateTuned(t, 1)
	m := &managed{Release: shepherdtest.New(t, 1, qdranttest.Options{})}
	maps.Copy(m.Env, objectstore.Keys(objectstore.Root))
	maps.Copy(m.Env, map[string]string{
		"SHEPHERD_ENDPOINT": minio.URL, "SHEPHERD_BUCKET": objectstore.Bucket, "SHEPHERD_URL": server.URL, "SHEPHERD_RECIPIENTS": identity.Recipient,
		"SHEPHERD_IDENTITY_FILE": identity.File, "SHEPHERD_LIST_BACKUPS_EVERY": "1s", "SHEPHERD_RTO": "1h", "SHEPHERD_VERIFY_WITHIN": "1h",
	})
	run := func(want int, name string) {
		code, _, said := m.RunWith(t.Context(), connect.Dial, name)
		require.Equal(t, want, code, said)
	}
	run(0, "backup")
	run(0, "verify")
	r.tend(t, m, m.Dial)
	backups := minio.Catalog(t, objectstore.Bucket, "")
	r.fires(t, func() {
		list, err := backups.List(t.Context())
		require.NoError(t, err)
		require.NoError(t, backups.NoteVerification(t.Context(), list[0], catalog.Verification{At: time.Now(), Seconds: 7200}, nil))
	}, "ShepherdRestoreTooSlow")
	r.fires(t, func() {
		identity.Alter(t, backups, showcase.Needle, strings.ToLower(showcase.Needle))
		run(1, "verify")
	}, "ShepherdBackupFailed", "ShepherdBackupUnverified", "ShepherdBackupTooOld")
	r.fires(t, func() {
		withoutSidecar := func(ctx context.Context, network, address string) (net.Conn, error) {
			if strings.HasSuffix(address, ":"+ports.WAL) {
				return nil, errors.New("the port is blocked")
			}
			return connect.Dial(ctx, network, address)
		}
		code, _, said := m.RunWith(t.Context(), withoutSidecar, "backup", "--incremental", "--incremental-log")
		require.Zero(t, code, said)
	}, "ShepherdBackupLogBroken")
}

// lostVolumeSnapshots has a set that loses one of its snapshots, so that it can be neither restored nor trusted by a prune.
func lostVolumeSnapshots(t *testing.T, r *release) {
	m := &managed{Release: shepherdtest.New(t, 2, qdranttest.Options{})}
	m.TakeVolumeSnapshots(t)
	m.Env["SHEPHERD_LIST_BACKUPS_EVERY"] = "1s"
	dial := m.DialWithSidecars(t, http.StatusOK)
	code, _, said := m.RunWith(t.Context(), dial, "volume-snapshots", "take")
	require.Zero(t, code, said)
	r.tend(t, m, m.Dial)
	r.fires(t, func() {
		snapshots := m.Snapshots.SnapshotV1().VolumeSnapshots(shepherdtest.Namespace)
		list, err := snapshots.List(t.Context(), metav1.ListOptions{})
		require.NoError(t, err)
		require.NoError(t, snapshots.Delete(t.Context(), list.Items[0].Name, metav1.DeleteOptions{}))
		_, _, said := m.Run(t.Context(), "volume-snapshots", "prune")
		require.Contains(t, said, "damaged")
	}, "ShepherdVolumeSnapshotsTooOld", "ShepherdVolumeSnapshotsFailed")
}

// unfitCertificate has an issuer that renews the certificate for another name.
func unfitCertificate(t *testing.T, r *release) {
	m := &managed{Release: shepherdtest.New(t, 1, qdranttest.Options{})}
	authority := certificatetest.NewAuthority(t)
	named := func(name string) metav1.ObjectMeta {
		return metav1.ObjectMeta{Namespace: shepherdtest.Namespace, Name: name}
	}
	source := &corev1.Secret{ObjectMeta: named("source"), Data: authority.Issue(t, x509.Certificate{DNSNames: []string{"*." + shepherdtest.Domain}}).Files()}
	require.NoError(t, m.API.Tracker().Add(source))
	require.NoError(t, m.API.Tracker().Add(&corev1.Secret{ObjectMeta: named("live"), Data: source.Data}))
	require.NoError(t, m.API.Tracker().Add(&corev1.ConfigMap{ObjectMeta: named("trust")}))
	m.Env["SHEPHERD_ISSUER_SECRET"], m.Env["SHEPHERD_TLS_SECRET"], m.Env["SHEPHERD_TRUST_CONFIGMAP"] = "source", "live", "trust"
	r.tend(t, m, m.Dial)
	r.fires(t, func() {
		source.Data = authority.Issue(t, x509.Certificate{DNSNames: []string{"example.org"}}).Files()
		_, err := m.API.CoreV1().Secrets(shepherdtest.Namespace).Update(t.Context(), source, metav1.UpdateOptions{})
		require.NoError(t, err)
	}, "ShepherdCertificatePending")
}

// proxyWithoutServers has a proxy that refuses requests, then finds no server, and then ends. Its certificate expires soon.
// The test sends what nginx would send; tests/proxy proves that nginx does.
func proxyWithoutServers(t *testing.T, r *release) {
	m := r.managed(t, 1, qdranttest.Options{})
	page := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, "Active connections: 1 \nserver accepts handled requests\n 1 1 1 \nReading: 0 Writing: 1 Waiting: 0 \n")
	}))
	t.Cleanup(page.Close)
	directory := t.TempDir()
	measures, metrics := qdrantprocess.FreeAddress(t), qdrantprocess.FreeAddress(t)
	m.run(t, m.Dial, map[string]string{}, "proxy-metrics", "--listen="+measures, "--queue-listen=127.0.0.1:0", "--metrics-listen="+metrics, "--status="+page.URL, "--certificate="+filepath.Join(directory, "tls.crt"))
	r.scrape(t, "q-qdrant-proxy-1", "shepherd-proxy-metrics", metrics)
	eventually(t, "the first scrape of the proxy", func(ctx context.Context) error { return r.scraped(ctx, r.namespace) })

	r.fires(t, func() {
		certificatetest.NewAuthority(t).Issue(t, x509.Certificate{}).Write(t, directory)
	}, "QdrantProxyCertificateExpires")
	connection, err := new(net.Dialer).DialContext(t.Context(), "udp", measures)
	require.NoError(t, err)
	defer func() { assert.NoError(t, connection.Close()) }()
	answers := func(line string) func() {
		return func() {
			stop := make(chan struct{})
			ended := make(chan struct{})
			go func() {
				defer close(ended)
				for {
					select {
					case <-stop:
						return
					case <-time.After(100 * time.Millisecond):
						_, _ = connection.Write([]byte("<190>Dec 23 04:46:15 " + line))
					}
				}
			}()
			t.Cleanup(func() { close(stop); <-ended })
		}
	}
	r.fires(t, answers("rest: 429 0.000 -- 1 80 -"), "QdrantProxyLimitsReached")
	r.fires(t, answers("rest: 429 0.000 -- 2 80 - writes"), "QdrantOverloaded")
	r.fires(t, answers("grpc: 200 0.000 14- 3 80 -"), "QdrantProxyErrors")
	r.fires(t, page.Close, "QdrantProxyDown")
	r.fires(t, func() { r.scrapeNothing(t) }, "QdrantProxyAbsent")
}

func wrongDeclaration(t *testing.T, r *release) {
	m := r.managed(t, 3, qdranttest.Options{})
	r.fires(t, func() {
		m.stopTend()
		r.scrapeNothing(t)
		m.Env["SHEPHERD_FILE"] = filepath.Join(t.TempDir(), "values.yaml")
		require.NoError(t, os.WriteFile(m.Env["SHEPHERD_FILE"], []byte("collections: {words: {config: {shards: 2}}}"), 0o600))
		r.tend(t, m, m.Dial)
	}, "ShepherdDeclarationUnmet")
}

func undatedPoint(t *testing.T, r *release) {
	c := r.cluster(t, 1)
	words := c.Servers[0].URL() + "/collections/words"
	send(t, http.StatusOK, http.MethodPut, words+"?timeout=120", `{"vectors": {"size": 2, "distance": "Dot"}}`)
	file := filepath.Join(t.TempDir(), "values.yaml")
	require.NoError(t, os.WriteFile(file, []byte("collections: {words: {indexes: {at: datetime}, retention: {field: at, keep: 1d}}}"), 0o600))
	r.managedServersWith(t, c, map[string]string{"SHEPHERD_FILE": file, "SHEPHERD_EXPIRE_EVERY": "1s", "SHEPHERD_APPLY_EVERY": "1s"})
	r.fires(t, func() {
		send(t, http.StatusOK, http.MethodPut, words+"/points?wait=true", `{"points": [{"id": 1, "vector": [1, 2]}]}`)
	}, "ShepherdPointsUndated")
}

// unshippedAudit has an audit log that grows while no shipper runs.
func unshippedAudit(t *testing.T, r *release) {
	m := r.managed(t, 3, qdranttest.Options{})
	directory, metrics, env := t.TempDir(), qdrantprocess.FreeAddress(t), m.podEnv(t, 1)
	m.run(t, m.DialFrom(1), env, "watch", "--listen="+qdrantprocess.FreeAddress(t), "--metrics-listen="+metrics, "--audit-ship", "--audit-directory="+directory)
	r.scrape(t, env["SHEPHERD_POD"], "shepherd-watch", metrics)
	eventually(t, "the first scrape of watch", func(ctx context.Context) error { return r.scraped(ctx, r.namespace) })
	r.fires(t, func() {
		require.NoError(t, os.WriteFile(filepath.Join(directory, "audit.2026-12-01.log"), make([]byte, 11<<20), 0o600))
	}, "ShepherdAuditNotShipped")
}
