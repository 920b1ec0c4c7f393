package tend

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdranttest"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/decide"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/racedetector"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
)

// withData is a release of n pods with a collection of 10 shards with two copies each.
func withData(t *testing.T, n int, options qdranttest.Options) *fixture {
	w := newFixture(t, n, options)
	w.cluster.CreateCollection("c", 10, 2)
	for shard := range 10 {
		w.cluster.SetPoints("c", uint32(shard), 100, 1000)
	}
	return w
}

func TestDrain(t *testing.T) {
	t.Parallel()
	inBubble(t, "two pods at once", func(t *testing.T) {
		w := withData(t, 5, qdranttest.Options{TransferSteps: 3})
		leavers := []clusterapi.PeerID{w.id(3), w.id(4)}
		w.run(w.options())
		w.scale(3)
		w.eventually("both claims are marked as drained", func() bool {
			return w.claim(3).Drained == leavers[0] && w.claim(4).Drained == leavers[1]
		})
		assert.True(t, w.whole("c", 10, 2, 3))
		assert.Len(t, w.cluster.Members(), 3)
		require.NotEmpty(t, w.cluster.Changes())
		for _, change := range w.cluster.Changes() {
			assert.NotContains(t, change.Path, "force")
			assert.NotContains(t, change.Body, "move_shard", "the server would drop the source before it is compared")
			assert.Regexp(t, "^shepherd-tend-(move_shard|drop_replica|remove_peer)-[a-z0-9]{10}$", change.ID)
			assert.Contains(t, w.logged(), "request="+change.ID, "a change in the audit log can be found in the log of tend")
		}
		w.eventually("it is told", func() bool { return w.told("DrainFinished: drained peer 1005 (q-4) of 4 replicas in") })
		assert.True(t, w.told("DrainStarted: draining peer 1004 (q-3)"))
		assert.Contains(t, w.logged(), "left=1 of=4")
		assert.InDelta(t, 2, w.metric("drains_total", finished), 0)
		assert.InDelta(t, 8, w.metric("moves_total", "move_shard", "drain", finished), 0)
		assert.InDelta(t, 800, w.metric("points_moved_total"), 0)
		assert.InDelta(t, 8000, w.metric("bytes_moved_total"), 0)
	})
	inBubble(t, "never more transfers than the limit", func(t *testing.T) {
		for _, limit := range []int{1, 2} {
			w := withData(t, 4, qdranttest.Options{TransferSteps: 5})
			options := w.options()
			options.Settings.Limit = limit
			w.run(options)
			w.scale(2)
			most := 0
			w.eventually("drained", func() bool {
				most = max(most, len(w.cluster.Transfers()))
				return w.claim(2).Drained != 0 && w.claim(3).Drained != 0
			})
			assert.Equal(t, limit, most, "as many as may be, and no more")
			assert.True(t, w.whole("c", 10, 2, 2))
		}
	})
	inBubble(t, "turned round in the middle", func(t *testing.T) {
		w := withData(t, 5, qdranttest.Options{TransferSteps: 20})
		w.run(w.options())
		w.scale(3)
		w.eventually("a replica has moved", func() bool { return w.metric("moves_total", "move_shard", "drain", finished) >= 1 })
		w.scale(5)
		w.eventually("it is told", func() bool { return w.told("DrainTurnedRound") })
		w.eventually("all are even again", func() bool {
			for ordinal := range 5 {
				if len(w.clusterState().Replicas(w.id(ordinal))) != 4 {
					return false
				}
			}
			return w.whole("c", 10, 2, 5)
		})
		assert.Len(t, w.cluster.Members(), 5)
		assert.Zero(t, w.claim(3).Drained)
		assert.Zero(t, w.claim(4).Drained)
	})
	inBubble(t, "with a single copy of everything", func(t *testing.T) {
		w := newFixture(t, 3, qdranttest.Options{})
		w.cluster.CreateCollection("single", 6, 1)
		w.run(w.options())
		w.scale(1)
		w.eventually("drained", func() bool { return w.claim(1).Drained != 0 && w.claim(2).Drained != 0 })
		assert.True(t, w.whole("single", 6, 1, 1))
		assert.Len(t, w.cluster.Members(), 1)
	})
	inBubble(t, "fewer peers than copies", func(t *testing.T) {
		w := withData(t, 3, qdranttest.Options{})
		w.run(w.options())
		w.scale(1)
		w.eventually("drained", func() bool { return w.claim(1).Drained != 0 && w.claim(2).Drained != 0 })
		assert.True(t, w.whole("c", 10, 1, 1))
	})
	inBubble(t, "the only copy is on a pod that is gone: it stays, and the claim is not marked", func(t *testing.T) {
		w := newFixture(t, 4, qdranttest.Options{})
		w.cluster.Place("c", 0, 3)
		w.cluster.Server(3).Stop()
		w.edit(func() { delete(w.pods, 3) })
		w.run(w.options())
		w.scale(3)
		w.eventually("it is told", func() bool { return w.told("DrainBlocked: shard c/0 has its only copy on peer 1004 (q-3)") })
		w.calm()
		assert.Empty(t, w.cluster.Changes())
		assert.Zero(t, w.claim(3).Drained)
		assert.InDelta(t, 1, w.metric("blocked", decide.DrainBlocked), 0)
		assert.InDelta(t, 1, w.metric("peers_without_pod"), 0)
		w.eventually("the drain has failed", func() bool {
			return w.told("DrainFailed: the pod of peer 1004 (q-3) is gone, and 1 of 1 replicas are left on its volume: c/0; scaling up to 4 brings them back")
		})
		assert.InDelta(t, 1, w.metric("drains_total", failed), 0)
		assert.InDelta(t, 0, w.metric("drains_total", finished), 0)
		assert.Equal(t, 1, strings.Count(w.logged(), "has its only copy"), "it is said once")

		require.NoError(t, w.cluster.Server(3).Start())
		w.appear(w.cluster.Server(3))
		w.eventually("it is drained once it is back", func() bool { return w.claim(3).Drained != 0 })
		w.eventually("that is another drain", func() bool { return w.metric("drains_total", finished) == 1 })
		assert.InDelta(t, 2, w.metric("drains_total", started), 0)
		assert.InDelta(t, 1, w.metric("drains_total", failed), 0)
		assert.True(t, w.whole("c", 1, 1, 3))
	})
	inBubble(t, "thirty small shards take no three seconds each", func(t *testing.T) {
		w := newFixture(t, 3, qdranttest.Options{})
		w.cluster.CreateCollection("many", 30, 2)
		options := w.options()
		options.Interval, options.Fast = 3*time.Second, 10*time.Millisecond
		options.Confirm = 1
		w.run(options)
		w.scale(2)
		begun := time.Now()
		w.eventually("drained", func() bool { return w.claim(2).Drained != 0 })
		assert.Less(t, time.Since(begun), 15*time.Second, "a look at each interval would take a minute and a half")
	})
}

func TestKilledAtAnyPoint(t *testing.T) {
	t.Parallel()
	for seed := range 6 {
		inBubble(t, fmt.Sprintf("after %d changes each", seed+1), func(t *testing.T) {
			w := withData(t, 5, qdranttest.Options{TransferSteps: 4})
			leavers := []clusterapi.PeerID{w.id(3), w.id(4)}
			w.scale(3)
			for range 8 {
				options := w.options()
				options.Registerer = prometheus.NewRegistry()
				stop := w.run(options)
				before := len(w.cluster.Changes())
				w.eventually("some changes", func() bool {
					return len(w.cluster.Changes()) >= before+seed+1 || w.claim(3).Drained != 0 && w.claim(4).Drained != 0
				})
				stop()
			}
			w.run(w.options())
			w.eventually("drained all the same", func() bool {
				return w.claim(3).Drained == leavers[0] && w.claim(4).Drained == leavers[1]
			})
			assert.True(t, w.whole("c", 10, 2, 3))
			assert.Len(t, w.cluster.Members(), 3)
			w.calm()
			assert.Empty(t, w.cluster.Transfers())
		})
	}
}

func TestRebalance(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := withData(t, 3, qdranttest.Options{TransferSteps: 2})
		w.run(w.options())
		w.calm()
		assert.Empty(t, w.cluster.Changes(), "what is even is left alone")
		w.edit(func() { w.set.Replicas, w.set.Updating = 5, true })
		for range 2 {
			w.appear(w.cluster.Add())
		}
		w.calm()
		assert.Empty(t, w.cluster.Changes(), "nothing is evened out during a rollout")
		w.edit(func() { w.set.Updating = false })
		w.eventually("the new peers own their part", func() bool { return w.told("RebalanceFinished: rebalanced: 8 moves, 8000 bytes") })
		assert.True(t, w.whole("c", 10, 2, 5))
		for ordinal := range 5 {
			assert.Len(t, w.clusterState().Replicas(w.id(ordinal)), 4, "replicas of q-%d", ordinal)
		}
		assert.InDelta(t, 1, w.metric("rebalances_total", finished), 0)
		assert.True(t, w.told("RebalanceStarted"))
	})
}

func TestRepair(t *testing.T) {
	t.Parallel()
	inBubble(t, "what is missing to the replication factor", func(t *testing.T) {
		w := withData(t, 3, qdranttest.Options{})
		w.cluster.SetReplicationFactor("c", 3)
		w.run(w.options())
		w.eventually("three copies of each", func() bool { return w.whole("c", 10, 3, 3) })
		w.eventually("all are counted", func() bool { return w.metric("moves_total", "replicate_shard", "repair", finished) == 10 })
		w.eventually("none is missing", func() bool { return w.metric("replicas_missing", "c") == 0 })
		w.eventually("guard is told", func() bool {
			return w.kept(protocol.KeyWhole) == "true" && w.kept(protocol.KeyMinReplicas) == "3"
		})
	})
	inBubble(t, "not of a pod that is only away", func(t *testing.T) {
		w := withData(t, 3, qdranttest.Options{})
		w.cluster.Server(2).Stop()
		w.edit(func() { pod := w.pods[2]; pod.Ready = false; w.pods[2] = pod })
		w.run(w.options())
		w.calm()
		assert.Empty(t, w.cluster.Changes())
	})
	inBubble(t, "a transfer that fails is tried again, later each time", func(t *testing.T) {
		w := newFixture(t, 3, qdranttest.Options{NoHealing: true})
		w.cluster.Place("c", 0, 2)
		w.cluster.FailTransfers(3)
		w.run(w.options())
		w.scale(2)
		w.eventually("drained", func() bool { return w.claim(2).Drained != 0 })
		assert.InDelta(t, 3, w.metric("moves_total", "move_shard", "drain", failed), 0)
		assert.InDelta(t, 1, w.metric("moves_total", "move_shard", "drain", finished), 0)
		assert.True(t, w.whole("c", 1, 1, 2))
	})
}

// loseVolume empties a server's volume, and has its pod wait as a start does.
func (w *fixture) loseVolume(ordinal int) (lost clusterapi.PeerID) {
	lost = w.id(ordinal)
	s := w.cluster.Server(ordinal)
	s.Stop()
	s.LoseVolume()
	verdict := protocol.StartDecision{Verdict: protocol.WaitLostVolume, Peer: lost, Why: "the volume is empty"}
	w.edit(func() {
		pod, claim := w.pods[ordinal], w.claims[ordinal]
		pod.Starting, pod.Ready = true, false
		claim.Verdict, claim.Peer = verdict.Annotation(), 0
		w.pods[ordinal], w.claims[ordinal] = pod, claim
	})
	return lost
}

// waitsToReport is a server that is alive and, if waits is true, does not report its shards in time.
type waitsToReport struct {
	Peer
	waits bool
}

func (p waitsToReport) State(ctx context.Context) (clusterapi.State, error) {
	if p.waits {
		<-ctx.Done()
		return clusterapi.State{}, ctx.Err()
	}
	return p.Peer.State(ctx)
}

func TestLostVolume(t *testing.T) {
	t.Parallel()
	inBubble(t, "waits for a person by default", func(t *testing.T) {
		w := withData(t, 3, qdranttest.Options{})
		w.loseVolume(2)
		w.run(w.options())
		w.eventually("it is told", func() bool { return w.told("LostVolume: peer 1003 (q-2) lost its volume, and its pod waits") })
		w.calm()
		assert.Empty(t, w.cluster.Changes())
	})
	inBubble(t, "heals when it may, pod 0 as well", func(t *testing.T) {
		for _, ordinal := range []int{0, 2} {
			w := withData(t, 3, qdranttest.Options{})
			lost := w.loseVolume(ordinal)
			options := w.options()
			options.Settings.ReplaceLostVolumes = true
			w.run(options)
			w.eventually("the lost peer is forgotten", func() bool { return len(w.cluster.Members()) == 2 })
			require.NoError(t, w.cluster.Server(ordinal).Start())
			w.edit(func() {
				pod, claim := w.pods[ordinal], w.claims[ordinal]
				pod.Starting, pod.Ready, claim.Verdict = false, true, ""
				w.pods[ordinal], w.claims[ordinal] = pod, claim
			})
			w.eventually("the new peer owns its part", func() bool {
				held := len(w.clusterState().Replicas(w.id(ordinal)))
				return w.whole("c", 10, 2, 3) && (held == 6 || held == 7) && len(w.cluster.Transfers()) == 0
			})
			w.eventually("its claim is marked", func() bool { return w.claim(ordinal).Peer == w.id(ordinal) })
			assert.NotEqual(t, lost, w.id(ordinal))
		}
	})
	inBubble(t, "the only copies need a person, who then is obeyed once", func(t *testing.T) {
		w := withData(t, 3, qdranttest.Options{})
		w.cluster.Place("single", 0, 2)
		w.cluster.Place("single", 1, 0)
		w.loseVolume(2)
		options := w.options()
		options.Settings.ReplaceLostVolumes = true
		w.run(options)
		w.eventually("it is told", func() bool { return w.told("shepherd accept-loss single/0") })
		w.calm()
		assert.Empty(t, w.cluster.Changes())

		w.edit(func() { w.state[protocol.KeyAcceptLoss] = "single/0\n" })
		w.eventually("the lost peer is forgotten", func() bool { return len(w.cluster.Members()) == 2 })
		w.eventually("an empty copy has taken over", func() bool { return w.whole("single", 2, 1, 2) && w.whole("c", 10, 2, 2) })
		w.eventually("the acceptance is taken away", func() bool {
			return w.kept(protocol.KeyAcceptLoss) == ""
		})
	})
	inBubble(t, "an accepted loss waits for a peer that is back and has not reported its shards", func(t *testing.T) {
		w := newFixture(t, 4, qdranttest.Options{NoHealing: true})
		w.cluster.Place("c", 0, 0, 1, 2)
		w.cluster.SetReplicationFactor("c", 3)
		w.cluster.SetState("c", 0, 0, "Dead") // an old copy
		w.loseVolume(2)
		w.edit(func() { w.state[protocol.KeyAcceptLoss] = "c/0\n" })
		release := w.cluster.Server(1).Hang()
		options := w.options()
		options.Settings.ReplaceLostVolumes = true
		waits := &atomic.Bool{}
		waits.Store(true)
		options.Peer = func(pod string) Peer { return waitsToReport{w.peer(pod), pod == "q-1" && waits.Load()} }
		w.run(options)
		w.calm()
		release()
		w.eventually("it is told", func() bool { return w.told("waits for peer 1002 (q-1), which answers, but does not report its shards") })
		w.calm()
		assert.Equal(t, map[int]string{0: "Dead", 1: "Active", 2: "Active"}, w.cluster.States("c", 0), "nothing is overwritten")
		waits.Store(false)
		w.eventually("its good copy makes the acceptance void", func() bool { return w.kept(protocol.KeyAcceptLoss) == "" })
		assert.Equal(t, "Active", w.cluster.States("c", 0)[1])
	})
	inBubble(t, "two volumes of three: no quorum, nothing is touched", func(t *testing.T) {
		w := withData(t, 3, qdranttest.Options{})
		w.loseVolume(1)
		w.loseVolume(2)
		options := w.options()
		options.Settings.ReplaceLostVolumes = true
		w.run(options)
		w.eventually("it is said", func() bool { return strings.Contains(w.logged(), "nothing is changed: 1 of 3 voters answer") })
		w.calm()
		assert.Empty(t, w.cluster.Changes())
	})
}

func TestMidMove(t *testing.T) {
	t.Parallel()
	for _, end := range []struct {
		name    string
		ordinal int
	}{{"the target goes away", 0}, {"the source goes away", 3}} {
		inBubble(t, end.name, func(t *testing.T) {
			w := newFixture(t, 4, qdranttest.Options{TransferSteps: 1 << 20})
			w.cluster.Place("c", 0, 3)
			w.edit(func() { // only q-0 is a target
				for ordinal := 1; ordinal <= 2; ordinal++ {
					pod := w.pods[ordinal]
					pod.Ready = false
					w.pods[ordinal] = pod
				}
			})
			options := w.options()
			options.Stuck = 50 * time.Millisecond
			w.run(options)
			w.scale(3)
			w.eventually("the move is under way", func() bool { return len(w.cluster.Transfers()) == 1 })
			w.cluster.Server(end.ordinal).Stop()
			w.eventually("the transfer is ended", func() bool { return len(w.cluster.Transfers()) == 0 })
			w.calm()
			assert.Equal(t, "Active", w.cluster.States("c", 0)[3], "the copy stays where it was")
			w.cluster.SetTransferSteps(2)
			require.NoError(t, w.cluster.Server(end.ordinal).Start())
			w.eventually("drained once it is back", func() bool { return w.claim(3).Drained != 0 })
			assert.True(t, w.whole("c", 1, 1, 3))
		})
	}
}

func TestNothingIsChanged(t *testing.T) {
	t.Parallel()
	cases := []struct {
		name   string
		change func(w *fixture, o *Options)
		log    string
	}{
		{"while paused", func(w *fixture, _ *Options) { w.set.Paused = true }, "paused by the annotation"},
		{"in a dry run", func(_ *fixture, o *Options) { o.DryRun = true }, "planned changes"},
		{"by a process that leads no more", func(_ *fixture, o *Options) { o.Leading = func() bool { return false } }, "another process leads"},
		{"when the server is too old", func(w *fixture, _ *Options) { w.cluster.Server(1).SetVersion("1.15.5") }, "oldest that is supported"},
		{"with the wrong key", func(w *fixture, _ *Options) {
			for _, s := range w.cluster.Servers() {
				s.SetAPIKey("secret")
			}
		}, "a server refuses the API key"},
		{"without Kubernetes", func(w *fixture, _ *Options) { w.away = errors.New("connection refused") }, "connection refused"},
		{"at replicas: 0", func(w *fixture, _ *Options) { w.set.Replicas = 0 }, "the StatefulSet is scaled to 0"},
		{"when the StatefulSet is gone", func(w *fixture, _ *Options) { w.set = kube.StatefulSet{Gone: true} }, "there is no StatefulSet"},
		{"when the StatefulSet is being deleted", func(w *fixture, _ *Options) { w.set.Deleting = true }, "is being deleted"},
		{"when the namespace ends", func(w *fixture, _ *Options) { w.set.NamespaceEnding = true }, "namespace is being deleted"},
		{"without a quorum", func(w *fixture, _ *Options) {
			w.cluster.Server(0).Stop()
			w.cluster.Server(1).Stop()
			w.cluster.Server(2).Stop()
		}, "which is not a majority"},
	}
	for _, c := range cases {
		inBubble(t, c.name, func(t *testing.T) {
			w := withData(t, 5, qdranttest.Options{})
			w.cluster.SetReplicationFactor("c", 3)
			w.set.Replicas = 3
			options := w.options()
			c.change(w, &options)
			claim := w.claim(4)
			w.run(options)
			w.eventually("it says why", func() bool { return strings.Contains(w.logged(), c.log) })
			w.calm()
			if c.name == "with the wrong key" {
				assert.InDelta(t, 5, w.metric("servers_without_answer", "refused-key"), 0)
				assert.InDelta(t, 0, w.metric("servers_without_answer", "unreachable"), 0)
				assert.InDelta(t, 1, w.metric("blocked", decide.KeyRefused), 0)
				assert.True(t, w.told(decide.KeyRefused), "an Event")
			}
			assert.Empty(t, w.cluster.Changes())
			assert.Equal(t, claim, w.claim(4))
			if options.DryRun {
				assert.False(t, w.told(""), "no Event")
				assert.Equal(t, "3", w.kept(protocol.KeyMinReplicas), "guard goes by it all the same")
				assert.Empty(t, w.kept(protocol.KeyAcceptLoss))
			}
			assert.LessOrEqual(t, strings.Count(w.logged(), c.log), 30, "no line for each look")
		})
	}
}

func TestOneClaimThatCannotBeReadStopsNothingElse(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := withData(t, 4, qdranttest.Options{})
		leaver := w.id(3)
		w.run(w.options())
		w.eventually("guard lets the release shrink", func() bool { return w.kept(protocol.KeyWhole) == "true" })
		w.edit(func() {
			w.claims[1] = kube.Claim{Name: "qdrant-storage-q-1", Ordinal: 1, Unreadable: "reading claim qdrant-storage-q-1: so it is"}
		})
		since := w.looked()
		w.eventually("guard does not any more", func() bool { return w.kept(protocol.KeyWhole) == "false" })
		assert.LessOrEqual(t, w.looked()-since, 2, "at once")
		assert.Contains(t, w.kept(protocol.KeyReason), "qdrant-storage-q-1: so it is")
		w.scale(3)
		w.eventually("drained", func() bool { return w.claim(3).Drained == leaver })
		assert.True(t, w.whole("c", 10, 2, 3))
		assert.True(t, w.told("Unreadable: reading claim qdrant-storage-q-1: so it is"))
		assert.InDelta(t, 1, w.metric("blocked", decide.Unreadable), 0)
		w.cluster.Server(3).Stop()
		w.edit(func() {
			delete(w.pods, 3)
			w.claims[1] = kube.Claim{Name: "qdrant-storage-q-1", Ordinal: 1, Peer: clusterapi.PeerID(w.cluster.Server(1).ID())}
		})
		w.eventually("guard does again", func() bool { return w.kept(protocol.KeyWhole) == "true" })
	})
}

// unseen is a release that cannot be read, though its ConfigMap can be written.
type unseen struct {
	counted
	away *atomic.Bool
}

func (u unseen) Pods(ctx context.Context) ([]kube.Pod, error) {
	pods, err := u.counted.Pods(ctx)
	if u.away.Load() {
		return nil, errors.New("pods are forbidden")
	}
	return pods, err
}

func TestGuardIsToldIfTheReleaseCannotBeRead(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := withData(t, 3, qdranttest.Options{})
		u := unseen{counted{w}, &atomic.Bool{}}
		options := w.options()
		options.Kubernetes = u
		w.run(options)
		w.eventually("guard lets the release shrink", func() bool { return w.kept(protocol.KeyWhole) == "true" })
		u.away.Store(true)
		w.eventually("guard does not any more", func() bool { return w.kept(protocol.KeyWhole) == "false" })
		assert.Equal(t, "shepherd cannot read the release: reading the pods: pods are forbidden", w.kept(protocol.KeyReason))
		assert.Equal(t, "2", w.kept(protocol.KeyMinReplicas))
		u.away.Store(false)
		w.eventually("guard does again", func() bool { return w.kept(protocol.KeyWhole) == "true" })
	})
}

// slowEvents takes a second for each Event.
type slowEvents struct{ *fixture }

func (e slowEvents) Event(ctx context.Context, warning bool, reason, message string) error {
	time.Sleep(time.Second)
	return e.fixture.Event(ctx, warning, reason, message)
}

// TestAThousandBlockedShardsDoNotHoldUpALook: each of them has its only copy on a pod that is gone.
func TestAThousandBlockedShardsDoNotHoldUpALook(t *testing.T) {
	slowtest.Skip(t)
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		shards := 1000
		if racedetector.On {
			shards = 100 // a thousand take 2 minutes
		}
		w := newFixture(t, 3, qdranttest.Options{})
		for shard := range shards {
			w.cluster.Place("c", uint32(shard), 2)
		}
		w.cluster.Server(2).Stop()
		w.edit(func() { delete(w.pods, 2) })
		w.scale(2)
		options := w.options()
		options.Events, options.Interval = slowEvents{w}, 3*time.Second
		l, err := newLoop(options)
		require.NoError(t, err)
		ctx, cancel := context.WithCancel(t.Context())
		written := make(chan struct{})
		go func() { defer close(written); l.reporter.outbox.write(ctx) }()
		for range 10 {
			began := time.Now()
			l.reconcile(ctx)
			assert.Less(t, time.Since(began), options.Interval)
			time.Sleep(options.Interval)
		}
		time.Sleep(time.Minute)
		cancel()
		<-written
		assert.InDelta(t, shards, w.metric("blocked", decide.DrainBlocked), 0, "the metric counts all of them")
		assert.Equal(t, 1, strings.Count(w.logged(), "reason="+decide.DrainBlocked), "one cause, one line")
		assert.Less(t, len(w.events), 5)
		assert.InDelta(t, 0, w.metric("events_lost_total"), 0)
	})
}

// A thousand notes of different texts are counted, and only the first few are told of one by one.
func TestAThousandNotes(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, 3, qdranttest.Options{})
		l, err := newLoop(w.options())
		require.NoError(t, err)
		var o decide.Decision
		for i := range 1000 {
			o.Notes = append(o.Notes, decide.Note{Reason: decide.PodWaits, Text: fmt.Sprintf("pod %d waits", i), Warning: true})
		}
		for range 5 {
			l.reporter.recordNotes(t.Context(), o)
		}
		assert.Equal(t, notesReported+1, strings.Count(w.logged(), "reason="+decide.PodWaits))
		assert.Contains(t, w.logged(), fmt.Sprintf("and %d more like these", 1000-notesReported))
	})
}

// A note whose text changes with each look is told of once, and again after a while.
func TestANoteWhoseTextChanges(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, 3, qdranttest.Options{})
		l, err := newLoop(w.options())
		require.NoError(t, err)
		free := 0
		told := func(looks int) int {
			for range looks {
				free++
				o := decide.Decision{Notes: []decide.Note{{Reason: decide.DrainBlocked, Subject: "no room on q-0", Warning: true, Text: fmt.Sprintf("q-0 has %d MiB", free)}}}
				l.reporter.recordNotes(t.Context(), o)
				time.Sleep(time.Second)
			}
			return strings.Count(w.logged(), "reason="+decide.DrainBlocked)
		}
		assert.Zero(t, told(2))
		assert.Equal(t, 1, told(60))
		assert.Equal(t, 2, told(10*60))
		l.reporter.recordNotes(t.Context(), decide.Decision{})
		assert.Contains(t, w.logged(), `msg="resolved: q-0 has`)
	})
}

func TestWhatIsGoneIsForgotten(t *testing.T) {
	t.Parallel()
	w := newFixture(t, 3, qdranttest.Options{})
	w.cluster.CreateCollection("c", 1, 1)
	options := w.options()
	options.Backoff = time.Hour
	l, err := newLoop(options)
	require.NoError(t, err)
	remember := func(collection string, peer clusterapi.PeerID) {
		shard := plan.ShardName{Collection: collection}
		l.failed(t.Context(), plan.Move{Kind: plan.MoveShard, Shard: shard, From: 1, To: 2, Why: plan.WhyDrain}, "so it is")
		l.failed(t.Context(), plan.Move{Kind: plan.RemovePeer, From: peer, Why: plan.WhyDrain}, "so it is")
		l.executor.retries.failed(subject{aboutAbort, shard.String()}, time.Now())
		l.reporter.say(t.Context(), subject{aboutAbort, shard.String()}, slog.LevelWarn, "so it is")
	}
	remember("c", w.id(0))
	failures, lines := len(l.executor.retries.entries), len(l.reporter.said)
	require.Equal(t, []int{3, 3}, []int{failures, lines})
	for i := range 100 {
		remember(fmt.Sprintf("deleted %d", i), clusterapi.PeerID(5000+i))
	}
	l.reporter.say(t.Context(), subject{aboutTask, "done long ago"}, slog.LevelWarn, "so it is")

	l.reconcile(t.Context())

	assert.Len(t, l.executor.retries.entries, failures)
	assert.Len(t, l.reporter.said, lines)
	assert.True(t, l.executor.retries.waits(subject{aboutShard, "c/0"}, time.Now()), "what is there is not forgotten")
	for _, s := range w.cluster.Servers() {
		s.Stop()
	}
	l.reconcile(t.Context())
	assert.Len(t, l.executor.retries.entries, failures+1, "nor is it if nobody answers")
}

func TestEventsThatDoNotFitAreCounted(t *testing.T) {
	t.Parallel()
	w := newFixture(t, 1, qdranttest.Options{})
	l, err := newLoop(w.options())
	require.NoError(t, err)
	for range eventsWaiting + 3 {
		l.reporter.record(t.Context(), slog.LevelInfo, "Reason", "nobody writes it")
	}
	assert.InDelta(t, 3, w.metric("events_lost_total"), 0)
}

// hanging is a Kubernetes whose answers stop coming.
type hanging struct {
	counted
	hangs *atomic.Bool
}

func (h hanging) Pods(ctx context.Context) ([]kube.Pod, error) {
	if h.hangs.Load() {
		<-ctx.Done()
	}
	return h.counted.Pods(ctx)
}

func TestPulse(t *testing.T) {
	t.Parallel()
	inBubble(t, "fails while the loop hangs", func(t *testing.T) {
		w := newFixture(t, 1, qdranttest.Options{})
		h := hanging{counted{w}, &atomic.Bool{}}
		options := w.options()
		options.Kubernetes, options.Heartbeat, options.Interval = h, &Heartbeat{}, 3*time.Second
		stop := w.run(options)
		time.Sleep(time.Hour)
		require.NoError(t, options.Heartbeat.Err())
		h.hangs.Store(true)
		time.Sleep(silentFor - time.Minute)
		require.NoError(t, options.Heartbeat.Err(), "a snapshot may take as long")
		time.Sleep(2 * time.Minute)
		require.ErrorContains(t, options.Heartbeat.Err(), "the loop has been silent for 1")
		stop()
		require.NoError(t, options.Heartbeat.Err(), "another process may lead now")
	})
	inBubble(t, "of a process that waits for its Lease", func(t *testing.T) {
		p := &Heartbeat{}
		time.Sleep(time.Hour)
		require.NoError(t, p.Err())
	})
	inBubble(t, "goes on while the changes of one look take long", func(t *testing.T) {
		w := newFixture(t, 1, qdranttest.Options{})
		options := w.options()
		options.Heartbeat = &Heartbeat{}
		l, err := newLoop(options)
		require.NoError(t, err)
		l.options.beat()
		for range 5 { // an abandoned shard takes a snapshot and two recoveries
			time.Sleep(5 * time.Minute)
			require.NoError(t, options.Heartbeat.Err())
			_ = l.executor.allowed(t.Context())
		}
	})
}

// lateKubernetes tells of a scale in that is over by the time that a change is about to be made.
type lateKubernetes struct {
	counted
	changing atomic.Bool
}

func (k *lateKubernetes) StatefulSet(ctx context.Context) (kube.StatefulSet, error) {
	set, err := k.counted.StatefulSet(ctx)
	if !k.changing.Swap(false) {
		set.Replicas = 2
	}
	return set, err
}

// UpdateState ends a change for which the StatefulSet is not read again.
func (k *lateKubernetes) UpdateState(ctx context.Context, change func(map[string]string)) error {
	k.changing.Store(false)
	return k.counted.UpdateState(ctx, change)
}

func TestAScaleInTheLastMomentIsSeen(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, 3, qdranttest.Options{})
		w.cluster.CreateCollection("c", 3, 1)
		late := &lateKubernetes{counted: counted{w}}
		options := w.options()
		options.Kubernetes, options.Store = late, late
		options.Leading = func() bool { late.changing.Store(true); return true }
		w.run(options)
		w.eventually("it is said", func() bool { return strings.Contains(w.logged(), "the StatefulSet has changed") })
		w.calm()
		assert.Empty(t, w.cluster.Changes())
		assert.Equal(t, 1, strings.Count(w.logged(), `the StatefulSet has changed" error=`))
	})
}

// fickleKubernetes has the replica count go to and fro, the same for two looks in a row at most.
type fickleKubernetes struct{ counted }

func (k fickleKubernetes) StatefulSet(ctx context.Context) (kube.StatefulSet, error) {
	set, err := k.counted.StatefulSet(ctx)
	set.Replicas = 2 + k.looked()/2%2
	return set, err
}

func TestWhatIsNotSeenThreeTimesIsNotActedOn(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, 3, qdranttest.Options{})
		w.cluster.CreateCollection("c", 3, 1)
		fickle := fickleKubernetes{counted{w}}
		options := w.options()
		options.Kubernetes = fickle
		options.Settings.Strategy = plan.None
		w.run(options)
		w.eventually("many looks", func() bool { return w.looked() > 40 })
		assert.InDelta(t, 0, w.metric("drains_total", started), 0, "nor is a drain told of")
		assert.Empty(t, w.cluster.Changes())
	})
}

func TestDisagreement(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := withData(t, 5, qdranttest.Options{})
		w.cluster.SetReplicationFactor("c", 2)
		release := w.cluster.Server(1).Freeze()
		w.cluster.SetState("c", 0, firstHolder(w, 0), "Dead")
		w.scale(4)
		options := w.options()
		options.Settings.Limit = 2 // one is taken by the server's own attempt to heal the shard
		w.run(options)
		w.calm()
		require.NotEmpty(t, w.cluster.Changes(), "the others are drained")
		for _, change := range w.cluster.Changes() {
			assert.NotContains(t, change.Body, `"shard_id":0,`, "the shard that peers disagree on is not touched")
		}
		release()
		w.eventually("drained", func() bool { return w.claim(4).Drained != 0 })
		w.eventually("whole", func() bool { return w.whole("c", 10, 2, 4) })
	})
}

func firstHolder(w *fixture, shard uint32) int {
	return slices.Min(slices.Collect(maps.Keys(w.cluster.States("c", shard))))
}

func TestAPodWhosePeerWasRemovedStartsAnew(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, 4, qdranttest.Options{})
		w.cluster.CreateCollection("c", 3, 1)
		stop := w.run(w.options())
		w.scale(3)
		w.eventually("drained", func() bool { return w.claim(3).Drained != 0 })
		stop()
		w.scale(4)
		options := w.options()
		options.Registerer = prometheus.NewRegistry()
		w.run(options)
		w.eventually("its pod is deleted", func() bool {
			w.mu.Lock()
			defer w.mu.Unlock()
			_, there := w.pods[3]
			return !there
		})
		assert.True(t, w.told("PodRestarted: deleting pod q-3 so that a new pod decides how to start: peer 1004 was removed from the cluster"))
	})
}

func TestARemovedPeerThatWasNotToldStartsAnew(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, 3, qdranttest.Options{})
		w.cluster.CreateCollection("c", 2, 1)
		w.cluster.Place("c", 0, 0)
		w.cluster.Place("c", 1, 1)
		w.cluster.MissRemovals(true)
		require.NoError(t, w.peer("q-0").RemovePeer(t.Context(), w.id(2)))
		options := w.options()
		options.Settings.Strategy = plan.None
		// The peer takes the leader away at every other step, so that every other look sees none.
		options.Interval = 11 * stepEvery
		w.run(options)
		w.eventually("its pod is deleted", func() bool {
			return w.told("PodRestarted: deleting pod q-2 so that a new pod decides how to start: peer 1003 was removed from the cluster")
		})
	})
}

// TestAPeerThatFlapsHoldsUpNothingElse: it answers at every other look only, and another peer is drained all the same,
// as no shard has its only copy on the one that flaps.
func TestAPeerThatFlapsHoldsUpNothingElse(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, 4, qdranttest.Options{})
		w.cluster.CreateCollection("c", 8, 2)
		leaver := w.id(3)
		options := w.options()
		flaps := 0
		options.Peer = func(pod string) Peer {
			if pod == "q-2" && w.looked()%2 == 0 {
				flaps++
				return nobody{}
			}
			return w.peer(pod)
		}
		w.scale(3)
		stop := w.run(options)
		w.eventually("drained", func() bool { return w.claim(3).Drained == leaver })
		stop()
		assert.Greater(t, flaps, 3)
		assert.True(t, w.whole("c", 8, 2, 3))
	})
}

func TestFirstMarks(t *testing.T) {
	t.Parallel()
	adopt := func(w *fixture) {
		w.edit(func() {
			for ordinal, claim := range w.claims {
				claim.Peer = 0
				w.claims[ordinal] = claim
			}
		})
	}
	marked := func(w *fixture) int {
		count := 0
		for ordinal := range 3 {
			if w.claim(ordinal).Peer == w.id(ordinal) {
				count++
			}
		}
		return count
	}
	inBubble(t, "once all pods run, and while paused too", func(t *testing.T) {
		w := newFixture(t, 3, qdranttest.Options{})
		adopt(w)
		w.edit(func() { w.set.Paused = true })
		w.cluster.Server(2).Stop()
		w.run(w.options())
		w.eventually("it is said", func() bool { return strings.Contains(w.logged(), "paused by the annotation") })
		w.calm()
		assert.Zero(t, marked(w))
		require.NoError(t, w.cluster.Server(2).Start())
		w.eventually("all are marked", func() bool { return marked(w) == 3 })
		assert.Empty(t, w.cluster.Changes())
	})
	inBubble(t, "not in a dry run", func(t *testing.T) {
		w := newFixture(t, 3, qdranttest.Options{})
		adopt(w)
		options := w.options()
		options.DryRun = true
		w.run(options)
		w.eventually("it is said", func() bool {
			return strings.Contains(w.logged(), "marking claim qdrant-storage-q-0 as belonging to peer 1001")
		})
		w.calm()
		assert.Zero(t, marked(w))
	})
}

func TestAnAnswerThatTheConsensusDidNotComeToIsNoFailure(t *testing.T) {
	t.Parallel()
	w := newFixture(t, 3, qdranttest.Options{})
	for _, server := range w.cluster.Servers() {
		server.Fail("DELETE", "/cluster/peer", 500, "Waiting for consensus operation commit failed. Timeout set at: 10 seconds")
	}
	options := w.options()
	options.Backoff, options.MaxBackoff = time.Minute, time.Minute
	l, err := newLoop(options)
	require.NoError(t, err)
	l.snapshot.StatefulSet = w.set
	p := w.clusterState()
	l.pods = map[clusterapi.PeerID]string{w.id(0): "q-0", w.id(1): "q-1", w.id(2): "q-2"}
	m := plan.Move{Kind: plan.RemovePeer, From: w.id(2), Why: plan.WhyForget}
	assert.True(t, l.start(t.Context(), p, m))
	require.Len(t, l.ongoing, 1)
	p.At = time.Now().Add(unseenFor)
	l.settle(t.Context(), p)
	assert.Empty(t, l.ongoing, "it is soon tried again")
	assert.True(t, l.executor.retries.waits(subjectOf(m), time.Now()))
	for _, result := range []string{started, finished, failed} {
		assert.InDelta(t, 0, w.metric("moves_total", "remove_peer", "forget", result), 0, result)
	}
}

func TestSeriesOfMovesBeginAtZero(t *testing.T) {
	t.Parallel()
	w := newFixture(t, 1, qdranttest.Options{})
	_, err := newLoop(w.options())
	require.NoError(t, err)
	for _, kind := range plan.Kinds() {
		assert.NotEmpty(t, kind.Whys(), kind)
		for _, why := range kind.Whys() {
			for _, result := range []string{started, finished, failed} {
				assert.InDelta(t, 0, w.metric("moves_total", string(kind), why, result), 0, "%s %s %s", kind, why, result)
			}
		}
	}
	assert.InDelta(t, 0, w.metric("moves_total", string(plan.Abandon), plan.WhyLost, failed), 0)
	assert.InDelta(t, 0, w.metric("drains_total", failed), 0)
}
