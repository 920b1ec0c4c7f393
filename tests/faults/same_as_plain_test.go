//go:build linux

package faults

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/resttest"
)

// tolerance is that of scores and of the elements of vectors, which the receiver of a stream normalizes again.
const tolerance = 1e-5

var appCollections = []string{"docs", "idle"}

// twin is a release, a plain server, and an application that uses both.
type twin struct {
	*release
	app   *application
	plain *clusterapi.Client
	// created has the configuration with which the release has created each collection.
	created map[string]clusterapi.Object
}

// seedOf is fixed, unless FAULTS_SEED names another.
func seedOf(t testing.TB) uint64 {
	seed, err := strconv.ParseUint(cmp.Or(os.Getenv("FAULTS_SEED"), "1"), 10, 64)
	require.NoError(t, err)
	t.Logf("FAULTS_SEED=%d", seed)
	return seed
}

func startTwin(t *testing.T, s setup) twin {
	s.withoutTend = true
	w := twin{release: startRelease(t, s), created: map[string]clusterapi.Object{}}
	server := qdrantprocess.Start(t, 1, qdrantprocess.Options{}).Servers[0]
	// The client's keepalive would end each call that a slow machine stalls for two seconds.
	plain, err := qdrant.NewClient(&qdrant.Config{Host: "127.0.0.1", Port: server.GRPCPort(), SkipCompatibilityCheck: true, KeepAliveTime: -1})
	require.NoError(t, err)
	t.Cleanup(func() { _ = plain.Close() })
	w.plain = clusterapi.New(server.URL(), "")
	// Pod 2 is left out, because it restarts.
	ours := []*qdrant.Client{w.pods[0].grpc(), w.pods[1].grpc()}
	w.app = &application{Rand: rand.New(rand.NewPCG(seedOf(t), 0)), t: t, sides: [][]*qdrant.Client{{plain}, ours}}
	w.collections = appCollections
	for _, name := range appCollections {
		w.app.create(name)
		w.created[name] = w.describe(w.pods[0].Client, name).Config
	}
	w.awaitActive(0)
	w.shepherd.Env["SHEPHERD_TUNE_SEARCHES_EVERY"] = "200ms"
	return w
}

func (w twin) describe(peer *clusterapi.Client, name string) clusterapi.Description {
	described, err := peer.Describe(w.t.Context(), name)
	require.NoError(w.t, err)
	return described
}

func (w twin) load() {
	for _, name := range appCollections {
		w.app.index(name, "team", qdrant.FieldType_FieldTypeKeyword)
		w.app.load(name)
	}
	// The last points of each shard can stay below the indexing threshold.
	poll.EventuallyTrue(w.t, "the graphs", func() bool {
		return !slices.ContainsFunc(appCollections, func(name string) bool { return w.describe(w.pods[0].Client, name).Indexed < loadedPoints*2/3 })
	})
}

func (w twin) untilEvent(reason string) {
	w.app.until("the Event "+reason, func() bool { return w.event(reason) != "" })
}

// provokeTuning has tend limit the fan-out, name a missing index, and rebuild graphs.
func (w twin) provokeTuning() {
	w.untilEvent("FanOutLimited")
	w.app.until("tend's reaction to the filters without an index", func() bool {
		return strings.Contains(w.event("SearchTuning"), "keep filtering") || len(w.describe(w.pods[0].Client, "idle").Schema) > 1
	})
	w.app.index("docs", "year", qdrant.FieldType_FieldTypeInteger)
	w.untilEvent("GraphsRebuilding")
}

func (w twin) provokeRecovery() {
	const equal = `shepherd_comparisons_total{result="equal"}`
	before, p := resttest.Metric(w.t, w.tendMetrics, equal), w.pods[2]
	p.killServer()
	// A server that returns at once can be recovered between two observations of tend, which then compares nothing.
	w.app.until("tend to see a Dead replica", func() bool {
		return w.hasDead(p, "docs") && resttest.Metric(w.t, w.tendMetrics, "shepherd_comparisons_pending") > 0
	})
	p.startServer()
	w.app.until("the recovery", func() bool { return w.allActive(w.t.Context()) == nil })
	w.app.until("the comparison after it", func() bool { return resttest.Metric(w.t, w.tendMetrics, equal) > before })
}

func (w twin) hasDead(p *pod, collection string) bool {
	listed, _ := w.pods[0].CollectionCluster(w.t.Context(), collection)
	return slices.ContainsFunc(listed.Replicas, func(r clusterapi.Replica) bool { return r.Peer == p.id && r.State == clusterapi.Dead })
}

// startProbe runs that of the objectives until the test ends, and waits for its exact searches.
func (w twin) startProbe() {
	file, address := filepath.Join(w.t.TempDir(), "values.yaml"), qdrantprocess.FreeAddress(w.t)
	require.NoError(w.t, os.WriteFile(file, []byte("slo: {collections: {docs: {availability: 99.9, recall: 0.9}}}"), 0o600))
	var running sync.WaitGroup
	w.t.Cleanup(running.Wait)
	running.Go(func() {
		code, _, said := w.shepherd.RunWith(w.t.Context(), w.dial, "slo", "-f", file, "--url", w.pods[0].URL(), "--metrics-listen", address)
		assert.Zero(w.t, code, said)
	})
	w.app.until("the searches of the probe", func() bool {
		return resttest.Metric(w.t, address, `shepherd_slo_exact_bytes_total{collection="docs"}`) > 0
	})
}

// beside runs a command while the application goes on.
func (w twin) beside(args ...string) string {
	ended := make(chan string, 1)
	go func() {
		code, out, said := w.shepherd.RunWith(w.t.Context(), w.dial, args...)
		assert.Zero(w.t, code, out+said)
		ended <- out
	}()
	w.app.until("the end of shepherd "+args[0], func() bool { return len(ended) > 0 })
	return <-ended
}

// vacate moves the replicas of a pod to the others while they are empty, as if it had joined later.
func (w twin) vacate(p *pod) {
	for _, name := range appCollections {
		listed, err := p.CollectionCluster(w.t.Context(), name)
		require.NoError(w.t, err)
		for _, own := range listed.Replicas {
			free := slices.IndexFunc(w.pods, func(other *pod) bool {
				return !slices.ContainsFunc(listed.Replicas, func(r clusterapi.Replica) bool { return r.Shard == own.Shard && r.Peer == other.id })
			})
			if own.Peer == p.id {
				require.NoError(w.t, p.MoveShard(w.t.Context(), name, own.Shard, p.id, w.pods[free].id, clusterapi.StreamRecords))
				w.awaitActive(0)
			}
		}
	}
}

// TestShepherdChangesNoPointAndNoAnswer is the short form, for the gate.
func TestShepherdChangesNoPointAndNoAnswer(t *testing.T) {
	w := startTwin(t, setup{essential: true, busy: true})
	w.load()
	w.startTend()
	w.provokeTuning()
	w.provokeRecovery()
	w.requireSameAsPlain(30)
}

func TestNothingThatShepherdDoesUnaskedChangesAPointOrAnAnswer(t *testing.T) {
	w := startTwin(t, setup{peers: 4})
	late := w.pods[3]
	w.vacate(late)
	w.load()
	// A stream to that pod lasts long enough for the application's updates to fall into it.
	run(t, "", "tc", "qdisc", "add", "dev", late.link, "root", "tbf", "rate", "1mbit", "burst", "16kb", "latency", "200ms")
	w.startTend()
	// Writes wait for the batches of a stream, so only a few fall into one, and each must be of the kind that it misses.
	poll.EventuallyTrue(t, "a move, and the repair of a receiver", func() bool {
		w.app.tagMany("docs")
		return resttest.Metric(t, w.tendMetrics, `shepherd_comparisons_total{result="different"}`) > 0 && resttest.Metric(t, w.tendMetrics, "shepherd_points_moved_total") > 0
	})
	run(t, "", "tc", "qdisc", "del", "dev", late.link, "root")
	w.startProbe()
	w.provokeTuning()
	w.provokeRecovery()
	// On few cores, the application would keep the only optimizer busy, which the check needs.
	assert.Contains(t, w.command("check", "--features"), "works")
	w.beside(append([]string{"backup", "--encrypt=false"}, w.startStore()...)...)
	w.awaitStatus("nothing to do")
	w.requireSameAsPlain(200)
}

// requireSameAsPlain compares all points, the indexes and the settings, and the answers to so many filters in each collection.
func (w twin) requireSameAsPlain(filters int) {
	w.awaitActive(0)
	poll.EventuallyTrue(w.t, "the last comparisons", func() bool { return resttest.Metric(w.t, w.tendMetrics, "shepherd_comparisons_pending") == 0 })
	names, err := w.pods[0].Collections(w.t.Context())
	require.NoError(w.t, err)
	assert.ElementsMatch(w.t, appCollections, slices.DeleteFunc(names, func(name string) bool { return name == marks.TokenCollection }))
	var clients []*qdrant.Client
	for _, p := range w.pods {
		clients = append(clients, p.grpc())
	}
	for _, name := range appCollections {
		ours := w.describe(w.pods[0].Client, name)
		assert.Equal(w.t, w.describe(w.plain, name).Indexes(), ours.Indexes(), "the indexes of %s", name)
		assert.Equal(w.t, withoutTuning(w.created[name]), withoutTuning(ours.Config), "the settings of %s", name)
		w.compareReplicas(name)
		for turn := range filters {
			w.compareAnswers(name, clients[turn%len(clients)])
		}
	}
}

// withoutTuning leaves out the settings that docs/operations/unasked.md names.
func withoutTuning(config clusterapi.Object) clusterapi.Object {
	delete(config.Child("hnsw_config"), "full_scan_threshold")
	delete(config.Child("params"), "read_fan_out_factor")
	delete(config.Child("params"), "read_fan_out_delay_ms")
	return config
}

func (w twin) compareReplicas(name string) {
	replicas := 0
	for _, p := range w.pods {
		listed, err := p.CollectionCluster(w.t.Context(), name)
		require.NoError(w.t, err)
		for _, replica := range slices.DeleteFunc(listed.Replicas, func(r clusterapi.Replica) bool { return !r.Local }) {
			replicas++
			want, got := w.pointsOf(w.plain, name, replica.Shard), w.pointsOf(p.Client, name, replica.Shard)
			require.ElementsMatch(w.t, slices.Collect(maps.Keys(want)), slices.Collect(maps.Keys(got)), "the ids of %s/%d on %s", name, replica.Shard, p.name)
			for id, point := range want {
				require.Equal(w.t, point.payload, got[id].payload, "the payload of point %s of %s on %s", id, name, p.name)
				require.InDeltaSlice(w.t, point.vector, got[id].vector, tolerance, "the vector of point %s of %s on %s", id, name, p.name)
			}
		}
	}
	assert.Equal(w.t, 9, replicas, name)
}

type storedPoint struct {
	payload clusterapi.Object
	vector  []float64
}

func (w twin) pointsOf(peer *clusterapi.Client, name string, shard clusterapi.ShardID) map[string]storedPoint {
	points := map[string]storedPoint{}
	for request := (clusterapi.ScrollRequest{Limit: 1000, WithPayload: true, WithVector: true}); ; {
		page, err := peer.ScrollReplica(w.t.Context(), name, shard, request)
		require.NoError(w.t, err)
		for _, point := range page.Points {
			var stored storedPoint
			payload, err := json.Marshal(point.Payload)
			require.NoError(w.t, err)
			require.NoError(w.t, json.Unmarshal(payload, &stored.payload)) // it keeps 3.0 apart from 3
			require.NoError(w.t, json.Unmarshal(point.Vector, &stored.vector))
			points[point.ID.String()] = stored
		}
		if page.Next == nil {
			return points
		}
		request.Offset = page.Next
	}
}

// answers are those to one filter.
type answers struct {
	count    uint64
	scrolled []string
	scores   []float32
	// found leaves out the hits that tie with the last one, because any of those is right.
	found []string
}

func ask(ctx context.Context, t testing.TB, client *qdrant.Client, name string, filter *qdrant.Filter, vector []float32) (a answers) {
	var err error
	a.count, err = client.Count(ctx, &qdrant.CountPoints{CollectionName: name, Filter: filter, Exact: new(true)})
	require.NoError(t, err)
	points, err := client.Scroll(ctx, &qdrant.ScrollPoints{CollectionName: name, Filter: filter, Limit: new(uint32(200))})
	require.NoError(t, err)
	for _, point := range points {
		a.scrolled = append(a.scrolled, fmt.Sprint(point.GetId().GetNum(), point.GetId().GetUuid()))
	}
	hits, err := client.Query(ctx, &qdrant.QueryPoints{CollectionName: name, Filter: filter, Query: qdrant.NewQueryDense(vector), Params: &qdrant.SearchParams{Exact: new(true)}})
	require.NoError(t, err)
	for _, hit := range hits {
		a.scores = append(a.scores, hit.GetScore())
		if hit.GetScore() > hits[len(hits)-1].GetScore()+tolerance {
			a.found = append(a.found, fmt.Sprint(hit.GetId().GetNum(), hit.GetId().GetUuid()))
		}
	}
	return a
}

func (w twin) compareAnswers(name string, ours *qdrant.Client) {
	filter, vector := w.app.filter(), w.app.vector()
	want, got := ask(w.t.Context(), w.t, w.app.sides[0][0], name, filter, vector), ask(w.t.Context(), w.t, ours, name, filter, vector)
	require.Equal(w.t, want.count, got.count, "the count in %s of %v", name, filter)
	require.Equal(w.t, want.scrolled, got.scrolled, "the scroll in %s of %v", name, filter)
	require.InDeltaSlice(w.t, want.scores, got.scores, tolerance, "the scores in %s of %v", name, filter)
	require.ElementsMatch(w.t, want.found, got.found, "the hits in %s of %v", name, filter)
}
