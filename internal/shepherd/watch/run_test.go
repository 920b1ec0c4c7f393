package watch

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/kubernetes/fake"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/client/qdranttest"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/resttest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/waittest"
)

// Most tests run in a bubble, whose time passes only while everything waits: what they say of time depends on no
// machine.
const (
	interval = 5 * time.Millisecond
	// soon bounds what takes a few looks, severalLooks is the time for many more of them than any decision takes.
	soon         = time.Minute
	severalLooks = 20 * interval
)

// inBubble runs a subtest with a clock of its own. What runs in it reaches servers by function calls: a network would
// stop that clock.
func inBubble(t *testing.T, name string, test func(t *testing.T)) {
	t.Helper()
	t.Run(name, func(t *testing.T) {
		t.Parallel()
		synctest.Test(t, test)
	})
}

// eventually waits for a condition, by the bubble's clock.
var eventually = waittest.Poll{Within: soon, Every: time.Millisecond}.EventuallyTrue

// noServer is the way to a pod whose server does not run.
type noServer struct{}

func (noServer) RoundTrip(*http.Request) (*http.Response, error) {
	return nil, &net.OpError{Op: "dial", Net: "tcp", Err: os.NewSyscallError("connect", syscall.ECONNREFUSED)}
}

// apiServer stands for the API server: a StatefulSet, its pods and claims, and the stop permit.
type apiServer struct {
	mu       sync.Mutex
	set      kube.StatefulSet
	deleting map[string]bool
	unready  map[string]bool // pods that the kubelet has not called ready yet
	claims   map[int]map[string]string
	away     bool
	holder   string
	until    time.Time
	noPermit bool
	denies   bool
	restarts int  // of the servers
	gone     bool // the pods are
	uid      string
	claimErr map[int]error
}

func newAPIServer(replicas int) *apiServer {
	return &apiServer{set: kube.StatefulSet{UID: "s1", Replicas: replicas}, deleting: map[string]bool{}, claims: map[int]map[string]string{}}
}

var errAway = errors.New("connection refused")

func (a *apiServer) change(change func(*apiServer)) {
	a.mu.Lock()
	defer a.mu.Unlock()
	change(a)
}

func (a *apiServer) refuses() error {
	switch {
	case a.denies:
		return apierrors.NewForbidden(schema.GroupResource{Resource: "statefulsets"}, "q", errors.New("no role"))
	case a.away:
		return errAway
	default:
		return nil
	}
}

func (a *apiServer) StatefulSet(context.Context) (kube.StatefulSet, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.set, a.refuses()
}

func (a *apiServer) Pod(_ context.Context, name string) (kube.Pod, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.gone {
		return kube.Pod{}, apierrors.NewNotFound(schema.GroupResource{Resource: "pods"}, name)
	}
	return kube.Pod{Name: name, UID: a.uid, Restarts: a.restarts, OwnerUID: "s1", Ready: !a.unready[name], Deleting: a.deleting[name]}, a.refuses()
}

func (a *apiServer) Claim(_ context.Context, ordinal int) (kube.Claim, bool, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.claimErr[ordinal] != nil {
		return kube.Claim{}, true, a.claimErr[ordinal]
	}
	return a.claimLocked(ordinal), true, a.refuses()
}

func (a *apiServer) claimLocked(ordinal int) kube.Claim {
	parse := func(key string) (id clusterapi.PeerID) {
		_, _ = fmt.Sscan(strings.Replace(a.claims[ordinal][key], protocol.FoundingText, "1", 1), &id)
		return id
	}
	return kube.Claim{Name: fmt.Sprintf("qdrant-storage-q-%d", ordinal), Ordinal: ordinal, Peer: parse(protocol.AnnotationPeer), Drained: parse(protocol.AnnotationDrained), Verdict: a.claims[ordinal][protocol.AnnotationVerdict]}
}

func (a *apiServer) claim(ordinal int) kube.Claim {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.claimLocked(ordinal)
}

func (a *apiServer) AnnotateClaim(_ context.Context, ordinal int, annotations map[string]*string) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.claims[ordinal] == nil {
		a.claims[ordinal] = map[string]string{}
	}
	for key, value := range annotations {
		if value == nil {
			delete(a.claims[ordinal], key)
		} else {
			a.claims[ordinal][key] = *value
		}
	}
	return a.refuses()
}

func (a *apiServer) Holder(context.Context) (string, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if time.Now().After(a.until) {
		return "", a.refuses()
	}
	return a.holder, a.refuses()
}

// Take reads and writes the holder in one step, as the resource version of a Lease ensures.
func (a *apiServer) Take(_ context.Context, who string, lasting time.Duration) (bool, string, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.refuses() != nil || a.noPermit {
		return false, "", errAway
	}
	held := a.holder != "" && !time.Now().After(a.until)
	if held && a.holder != who {
		return false, a.holder, nil
	}
	a.holder, a.until = who, time.Now().Add(lasting)
	return true, who, nil
}

func (a *apiServer) Release(_ context.Context, who string) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.holder == who {
		a.holder = ""
	}
	return a.refuses()
}

func (a *apiServer) holds() string {
	holder, _ := a.Holder(context.Background())
	return holder
}

// sidecar is a watcher with its loop running.
type sidecar struct {
	*watcher
	web http.Handler
	log *lockedBuffer
	end func()
}

type lockedBuffer struct {
	mu sync.Mutex
	bytes.Buffer
}

func (b *lockedBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.Buffer.Write(p)
}

func (b *lockedBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.Buffer.String()
}

func newSidecar(t *testing.T, c *qdranttest.Cluster, api *apiServer, ordinal int, edits ...func(*Options)) *sidecar {
	t.Helper()
	log := &lockedBuffer{}
	o := Options{
		Names: names, Pod: names.Pod(ordinal), Kubernetes: api, Permit: api, Shared: t.TempDir(), Storage: t.TempDir(),
		Client: func(pod string) *clusterapi.Client {
			for _, s := range c.Servers() {
				if s.Name() == pod && s.Running() {
					return clusterapi.NewWithHTTP("http://"+pod, "", s.Client())
				}
			}
			return clusterapi.NewWithHTTP("http://"+pod, "", &http.Client{Transport: noServer{}})
		},
		MinHold: 10 * time.Millisecond, APIWait: 50 * time.Millisecond,
		Interval: interval, PeersInterval: interval, IdleInterval: 2 * interval, AskTimeout: time.Second,
		Log: slog.New(slog.NewTextHandler(log, nil)),
	}
	for _, edit := range edits {
		edit(&o)
	}
	w, err := newWatcher(o)
	require.NoError(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		for ctx.Err() == nil {
			w.round(ctx)
			select {
			case <-ctx.Done():
			case <-time.After(o.Interval):
			}
		}
	}()
	s := &sidecar{watcher: w, web: w.handler(), log: log, end: sync.OnceFunc(func() {
		cancel()
		<-ended
	})}
	t.Cleanup(s.end)
	return s
}

// get asks the sidecar as its HTTP server would; who asks and goes away is a context that ends.
func (s *sidecar) get(ctx context.Context, path string) (int, string) {
	recorder := httptest.NewRecorder()
	s.web.ServeHTTP(recorder, httptest.NewRequestWithContext(ctx, http.MethodGet, path, nil))
	return recorder.Code, recorder.Body.String()
}

func (s *sidecar) awaitReady(t *testing.T, ready bool) {
	t.Helper()
	want := http.StatusServiceUnavailable
	if ready {
		want = http.StatusOK
	}
	eventually(t, fmt.Sprintf("%s answers %d", s.options.Pod, want), func() bool {
		status, _ := s.get(t.Context(), "/ready")
		return status == want
	})
}

// stop asks to stop, and returns a channel for the answer.
func (s *sidecar) stop(ctx context.Context) <-chan string {
	answer := make(chan string, 1)
	go func() {
		_, text := s.get(ctx, "/stop")
		answer <- text
	}()
	return answer
}

// awaitHold returns when the stop is held for the reason.
func (s *sidecar) awaitHold(t *testing.T, reason Reason) {
	t.Helper()
	eventually(t, fmt.Sprintf("held for %s", reason), func() bool {
		return testutil.CollectAndCount(s.metrics.waiting) == 1 && testutil.ToFloat64(s.metrics.waiting.WithLabelValues(string(reason))) == 1
	})
}

func await(t *testing.T, answer <-chan string, part string) {
	t.Helper()
	select {
	case text := <-answer:
		assert.Contains(t, text, part)
	case <-time.After(soon):
		t.Fatal("the stop is still held, and should not be")
	}
}

// stillHeld waits for several looks of the hold, at none of which the stop may be let go.
func (s *sidecar) stillHeld(t *testing.T, answer <-chan string) {
	t.Helper()
	select {
	case text := <-answer:
		t.Fatalf("the stop was let go: %s", text)
	case <-time.After(20 * s.options.PeersInterval):
	}
}

func newCluster(t *testing.T, n int) *qdranttest.Cluster {
	t.Helper()
	c := qdranttest.Start(t, n, qdranttest.Options{})
	c.CreateCollection("c", 2*n, min(2, n))
	return c
}

// TestAllPodsDeletedAtOnce: deleting all pods comes to a rolling restart.
func TestAllPodsDeletedAtOnce(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, api := newCluster(t, 3), newAPIServer(3)
		var pods []*sidecar
		for ordinal := range 3 {
			pods = append(pods, newSidecar(t, c, api, ordinal))
		}
		for _, p := range pods {
			p.awaitReady(t, true)
		}
		type stopped struct {
			ordinal int
			why     string
		}
		answers := make(chan stopped, 3)
		for ordinal, p := range pods {
			api.change(func(a *apiServer) { a.deleting[names.Pod(ordinal)] = true })
			answer := p.stop(t.Context())
			go func() { answers <- stopped{ordinal, <-answer} }()
		}
		for left := 3; left > 0; left-- {
			var s stopped
			select {
			case s = <-answers:
			case <-time.After(soon):
				t.Fatalf("%d pods are held for ever", left)
			}
			assert.Contains(t, s.why, "this pod holds the stop permit")
			pods[s.ordinal].end()
			c.Server(s.ordinal).Stop()
			select {
			case another := <-answers:
				t.Fatalf("pod %d was let go while pod %d is down", another.ordinal, s.ordinal)
			case <-time.After(severalLooks):
			}
			api.change(func(a *apiServer) { a.deleting[names.Pod(s.ordinal)] = false })
			require.NoError(t, c.Server(s.ordinal).Start())
			newSidecar(t, c, api, s.ordinal).awaitReady(t, true)
		}
		eventually(t, "the last one gives the permit back too", func() bool { return api.holds() == "" })
	})
}

func TestStopWaitsForAnotherPod(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, api := newCluster(t, 3), newAPIServer(3)
		p := newSidecar(t, c, api, 1)
		p.awaitReady(t, true)
		c.Server(2).Stop()
		api.change(func(a *apiServer) { a.deleting["q-1"] = true })
		answer := p.stop(t.Context())
		p.awaitHold(t, ForShards)
		assert.Empty(t, api.holds(), "whoever can't use the permit does not take it")
		assert.Contains(t, p.log.String(), "no other Active replica")
		require.NoError(t, c.Server(2).Start())
		await(t, answer, "permit")
		assert.Equal(t, "q-1", api.holds())
		assert.InDelta(t, 1, testutil.ToFloat64(p.metrics.released.WithLabelValues(string(Permitted))), 0)
		assert.Zero(t, testutil.CollectAndCount(p.metrics.waiting))
		// The pod is still ready, and being deleted: the permit must stay until it is back.
		stays := time.After(severalLooks)
		for waiting := true; waiting; {
			select {
			case <-stays:
				waiting = false
			case <-time.After(time.Millisecond):
				require.Equal(t, "q-1", api.holds())
			}
		}
		// So it does when the sidecar alone is restarted.
		p.end()
		api.change(func(a *apiServer) { a.claims[1] = map[string]string{protocol.AnnotationPeer: protocol.FoundingText} })
		again := newSidecar(t, c, api, 1, func(o *Options) { o.Shared = p.options.Shared })
		again.awaitReady(t, true)
		eventually(t, "its tasks are done", func() bool { return api.claim(1).Peer == clusterapi.PeerID(c.Server(1).ID()) })
		<-time.After(severalLooks)
		require.Equal(t, "q-1", api.holds())
	})
}

func TestPermitOfADeadPodRunsOut(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, api := newCluster(t, 3), newAPIServer(3)
		p := newSidecar(t, c, api, 1)
		p.awaitReady(t, true)
		taken, _, err := api.Take(t.Context(), "q-0", time.Hour)
		require.NoError(t, err)
		require.True(t, taken)
		api.change(func(a *apiServer) { a.deleting["q-1"] = true })
		answer := p.stop(t.Context())
		p.awaitHold(t, ForPermit)
		assert.Contains(t, p.log.String(), "which q-0 holds")
		p.stillHeld(t, answer)
		api.change(func(a *apiServer) { a.until = time.Now() })
		await(t, answer, "permit")
	})
}

func TestNobodyWaitsForTheAnswer(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, api := newCluster(t, 3), newAPIServer(3)
		p := newSidecar(t, c, api, 1, func(o *Options) { o.MinHold = time.Hour })
		p.awaitReady(t, true)
		api.change(func(a *apiServer) { a.deleting["q-1"] = true })
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		p.stop(ctx)
		p.awaitHold(t, ForMinHold)
		require.Equal(t, "q-1", api.holds())
		cancel()
		eventually(t, "it gives the permit back", func() bool { return api.holds() == "" })
		eventually(t, "no stop is held", func() bool { return testutil.ToFloat64(p.metrics.stopWait) == 0 })
		assert.Zero(t, testutil.ToFloat64(p.metrics.released.WithLabelValues(string(Permitted))))
	})
}

func TestLeaving(t *testing.T) {
	t.Parallel()
	// leaving is a pod with shards whose stop is held because it leaves.
	leaving := func(t *testing.T) (*qdranttest.Cluster, *apiServer, *sidecar, <-chan string) {
		t.Helper()
		c, api := newCluster(t, 3), newAPIServer(3)
		p := newSidecar(t, c, api, 2)
		p.awaitReady(t, true)
		api.change(func(a *apiServer) { a.deleting["q-2"], a.set.Replicas = true, 2 })
		answer := p.stop(t.Context())
		p.awaitHold(t, ForDrain)
		p.stillHeld(t, answer)
		return c, api, p, answer
	}
	inBubble(t, "turned round", func(t *testing.T) {
		c, api, p, answer := leaving(t)
		c.Server(0).Stop()
		api.change(func(a *apiServer) { a.set.Replicas = 3 })
		p.awaitHold(t, ForShards)
		require.NoError(t, c.Server(0).Start())
		await(t, answer, "permit")

		// Process 1 asks right after the hook.
		await(t, p.stop(t.Context()), "permit")
		assert.InDelta(t, 1, testutil.ToFloat64(p.metrics.released.WithLabelValues(string(Permitted))), 0)
	})
	inBubble(t, "drained", func(t *testing.T) {
		c, api, p, answer := leaving(t)
		for shard := range uint32(6) {
			c.Place("c", shard, 0, 1)
		}
		p.stillHeld(t, answer) // without shards, and still a voter
		require.NoError(t, p.options.Client("q-0").RemovePeer(t.Context(), clusterapi.PeerID(c.Server(2).ID())))
		await(t, answer, "no peer of this pod is a member of the cluster")
		p.awaitReady(t, false)
		assert.Empty(t, api.holds(), "a pod that leaves needs no permit")
	})
}

func TestReleasedAtOnce(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*apiServer){
		"the pod no longer exists":       func(a *apiServer) { a.gone = true },
		"no longer exists in Kubernetes": func(a *apiServer) { a.uid = "of another pod" },
		"scaled to 0":                    func(a *apiServer) { a.set.Replicas = 0 },
		"is gone":                        func(a *apiServer) { a.set = kube.StatefulSet{Gone: true} },
		"namespace":                      func(a *apiServer) { a.set.NamespaceEnding = true },
	} {
		inBubble(t, name, func(t *testing.T) {
			c, api := newCluster(t, 2), newAPIServer(2)
			c.Server(1).Stop() // nothing is well, and nobody waits for it
			p := newSidecar(t, c, api, 0, func(o *Options) { o.MinHold, o.PodUID = time.Hour, "of the pod" })
			api.change(func(a *apiServer) { a.deleting["q-0"], a.uid = true, "of the pod"; change(a) })
			began := time.Now()
			await(t, p.stop(t.Context()), name)
			assert.Zero(t, time.Since(began), "at once")
		})
	}
}

// TestOnlyTheContainerRestarts: the kubelet ends a server whose liveness probe failed, and the pod stays. Pods of nodes
// that shut down are not deleted either, and their servers answer.
func TestOnlyTheContainerRestarts(t *testing.T) {
	t.Parallel()
	inBubble(t, "a server that does not answer", func(t *testing.T) {
		c, api := newCluster(t, 3), newAPIServer(3)
		p := newSidecar(t, c, api, 0, realTimes)
		p.awaitReady(t, true)
		c.Server(1).Stop()
		c.Server(0).Hang()
		p.awaitReady(t, false)
		await(t, p.stop(t.Context()), "only its container restarts")
	})
	inBubble(t, "two servers that are slow once", func(t *testing.T) {
		c, api := newCluster(t, 3), newAPIServer(3)
		api.holder, api.until = "q-0", time.Now().Add(time.Hour)
		var answers []<-chan string
		for ordinal := 1; ordinal < 3; ordinal++ {
			p := newSidecar(t, c, api, ordinal, realTimes)
			p.awaitReady(t, true)
			answers = append(answers, p.stop(t.Context()))
		}
		time.Sleep(20 * time.Second)
		one, two := c.Server(1).Hang(), c.Server(2).Hang()
		time.Sleep(4 * time.Second)
		one()
		two()
		time.Sleep(soon)
		assert.Empty(t, answers[0])
		assert.Empty(t, answers[1])
	})
}

func TestServerAway(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, api := newCluster(t, 3), newAPIServer(3)
		p := newSidecar(t, c, api, 0)
		p.awaitReady(t, true)
		c.Server(0).Stop()
		p.awaitReady(t, false)
		api.change(func(a *apiServer) { a.deleting["q-0"] = true })
		await(t, p.stop(t.Context()), "nothing accepts connections")
		assert.NotZero(t, testutil.ToFloat64(p.metrics.errors.WithLabelValues("qdrant")))
		// The look that the end cut short has an error of its own.
		assert.LessOrEqual(t, strings.Count(p.log.String(), `msg="an observation failed"`), 2, "one clear line, not one a look: %s", p.log)
		require.NoError(t, c.Server(0).Start())
		p.awaitReady(t, true)
	})
}

func TestAPIServerAway(t *testing.T) {
	t.Parallel()
	inBubble(t, "a stop goes by the cluster alone", func(t *testing.T) {
		c, api := newCluster(t, 3), newAPIServer(3)
		api.away = true
		p := newSidecar(t, c, api, 0)
		p.awaitReady(t, true)
		c.Server(1).Stop()
		answer := p.stop(t.Context())
		p.awaitHold(t, ForKubernetes)
		p.awaitHold(t, ForShards)
		require.NoError(t, c.Server(1).Start())
		await(t, answer, "API server does not answer")
		assert.NotZero(t, testutil.ToFloat64(p.metrics.errors.WithLabelValues("kubernetes")))
	})
	inBubble(t, "the server's script still reads the hold after a fence has ended its request", func(t *testing.T) {
		c, api := newCluster(t, 3), newAPIServer(3)
		api.away = true
		p := newSidecar(t, c, api, 0, realTimes)
		p.awaitReady(t, true)
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		p.stop(ctx)
		p.awaitHold(t, ForKubernetes)
		cancel()
		time.Sleep(time.Minute)
		_, why := p.told(t)
		assert.Equal(t, string(ForKubernetes), why)
	})
	inBubble(t, "also when only the permit is refused", func(t *testing.T) {
		c, api := newCluster(t, 3), newAPIServer(3)
		api.noPermit = true
		api.deleting["q-0"] = true
		p := newSidecar(t, c, api, 0)
		p.awaitReady(t, true)
		answer := p.stop(t.Context())
		p.awaitHold(t, ForPermit)
		await(t, answer, "API server does not answer")
	})
	inBubble(t, "a hold ends all the same", func(t *testing.T) {
		c, api := newCluster(t, 2), newAPIServer(2)
		api.deleting["q-1"], api.set.Replicas = true, 1
		p := newSidecar(t, c, api, 1, func(o *Options) { o.Grace = StopTime + 200*time.Millisecond })
		p.awaitReady(t, true)
		await(t, p.stop(t.Context()), "the grace period ends")
		assert.InDelta(t, 1, testutil.ToFloat64(p.metrics.released.WithLabelValues(string(GraceEnds))), 0)
		api.change(func(a *apiServer) {
			assert.Equal(t, protocol.ForcedStop{Reason: "grace_period", At: time.Unix(time.Now().Unix(), 0)}, protocol.ParseForcedStop(a.claims[1][protocol.AnnotationForcedStop]), "the pod's own metrics end with it")
		})
	})
}

// TestAPIServerAwayInADrain: what is known of a stop stays known while nobody can be asked.
func TestAPIServerAwayInADrain(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, api := newCluster(t, 2), newAPIServer(2)
		for shard := range uint32(4) {
			c.Place("c", shard, 1)
		}
		c.SetReplicationFactor("c", 1) // all of it would go, by the rule of a restart
		p := newSidecar(t, c, api, 1, func(o *Options) { o.MaxWait = 100 * time.Millisecond })
		p.awaitReady(t, true)
		api.change(func(a *apiServer) { a.deleting["q-1"], a.set.Replicas = true, 1 })
		answer := p.stop(t.Context())
		p.awaitHold(t, ForDrain)
		api.change(func(a *apiServer) { a.away = true })
		eventually(t, "the API server was asked many times", func() bool { return testutil.ToFloat64(p.metrics.errors.WithLabelValues("kubernetes")) > 20 })
		p.stillHeld(t, answer)
		require.Greater(t, testutil.ToFloat64(p.metrics.stopWait), 0.1, "longer than MaxWait and APIWait")
		api.change(func(a *apiServer) {
			a.away = false
			a.claims[1] = map[string]string{protocol.AnnotationDrained: fmt.Sprint(c.Server(1).ID())}
		})
		await(t, answer, "was drained")
	})
}

func TestAPIServerRefuses(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, api := newCluster(t, 3), newAPIServer(3)
		c.Server(1).Stop()
		api.deleting["q-0"] = true
		p := newSidecar(t, c, api, 0, func(o *Options) { o.APIWait = 200 * time.Millisecond })
		api.away = true
		answer := p.stop(t.Context())
		p.awaitHold(t, ForShards) // it has been away for APIWait
		eventually(t, "the stop has been held for long", func() bool { return testutil.ToFloat64(p.metrics.stopWait) > 0.4 })
		began := time.Now()
		api.change(func(a *apiServer) { a.away, a.denies = false, true })
		await(t, answer, "has denied this pod access")
		assert.GreaterOrEqual(t, time.Since(began), 400*time.Millisecond, "one answer is no proof of a role that is gone")
	})
}

// TestPermitThatCouldNotBeHadOnce: what the API server once failed at says nothing of now.
func TestPermitThatCouldNotBeHadOnce(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, api := newCluster(t, 3), newAPIServer(3)
		api.noPermit, api.deleting["q-0"] = true, true
		p := newSidecar(t, c, api, 0, func(o *Options) { o.APIWait = time.Second })
		p.awaitReady(t, true)
		answer := p.stop(t.Context())
		p.awaitHold(t, ForPermit)
		c.Server(1).Stop()
		p.awaitHold(t, ForShards)
		eventually(t, "the stop has been held for long", func() bool { return testutil.ToFloat64(p.metrics.stopWait) > 1.5 })
		require.NoError(t, c.Server(1).Start())
		p.awaitHold(t, ForPermit)
		p.stillHeld(t, answer)
		api.change(func(a *apiServer) { a.noPermit = false })
		await(t, answer, "holds the stop permit")
	})
}

// TestPermitIsAskedForOnceMore: before a stop goes without the permit.
func TestPermitIsAskedForOnceMore(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, api := newCluster(t, 3), newAPIServer(3)
		api.noPermit, api.deleting["q-0"] = true, true
		p := newSidecar(t, c, api, 0, func(o *Options) { o.PeersInterval = 500 * time.Millisecond })
		p.awaitReady(t, true)
		answer := p.stop(t.Context())
		p.awaitHold(t, ForPermit)
		api.change(func(a *apiServer) { a.noPermit, a.holder, a.until = false, "q-2", time.Now().Add(time.Hour) })
		eventually(t, "another pod holds the permit", func() bool { return strings.Contains(p.log.String(), "which q-2 holds") })
		p.stillHeld(t, answer)
		require.NoError(t, api.Release(t.Context(), "q-2"))
		await(t, answer, "holds the stop permit")
	})
}

// TestStopsWithoutAPIServerGoOneByOne: all pods are deleted, and nobody can have the permit.
func TestStopsWithoutAPIServerGoOneByOne(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, api := newCluster(t, 3), newAPIServer(3)
		api.away = true
		var pods []*sidecar
		var answers []<-chan string
		for ordinal := range 3 {
			pods = append(pods, newSidecar(t, c, api, ordinal, func(o *Options) { o.APIWait = 300 * time.Millisecond }))
		}
		for _, p := range pods {
			p.awaitReady(t, true)
		}
		for _, p := range pods {
			answers = append(answers, p.stop(t.Context()))
		}
		await(t, answers[0], "is not available")
		c.Server(0).Stop()
		for ordinal, p := range pods[1:] {
			p.awaitHold(t, ForShards)
			eventually(t, "the stop has been held for long", func() bool { return testutil.ToFloat64(p.metrics.stopWait) > 1.2 })
			p.stillHeld(t, answers[1+ordinal])
		}
		require.NoError(t, c.Server(0).Start())
		eventually(t, "another stop is let go", func() bool { return len(answers[1]) > 0 || len(answers[2]) > 0 })
	})
}

// TestPermitIsAskedForAlsoWhenNothingElseAnswers: the permit alone says who may go.
func TestPermitIsAskedForAlsoWhenNothingElseAnswers(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, api := newCluster(t, 3), newAPIServer(3)
		api.claimErr = map[int]error{0: errAway}
		api.deleting["q-0"] = true
		_, _, err := api.Take(t.Context(), "q-2", time.Hour)
		require.NoError(t, err)
		p := newSidecar(t, c, api, 0)
		p.awaitReady(t, true)
		answer := p.stop(t.Context())
		p.awaitHold(t, ForPermit)
		eventually(t, "the stop has been held for long", func() bool { return testutil.ToFloat64(p.metrics.stopWait) > 0.2 })
		p.stillHeld(t, answer)
		require.NoError(t, api.Release(t.Context(), "q-2"))
		await(t, answer, "holds the stop permit")
	})
}

func TestUnreadableClaims(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		_, _, unreadable := kube.New(fake.NewClientset(&corev1.PersistentVolumeClaim{
			Namespace: names.Namespace, Name: names.Claim(0), Annotations: map[string]string{protocol.AnnotationPeer: "garbage"}}), names).Claim(t.Context(), 0)
		require.Error(t, unreadable)
		c, api := newCluster(t, 3), newAPIServer(3)
		api.claimErr = map[int]error{0: unreadable, 1: unreadable}
		api.deleting["q-1"], api.deleting["q-2"] = true, true
		p := newSidecar(t, c, api, 2)
		p.awaitReady(t, true)
		await(t, p.stop(t.Context()), "holds the stop permit")
		assert.NotContains(t, p.log.String(), "not a peer id", "the claims of others are no matter")
		require.NoError(t, api.Release(t.Context(), "q-2"))

		own := newSidecar(t, c, api, 1)
		own.awaitReady(t, true)
		api.change(func(a *apiServer) { a.set.Replicas = 0 })
		await(t, own.stop(t.Context()), "scaled to 0") // the API server is not away
		assert.Contains(t, own.log.String(), "not a peer id")
	})
}

// TestServerThatRefusesToAnswerServes: a key that is wrong here may be right elsewhere.
func TestServerThatRefusesToAnswerServes(t *testing.T) {
	t.Parallel()
	for name, fault := range map[string]func(*qdranttest.Server){
		"500":  func(s *qdranttest.Server) { s.Fail(http.MethodGet, "/cluster", http.StatusInternalServerError, "no") },
		"hang": func(s *qdranttest.Server) { s.Hang() },
	} {
		inBubble(t, name, func(t *testing.T) {
			c, api := newCluster(t, 3), newAPIServer(3)
			p := newSidecar(t, c, api, 0, func(o *Options) { o.AskTimeout, o.MaxWait = 50*time.Millisecond, 500*time.Millisecond })
			p.awaitReady(t, true)
			c.Server(1).Stop()
			fault(c.Server(0))
			p.awaitReady(t, false)
			api.change(func(a *apiServer) { a.deleting["q-0"] = true })
			answer := p.stop(t.Context())
			p.awaitHold(t, ForShards)
			p.stillHeld(t, answer)
			await(t, answer, "the maximum hold of")
		})
	}
}

// TestLoopThatHangs: what is asked whether it is alive must know.
func TestLoopThatHangs(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, api := newCluster(t, 3), newAPIServer(3)
		hangs := make(chan struct{})
		p := newSidecar(t, c, api, 0, func(o *Options) {
			client := o.Client
			o.Client = func(pod string) *clusterapi.Client {
				<-hangs
				return client(pod)
			}
		})
		<-time.After(time.Minute)
		status, _ := p.get(t.Context(), "/healthz")
		assert.Equal(t, http.StatusOK, status)
		<-time.After(time.Minute + time.Second)
		status, why := p.get(t.Context(), "/healthz")
		assert.Equal(t, http.StatusServiceUnavailable, status)
		assert.Contains(t, why, "has not completed a round for 2m1s")
		p.held.Store(true)
		status, _ = p.get(t.Context(), "/healthz")
		assert.Equal(t, http.StatusOK, status, "a hold would end with the sidecar")
		p.held.Store(false)
		close(hangs)
		eventually(t, "it is alive again", func() bool { status, _ := p.get(t.Context(), "/healthz"); return status == http.StatusOK })
	})
}

func TestSync(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := newSidecar(t, newCluster(t, 1), newAPIServer(1), 0)
		p.end()
		sync := func() *httptest.ResponseRecorder {
			recorder := httptest.NewRecorder()
			p.web.ServeHTTP(recorder, httptest.NewRequestWithContext(t.Context(), http.MethodPost, protocol.SyncPath, nil))
			return recorder
		}
		assert.Equal(t, http.StatusOK, sync().Code)

		require.NoError(t, os.RemoveAll(p.options.Storage))
		failed := sync()
		assert.Equal(t, http.StatusInternalServerError, failed.Code)
		assert.Contains(t, failed.Body.String(), "syncing the data volume: ")
	})
}

// TestServerThatRefusesTheKeyLives: it stays in the Service, and its stop waits for a while and for its turn.
func TestServerThatRefusesTheKeyLives(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, api := newCluster(t, 3), newAPIServer(3)
		p := newSidecar(t, c, api, 0, func(o *Options) { o.APIWait = time.Minute })
		p.awaitReady(t, true)
		for ordinal := range 3 {
			c.Server(ordinal).SetAPIKey("another")
		}
		<-time.After(time.Second)
		p.awaitReady(t, true)
		_, why := p.get(t.Context(), "/ready")
		assert.Contains(t, why, "refuses the API key")
		_, _, err := api.Take(t.Context(), "q-1", time.Hour)
		require.NoError(t, err)
		api.change(func(a *apiServer) { a.deleting["q-0"] = true })
		answer := p.stop(t.Context())
		p.awaitHold(t, ForKey)
		<-time.After(59 * time.Second)
		p.awaitHold(t, ForPermit)
		require.NoError(t, api.Release(t.Context(), "q-1"))
		await(t, answer, "has refused the API key for 1m")
	})
}

// TestUnknownAnswers: an answer of an unknown shape says neither that the server runs without cluster mode nor that
// anything is whole.
func TestUnknownAnswers(t *testing.T) {
	t.Parallel()
	for name, body := range map[string]string{"nothing": `{}`, "no status": `{"result": {}}`, "another shape": `{"result": []}`, "no JSON": `welcome`} {
		inBubble(t, name, func(t *testing.T) {
			c, api := newCluster(t, 3), newAPIServer(3)
			api.deleting["q-0"] = true
			p := newSidecar(t, c, api, 0, func(o *Options) {
				o.Client = func(pod string) *clusterapi.Client {
					return clusterapi.NewWithHTTP("http://"+pod, "", &http.Client{Transport: answers(body)})
				}
			})
			p.stillHeld(t, p.stop(t.Context()))
			p.awaitHold(t, ForShards)
			seen, _ := p.seen()
			assert.Equal(t, topology.Malformed, seen.self.Cause)
			p.awaitReady(t, false)
		})
	}
}

// answers gives the same answer to every request.
type answers string

func (body answers) RoundTrip(r *http.Request) (*http.Response, error) {
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(string(body))), Request: r}, nil
}

// TestASecondStopAfterTheFirst: a server that hangs while it stops is deleted once more, with less time, and the hook
// is called again.
func TestASecondStopAfterTheFirst(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, api := newCluster(t, 2), newAPIServer(2)
		api.deleting["q-1"], api.set.Replicas = true, 1
		p := newSidecar(t, c, api, 1, func(o *Options) { o.Grace, o.MinHold = StopTime+300*time.Millisecond, 200*time.Millisecond })
		p.awaitReady(t, true)
		await(t, p.stop(t.Context()), "the grace period ends")
		time.Sleep(time.Second) // its shards are still counted on: without the first answer the second would be held
		began := time.Now()
		await(t, p.stop(t.Context()), "the grace period ends")
		assert.Zero(t, time.Since(began))
	})
}

// TestTheSidecarOutlivesTheServerOfAPodThatStops: the pod keeps its address as long as the sidecar runs.
func TestTheSidecarOutlivesTheServerOfAPodThatStops(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, api := newCluster(t, 3), newAPIServer(3)
		p := newSidecar(t, c, api, 1)
		p.awaitReady(t, true)
		lived := func() time.Duration {
			began := time.Now()
			p.outlive()
			return time.Since(began)
		}
		assert.Zero(t, lived(), "a sidecar that only restarts itself")
		api.deleting["q-1"] = true
		await(t, p.stop(t.Context()), "holds the stop permit")
		assert.Equal(t, outliving, lived())
	})
}

func TestAdoptedClaimsAreLeftToTend(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, api := newCluster(t, 3), newAPIServer(3)
		p := newSidecar(t, c, api, 0)
		_, _, err := api.Take(t.Context(), "q-0", time.Hour)
		require.NoError(t, err)
		p.awaitReady(t, true)
		eventually(t, "its tasks are done", func() bool { return api.holds() == "" })
		assert.Empty(t, api.claim(0).Peer)
	})
}

// TestThePermitIsKeptUntilKubernetesCallsThePodReady: a pod whose kubelet has not asked yet has no traffic, and the
// next one would stop beside it.
func TestThePermitIsKeptUntilKubernetesCallsThePodReady(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, api := newCluster(t, 3), newAPIServer(3)
		api.unready = map[string]bool{"q-0": true}
		p := newSidecar(t, c, api, 0)
		_, _, err := api.Take(t.Context(), "q-0", time.Hour)
		require.NoError(t, err)
		p.awaitReady(t, true)
		<-time.After(severalLooks)
		assert.Equal(t, "q-0", api.holds())
		api.change(func(a *apiServer) { delete(a.unready, "q-0") })
		eventually(t, "the permit is given back", func() bool { return api.holds() == "" })
	})
}

func TestOnceTasks(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, api := newCluster(t, 3), newAPIServer(3)
		api.claims[0] = map[string]string{protocol.AnnotationPeer: protocol.FoundingText, protocol.AnnotationVerdict: "wait-peers: …", protocol.AnnotationDrained: "77"}
		api.claims[1] = map[string]string{protocol.AnnotationPeer: "77"}
		_, _, err := api.Take(t.Context(), "q-0", time.Hour)
		require.NoError(t, err)
		newSidecar(t, c, api, 0)
		eventually(t, "its tasks are done", func() bool {
			done := kube.Claim{Name: "qdrant-storage-q-0", Peer: clusterapi.PeerID(c.Server(0).ID())}
			return assert.ObjectsAreEqual(done, api.claim(0)) && api.holds() == ""
		})

		p := newSidecar(t, c, api, 1)
		eventually(t, "it complains", func() bool { return strings.Contains(p.log.String(), "belongs to peer 77") })
		p.awaitReady(t, true)
		assert.EqualValues(t, 77, api.claim(1).Peer, "the id of another peer is never overwritten")
	})
}

func TestRun(t *testing.T) {
	t.Parallel()
	c, api := newCluster(t, 1), newAPIServer(1)
	o := Options{
		Names: names, Pod: "q-0", Kubernetes: api, Permit: api, Shared: t.TempDir(), Storage: t.TempDir(),
		Listen: qdrantprocess.FreeAddress(t), MetricsListen: qdrantprocess.FreeAddress(t),
		Client: func(string) *clusterapi.Client { return clusterapi.New(c.Server(0).URL(), "") }, Interval: 5 * time.Millisecond,
	}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- Run(ctx, o) }()
	ask := func(address, path string) string {
		answer, err := resttest.SendJSON(t.Context(), "", http.MethodGet, "http://"+address+path, "")
		if err != nil {
			return err.Error()
		}
		return fmt.Sprint(answer.StatusCode, " ", answer.Text)
	}
	eventually(t, "it is ready", func() bool { return strings.HasPrefix(ask(o.Listen, "/ready"), "200 whole") })
	assert.Contains(t, ask(o.Listen, "/healthz"), "200")
	assert.Contains(t, ask(o.Listen, "/metrics"), "404")
	text := ask(o.MetricsListen, "/metrics")
	for _, metric := range []string{
		"shepherd_pod_ready 1", "shepherd_ready_wait_seconds 0", "shepherd_stop_wait_seconds 0", `shepherd_stops_released_total{reason="max_wait"} 0`,
		`shepherd_observation_errors_total{target="kubernetes"} 0`, "shepherd_last_observation_timestamp_seconds ",
	} {
		assert.Contains(t, text, metric)
	}
	require.ErrorContains(t, Run(t.Context(), o), "listening on "+o.Listen)
	cancel()
	require.NoError(t, <-ended)
	o.Pod = "other"
	require.ErrorContains(t, Run(t.Context(), o), "reading the ordinal")
}

func (*apiServer) State(context.Context) (map[string]string, error) { return map[string]string{}, nil }
