package tend

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/busytest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/resttest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
)

const updatedPoints, pointsPerUpdate, mostUpdates = 6000, 500, 600

func createForUpdates(t *testing.T, server busytest.Server, replicas int) {
	t.Helper()
	config := fmt.Sprintf(`{"vectors": {"size": 4, "distance": "Dot"}, "shard_number": 1, "replication_factor": %d}`, replicas)
	server.Call(t, http.MethodPut, "/collections/busy?timeout=120", config)
	server.Upsert(t, "busy", 0, updatedPoints, 4)
}

// update leaves a field of its own in each of its points, so that no later one hides its loss.
func (b busyRelease) update(number int) {
	b.t.Helper()
	// The stream begins with the lowest ids, so the receiver lacks the first ids of each update.
	const stride = updatedPoints / pointsPerUpdate
	var ids []int
	for id := updatedPoints - 1 - number%stride; id >= 0; id -= stride {
		ids = append(ids, id)
	}
	body, err := json.Marshal(clusterapi.Object{"points": ids, "payload": clusterapi.Object{fmt.Sprint("u", number): true}})
	require.NoError(b.t, err)
	resttest.OK(b.t, "", http.MethodPost, b.clients[0].URL()+"/collections/busy/points/payload?wait=true", string(body))
}

// fields counts those that the updates have left in the replica of the first server.
func (b busyRelease) fields() (fields int) {
	b.t.Helper()
	page, err := b.clients[0].ScrollReplica(b.t.Context(), "busy", 0, clusterapi.ScrollRequest{Limit: updatedPoints, WithPayload: true})
	require.NoError(b.t, err)
	for _, point := range page.Points {
		fields += len(point.Payload)
	}
	return fields
}

func TestAMoveUnderLargeUpdatesEndsByItself(t *testing.T) {
	slowtest.Skip(t)
	b := newBusyRelease(t, 2, func(server busytest.Server) { createForUpdates(t, server, 1) })
	b.scale(1)
	b.run(b.options)

	b.await("the move", func() bool { return strings.Contains(b.logged(), "started: move") })
	updates := 0
	for ; updates < mostUpdates && b.points(1) >= 0; updates++ {
		b.update(updates)
	}
	b.await("the drop of the source", func() bool { return b.points(1) < 0 })

	assert.Equal(t, updates*pointsPerUpdate, b.fields())
	t.Logf("%d updates; repaired: %t", updates, strings.Contains(b.logged(), "why=repair"))
}

func TestAMoveWhoseSourceCrashesBeforeTheComparisonEndsByItself(t *testing.T) {
	slowtest.Skip(t)
	b := newBusyRelease(t, 3, func(server busytest.Server) { createForUpdates(t, server, 2) })
	b.scale(2)
	undecided := b.options
	undecided.Compare.Settle = time.Hour
	stop := b.run(undecided)

	b.await("the move", func() bool { return strings.Contains(b.logged(), "started: move") })
	streamed := func() bool { return strings.Contains(b.logged(), "finished: move") }
	updates := 0
	for ; updates < mostUpdates && !streamed(); updates++ {
		b.update(updates)
	}
	b.await("the end of the stream", streamed)
	stop()
	t.Logf("the stream has missed %d fields", updates*pointsPerUpdate-b.fields())

	b.servers[2].Kill()
	b.update(updates) // marks the source Dead
	updates++
	// tend would remove the peer itself, but an address on loopback does not tell it the pod of a server that is down.
	resttest.OK(t, "", http.MethodDelete, fmt.Sprintf("%s/cluster/peer/%d?force=true", b.clients[0].URL(), b.claim(2).Peer), "")
	b.options.Registerer = prometheus.NewRegistry()
	b.run(b.options)
	b.await("a verdict", func() bool { return strings.Contains(b.logged(), "result=equal") || b.told("ReplicasDiffer") })
	assert.Equal(t, updates*pointsPerUpdate, b.fields())
}
