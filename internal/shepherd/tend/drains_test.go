package tend

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdranttest"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/decide"
)

// refusesToMove is a server that never moves shard 0.
type refusesToMove struct{ Peer }

func (r refusesToMove) ReplicateShard(ctx context.Context, collection string, shard clusterapi.ShardID, from, to clusterapi.PeerID, method string) error {
	if shard == 0 {
		return &clusterapi.Error{Act: "moving", Status: 400, Message: "no"}
	}
	return r.Peer.ReplicateShard(ctx, collection, shard, from, to, method)
}

// TestOneShardThatCannotMoveHoldsUpNoOther: it waits for its next attempt, and does not take the place of the others.
func TestOneShardThatCannotMoveHoldsUpNoOther(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, 4, qdranttest.Options{})
		for shard := range uint32(6) {
			w.cluster.Place("c", shard, 3)
		}
		options := w.options()
		options.Interval, options.Fast, options.Backoff, options.MaxBackoff = 0, 0, 0, 0 // the defaults
		options.Peer = func(pod string) Peer { return refusesToMove{w.peer(pod)} }
		w.scale(3)
		w.run(options)
		time.Sleep(time.Minute)
		assert.Equal(t, 1, w.onPeer(3, 6))
	})
}

// showsNoProgress is a server whose transfers have no comment.
type showsNoProgress struct{ Peer }

func (s showsNoProgress) State(ctx context.Context) (clusterapi.State, error) {
	state, err := s.Peer.State(ctx)
	for _, c := range state.Collections {
		for i := range c.Transfers {
			c.Transfers[i].Comment = ""
		}
	}
	return state, err
}

// TestATransferThatHangsHoldsUpNoOther: both its peers live, so it is not aborted for hours.
func TestATransferThatHangsHoldsUpNoOther(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, 4, qdranttest.Options{TransferSteps: 1 << 20, StepEvery: time.Second})
		for shard := range uint32(6) {
			w.cluster.Place("c", shard, 3)
		}
		options := w.options()
		options.Interval, options.Fast = 3*time.Second, 3*time.Second
		options.Peer = func(pod string) Peer { return showsNoProgress{w.peer(pod)} }
		w.scale(3)
		w.run(options)
		w.eventually("a move begins", func() bool { return len(w.cluster.Transfers()) == 1 })
		w.cluster.SetTransferSteps(1)
		time.Sleep(quietFor / 2)
		assert.Equal(t, 6, w.onPeer(3, 6), "it may still go on")
		time.Sleep(quietFor/2 + time.Minute)
		assert.Equal(t, 1, w.onPeer(3, 6))
		assert.True(t, w.told("TransferQuiet: the transfer of shard c/0 from peer 1004 (q-3) to peer 1001 (q-0) has shown no progress for 10 minutes"), w.events)
		assert.InDelta(t, 1, w.metric("blocked", decide.TransferQuiet), 0)
	})
}

// TestAPeerThatDoesNotReportSlowsNoDrain: a look waits for its report once, not each time.
func TestAPeerThatDoesNotReportSlowsNoDrain(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, 4, qdranttest.Options{StepEvery: 50 * time.Millisecond})
		for shard := range uint32(40) {
			w.cluster.Place("c", shard, 3)
		}
		options := w.options()
		options.Interval, options.Fast, options.Backoff, options.MaxBackoff, options.Timeout = 0, 0, 0, 0, 0 // the defaults
		options.Settings.Limit = 2
		options.Peer = func(pod string) Peer { return waitsToReport{w.peer(pod), pod == "q-0"} }
		w.scale(3)
		w.run(options)
		time.Sleep(20 * time.Second)
		assert.Zero(t, w.onPeer(3, 40))
	})
}

// TestALeaverThatNobodyReaches: some network policies forget a pod that is being deleted, and its server runs on. Its
// peer is neither lost nor drained.
func TestALeaverThatNobodyReaches(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, 4, qdranttest.Options{NoHealing: true})
		w.cluster.Place("c", 0, 3)
		w.cluster.Place("c", 1, 0, 3)
		w.edit(func() {
			pod := w.pods[3]
			pod.Deleting = true
			w.pods[3] = pod
		})
		release := w.cluster.Server(3).Hang()
		w.scale(3)
		options := w.options()
		options.Settings.ReplaceLostVolumes = true
		w.run(options)
		w.eventually("it is told", func() bool {
			return w.told("DrainBlocked: shard c/0 has its only copy on peer 1004 (q-3), which does not answer: scale up again")
		})
		w.calm()
		assert.Equal(t, "Active", w.cluster.States("c", 0)[3])
		assert.Len(t, w.cluster.Members(), 4)
		assert.Zero(t, w.claim(3).Drained)
		assert.False(t, w.told("DrainFailed"), "its pod is there")
		assert.False(t, w.told("LostVolume"))
		release()
		w.eventually("it is drained when it can be reached", func() bool { return w.claim(3).Drained != 0 })
		assert.True(t, w.whole("c", 2, 1, 3))
	})
}

// TestTwoProcessesAtOnce: a process that has lost the Lease goes on until it notices, while the next one has begun.
// Both plan from what they see, and no shard is lost or copied for good by that.
func TestTwoProcessesAtOnce(t *testing.T) {
	t.Parallel()
	for _, copies := range []int{1, 2} {
		inBubble(t, fmt.Sprintf("%d copies", copies), func(t *testing.T) {
			w := newFixture(t, 6, qdranttest.Options{TransferSteps: 7})
			w.cluster.CreateCollection("c", 12, copies)
			stop := w.run(w.options())
			second := w.options()
			second.Registerer, second.Settings.Limit, second.Interval = prometheus.NewRegistry(), 3, 7*time.Millisecond
			w.run(second)
			for i, pods := range []int{4, 6, 3, 5, 3, 6, 3} {
				w.scale(pods)
				time.Sleep(time.Duration(30+17*i) * time.Millisecond)
				for shard := range uint32(12) {
					require.Contains(t, slices.Collect(maps.Values(w.cluster.States("c", shard))), "Active")
				}
			}
			stop()
			w.eventually("all shards are whole on the pods that stay", func() bool { return w.whole("c", 12, copies, 3) && len(w.cluster.Members()) == 3 })
			w.calm()
			assert.True(t, w.whole("c", 12, copies, 3))
		})
	}
}
