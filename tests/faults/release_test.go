//go:build linux

package faults

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/dev/local/profile"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/connect"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/shepherdtest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
	"github.com/qdrant-shepherd/shepherd/tests/internal/ledger"
)

const apiKey = "faults"

// smallInstallation keeps the update slots of a production pod. tend's scan would find a difference in a small shard, and takes
// days to reach that of a real collection.
const smallInstallation = `
fullnameOverride: q
shepherd: {image: {repository: unused}}
preStopSeconds: 1
performance: {updateRateLimit: 4}
compare: {requestsPerMinute: 0}
config: {storage: {wal: {wal_capacity_mb: 1}}}
`

// plainConfig has only what a cluster of the same size needs.
const plainConfig = `{cluster: {enabled: true}, storage: {performance: {update_rate_limit: 4}, wal: {wal_capacity_mb: 1}}}`

// setup chooses a release.
type setup struct {
	// peers is 3 by default.
	peers int
	// values go over those of the default installation.
	values string
	// production takes values-prod.yaml instead, which has no TLS.
	production bool
	// plain runs Qdrant with its own settings, and without shepherd.
	plain bool
	// disk keeps the volumes on the machine's disk, and makes each flush take at least flush, by default a millisecond.
	disk  bool
	flush time.Duration
	// withoutTend leaves its start to the test.
	withoutTend bool
	// essential runs with -short too.
	essential bool
	// busy keeps an essential test from running beside the others, which then would starve each other on a slow machine.
	busy bool
}

type release struct {
	setup
	t            testing.TB
	objects      chart.Objects
	network      *network
	certificates string
	preload      string
	http         *http.Client
	shepherd     *shepherdtest.Release
	api          string
	silentAPI    atomic.Bool
	pods         []*pod
	collections  []string
	tendMetrics  string
	// hasFirstIDs has the collections in which a ledger writes the ids 0 and 1.
	hasFirstIDs sync.Map
}

func startRelease(t testing.TB, s setup) *release {
	t.Helper()
	if !s.essential {
		slowtest.Skip(t)
	} else if test, is := t.(*testing.T); is && testing.Short() && !s.busy {
		test.Parallel() // most of their time is spent in waiting
	}
	requireNamespaces(t)
	r := &release{setup: s, t: t, network: newNetwork(t), certificates: t.TempDir()}
	profiles := chart.DefaultInstallation()
	if s.production {
		profiles = chart.Scenario("values-prod.yaml")
	}
	r.objects = chart.Render(t, s.values, profiles, chart.Below(smallInstallation), chart.Into(shepherdtest.Namespace))
	trust, err := profile.WriteCertificate(r.certificates, "*."+shepherdtest.Domain, "q."+shepherdtest.Namespace+".svc.cluster.local")
	require.NoError(t, err)
	r.http = ledger.Pool(trust)
	r.http.Transport.(*http.Transport).DialContext = r.dial
	var ids []clusterapi.PeerID
	for ordinal := range cmp.Or(s.peers, 3) {
		ids = append(ids, peerID(ordinal))
	}
	r.shepherd = shepherdtest.OfPeers(ids)
	r.shepherd.Env["SHEPHERD_API_KEY"] = apiKey
	r.shepherd.Env["SHEPHERD_CA_FILE"] = r.certificates + "/ca.crt"
	r.api = r.serveAPI()
	if s.disk {
		r.preload = compileSlowFlush(t, cmp.Or(s.flush, time.Millisecond))
	}
	for ordinal := range ids {
		require.NoError(t, r.kube().AnnotateClaim(t.Context(), ordinal, map[string]*string{protocol.AnnotationPeer: nil}))
		r.pods = append(r.pods, r.newPod(ordinal))
	}
	for _, p := range r.pods {
		p.start()
		p.awaitReady()
	}
	if !s.plain && !s.withoutTend {
		r.startTend()
	}
	return r
}

func compileSlowFlush(t testing.TB, flush time.Duration) (library string) {
	t.Helper()
	if _, err := exec.LookPath("cc"); err != nil {
		t.Skip("SKIP: this needs a C compiler; install gcc")
	}
	library = filepath.Join(t.TempDir(), "slow_flush.so")
	run(t, "", "cc", "-shared", "-fPIC", fmt.Sprint("-DFLUSH_NS=", flush.Nanoseconds()), "-o", library, "testdata/slow_flush.c")
	return library
}

func (r *release) scheme() string {
	if r.plain || r.production {
		return "http"
	}
	return "https"
}

func (r *release) serverConfig() string {
	if r.plain {
		return plainConfig
	}
	return r.configFile("production.yaml")
}

func (r *release) configFile(name string) string {
	return r.objects.ConfigMap(r.t, shepherdtest.StatefulSet).Data[name]
}

func (r *release) podSpec() corev1.PodSpec {
	return r.objects.StatefulSet(r.t, shepherdtest.StatefulSet).Spec.Template.Spec
}

// dial resolves the names of the pods for the test.
func (r *release) dial(ctx context.Context, network, address string) (net.Conn, error) {
	host, port, _ := net.SplitHostPort(address)
	ip, known := r.network.names.Load(host)
	if !known {
		return nil, errors.New("no such host: " + address)
	}
	return connect.Dial(ctx, network, net.JoinHostPort(ip.(string), port))
}

// tendSettings are those rendered variables of tend that need no further objects.
var tendSettings = []string{
	"SHEPHERD_SCHEME", "SHEPHERD_INTERVAL", "SHEPHERD_CONFIRM", "SHEPHERD_QUOTAS", "SHEPHERD_STRATEGY",
	"SHEPHERD_COMPARE_REQUESTS_PER_MINUTE", "SHEPHERD_REPAIR_TRANSFERS", "SHEPHERD_MIN_REPLICATION_FACTOR", "SHEPHERD_SPARE_REPLICAS_UP_TO",
	"SHEPHERD_DEFAULT_REPLICATION", "SHEPHERD_DEFAULT_WRITE_CONSISTENCY", "SHEPHERD_SEARCH_TUNING", "SHEPHERD_MOST_PODS",
	"SHEPHERD_TEMPORARY_REPLICAS_BYTES",
}

func (r *release) startTend() {
	variables := r.objects.Deployment(r.t, "q-shepherd").Spec.Template.Spec.Containers[0].Env
	for _, variable := range slices.DeleteFunc(variables, func(v corev1.EnvVar) bool { return !slices.Contains(tendSettings, v.Name) }) {
		r.shepherd.Env[variable.Name] = variable.Value
	}
	r.tendMetrics = qdrantprocess.FreeAddress(r.t)
	var running sync.WaitGroup
	r.t.Cleanup(running.Wait)
	running.Go(func() {
		code, log, _ := r.shepherd.RunWith(r.t.Context(), r.dial, "tend", "--metrics-listen", r.tendMetrics, "--log-format=text")
		assert.Zero(r.t, code)
		r.showLog("tend", log)
	})
}

// showLog shows the end of a log after a failure, and all of it with FAULTS_LOGS=1.
func (r *release) showLog(of, log string) {
	switch {
	case os.Getenv("FAULTS_LOGS") != "":
		r.t.Logf("the log of %s:\n%s", of, log)
	case r.t.Failed():
		r.t.Logf("the log of %s:\n%s", of, log[max(0, len(log)-4000):])
	}
}

// command runs one that a user would.
func (r *release) command(args ...string) string {
	code, out, said := r.shepherd.RunWith(r.t.Context(), r.dial, args...)
	require.Zero(r.t, code, said)
	return out
}

func (r *release) awaitStatus(text string) {
	poll.Eventually(r.t, fmt.Sprintf("a status with %q", text), func(context.Context) error {
		if status := r.command("status"); !strings.Contains(status, text) {
			return errors.New(status)
		}
		return nil
	})
}

// create makes a collection for a ledger.
func (r *release) create(name string, shards, replicas, factor int) {
	require.NoError(r.t, r.pods[0].CreateCollection(r.t.Context(), name, clusterapi.Object{
		"vectors": clusterapi.Object{"size": 16, "distance": "Dot"}, "shard_number": shards,
		"replication_factor": replicas, "write_consistency_factor": factor,
	}))
	r.collections = append(r.collections, name)
	r.awaitActive(0)
}

// write starts a client that sends so many writes a second to some pods in turn, and never repeats one.
func (r *release) write(collection, query string, rate float64, to ...*pod) *ledger.Ledger {
	return r.startLedger(ledger.Config{Collection: collection, StreamWrites: rate, Settle: time.Second, Range: uint64(to[0].ordinal)}, query, to...)
}

// startLedger sends the stream of a ledger to some pods over REST.
func (r *release) startLedger(config ledger.Config, query string, to ...*pod) *ledger.Ledger {
	client := ledger.REST{APIKey: apiKey, Client: r.http, Query: query}
	for _, p := range to {
		client.URLs = append(client.URLs, p.URL())
	}
	config.Stream, config.StreamSearches = client, 1
	return r.runLedger(config)
}

func (r *release) runLedger(config ledger.Config) *ledger.Ledger {
	config.APIKey = apiKey
	_, taken := r.hasFirstIDs.LoadOrStore(config.Collection, true)
	config.FirstIDs = !taken
	l, err := ledger.Start(r.t.Context(), config)
	require.NoError(r.t, err)
	r.t.Cleanup(func() { l.Stop() })
	return l
}

func (r *release) awaitWrites(ledgers ...*ledger.Ledger) {
	ctx, cancel := context.WithTimeout(r.t.Context(), poll.Within)
	defer cancel()
	for _, l := range ledgers {
		require.NoError(r.t, l.AwaitWrites(ctx, 10))
	}
}

func (r *release) judge(l *ledger.Ledger) ledger.Verdict {
	var peers []ledger.Peer
	for _, p := range r.pods {
		peers = append(peers, ledger.Peer{Name: p.name, Client: p.Client})
	}
	return l.Judge(r.t.Context(), peers)
}

// reportsRepeatIn is the longest time after which a server reports a replica again that it has given up.
const reportsRepeatIn = 12 * time.Second

// awaitActive waits until all peers have agreed for so long that all replicas are Active.
func (r *release) awaitActive(steady time.Duration) {
	since := time.Now()
	poll.Eventually(r.t, "Active replicas", func(ctx context.Context) error {
		if err := r.allActive(ctx); err != nil {
			since = time.Now()
			return err
		}
		if time.Since(since) < steady {
			return errors.New("they have not been for long")
		}
		return nil
	})
}

func (r *release) allActive(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	leaders := map[clusterapi.PeerID]bool{}
	for _, p := range r.pods {
		view, err := p.Cluster(ctx)
		if err != nil {
			return err
		}
		leaders[view.Raft.Leader] = true
		if err := p.allActive(ctx); err != nil {
			return err
		}
	}
	if len(leaders) > 1 || leaders[0] {
		return fmt.Errorf("the peers follow %v", leaders)
	}
	return nil
}

func (p *pod) allActive(ctx context.Context) error {
	for _, collection := range p.release.collections {
		listed, err := p.CollectionCluster(ctx, collection)
		if err != nil {
			return err
		}
		inactive := slices.ContainsFunc(listed.Replicas, func(r clusterapi.Replica) bool { return r.State != clusterapi.Active })
		if inactive || len(listed.Transfers) > 0 {
			return fmt.Errorf("%s lists %+v", p.name, listed)
		}
	}
	return nil
}

// lead makes a pod the leader.
func (r *release) lead(wanted *pod) {
	poll.Eventually(r.t, wanted.name+" to lead", func(ctx context.Context) error {
		view, err := wanted.Cluster(ctx)
		if err != nil || view.Raft.Leader == wanted.id {
			return err
		}
		i := slices.IndexFunc(r.pods, func(p *pod) bool { return p.id == view.Raft.Leader })
		if i >= 0 {
			r.pods[i].killServer()
			r.awaitLeaderBeside(r.pods[i])
			r.pods[i].startServer()
			r.awaitActive(0)
		}
		return fmt.Errorf("peer %s leads", view.Raft.Leader)
	})
}

func (r *release) awaitLeaderBeside(lost *pod) {
	other := r.pods[(lost.ordinal+1)%len(r.pods)]
	poll.EventuallyTrue(r.t, "another leader than "+lost.name, func() bool {
		view, _ := other.Cluster(r.t.Context())
		return view.Raft.Leader != 0 && view.Raft.Leader != lost.id
	})
}
