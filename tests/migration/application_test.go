package migration

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/resttest"
)

// address identifies a point. All shard keys use the same ids.
type address struct {
	key string
	id  uint64
}

// product is a point. Its vector is (Weight, 1).
type product struct {
	Weight   float32 `json:"-"`
	Group    int     `json:"group"`
	Revision int     `json:"revision"`
	Sale     int     `json:"sale,omitempty"`
}

// application writes through the alias products in every way that Qdrant has, and keeps a ledger of the result. Unlike the
// package ledger, it has shard keys, filters and conditions. It repeats each write until it is acknowledged.
type application struct {
	t      *testing.T
	url    string
	random *rand.Rand
	keys   []string
	ledger map[address]product
	writes atomic.Int64
}

const (
	productIDs    = 3000
	productGroups = 500
)

func (a *application) send(method, path, key, fields string) bool {
	body := fmt.Sprintf(`{"shard_key": %q, %s}`, key, fields)
	ctx, cancel := context.WithTimeout(a.t.Context(), poll.Within)
	defer cancel()
	return assert.NoError(a.t, wait.Until(ctx, "a write", wait.Options{}, func(ctx context.Context) error {
		answer, err := resttest.SendJSON(ctx, "", method, a.url+"/collections/products/points"+path+"?wait=true", body)
		if err == nil && answer.StatusCode != http.StatusOK {
			err = fmt.Errorf("%s: %s", answer.Status, answer.Text)
		}
		return err
	}))
}

func (a *application) newProduct(id uint64) (product, string) {
	p := product{Weight: float32(a.random.IntN(1 << 20)), Group: a.random.IntN(productGroups), Revision: a.random.IntN(100)}
	return p, fmt.Sprintf(`{"id": %d, "vector": [%.0f, 1], "payload": {"group": %d, "revision": %d}}`, id, p.Weight, p.Group, p.Revision)
}

// addKey must not run beside the writer.
func (a *application) addKey(key string) {
	resttest.OK(a.t, "", "PUT", a.url+"/collections/products/shards?timeout=120", fmt.Sprintf(`{"shard_key": %q}`, key))
	points := make([]string, productIDs)
	for id := range uint64(productIDs) {
		a.ledger[address{key, id}], points[id] = a.newProduct(id)
	}
	require.True(a.t, a.send("PUT", "", key, `"points": [`+strings.Join(points, ",")+`]`))
	a.keys = append(a.keys, key)
}

func (a *application) upsert(at address) bool {
	next, point := a.newProduct(at.id)
	stored, exists := a.ledger[at]
	condition, applies := "", true
	switch a.random.IntN(3) {
	case 0:
		condition, applies = `, "update_mode": "insert_only"`, !exists
	case 1:
		condition = fmt.Sprintf(`, "update_filter": {"must": [{"key": "revision", "range": {"lt": %d}}]}`, next.Revision)
		applies = !exists || stored.Revision < next.Revision
	}
	if applies {
		a.ledger[at] = next
	}
	return a.send("PUT", "", at.key, `"points": [`+point+`]`+condition)
}

// changeGroup updates or deletes by a filter.
func (a *application) changeGroup(key string) bool {
	group, sale := a.random.IntN(productGroups), a.random.IntN(4)
	filter := fmt.Sprintf(`"filter": {"must": [{"key": "group", "match": {"value": %d}}]}`, group)
	inGroup := func(at address, p product) bool { return at.key == key && p.Group == group }
	if sale == 3 {
		maps.DeleteFunc(a.ledger, inGroup)
		return a.send("POST", "/delete", key, filter)
	}
	for at, p := range a.ledger {
		if inGroup(at, p) {
			p.Sale = sale
			a.ledger[at] = p
		}
	}
	if sale == 0 {
		return a.send("POST", "/payload/delete", key, filter+`, "keys": ["sale"]`)
	}
	return a.send("POST", "/payload", key, fmt.Sprintf(`%s, "payload": {"sale": %d}`, filter, sale))
}

func (a *application) writeOnce() bool {
	at := address{a.keys[a.random.IntN(len(a.keys))], a.random.Uint64N(productIDs + productIDs/2)}
	stored, exists := a.ledger[at]
	switch kind := a.random.IntN(10); {
	case kind < 2:
		return a.changeGroup(at.key)
	case kind == 2:
		delete(a.ledger, at)
		return a.send("POST", "/delete", at.key, fmt.Sprintf(`"points": [%d]`, at.id))
	case kind == 3 && exists:
		stored.Weight++
		a.ledger[at] = stored
		return a.send("PUT", "/vectors", at.key, fmt.Sprintf(`"points": [{"id": %d, "vector": [%.0f, 1]}]`, at.id, stored.Weight))
	}
	return a.upsert(at)
}

// repeat calls a function in the background until it returns false, or until stop.
func repeat(t testing.TB, once func() bool) (stop func()) {
	var stopped atomic.Bool
	var running sync.WaitGroup
	running.Go(func() {
		for more := true; more && !stopped.Load(); {
			more = once()
		}
	})
	stop = func() {
		stopped.Store(true)
		running.Wait()
	}
	t.Cleanup(stop)
	return stop
}

func (a *application) resume() (pause func()) {
	return repeat(a.t, func() bool { defer a.writes.Add(1); return a.writeOnce() })
}

func (a *application) awaitWrites(more int64) {
	want := a.writes.Load() + more
	require.Eventually(a.t, func() bool { return a.writes.Load() >= want }, poll.Within, poll.Every)
}

// requireOn compares the replicas on a peer, which has every shard, with the ledger.
func (a *application) requireOn(server *qdrantprocess.Server, collection string, shards int) {
	a.t.Helper()
	api := clusterapi.New(server.URL(), "")
	view, err := api.CollectionCluster(a.t.Context(), collection)
	require.NoError(a.t, err)
	local := slices.DeleteFunc(view.Replicas, func(r clusterapi.Replica) bool { return !r.Local })
	require.Len(a.t, local, shards)
	stored, points := map[address]product{}, 0
	for _, replica := range local {
		page, err := api.ScrollReplica(a.t.Context(), collection, replica.Shard, clusterapi.ScrollRequest{Limit: 2 * productIDs, WithPayload: true, WithVector: true})
		require.NoError(a.t, err)
		for _, point := range page.Points {
			stored[address{replica.ShardKey, point.ID.Num}] = a.productOf(point)
		}
		points += len(page.Points)
	}
	for at, want := range a.ledger {
		require.Equal(a.t, want, stored[at], "%v on %s", at, server.Name)
	}
	require.Len(a.t, a.ledger, points, server.Name)
}

func (a *application) productOf(point clusterapi.Point) (p product) {
	payload, err := json.Marshal(point.Payload)
	require.NoError(a.t, err)
	require.NoError(a.t, json.Unmarshal(payload, &p))
	var numbers []float32
	require.NoError(a.t, json.Unmarshal(point.Vector, &numbers))
	p.Weight = numbers[0]
	return p
}
