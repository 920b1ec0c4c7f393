package indexing

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
)

func parse(t *testing.T, text string) (object clusterapi.Object) {
	t.Helper()
	require.NoError(t, json.Unmarshal([]byte(text), &object))
	return object
}

func monitorOf(t *testing.T, clients ...*clusterapi.Client) *Monitor {
	peers := func(context.Context) (clusterclient.Peers, error) {
		return clusterclient.Peers{Clients: clients, Size: len(clients)}, nil
	}
	return NewMonitor(peers, prometheus.NewRegistry(), slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelDebug})))
}

// awaitProblems checks until there are so many problems, and returns them.
func awaitProblems(t *testing.T, m *Monitor, n int) (problems []error) {
	t.Helper()
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		var err error
		problems, err = m.Reconcile(t.Context())
		require.NoError(c, err)
		require.Len(c, problems, n)
	}, 5*time.Minute, 200*time.Millisecond)
	return problems
}

var remedy = regexp.MustCompile(`PATCH /collections/(\w+) with (\{.*\})$`)

func TestSlowCollectionsAreNamedAndTheirRemediesWork(t *testing.T) {
	t.Parallel()
	// Few wide vectors are as large as 20,000 of 768 dimensions, and their graph is built at once.
	const points, dimensions = 260, 60_000
	cluster := qdrantprocess.Start(t, 2, qdrantprocess.Options{Env: []string{"QDRANT__STORAGE__HNSW_INDEX__EF_CONSTRUCT=4"}})
	first, second := clusterapi.New(cluster.Servers[0].URL(), ""), clusterapi.New(cluster.Servers[1].URL(), "")
	dense := json.RawMessage("[1" + string(slices.Repeat([]byte(",1"), dimensions-1)) + "]")
	for name, settings := range map[string]string{
		"threshold": `{"optimizers_config": {"indexing_threshold": 60000}, "sparse_vectors": {"terms": {}}}`,
		"threads":   `{"optimizers_config": {"max_optimization_threads": 0}}`,
		"links":     `{"hnsw_config": {"m": 0}}`,
		"tenants":   `{"hnsw_config": {"m": 0, "payload_m": 16}}`,
	} {
		request := parse(t, settings)
		request["vectors"] = clusterapi.Object{"size": dimensions, "distance": "Dot"}
		require.NoError(t, first.CreateCollection(t.Context(), name, request))
		vectors := clusterapi.Object{"": dense}
		if request["sparse_vectors"] != nil {
			vectors["terms"] = clusterapi.Object{"indices": []int{1}, "values": []int{1}}
		}
		var batch []clusterapi.Object
		for id := range points {
			batch = append(batch, clusterapi.Object{"id": id, "vector": vectors})
		}
		for part := range slices.Chunk(batch, points/2) {
			require.NoError(t, first.Upsert(t.Context(), name, part...))
		}
	}
	require.NoError(t, first.CreateCollection(t.Context(), "small", parse(t, `{"vectors": {"size": 4, "distance": "Dot"}}`)))
	m := monitorOf(t, first, second)

	problems := awaitProblems(t, m, 3)
	assert.ErrorContains(t, problems[0], "collection links compare most of its vectors, because m is 0")
	assert.ErrorContains(t, problems[1], "collection threads compare most of its vectors, because max_optimization_threads is 0")
	assert.ErrorContains(t, problems[2], "collection threshold compare most of its vectors, because its segments are smaller")
	assert.Equal(t, 3, testutil.CollectAndCount(m.unindexed))
	assert.InDelta(t, points, testutil.ToFloat64(m.unindexed.WithLabelValues("threshold")), 0)

	answering := m.peers
	m.peers = func(context.Context) (clusterclient.Peers, error) {
		return clusterclient.Peers{}, errors.New("no peer answers")
	}
	assert.Equal(t, problems, awaitProblems(t, m, 3), "a restart does not end an alert")
	m.peers = answering

	for _, problem := range problems {
		request := remedy.FindStringSubmatch(problem.Error())
		require.NotNil(t, request, problem)
		require.NoError(t, first.UpdateCollection(t.Context(), request[1], parse(t, request[2])))
	}
	awaitProblems(t, m, 0)
	assert.Zero(t, testutil.CollectAndCount(m.unindexed))
}

// The description of a collection hides the difference: every peer answers with the settings of the first shard's peer.
func TestPeersWithOtherDefaultsAreNamed(t *testing.T) {
	t.Parallel()
	cluster := qdrantprocess.Start(t, 2, qdrantprocess.Options{})
	changed := cluster.Servers[1]
	require.NoError(t, changed.Stop())
	require.NoError(t, os.Mkdir(filepath.Join(changed.Directory, "config"), 0o755))
	config := []byte("storage: {optimizers: {indexing_threshold_kb: 2000}}")
	require.NoError(t, os.WriteFile(filepath.Join(changed.Directory, "config", "config.yaml"), config, 0o600))
	require.NoError(t, changed.Start(t.Context()))
	require.NoError(t, cluster.AwaitReady(t.Context()))
	first, second := clusterapi.New(cluster.Servers[0].URL(), ""), clusterapi.New(changed.URL(), "")
	require.NoError(t, first.CreateCollection(t.Context(), "words", parse(t, `{"vectors": {"size": 4, "distance": "Dot"}}`)))
	m := monitorOf(t, first, second)

	problem := awaitProblems(t, m, 1)[0]

	assert.ErrorContains(t, problem, "indexing_threshold 10000 and no quantization on "+first.URL())
	assert.ErrorContains(t, problem, "indexing_threshold 2000 and no quantization on "+second.URL())
	require.NoError(t, first.UpdateCollection(t.Context(), "words", parse(t, `{"optimizers_config": {"indexing_threshold": 10000}}`)))
	awaitProblems(t, m, 0)
}

func TestAPeerIsNamedByItsPod(t *testing.T) {
	t.Parallel()
	assert.Equal(t, "q-qdrant-1", nameOf(clusterapi.New("https://q-qdrant-1.q-qdrant-headless.search.svc.cluster.local:6333", "")))
}

func TestARedCollectionIsNamedAndItsRemedyWorks(t *testing.T) {
	t.Parallel()
	server := qdrantprocess.Start(t, 1, qdrantprocess.Options{}).Servers[0]
	peer := clusterapi.New(server.URL(), "")
	settings := parse(t, `{"vectors": {"size": 10000, "distance": "Dot"}, "optimizers_config": {"indexing_threshold": 10}}`)
	require.NoError(t, peer.CreateCollection(t.Context(), "words", settings))
	// The optimizer fails on a file in the place of its directory, as it does on a full disk.
	obstacle := filepath.Join(server.Storage(), "collections", "words", "0", "temp_segments")
	require.NoError(t, os.RemoveAll(obstacle))
	require.NoError(t, os.WriteFile(obstacle, nil, 0o600))
	require.NoError(t, peer.Upsert(t.Context(), "words", clusterapi.Object{"id": 1, "vector": slices.Repeat([]int{1}, 10000)}))

	m := monitorOf(t, peer)
	problem := awaitProblems(t, m, 1)[0]
	require.ErrorContains(t, problem, "collection words is red on")
	assert.InDelta(t, 1, testutil.ToFloat64(m.red.WithLabelValues("words")), 0)

	require.NoError(t, os.Remove(obstacle))
	request := remedy.FindStringSubmatch(problem.Error())
	require.NotNil(t, request, problem)
	require.NoError(t, peer.UpdateCollection(t.Context(), request[1], parse(t, request[2])))
	awaitProblems(t, m, 0)
	assert.Zero(t, testutil.CollectAndCount(m.red))
}
