//go:build e2e

package e2e

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/tests/internal/evidence"
	"github.com/qdrant-shepherd/shepherd/tests/internal/k8s"
	"github.com/qdrant-shepherd/shepherd/tests/internal/release"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// The settings of a soak. The same seed gives the same actions in the same order; how far they get depends on the time.
const (
	soakSeed    = "SOAK_SEED"
	soakMinutes = "SOAK_MINUTES"
	// soakWithoutPermit takes the stop permit away from every pod that the soak deletes. The soak must then fail.
	soakWithoutPermit = "SOAK_WITHOUT_PERMIT"
)

// TestSoak: Given three peers under shepherd, a library of vectors and a ledger; When random actions follow one another (rollouts, some turned back
// half-way, pods deleted, drained and killed, peers that come and go, a network that is cut), with tend killed at random meanwhile; Then
// no two pods stop voluntarily at the same time, no acknowledged write is lost, no deleted point returns, and only a cut causes a fence.
func TestSoak(t *testing.T) {
	c := requireCluster(t)
	if !c.NodesAreContainers() {
		t.Skip("SKIP: processes can be killed only where nodes are this machine's containers; unset E2E_KUBECONFIG")
	}
	number := func(name string, otherwise uint64) uint64 {
		text := os.Getenv(name)
		if text == "" {
			return otherwise
		}
		n, err := strconv.ParseUint(text, 10, 64)
		require.NoError(t, err, name)
		return n
	}
	seed, minutes := number(soakSeed, uint64(time.Now().UnixNano()%1_000_000)), number(soakMinutes, 10)
	t.Logf("SOAK seed %d, %d minutes; again: make soak SEED=%d MINUTES=%d", seed, minutes, seed, minutes)
	d := installShepherd(t, c)
	s := &soak{deployment: d, library: d.fillLibraryOf(t, 2, 1), random: rand.New(rand.NewPCG(seed, 0)), size: 3, counts: map[string]int{}}
	t.Cleanup(func() {
		for _, name := range slices.Sorted(maps.Keys(s.counts)) {
			t.Logf("SOAK %4d  %s", s.counts[name], name)
		}
	})
	end := time.Now().Add(time.Duration(minutes) * time.Minute)
	for chapter := 1; time.Now().Before(end) && !t.Failed(); chapter++ {
		evidence.Run(t, fmt.Sprintf("chapter_%d", chapter), s.chapter)
	}
}

// soak is the state of a soak.
type soak struct {
	*deployment
	library *library
	random  *rand.Rand
	size    int // the number of peers that there should be
	threads int // changes with each rollout
	counts  map[string]int
}

// action is a disruption of a cluster whose shards are whole.
type action struct {
	name   string
	weight int
	do     func(s *soak, t *testing.T)
	// willing actions take pods away one by one, and leave the number of pods as it was.
	willing bool
}

// Actions in which no peer is cut off from the others.
var actions = []action{
	{"a rollout", 3, (*soak).rollout, true},
	{"a rollout that is turned back half-way", 2, (*soak).rolloutAndBack, true},
	{"a pod is deleted", 2, func(s *soak, t *testing.T) { s.deletePods(t, 1) }, true},
	{"two pods are deleted at once", 3, func(s *soak, t *testing.T) { s.deletePods(t, 2) }, true},
	{"all pods are deleted at once", 2, func(s *soak, t *testing.T) { s.deletePods(t, s.size) }, true},
	{"a node is drained", 2, (*soak).drain, true},
	{"a server is killed", 3, func(s *soak, t *testing.T) { s.kill(t, k8s.Container) }, false},
	{"a sidecar is killed", 2, func(s *soak, t *testing.T) { s.kill(t, "shepherd-watch") }, false},
	{"peers are added or removed", 3, (*soak).rescale, false},
	{"peers are added or removed, and it is turned back half-way", 2, (*soak).rescaleAndBack, false},
}

// chapter runs some actions under one ledger. In every fourth chapter, a node is also cut off.
func (s *soak) chapter(t *testing.T) {
	cut := s.random.IntN(4) == 0
	// The kubelet waits twice as long after each kill, up to five minutes. A new pod begins with no delay.
	require.NoError(t, s.cluster.CoreV1().Pods(s.namespace).DeleteCollection(t.Context(), metav1.DeleteOptions{}, metav1.ListOptions{LabelSelector: tendSelector}))
	scene := s.library.beginScene(t)
	scene.tolerated = 1 << 30 // kills cost requests; what counts here is what was acknowledged
	count := 3 + s.random.IntN(4)
	at := s.random.IntN(count)
	for i := range count {
		next := s.choose()
		tendDies, after := s.random.IntN(3) == 0, time.Duration(s.random.IntN(20))*time.Second
		if cut && i == at {
			next = action{name: "a node is cut off", do: (*soak).cutOff}
		}
		began := time.Now()
		s.perform(t, next, tendDies, after)
		scene.awaitWhole(t, s.size)
		if !cut || i != at {
			require.NoError(t, s.unfencedSince(began)(t.Context()), "there was no cut")
		}
		scene.requireWrites(t, "after "+next.name)
	}
	scene.requireNothingLost(t, s.size)
}

// choose draws an action at random, by weight.
func (s *soak) choose() action {
	total := 0
	for _, d := range actions {
		total += d.weight
	}
	n := s.random.IntN(total)
	for _, d := range actions {
		if n -= d.weight; n < 0 {
			return d
		}
	}
	panic("the weights do not add up")
}

// perform runs an action. If tendDies is set, it kills tend after that time.
func (s *soak) perform(t *testing.T, next action, tendDies bool, after time.Duration) {
	t.Helper()
	s.counts[next.name]++
	var away *awayWatch
	if next.willing {
		away = s.watchAway(t)
	}
	killed := make(chan error, 1)
	if tendDies {
		go func() {
			select {
			case <-t.Context().Done():
				killed <- nil
			case <-time.After(after):
				killed <- s.tryKillTend(t.Context())
			}
		}()
	} else {
		killed <- nil
	}
	step(t, fmt.Sprintf("%s (%d peers, tend dies: %t)", next.name, s.size, tendDies), func() { next.do(s, t) })
	if err := <-killed; tendDies && !errors.Is(err, errNoTend) {
		require.NoError(t, err)
		s.counts["tend is killed meanwhile"]++
	}
	if away != nil {
		s.WaitReady(t, int32(s.size))
		assert.LessOrEqual(t, away.end(t), 1, "pods that were away at the same time: %v", away.at)
	}
}

// tryKillTend kills tend's process. It returns errNoTend if there is none, because the last one has just died.
func (s *soak) tryKillTend(ctx context.Context) error {
	pod, err := s.tend(ctx)
	if err != nil {
		return err
	}
	return s.cluster.Kill(ctx, s.namespace, pod.Name, "tend")
}

func (s *soak) rolloutValues(t *testing.T) release.Values {
	s.threads++
	return s.values(t, fmt.Sprintf("{replicas: %d, performance: {maxSearchThreads: %d}}", s.size, 2+s.threads%6))
}

func (s *soak) rollout(t *testing.T) {
	before := uids(s.Pods(t))
	s.Upgrade(t, release.Chart, s.rolloutValues(t))
	s.awaitReplaced(t, before, s.size)
}

// rolloutAndBack turns back when the first pod is new.
func (s *soak) rolloutAndBack(t *testing.T) {
	was := s.threads
	before := uids(s.Pods(t))
	s.Upgrade(t, release.Chart, s.rolloutValues(t))
	s.awaitReplaced(t, before, 1)
	s.threads = was - 1
	s.Upgrade(t, release.Chart, s.rolloutValues(t))
	s.WaitReady(t, int32(s.size))
}

// awaitReplaced waits until so many of the pods are others, and ready.
func (s *soak) awaitReplaced(t *testing.T, before map[string]types.UID, count int) {
	t.Helper()
	require.NoError(t, k8s.Poll(t.Context(), timeouts.Rollout, fmt.Sprintf("%d pods replaced", count), func(ctx context.Context) error {
		pods, err := s.cluster.Pods(ctx, s.namespace, s.Selector())
		if err != nil {
			return err
		}
		replaced := 0
		for _, pod := range pods {
			if before[pod.Name] != pod.UID && k8s.Ready(&pod) {
				replaced++
			}
		}
		if replaced < count {
			return fmt.Errorf("%d of %d", replaced, count)
		}
		return nil
	}))
}

// deletePods deletes some pods in the same moment, and waits for the ones that come in their place.
func (s *soak) deletePods(t *testing.T, count int) {
	pods := s.Pods(t)
	s.random.Shuffle(len(pods), func(i, j int) { pods[i], pods[j] = pods[j], pods[i] })
	before := uids(pods)
	for _, pod := range pods[:count] {
		if os.Getenv(soakWithoutPermit) != "" {
			patch := fmt.Sprintf(`{"metadata":{"annotations":{%q:%q}}}`, protocol.AnnotationStopNow, strings.Join([]string{"shards", "permit"}, ","))
			_, err := s.cluster.CoreV1().Pods(s.namespace).Patch(t.Context(), pod.Name, types.StrategicMergePatchType, []byte(patch), metav1.PatchOptions{})
			require.NoError(t, err)
		}
	}
	for _, pod := range pods[:count] {
		s.deletePod(t, pod.Name)
	}
	s.awaitReplaced(t, before, count)
}

func (s *soak) drain(t *testing.T) {
	pods := s.Pods(t)
	require.NoError(t, s.maintain(t.Context(), pods[s.random.IntN(len(pods))]))
}

// kill sends SIGKILL to a container of a pod, and waits for the next one.
func (s *soak) kill(t *testing.T, container string) {
	pods := s.Pods(t)
	pod := pods[s.random.IntN(len(pods))]
	restarts := func(pod *corev1.Pod) int32 {
		for _, status := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
			if status.Name == container {
				return status.RestartCount
			}
		}
		return 0
	}
	require.NoError(t, s.cluster.Kill(t.Context(), s.namespace, pod.Name, container))
	require.NoError(t, k8s.Poll(t.Context(), timeouts.ClusterFormed, container+" of "+pod.Name+" runs again", func(ctx context.Context) error {
		now, err := s.cluster.CoreV1().Pods(s.namespace).Get(ctx, pod.Name, metav1.GetOptions{})
		if err == nil && (restarts(now) == restarts(&pod) || !k8s.Ready(now)) {
			err = errors.New(k8s.PodState(now))
		}
		return err
	}))
}

// otherSize draws a number of peers from 3 to 5 that is not the present one.
func (s *soak) otherSize() int {
	other := 3 + s.random.IntN(2)
	if other >= s.size {
		other++
	}
	return other
}

func (s *soak) rescale(t *testing.T) {
	s.scaleTo(t, s.otherSize())
	s.awaitSize(t)
}

// rescaleAndBack turns back when the first pod has come, or is going.
func (s *soak) rescaleAndBack(t *testing.T) {
	was, other := s.size, s.otherSize()
	s.scaleTo(t, other)
	name := fmt.Sprintf("%s-%d", s.Fullname(), min(was, other))
	require.NoError(t, k8s.Poll(t.Context(), timeouts.Drained, name+" comes or goes", func(ctx context.Context) error {
		pod, err := s.cluster.CoreV1().Pods(s.namespace).Get(ctx, name, metav1.GetOptions{})
		gone := apierrors.IsNotFound(err)
		switch {
		case err != nil && !gone:
			return err
		case other < was && (gone || pod.DeletionTimestamp != nil), other > was && !gone && k8s.Ready(pod):
			return nil
		}
		return errors.New("not yet")
	}))
	s.scaleTo(t, was)
	s.awaitSize(t)
}

func (s *soak) scaleTo(t *testing.T, size int) {
	t.Helper()
	s.shrink(t, func() error { return s.scale(t.Context(), int32(size)) })
	s.size = size
}

func (s *soak) awaitSize(t *testing.T) {
	t.Helper()
	s.awaitPods(t, s.size, timeouts.Rollout)
	s.WaitReady(t, int32(s.size))
	s.awaitOneCluster(t, s.size)
}

func (s *soak) cutOff(t *testing.T) {
	pods := s.Pods(t)
	node := pods[s.random.IntN(len(pods))].Spec.NodeName
	restore, err := s.cluster.CutOff(t.Context(), node)
	require.NoError(t, err)
	defer restore()
	select {
	case <-t.Context().Done():
	case <-time.After(time.Duration(10+s.random.IntN(50)) * time.Second):
	}
}
