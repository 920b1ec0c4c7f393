package tend

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/consistency"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/busytest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
)

// busyRelease is a release of real servers with one shard, of which the first server has no replica.
type busyRelease struct {
	*fixture
	options Options
	servers []*qdrantprocess.Server
	clients []*clusterapi.Client
}

// newBusyPair has two servers, and a replica that is optimizing.
func newBusyPair(t *testing.T) busyRelease {
	t.Helper()
	return newBusyRelease(t, 2, func(server busytest.Server) { server.Create(t, "busy") })
}

func newBusyRelease(t *testing.T, peers int, create func(busytest.Server)) busyRelease {
	t.Helper()
	servers := qdrantprocess.Start(t, peers, qdrantprocess.Options{}).Servers
	create(busytest.Server{URL: servers[0].URL()})
	empty := slices.IndexFunc(servers, func(server *qdrantprocess.Server) bool {
		_, err := clusterapi.New(server.URL(), "").ReplicaStatus(t.Context(), "busy", 0)
		return err != nil
	})
	require.GreaterOrEqual(t, empty, 0)
	servers[0], servers[empty] = servers[empty], servers[0]
	servers[0].Name, servers[empty].Name = servers[empty].Name, servers[0].Name

	b := busyRelease{fixture: realFixture(t, servers), servers: servers}
	for _, server := range servers {
		b.clients = append(b.clients, clusterapi.New(server.URL(), ""))
	}
	b.options = b.realOptions(servers)
	b.options.Interval, b.options.Fast, b.options.Compare = 200*time.Millisecond, 200*time.Millisecond, consistency.Settings{Repair: true, Settle: time.Second}
	return b
}

func (b busyRelease) await(what string, condition func() bool) {
	b.t.Helper()
	require.Eventually(b.t, condition, patience, 100*time.Millisecond, what)
}

// points returns -1 for a server without a replica.
func (b busyRelease) points(ordinal int) int {
	points, err := b.clients[ordinal].CountReplica(b.t.Context(), "busy", 0, true)
	if err != nil {
		return -1
	}
	return int(points)
}

func TestAMoveBringsNoDeletedPointBack(t *testing.T) {
	for name, method := range map[string]string{"by_default": "", "by_snapshot": clusterapi.Snapshot} {
		t.Run(name, func(t *testing.T) {
			b := newBusyPair(t)
			b.options.Method = method
			b.scale(1)
			stop := b.run(b.options)
			b.await("the transfer", func() bool { return strings.Contains(b.logged(), "started: move") })
			stop()
			b.options.Registerer = prometheus.NewRegistry()
			b.run(b.options)
			b.await("the drop of the source", func() bool { return b.points(1) < 0 })
			assert.Equal(t, busytest.Live, b.points(0))
			assert.Equal(t, method != "", strings.Contains(b.logged(), "why=repair"))
		})
	}
}

func TestARepairWaitsForAPodThatMayStop(t *testing.T) {
	b := newBusyPair(t)
	b.options.Method, b.stopping = clusterapi.Snapshot, "q-1"
	b.scale(1)
	b.run(b.options)
	b.await("the wait", func() bool { return strings.Contains(b.logged(), "q-1 holds the stop permit") })
	assert.Equal(t, busytest.Written, b.points(0), "the replica still serves")

	b.edit(func() { b.stopping = "" })
	b.await("the drop of the source", func() bool { return b.points(1) < 0 })
	assert.Equal(t, busytest.Live, b.points(0), "the wait has not used up the one attempt")
}

func TestWithoutRepairsTheSourceStays(t *testing.T) {
	slowtest.Skip(t)
	b := newBusyPair(t)
	b.options.Method, b.options.Compare.Repair = clusterapi.Snapshot, false
	b.scale(1)
	b.run(b.options)
	b.await("the Events", func() bool { return b.told("ReplicasDiffer") && b.told("because its replicas differ") })
	assert.Equal(t, []int{busytest.Written, busytest.Live}, []int{b.points(0), b.points(1)})
}

func TestTheWalkReportsAndDoesNotRepair(t *testing.T) {
	slowtest.Skip(t)
	b := newBusyPair(t)
	replicate := func(method string) {
		b.await("the transfer", func() bool {
			return b.clients[1].ReplicateShard(t.Context(), "busy", 0, b.claim(1).Peer, b.claim(0).Peer, method) == nil
		})
		for _, client := range b.clients {
			b.await("its end", func() bool {
				view, err := client.CollectionCluster(t.Context(), "busy")
				return err == nil && view.ActiveOn(2) == nil
			})
		}
	}
	replicate(clusterapi.Snapshot)
	b.options.Compare.RequestsPerMinute = 600
	b.run(b.options)
	b.await("the metric", func() bool { return b.metric("differing_points", "busy", "0") == busytest.Deleted })
	b.await("the guard", func() bool {
		return strings.Contains(b.kept(protocol.KeyReason), "the replicas of shard busy/0 differ")
	})
	assert.Equal(t, busytest.Written, b.points(0))
	replicate(clusterapi.StreamRecords)
	b.await("the end of the difference", func() bool { return b.kept(consistency.Key) == "" })
}
