package standby_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/standby"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// differing is a primary of three servers, whose one shard has an Active replica that has missed some acknowledged
// writes.
type differing struct {
	*pair
	t *testing.T
	// holders are in the order in which the follower prefers them.
	holders []*qdrantprocess.Server
}

// startDiffering makes the holder with an index miss updates of the last points, and then an insert and a delete,
// unless it is to have the same ids.
func startDiffering(t *testing.T, replicas, stale, points int, datatype string, sameIDs bool) differing {
	t.Helper()
	ctx, p := t.Context(), follow(t, startRegion(t, 3, "QDRANT__STORAGE__WAL__WAL_RETAIN_CLOSED=128"), startRegion(t, 1))
	p.from.Call(t, "PUT", "/collections/c?timeout=120", fmt.Sprintf(
		`{"vectors": {"size": 4, "distance": "Dot", "datatype": %q}, "shard_number": 1, "replication_factor": %d}`, datatype, replicas))
	require.NoError(t, p.from.AwaitActive(ctx, "c", replicas))
	for from := 0; from < points; from += 1000 {
		p.from.write(t, "c", from, 1000)
	}
	d := differing{p, t, p.from.holders(t, "c", 0)}
	slices.SortFunc(d.holders, func(a, b *qdrantprocess.Server) int { return cmp.Compare(idOf(t, a), idOf(t, b)) })
	earlier := must(client(d.holders[stale]).SnapshotShard(ctx, "c", 0))(t)
	p.from.write(t, "c", points-150, 150)
	if !sameIDs {
		p.from.write(t, "c", points, 1)
		p.from.Call(t, "POST", "/collections/c/points/delete?wait=true", `{"points": [7]}`)
	}
	server := p.from.Server
	server.URL = d.holders[stale].URL()
	server.Call(t, "PUT", "/collections/c/shards/0/snapshots/recover?wait=true", `{"location": "`+earlier+`", "priority": "no_sync"}`)
	require.Error(t, equal(ctx, "c", 0, d.holders))
	return d
}

// ripen runs cycles until the follower could go on with any replica.
func (p *pair) ripen(t *testing.T) {
	t.Helper()
	ripe := time.Now().Add(p.WriteTimeout + time.Second)
	eventually(t, "the ends of the other logs", func(ctx context.Context) error {
		err := p.Cycle(ctx)
		if p.collection("c").Writes.Before(ripe) {
			return errors.Join(err, errors.New("a write may still be on its way"))
		}
		return err
	})
}

func (d differing) overwrite(from, to *qdrantprocess.Server, method string) {
	d.t.Helper()
	replicas := len(d.from.holders(d.t, "c", 0))
	require.NoError(d.t, client(from).ReplicateShard(d.t.Context(), "c", 0, idOf(d.t, from), idOf(d.t, to), method))
	eventually(d.t, "the transfer", func(ctx context.Context) error { return equal(ctx, "c", 0, []*qdrantprocess.Server{from, to}) })
	require.NoError(d.t, d.from.AwaitActive(d.t.Context(), "c", replicas))
}

// restart stops a server, lets the follower see that, and starts it again.
func (d differing) restart(server *qdrantprocess.Server) {
	d.t.Helper()
	server.Kill()
	d.ripen(d.t)
	d.from.restart(d.t)
	require.NoError(d.t, d.from.AwaitActive(d.t.Context(), "c", len(d.holders)))
	d.ripen(d.t)
}

// Given a standby that was copied from a stale replica; When the primary's replicas become equal;
// Then the standby gets what that one had missed, without a whole copy.
func TestARepairReachesTheStandby(t *testing.T) {
	slowtest.Skip(t)
	for name, c := range map[string]struct {
		replicas int
		equalize func(d differing, stale, right *qdrantprocess.Server)
	}{
		"a stream": {3, func(d differing, stale, right *qdrantprocess.Server) {
			d.Interval = 20 * time.Millisecond // a cycle falls into the transfer
			defer d.run(d.t)()
			d.overwrite(right, stale, clusterapi.StreamRecords)
		}},
		"a snapshot, while no follower runs": {3, func(d differing, stale, right *qdrantprocess.Server) {
			d.overwrite(right, stale, clusterapi.Snapshot)
		}},
		"a stream after a restart, and another follower": {3, func(d differing, stale, right *qdrantprocess.Server) {
			d.restart(stale)
			d.overwrite(right, stale, clusterapi.StreamRecords)
			d.ripen(d.t)
			d.forget()
		}},
		"the replica is dropped": {3, func(d differing, stale, right *qdrantprocess.Server) {
			require.NoError(d.t, client(right).DropReplica(d.t.Context(), "c", 0, idOf(d.t, stale)))
			require.NoError(d.t, d.from.AwaitActive(d.t.Context(), "c", 2))
		}},
		"the replica moves, and is repaired there": {2, func(d differing, stale, right *qdrantprocess.Server) {
			d.from.move(d.t, stale, clusterapi.Snapshot)
			d.ripen(d.t)
			moved := slices.DeleteFunc(d.from.holders(d.t, "c", 0), func(s *qdrantprocess.Server) bool { return s == right })[0]
			d.overwrite(right, moved, clusterapi.StreamRecords)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			d := startDiffering(t, c.replicas, 0, 1000, "float32", false)
			d.ripen(t)
			require.NoError(t, equal(t.Context(), "c", 0, []*qdrantprocess.Server{d.to.Servers[0], d.holders[0]}))
			c.equalize(d, d.holders[0], d.holders[1])
			d.catchUp(t, "c")
			assert.EqualValues(t, 1, d.from.snapshots.Load())
		})
	}
}

func TestARepairReachesAShardThatIsCopiedWhole(t *testing.T) {
	slowtest.Skip(t)
	d := startDiffering(t, 2, 0, 1000, "turbo4", false)
	d.ripen(t)
	d.restart(d.holders[0])
	assert.EqualValues(t, 1, d.from.snapshots.Load(), "a restart alone costs none")
	d.overwrite(d.holders[1], d.holders[0], clusterapi.Snapshot)
	d.catchUp(t, "c")
}

// Given a stale copy that is too large for the promotion's own comparison of payloads; When a switch follows the repair
// at once; Then the promoted standby has the updates, and the other points have not crossed the link.
func TestASwitchRightAfterARepair(t *testing.T) {
	slowtest.Skip(t)
	d := startDiffering(t, 2, 0, 30_000, "float32", true)
	d.ripen(t)
	d.overwrite(d.holders[1], d.holders[0], clusterapi.Snapshot)
	var pages atomic.Int32
	d.from.intercept("/changes/digests", func(_ int, r *http.Request) (*http.Response, error) {
		if pages.Add(1) == 2 {
			return nil, errors.New("the link is down")
		}
		return d.from.direct.RoundTrip(r)
	})
	repaired := time.Now()
	assert.ErrorContains(t, d.cycleUntil(func() bool { return pages.Load() >= 2 || d.collection("c").Writes.After(repaired) }), "the link is down")
	assert.True(t, d.collection("c").Writes.Before(repaired), "the age waits for the comparison")
	assert.Contains(t, d.Status().Text(), "may lack a repair of c/0")

	d.forget()
	d.from.publishGate(t, true)
	d.promote(t, false)
	d.requireEqual(t, "c")
	assert.EqualValues(t, 1, d.from.snapshots.Load())
	assert.Less(t, d.received(t), 5e6, "of 40 MB")
}

// cycleUntil returns the error of the cycle after which a condition holds.
func (d differing) cycleUntil(holds func() bool) (last error) {
	d.t.Helper()
	eventually(d.t, "a cycle", func(ctx context.Context) error {
		last = d.Cycle(ctx)
		if !holds() {
			return fmt.Errorf("not yet, after %w", last)
		}
		return nil
	})
	return last
}

// Given a right copy; When the follower has to change to a stale replica, while a third one agrees with the copy;
// Then the copy keeps its writes, and a planned switch waits for the repair.
func TestAStaleSourceTakesNoWriteFromTheStandby(t *testing.T) {
	slowtest.Skip(t)
	d := startDiffering(t, 3, 0, 1000, "float32", false)
	stale, right := d.holders[0], d.holders[1]
	// The follower prefers the stale replica, so its sidecar is down for the first copy.
	end := d.from.intercept("/changes/ends", func(peer int, r *http.Request) (*http.Response, error) {
		if d.from.Servers[peer] == stale {
			return nil, errors.New("it is down")
		}
		return d.from.direct.RoundTrip(r)
	})
	require.NoError(t, d.Cycle(t.Context()))
	end()
	d.ripen(t)
	d.restart(right)
	require.NoError(t, equal(t.Context(), "c", 0, []*qdrantprocess.Server{d.to.Servers[0], right}))
	assert.Contains(t, d.Status().Text(), "replicas of shard c/0 differ")

	d.from.publishGate(t, true)
	ctx, cancel := context.WithTimeout(t.Context(), timeouts.Rollout)
	defer cancel()
	_, err := d.Promote(ctx, standby.Promotion{}, logTo(t))
	require.ErrorContains(t, err, "replicas of shard c/0 differ")
	d.overwrite(right, stale, clusterapi.StreamRecords)
	d.promote(t, false)
	d.requireEqual(t, "c")
}

// Given writes; When the primary's servers restart one after the other; Then only those writes and digests cross the
// link.
func TestARolloutCostsNoWholeCopy(t *testing.T) {
	slowtest.Skip(t)
	p := follow(t, startRegion(t, 3, "QDRANT__STORAGE__WAL__WAL_RETAIN_CLOSED=64"), startRegion(t, 1))
	p.from.create(t, "large", 1, 3)
	p.from.write(t, "large", 0, 3000)
	s := newStage(p, newBook(t, p.from, 2, 3, optimizesOften))
	s.awaitCopy(t, "large")
	s.awaitOthers()
	before := p.received(t)
	for _, server := range p.from.Servers {
		s.scene("the restart of "+server.Name, 0, func() {
			server.Kill()
			s.mixed()
			s.awaitCopy(t, "c")
			p.from.restart(t)
			require.NoError(t, errors.Join(p.from.AwaitActive(t.Context(), "c", 3), p.from.AwaitActive(t.Context(), "large", 3)))
		})
	}
	eventually(t, "the comparisons", func(context.Context) error {
		if text := p.Status().Text(); strings.Contains(text, "may lack") || strings.Contains(text, "differ") {
			return errors.New(text)
		}
		return nil
	})
	assert.Less(t, p.received(t)-before, 2.5e6, "the idle collection alone has 4 MB")
}

// Given a follower in the midst of a wrong update; When the collection is recovered from its snapshot of just before,
// whose log ends at the follower's position; Then the standby loses that update too.
func TestARecoveryTakesAHalfCopiedUpdateBack(t *testing.T) {
	slowtest.Skip(t)
	ctx, p := t.Context(), follow(t, startRegion(t, 1), startRegion(t, 1))
	p.from.Call(t, "PUT", "/collections/c?timeout=120", `{"vectors": {"size": 4, "distance": "Dot"}}`)
	p.from.write(t, "c", 0, 100)
	p.catchUp(t, "c")
	p.from.write(t, "c", 100, 200)
	p.catchUp(t, "c")
	snapshot := p.from.Call(t, "POST", "/collections/c/snapshots?wait=true", "").(map[string]any)["name"]
	p.from.Call(t, "POST", "/collections/c/points/payload?wait=true", `{"filter": {}, "payload": {"wrong": true}}`)
	end := p.to.intercept("/points", func(_ int, r *http.Request) (*http.Response, error) {
		answer, err := p.to.direct.RoundTrip(r)
		require.NoError(t, err)
		return nil, errors.Join(errors.New("the answer is lost"), answer.Body.Close())
	})
	require.ErrorContains(t, p.Cycle(ctx), "the answer is lost")
	end()
	p.from.Call(t, "PUT", "/collections/c/snapshots/recover?wait=true", fmt.Sprintf(`{"location": "%s/collections/c/snapshots/%s"}`, p.from.URL, snapshot))
	p.catchUp(t, "c")
}
