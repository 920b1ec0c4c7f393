package command_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/declaration"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/slo"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/waittest"
)

const (
	teamPoints = 3000
	// threshold is so low that a filter of a tenth uses the graph.
	threshold = 10
	byTeam    = `{"must": {"key": "team", "match": {"value": "t3"}}}`
)

// tuned is a release whose tend tunes searches.
type tuned struct {
	*tended
	peer *clusterapi.Client
}

func newTuned(t *testing.T, servers int) tuned {
	t.Helper()
	c := newUntended(t, servers, "QDRANT__SERVICE__SLOW_QUERY_SECS=0")
	c.release.Env["SHEPHERD_SEARCH_TUNING"] = "true"
	c.release.Env["SHEPHERD_TUNE_SEARCHES_EVERY"] = "200ms"
	return tuned{c, clusterapi.New(c.URL, "")}
}

func (c tuned) begin() {
	c.startTend()
	patiently.EventuallyTrue(c.t, "tend's first look", func() bool {
		begun, _ := c.peer.Metadata(c.t.Context(), "shepherd-search-tuning-v1")
		return begun != ""
	})
}

func randomVector() (vector [16]float32) {
	for i := range vector {
		vector[i] = float32(rand.NormFloat64())
	}
	return vector
}

// teamVectors are the same in all collections, so that their recalls can be compared.
var teamVectors = sync.OnceValue(func() (vectors [teamPoints][16]float32) {
	for id := range vectors {
		vectors[id] = randomVector()
	}
	return vectors
})

// load makes a collection of ten teams, and waits for its graph.
func (c tuned) load(name string, earlyIndexes ...string) {
	c.Call(c.t, "PUT", "/collections/"+name+"?timeout=120", fmt.Sprintf(`{"vectors": {"size": 16, "distance": "Cosine"}, "shard_number": 1,
		"replication_factor": %d, "hnsw_config": {"m": 8, "ef_construct": 64, "full_scan_threshold": %d}, "wal_config": {"wal_capacity_mb": 1},
		"optimizers_config": {"default_segment_number": 1, "indexing_threshold": 10, "vacuum_min_vector_number": 100, "deleted_threshold": 0.02}}`,
		len(c.peers), threshold))
	for _, field := range earlyIndexes {
		c.index(name, field)
	}
	points, vectors := make([]clusterapi.Object, teamPoints), teamVectors()
	for id := range points {
		payload := clusterapi.Object{"team": fmt.Sprint("t", id%10), "mixed": "a", "price": float64(id) / 4, "meta": clusterapi.Object{"year": id % 10}}
		payload["day"], payload["shares"] = fmt.Sprintf("2026-03-%02d", 1+id%28), []clusterapi.Object{{"end": id % 10}, {"end": nil}}
		points[id] = clusterapi.Object{"id": id, "vector": vectors[id], "payload": payload}
	}
	points[teamPoints-1]["payload"].(clusterapi.Object)["mixed"] = 7
	require.NoError(c.t, c.peer.Upsert(c.t.Context(), name, points...))
	patiently.EventuallyTrue(c.t, "the graph of "+name, func() bool { return c.describe(name).Indexed >= teamPoints })
	c.run("await-optimizers", name)
}

func (c tuned) index(name, field string) {
	require.NoError(c.t, c.peer.CreateIndex(c.t.Context(), name, field, "keyword"))
}

func (c tuned) describe(name string) clusterapi.Description {
	described, err := c.peer.Describe(c.t.Context(), name)
	require.NoError(c.t, err)
	return described
}

func (c tuned) threshold(name string) int {
	return collectionconfig.Number(c.describe(name).Config.Child("hnsw_config")["full_scan_threshold"])
}

// recall searches through the last peer, which is not the only one whose list tend reads.
func (c tuned) recall(name, filter string) float64 { return c.recallOf(50, name, filter) }

func (c tuned) recallOf(queries int, name, filter string) float64 {
	searches := declaration.Objectives{EF: 64}
	require.NoError(c.t, json.Unmarshal([]byte(filter), &searches.Filter))
	last := clusterapi.New(c.cluster.Servers[len(c.peers)-1].URL(), "")
	recall, err := slo.Recall(c.t.Context(), last, name, c.describe(name), searches, queries)
	require.NoError(c.t, err)
	return recall
}

func (c tuned) awaitRecall(name, filter string) {
	c.t.Helper()
	patiently.EventuallyTrue(c.t, "the right hits in "+name, func() bool { return c.threshold(name) != threshold && c.recall(name, filter) >= 0.95 })
}

func (c tuned) awaitNote(pattern string) {
	c.t.Helper()
	patiently.Eventually(c.t, "a note "+pattern, func(context.Context) error {
		if status := c.run("status"); !strings.Contains(strings.Join(strings.Fields(status), " "), pattern) {
			return errors.New(status)
		}
		return nil
	})
}

func (c tuned) declare(text string) string {
	path := filepath.Join(c.t.TempDir(), "values.yaml")
	require.NoError(c.t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

func TestFilteredSearchesBecomeRight(t *testing.T) {
	c := newTuned(t, 2)
	c.release.Env["SHEPHERD_SEARCH_TUNING_EXCEPT"] = "exempt"
	for _, name := range []string{"older", "exempt", "absent", "late"} {
		c.load(name)
	}
	c.index("older", "team")
	c.begin()
	c.load("early", "team")
	c.stopTend()
	c.load("unseen")
	c.index("unseen", "team")
	c.index("late", "team")
	for _, name := range []string{"older", "exempt", "absent", "late", "unseen"} {
		require.Less(t, c.recall(name, byTeam), 0.8, name)
	}
	c.startTend()

	for _, name := range []string{"late", "unseen"} {
		c.awaitRecall(name, byTeam)
	}
	for _, name := range []string{"older", "exempt", "absent", "early"} {
		assert.Equal(t, threshold, c.threshold(name), name)
		assert.Equal(t, name == "older" || name == "early", len(c.describe(name).Schema) > 0, name)
	}
	assert.GreaterOrEqual(t, c.recall("early", byTeam), 0.95)
	c.run("rebuild-graphs", "older")
	c.awaitRecall("older", byTeam)

	assert.Equal(t, threshold+1, c.threshold("late"), "it is rebuilt once")
}

// Qdrant links no value that a fifth of the points have, so the poor recall of that filter says nothing about the age of its index.
func TestACommonValueOfAnEarlyIndexCausesNoRebuild(t *testing.T) {
	c := newTuned(t, 1)
	c.begin()
	c.stopTend()
	c.Call(t, "PUT", "/collections/docs?timeout=120", fmt.Sprintf(`{"vectors": {"size": 64, "distance": "Cosine"}, "shard_number": 1,
		"hnsw_config": {"m": 16, "ef_construct": 64, "full_scan_threshold": %d}, "wal_config": {"wal_capacity_mb": 1},
		"optimizers_config": {"default_segment_number": 1, "indexing_threshold": 10}}`, threshold))
	c.index("docs", "team")
	const topics, ofEach = 600, 25
	var points []clusterapi.Object
	for range topics {
		var centre [64]float64
		for i := range centre {
			centre[i] = rand.NormFloat64()
		}
		for range ofEach {
			vector := centre
			for i := range vector {
				vector[i] += rand.NormFloat64()
			}
			points = append(points, clusterapi.Object{"id": len(points), "vector": vector, "payload": clusterapi.Object{"team": fmt.Sprint("t", len(points)%5)}})
		}
	}
	require.NoError(t, c.peer.Upsert(t.Context(), "docs", points...))
	patiently.EventuallyTrue(t, "the graph", func() bool { return c.describe("docs").Indexed >= len(points) })
	c.run("await-optimizers", "docs")
	require.Less(t, c.recall("docs", byTeam), c.recall("docs", "null")-0.2)

	c.startTend()
	patiently.EventuallyTrue(t, "tend's judgement", func() bool {
		record, _ := c.peer.Metadata(t.Context(), "shepherd-search-tuning-v1:docs")
		return strings.Contains(record, "graphs") && !strings.Contains(record, "unlinked")
	})
	assert.Equal(t, threshold, c.threshold("docs"))
}

// burstWriter updates and deletes points, and remembers the version of each that is left.
type burstWriter struct {
	tuned
	versions map[uint64]int
}

func (w burstWriter) burst(ctx context.Context, version int) {
	for range 3 {
		var updated, deleted []clusterapi.PointID
		var points []clusterapi.Object
		for i, id := range rand.Perm(teamPoints)[:90] {
			_, exists := w.versions[uint64(id)]
			switch w.versions[uint64(id)] = version; {
			case !exists || i%3 == 0:
				points = append(points, clusterapi.Object{"id": id, "vector": randomVector(), "payload": clusterapi.Object{"v": version}})
			case i%3 == 1:
				updated = append(updated, clusterapi.NumID(uint64(id)))
			default:
				deleted = append(deleted, clusterapi.NumID(uint64(id)))
				delete(w.versions, uint64(id))
			}
		}
		update, _ := json.Marshal(clusterapi.Object{"points": updated, "payload": clusterapi.Object{"v": version}})
		assert.NoError(w.t, w.peer.Upsert(ctx, "docs", points...))
		w.Call(w.t, "POST", "/collections/docs/points/payload?wait=true", string(update))
		assert.NoError(w.t, w.peer.DeletePoints(ctx, "docs", nil, deleted))
	}
}

func TestRebuildsBesideAWriterUndoNoWrite(t *testing.T) {
	c := newTuned(t, 3)
	c.load("docs")
	c.begin()
	w := burstWriter{c, map[uint64]int{}}
	for id := range uint64(teamPoints) {
		w.versions[id] = 0
	}
	writing, stop := context.WithCancel(t.Context())
	var writer sync.WaitGroup
	defer writer.Wait()
	defer stop()
	writer.Go(func() {
		for version := 1; wait.Sleep(writing, 50*time.Millisecond) == nil; version++ {
			w.burst(t.Context(), version)
		}
	})
	for i := range 6 {
		before := c.threshold("docs")
		c.index("docs", fmt.Sprint("field", i))
		patiently.EventuallyTrue(t, fmt.Sprint("rebuild ", i), func() bool { return c.threshold("docs") != before })
	}
	stop()
	writer.Wait()
	c.run("await-optimizers", "docs")
	for _, server := range c.cluster.Servers {
		page, err := clusterapi.New(server.URL(), "").ScrollReplica(t.Context(), "docs", 0, clusterapi.ScrollRequest{Limit: teamPoints, WithPayload: true})
		require.NoError(t, err)
		stored := map[uint64]int{}
		for _, point := range page.Points {
			stored[point.ID.Num] = collectionconfig.Number(string(point.Payload["v"]))
		}
		assert.Equal(t, w.versions, stored, server.Name)
	}
}

// writeSteadily overwrites so few points that no merge builds a graph, until the test ends.
func (c tuned) writeSteadily(names ...string) {
	writing, stop := context.WithCancel(context.WithoutCancel(c.t.Context()))
	var writer sync.WaitGroup
	c.t.Cleanup(func() { stop(); writer.Wait() })
	writer.Go(func() {
		for i := 0; wait.Sleep(writing, 20*time.Millisecond) == nil; i++ {
			point := clusterapi.Object{"id": teamPoints + i%20, "vector": randomVector(), "payload": clusterapi.Object{"team": "t3"}}
			assert.NoError(c.t, c.peer.Upsert(context.WithoutCancel(writing), names[i%len(names)], point))
		}
	})
}

func TestALateIndexGetsItsLinksWhileTheWritersNeverPause(t *testing.T) {
	c := newTuned(t, 2)
	c.release.Env["SHEPHERD_MOST_PODS"] = "10"
	c.load("early", "team")
	c.load("late")
	c.writeSteadily("early", "late")
	c.begin()
	const queries = 500
	before := c.recall("late", byTeam)
	require.Less(t, before, 0.8)
	c.index("late", "team")
	c.awaitRecall("late", byTeam)
	patiently.EventuallyTrue(t, "the end of the rebuild", func() bool { return !strings.Contains(c.run("status"), "SearchTuning") })
	early, late := c.recallOf(queries, "early", byTeam), c.recallOf(queries, "late", byTeam)
	t.Logf("the recall is %.3f without an index, %.3f with a late one, and %.3f with an early one", before, late, early)
	assert.GreaterOrEqual(t, late, early-0.01)
	assert.Equal(t, "0 2000", c.fanOut("late"))
}

func TestASecondRebuildTakesNoneBack(t *testing.T) {
	c := newTuned(t, 2)
	c.load("docs")
	c.writeSteadily("docs")
	c.index("docs", "team")
	c.run("rebuild-graphs", "docs", "--quiet-for=1s")
	c.run("rebuild-graphs", "docs")
	patiently.EventuallyTrue(t, "both rebuilds", func() bool {
		count, err := c.peer.CountOptimizations(t.Context(), "docs")
		return err == nil && count.Running+count.Queued == 0 && c.threshold("docs") == threshold
	})
	assert.GreaterOrEqual(t, c.recall("docs", byTeam), 0.95)
}

func (c tuned) fanOut(name string) string {
	params := c.describe(name).Config.Child("params")
	return fmt.Sprint(params["read_fan_out_factor"], " ", params["read_fan_out_delay_ms"])
}

func TestWhichCollectionsGetALimitOnTheFanOut(t *testing.T) {
	c := newTuned(t, 2)
	c.release.Env["SHEPHERD_MOST_PODS"] = "10"
	c.release.Env["SHEPHERD_SEARCH_TUNING_EXCEPT"] = "exempt"
	c.release.Env["SHEPHERD_FILE"] = c.declare(`collections: {own: {config: {vectors: {}, read_fan_out_factor: 1}}, declared: {config: {vectors: {}}}}`)
	c.Call(t, "PUT", "/collections/exempt?timeout=120", `{}`)
	c.Call(t, "PUT", "/collections/plain?timeout=120", `{}`)
	c.begin()
	patiently.EventuallyTrue(t, "the settings", func() bool {
		names, _ := c.peer.Collections(t.Context())
		return slices.Contains(names, "own") && c.fanOut("plain") == "0 2000" && c.fanOut("declared") == "0 2000" && c.fanOut("own") == "1 <nil>"
	})
	assert.Equal(t, "<nil> <nil>", c.fanOut("exempt"))
	c.run("limit-fan-out", "exempt")
	patiently.EventuallyTrue(t, "the command's settings", func() bool { return c.fanOut("exempt") == "0 2000" })
}

func TestARebuildWaitsForTheEndOfABulkLoad(t *testing.T) {
	c := newTuned(t, 1)
	c.load("docs")
	c.begin()
	c.Call(t, "PATCH", "/collections/docs?timeout=120", `{"optimizers_config": {"max_optimization_threads": 0}}`)
	c.index("docs", "team")
	c.awaitNote("their rebuild waits: its indexing is off")
	late := func() float64 { return c.metric(`shepherd_late_index_timestamp_seconds{collection="docs"}`) }
	patiently.EventuallyTrue(t, "the metric of the alert", func() bool { return late() > 0 })
	assert.Equal(t, threshold, c.threshold("docs"))

	c.Call(t, "PATCH", "/collections/docs?timeout=120", `{"optimizers_config": {"max_optimization_threads": "auto"}}`)
	c.awaitRecall("docs", byTeam)
	patiently.EventuallyTrue(t, "the end of the notes and the alert", func() bool { return late() == 0 && !strings.Contains(c.run("status"), "SearchTuning") })
}

func TestApplyLinksALateIndex(t *testing.T) {
	c := newTuned(t, 2)
	c.load("allowed")
	c.load("other")
	file := c.declare(fmt.Sprintf(`collections: {allowed: {allowRebuild: true, indexes: {team: keyword}, config: {hnsw_config: {full_scan_threshold: %d}}},
  other: {indexes: {team: keyword}}}`, threshold))
	code, out, said := c.release.RunWith(t.Context(), c.dial, "apply", "-f", file)
	require.Zero(t, code, said)
	assert.Contains(t, out, `collection allowed: rebuild the graphs for the indexes of ["team"]`)
	assert.Contains(t, said, `warning: collections.other: its graphs lack the links of the indexes of ["team"]`)
	c.awaitRecall("allowed", byTeam)
	assert.Equal(t, threshold, c.threshold("other"))
	assert.Contains(t, c.run("apply", "-f", file), "The cluster matches the file.")
}

func TestARebuildOutlastsARestart(t *testing.T) {
	c := newTuned(t, 1)
	c.load("docs")
	c.begin()
	c.index("docs", "team")
	waittest.Poll{Within: within, Every: time.Millisecond}.EventuallyTrue(t, "the rebuild", func() bool { return c.threshold("docs") != threshold })
	c.cluster.Servers[0].Kill()
	require.NoError(t, c.cluster.Servers[0].Start(t.Context()))
	require.NoError(t, c.cluster.AwaitReady(t.Context()))
	c.awaitRecall("docs", byTeam)
}
