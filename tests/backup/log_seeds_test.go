package backup

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/compare"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/resttest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
)

var (
	firstSeed = flag.Uint64("seed", 1, "first seed of TestSeededRecoveryPoints")
	seedsFor  = flag.Duration("seeds-for", 0, "how long TestSeededRecoveryPoints goes on with further seeds")
)

const (
	drawnIDs    = 200
	drawnRuns   = 8
	drawnWrites = 4
)

// drawing draws what happens to the collection "drawn".
type drawing struct {
	*testing.T
	*rand.Rand
	servers servers
}

// TestSeededRecoveryPoints: Given random writes, some of which fail halfway, changes of settings and indexes, and restarts;
// When each recovery point is restored; Then both replicas have exactly what the followed replica had.
func TestSeededRecoveryPoints(t *testing.T) {
	slowtest.Skip(t)
	t.Parallel()
	store, source := startStore(t), startServers(t, 2, qdrantprocess.Options{})
	began := time.Now()
	for seed := *firstSeed; seed == *firstSeed || time.Since(began) < *seedsFor; seed++ {
		passed := t.Run(fmt.Sprint(seed), func(t *testing.T) {
			f, s := withLog(t, store, source)
			drawing{t, rand.New(rand.NewPCG(seed, 0)), s}.run(f)
			s.empty(t)
		})
		if !passed {
			return
		}
	}
}

func (d drawing) run(f folder) {
	s := d.servers
	// The replicas of a source can differ after a failed write, so it has one.
	s.Call(d.T, "PUT", "/collections/drawn?timeout=120", `{"shard_number": 1, "replication_factor": 1, "sparse_vectors": {"sparse": {}},
		"vectors": {"dense": {"size": 4, "distance": "Cosine"}, "multi": {"size": 2, "distance": "Dot", "multivector_config": {"comparator": "max_sim"}}},
		"wal_config": {"wal_capacity_mb": 1}, "optimizers_config": {"indexing_threshold": 1, "flush_interval_sec": 1}}`)
	d.send("PUT", "/points", clusterapi.Object{"points": d.points(d.ids(drawnIDs))})
	states := map[catalog.ID][]clusterapi.Point{}
	continued := 0
	for range drawnRuns {
		for range d.IntN(drawnWrites + 1) {
			d.happen()
		}
		said := f.works(d, "backup", s.flag)
		d.Log(said)
		if !strings.Contains(said, "copying") {
			continued++
		}
		list := f.list(d.T)
		states[list[len(list)-1].ID] = d.replicas("drawn")[0]
	}
	d.Logf("%d of %d runs continued the log", continued, drawnRuns)
	for _, b := range f.list(d.T) {
		f.works(d, "restore", s.flag, "--backup="+string(b.ID), "--as=copy", "--replication-factor=2")
		replicas := d.replicas("copy")
		require.Len(d, replicas, 2)
		for _, got := range replicas {
			want := states[b.ID]
			require.Equal(d, len(want), len(got), "the points of backup %s", b.ID) //nolint:testifylint // Len would print all of them
			for i, point := range want {
				require.True(d, point.ID == got[i].ID && compare.SamePoint(&point, &got[i]), "backup %s: %s instead of %s", b.ID, got[i], point)
			}
		}
		s.Call(d.T, "DELETE", "/collections/copy?timeout=120", "")
	}
}

func (d drawing) replicas(collection string) (all [][]clusterapi.Point) {
	for _, peer := range d.servers.peers() {
		view, err := peer.Client.CollectionCluster(d.Context(), collection)
		require.NoError(d, err)
		if !slices.ContainsFunc(view.Replicas, func(r clusterapi.Replica) bool { return r.Local }) {
			continue
		}
		page, err := peer.Client.ScrollReplica(d.Context(), collection, 0, clusterapi.ScrollRequest{Limit: drawnIDs, WithPayload: true, WithVector: true})
		require.NoError(d, err)
		all = append(all, page.Points)
	}
	return all
}

// happen draws one event. An update of ids fails halfway if one of them was deleted.
func (d drawing) happen() {
	type object = clusterapi.Object
	ids := d.ids([]int{1, 10, 100}[d.IntN(3)])
	some := object{"must": []object{{"key": "n", "range": object{"lt": d.IntN(60)}}}}
	payload := object{"mark": d.IntN(1000)}
	events := []func(){
		func() { d.send("PUT", "/points", object{"points": d.points(ids)}) },
		func() { d.send("PUT", "/points", object{"points": d.points(ids), "update_filter": some}) },
		func() {
			d.send("PUT", "/points", object{"batch": object{"ids": ids[:1], "vectors": object{"dense": []any{d.vector(4)}}}})
		},
		func() { d.send("PUT", "/points", object{"points": d.withBadPoint(d.ids(100))}) },
		func() { d.send("PUT", "/points/vectors", object{"points": d.points(ids)}) },
		func() { d.send("PUT", "/points/vectors", object{"points": d.points(d.ids(150))}) },
		func() { d.send("POST", "/points/vectors/delete", object{"points": ids, "vector": []string{"multi"}}) },
		func() { d.send("POST", "/points/delete", object{"points": d.ids(2)}) },
		func() { d.send("POST", "/points/delete", object{"filter": some}) },
		func() { d.send("POST", "/points/payload", object{"points": ids, "payload": payload}) },
		func() { d.send("POST", "/points/payload", object{"filter": object{}, "payload": payload}) },
		func() { d.send("PUT", "/points/payload", object{"points": ids, "payload": payload}) },
		func() { d.send("POST", "/points/payload/delete", object{"filter": some, "keys": []string{"mark"}}) },
		func() { d.send("POST", "/points/payload/clear", object{"points": ids}) },
		func() { d.send("PUT", "/index", object{"field_name": "n", "field_schema": "integer"}) },
		func() { d.send("DELETE", "/index/n", object{}) },
		func() { d.changeSetting() },
		func() { d.restart() },
	}
	events[d.IntN(len(events))]()
}

func (d drawing) changeSetting() {
	d.send("PATCH", "", clusterapi.Object{"optimizers_config": clusterapi.Object{"vacuum_min_vector_number": 100 + d.IntN(2)}})
}

func (d drawing) restart() {
	server := d.servers.Servers[d.IntN(2)]
	d.Log("restarting", server.Name)
	server.Kill()
	require.NoError(d, errors.Join(server.Start(d.Context()), d.servers.AwaitReady(d.Context())))
}

func (d drawing) send(method, path string, body clusterapi.Object) {
	text, err := json.Marshal(body)
	require.NoError(d, err)
	answer, err := resttest.SendJSON(d.Context(), apiKey, method, d.servers.URL+"/collections/drawn"+path+"?wait=true&timeout=120", string(text))
	require.NoError(d, err)
	d.Logf("%s %s, %d bytes: %.100s", method, path, len(text), answer.Text)
}

// ids returns so many different ones, of which half are UUIDs.
func (d drawing) ids(count int) (ids []clusterapi.PointID) {
	for _, n := range d.Perm(drawnIDs)[:count] {
		id := clusterapi.NumID(uint64(n))
		if n%2 == 1 {
			id = clusterapi.PointID{UUID: fmt.Sprintf("abcdef00-0000-4000-8000-%012d", n)}
		}
		ids = append(ids, id)
	}
	return ids
}

func (d drawing) vector(size int) (values []float32) {
	for range size {
		values = append(values, d.Float32())
	}
	return values
}

func (d drawing) points(ids []clusterapi.PointID) (points []clusterapi.Object) {
	for _, id := range ids {
		points = append(points, clusterapi.Object{
			"id": id, "payload": clusterapi.Object{"n": d.IntN(100), "fraction": d.Float64()},
			"vector": clusterapi.Object{
				"dense": d.vector(4), "multi": []any{d.vector(2), d.vector(2)},
				"sparse": clusterapi.Object{"indices": []int{d.IntN(50)}, "values": d.vector(1)},
			},
		})
	}
	return points
}

func (d drawing) withBadPoint(ids []clusterapi.PointID) []clusterapi.Object {
	bad := []clusterapi.Object{{"dense": []any{d.vector(4)}}, {"dense": d.vector(3)}, {"typo": d.vector(4)}, {"sparse": d.vector(4)}}
	points := d.points(ids)
	points[len(points)/2]["vector"] = bad[d.IntN(len(bad))]
	return points
}
