package tend

import (
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/consistency"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/decide"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
)

// TestATemporaryReplica: each step has another tend, and each tend drops surplus replicas.
func TestATemporaryReplica(t *testing.T) {
	slowtest.Skip(t)
	ctx, cluster := t.Context(), qdrantprocess.Start(t, 3, qdrantprocess.Options{})
	restarted, other := cluster.Servers[2], clusterapi.New(cluster.Servers[0].URL(), "")
	put(t, restarted, "/collections/words?timeout=120", `{"shard_number": 3, "replication_factor": 1}`)
	require.NoError(t, cluster.AwaitActive(ctx, "words", 1))
	var points []clusterapi.Object
	var deleted []clusterapi.PointID
	for id := range uint64(60) {
		points, deleted = append(points, clusterapi.Object{"id": id, "vector": clusterapi.Object{}, "payload": clusterapi.Object{"n": id}}), append(deleted, clusterapi.PointID{Num: id / 3})
	}
	require.NoError(t, other.Upsert(ctx, "words", points[:30]...))
	w, stop := realFixture(t, cluster.Servers), func() {}
	step := func(bytes int64, pod kube.Pod, what string, done func() bool) {
		stop()
		claim := w.claim(2)
		claim.HeldStop = protocol.HeldStop{Pod: pod.UID, Reason: protocol.HeldForCopies, Until: time.Now().Add(time.Hour)}
		pod.Name, pod.Ordinal = restarted.Name, 2
		w.edit(func() { w.pods[2], w.claims[2] = pod, claim })
		options := w.realOptions(cluster.Servers)
		options.Registerer, options.Settings = prometheus.NewRegistry(), decide.Settings{Strategy: plan.Count, DropSurplus: true, TemporaryBytes: bytes}
		stop = w.run(options)
		require.Eventually(t, done, patience, 50*time.Millisecond, what)
	}
	recorded := func() bool { return len(consistency.Parse(w.kept(consistency.Key)).Temporaries) > 0 }
	step(1, kube.Pod{UID: "a", Deleting: true}, "a refusal", func() bool { return w.told("exceed its share") })
	assert.False(t, recorded())
	step(1<<30, kube.Pod{UID: "b", Deleting: true}, "a copy", func() bool { return strings.Contains(w.logged(), "started: copy") })
	assert.True(t, recorded())
	step(1<<30, kube.Pod{UID: "b", Deleting: true}, "the answer", func() bool { return w.claim(2).CopiedFor == "b" })

	require.NoError(t, restarted.Stop())
	step(1<<30, kube.Pod{UID: "c"}, "writes without the original, which wait for a leader", func() bool {
		return other.Upsert(ctx, "words", points[30:]...) == nil && other.DeletePoints(ctx, "words", nil, deleted) == nil
	})
	require.NoError(t, restarted.Start(ctx))
	step(1<<30, kube.Pod{UID: "c", Ready: true}, "the end of the temporary replica", func() bool { return !recorded() })
	require.NoError(t, cluster.AwaitActive(ctx, "words", 1))
	count, err := other.Count(ctx, "words", nil, true)
	require.NoError(t, err)
	assert.Equal(t, 40, count)
	assert.Equal(t, 1, strings.Count(w.logged(), "started: copy"))
	assert.NotRegexp(t, `started: (move|drop \S+ on peer `+w.claim(2).Peer.String()+")", w.logged(), "the original stays")
}

// TestAnEmptiedState: the temporary replica may be the only one with the last writes, and nothing says that it is temporary.
func TestAnEmptiedState(t *testing.T) {
	slowtest.Skip(t)
	ctx, cluster := t.Context(), qdrantprocess.Start(t, 3, qdrantprocess.Options{})
	put(t, cluster.Servers[2], "/collections/words?timeout=120", `{"shard_number": 3, "replication_factor": 1}`)
	require.NoError(t, cluster.AwaitActive(ctx, "words", 1))
	w := realFixture(t, cluster.Servers)
	start := func(pod kube.Pod) (stop func()) {
		pod.Name, pod.Ordinal = cluster.Servers[2].Name, 2
		w.edit(func() { w.pods[2] = pod })
		options := w.realOptions(cluster.Servers)
		options.Registerer, options.Settings = prometheus.NewRegistry(), decide.Settings{Strategy: plan.Count, TemporaryBytes: 1 << 30}
		return w.run(options)
	}
	stop := start(kube.Pod{UID: "a", Ready: true})
	require.Eventually(t, func() bool { return w.claim(2).Version.Known() }, patience, 50*time.Millisecond)
	stop()
	held := w.claim(2)
	held.HeldStop = protocol.HeldStop{Pod: "a", Reason: protocol.HeldForCopies, Until: time.Now().Add(time.Hour)}
	w.edit(func() { w.claims[2] = held })
	stop = start(kube.Pod{UID: "a", Deleting: true})
	require.Eventually(t, func() bool { return w.claim(2).CopiedFor == "a" }, patience, 50*time.Millisecond)
	stop()
	before := w.logged()
	assert.NotContains(t, before, decide.StateEmptied, "the pods had marked their claims before tend's first round")

	require.NoError(t, w.UpdateState(ctx, func(data map[string]string) { clear(data) }))
	start(kube.Pod{UID: "b", Ready: true})
	require.Eventually(t, func() bool { return w.told("helm upgrade --force") }, patience, 50*time.Millisecond)
	looked := w.looked()
	require.Eventually(t, func() bool { return w.looked() > looked+30 }, patience, 50*time.Millisecond)
	after := strings.TrimPrefix(w.logged(), before)
	assert.Equal(t, 1, strings.Count(after, decide.StateEmptied))
	assert.NotContains(t, after, "started: drop")
	listed, err := clusterapi.New(cluster.Servers[0].URL(), "").CollectionCluster(ctx, "words")
	require.NoError(t, err)
	assert.Len(t, listed.Replicas, 4)
}
