package watch

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdranttest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/racedetector"
)

// letGo is the moment at which a pod was allowed to stop, since all were deleted.
type letGo struct {
	ordinal int
	after   time.Duration
	why     string
}

// unwell is a cluster that never becomes whole: each peer has the only good copy of a shard.
func unwell(t *testing.T, n int) *qdranttest.Cluster {
	t.Helper()
	c := qdranttest.Start(t, n, qdranttest.Options{})
	c.CreateCollection("c", n, 2)
	for ordinal := range n {
		shard, other := uint32(ordinal), (ordinal+1)%n
		c.Place("c", shard, ordinal, other)
		c.SetState("c", shard, other, "Dead")
	}
	return c
}

// deleteAll deletes all pods of a cluster at once. A server whose stop is allowed ends and never comes back.
func deleteAll(t *testing.T, c *qdranttest.Cluster, api *apiServer, edit func(*Options)) []letGo {
	t.Helper()
	n := len(c.Servers())
	var pods []*sidecar
	for ordinal := range n {
		pods = append(pods, newSidecar(t, c, api, ordinal, edit))
	}
	for _, p := range pods {
		eventually(t, "the server was observed", func() bool { seen, _ := p.seen(); return seen.picture.Joined(seen.self.Peer) })
	}
	began := time.Now()
	answers := make(chan letGo, n)
	for ordinal, p := range pods {
		api.change(func(a *apiServer) { a.deleting[names.Pod(ordinal)] = true })
		answer := p.stop(t.Context())
		go func() {
			why := <-answer
			c.Server(ordinal).Stop()
			answers <- letGo{ordinal, time.Since(began), why}
		}()
	}
	var all []letGo
	for range n {
		all = append(all, <-answers)
	}
	return all
}

// TestNeverWhole: all pods are deleted, and nothing gets better. The wait for shards ends, and they still go one by
// one, each a permit after the one before it.
func TestNeverWhole(t *testing.T) {
	t.Parallel()
	const maxWait, permitFor = 5 * time.Minute, 2 * time.Minute
	most := 10
	if racedetector.On {
		most = 5 // ten take 3 minutes each
	}
	sizes := []int{3}
	if !testing.Short() {
		sizes = append(sizes, most)
	}
	for _, n := range sizes {
		grace := maxWait + time.Duration(n)*permitFor + 10*time.Second + StopTime
		edit := func(o *Options) {
			o.MaxWait, o.PermitFor, o.Grace = maxWait, permitFor, grace
			o.MinHold, o.APIWait = 10*time.Second, 15*time.Second
			o.Interval, o.PeersInterval, o.IdleInterval = 4*time.Second, 4*time.Second, time.Hour
		}
		inBubble(t, fmt.Sprintf("%d pods go in turns of the permit", n), func(t *testing.T) {
			all := deleteAll(t, unwell(t, n), newAPIServer(n), edit)
			assert.GreaterOrEqual(t, all[0].after, maxWait, "the wait for shards")
			for i, next := range all[1:] {
				assert.GreaterOrEqual(t, next.after-all[i].after, permitFor, "pods %d and %d: %s", all[i].ordinal, next.ordinal, next.why)
			}
			for _, one := range all {
				assert.Contains(t, one.why, "it is this pod's turn")
			}
			assert.Less(t, all[n-1].after, grace-StopTime)
		})
		inBubble(t, fmt.Sprintf("%d pods go in turns without an API server", n), func(t *testing.T) {
			api := newAPIServer(n)
			api.away = true
			all := deleteAll(t, unwell(t, n), api, edit)
			assert.GreaterOrEqual(t, all[0].after, maxWait, "the wait for shards")
			for i, next := range all[1:] {
				// The last stretch, half a permit, is not divided into turns.
				assert.Greater(t, next.after-all[i].after, permitFor-permitFor/time.Duration(2*n)-10*time.Second, "pods %d and %d: %s", all[i].ordinal, next.ordinal, next.why)
			}
			assert.LessOrEqual(t, all[n-1].after, grace-StopTime)
		})
	}
	inBubble(t, "the last stretch is divided where there is no time for turns", func(t *testing.T) {
		all := deleteAll(t, unwell(t, 3), newAPIServer(3), func(o *Options) {
			o.MaxWait, o.PermitFor, o.Grace = 30*time.Minute, 5*time.Minute, 10*time.Minute+StopTime
			o.Interval, o.PeersInterval, o.IdleInterval = time.Second, time.Second, 10*time.Second
		})
		for i, next := range all[1:] {
			assert.Greater(t, next.after-all[i].after, 40*time.Second, "%d and %d", all[i].ordinal, next.ordinal)
		}
		assert.LessOrEqual(t, all[2].after, 10*time.Minute+time.Second)
	})
}

// TestRefusedPodsGoOneByOne: an account that the API server does not know for a while ends no cluster at once.
func TestRefusedPodsGoOneByOne(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		api := newAPIServer(3)
		api.denies = true
		all := deleteAll(t, newCluster(t, 3), api, realTimes)
		for i, next := range all[1:] {
			assert.GreaterOrEqual(t, next.after-all[i].after, time.Minute, "%s", next.why)
		}
	})
}

// TestALoadingServerKeepsThePermit: it may load for longer than a permit lasts.
func TestALoadingServerKeepsThePermit(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, api := newCluster(t, 3), newAPIServer(3)
		api.holder, api.until = "q-1", time.Now().Add(time.Minute)
		c.Server(1).Stop()
		newSidecar(t, c, api, 0, realTimes)
		newSidecar(t, c, api, 1, realTimes)
		for range 12 {
			time.Sleep(time.Minute)
			require.Equal(t, "q-1", api.holds())
		}
		api.change(func(a *apiServer) { a.restarts = 1 })
		time.Sleep(6 * time.Minute)
		assert.Empty(t, api.holds(), "a server that has ended may not come back")
	})
}

// TestThePermitIsRenewed: it must not run out before the pod has stopped.
func TestThePermitIsRenewed(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, api := newCluster(t, 3), newAPIServer(3)
		p := newSidecar(t, c, api, 1, func(o *Options) {
			o.PermitFor, o.MinHold = 20*time.Second, 5*time.Minute
			o.Interval, o.PeersInterval, o.IdleInterval = time.Second, time.Second, time.Second
		})
		p.awaitReady(t, true)
		api.change(func(a *apiServer) { a.deleting["q-1"] = true })
		answer := p.stop(t.Context())
		p.awaitHold(t, ForMinHold)
		until := time.After(4 * time.Minute)
		for held := true; held; {
			select {
			case <-until:
				held = false
			case <-time.After(time.Second):
				require.Equal(t, "q-1", api.holds())
			}
		}

		// Another pod took it, which could not be prevented, for example with a clock that is wrong.
		api.change(func(a *apiServer) { a.holder, a.until = "q-2", time.Now().Add(time.Hour) })
		p.awaitHold(t, ForPermit)
		<-time.After(time.Minute)
		require.Empty(t, answer)
		require.NoError(t, api.Release(t.Context(), "q-2"))
		select {
		case text := <-answer:
			assert.Contains(t, text, "this pod holds the stop permit")
		case <-time.After(time.Minute):
			t.Fatal("it is held for ever")
		}

		// The server takes long to stop.
		for range 60 {
			<-time.After(time.Second)
			require.Equal(t, "q-1", api.holds())
		}
		c.Server(1).Stop()
		eventually(t, "nobody renews the permit of a server that has ended", func() bool { <-time.After(3 * time.Second); return api.holds() == "" })
	})
}
