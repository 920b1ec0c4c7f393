package topology

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// pods are targets whose views a test changes between observations.
type pods struct{ views []View }

func (p *pods) targets() []Target {
	var targets []Target
	for i, v := range p.views {
		targets = append(targets, Target{Pod: v.Pod, Ordinal: i, Reader: pod{p, i}})
	}
	return targets
}

type pod struct {
	*pods
	ordinal int
}

func (p pod) Cluster(context.Context) (clusterapi.Cluster, error) {
	return p.views[p.ordinal].Cluster, p.views[p.ordinal].Err
}

func (p pod) State(context.Context) (clusterapi.State, error) {
	v := p.views[p.ordinal]
	if v.StateErr != nil {
		return clusterapi.State{}, v.StateErr
	}
	return v.State, nil
}

var errWaits = errors.New("the telemetry waits")

// A peer whose telemetry waits is alive: a recovery of a snapshot holds the lock of a shard for minutes.
func TestAPeerThatDoesNotReportIsAlive(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		cluster := &pods{fixture(3, collection("a", 2, on(1, 2)))}
		cluster.views[1].State.Quota = full()
		o := &Observer{Timeout: time.Second}
		look := func() ClusterState {
			p, _ := o.Observe(t.Context(), cluster.targets())
			return p
		}
		before := look()
		cluster.views[1].StateErr = errWaits

		time.Sleep(5 * time.Second)
		p := look()
		m, _ := p.Member(2)
		assert.True(t, m.Answers && !m.Reported && p.Live(2))
		assert.Equal(t, before.At, m.ReportedAt)
		assert.Equal(t, "1.21.0", m.Version)
		assert.Equal(t, "disk", m.Quota.Full())
		assert.Equal(t, before.Collections, p.Collections, "what it reported last stays")
		whole, why := p.Whole()
		assert.True(t, whole, "%v", why)
		assert.Empty(t, p.Silent)

		time.Sleep(remembers)
		p = look()
		assert.True(t, p.Live(2), "it is alive, however long it takes")
		assert.Equal(t, Unknown, p.Collections[0].Shards[0].Replicas[1].State)
		assert.Contains(t, texts(p.Doubts), "peer 2 (qdrant-1) does not report its shards")
		assert.True(t, p.WholeWithout(p.Collections[0].Shards[0], 2) && !p.WholeWithout(p.Collections[0].Shards[0], 1), "its copy does not count any more")

		cluster.views[1].StateErr = nil
		assert.Equal(t, before.Collections, look().Collections)
	})
}

// slowPod answers for its shards only when the test says so.
type slowPod struct {
	pod
	release chan struct{}
	asked   *atomic.Int32
}

func (p slowPod) State(ctx context.Context) (clusterapi.State, error) {
	p.asked.Add(1)
	select {
	case <-p.release:
		return p.pod.State(ctx)
	case <-ctx.Done():
		return clusterapi.State{}, ctx.Err()
	}
}

// TestLooksDoNotWaitForASlowReport: one look does, and the next ones go on without it until it has come.
func TestLooksDoNotWaitForASlowReport(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		cluster := &pods{fixture(3, collection("a", 2, on(1, 2)))}
		targets, release, asked := cluster.targets(), make(chan struct{}), &atomic.Int32{}
		targets[1].Reader = slowPod{pod{cluster, 1}, release, asked}
		o := &Observer{Timeout: 5 * time.Second}
		look := func() (Member, time.Duration) {
			began := time.Now()
			p, _ := o.Observe(t.Context(), targets)
			m, _ := p.Member(2)
			return m, time.Since(began)
		}
		m, took := look()
		assert.Equal(t, o.Timeout, took)
		assert.True(t, m.Answers && !m.Reported)
		for range 10 {
			m, took = look()
			assert.Zero(t, took)
			assert.True(t, m.Answers && !m.Reported)
			time.Sleep(time.Second)
		}
		assert.EqualValues(t, 1, asked.Load(), "the server is not asked again while it has not answered")
		close(release)
		synctest.Wait()
		m, took = look()
		assert.Zero(t, took)
		assert.True(t, m.Reported)

		targets[1].Reader = slowPod{pod{cluster, 1}, nil, asked} // never
		look()
		time.Sleep(reportFor)
		_, took = look()
		assert.Equal(t, o.Timeout, took, "it is asked again after a while")
		assert.EqualValues(t, 4, asked.Load())
	})
}

// The next process on a volume may have lost what the last one had.
func TestTheReportOfAPeerThatWasAwayIsForgotten(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		cluster := &pods{fixture(3, collection("a", 2, on(1, 2)))}
		o := &Observer{Timeout: time.Second}
		o.Observe(t.Context(), cluster.targets())
		was := cluster.views[1]
		away(cluster.views, 1)
		o.Observe(t.Context(), cluster.targets())
		was.StateErr = errWaits
		cluster.views[1] = was

		p, _ := o.Observe(t.Context(), cluster.targets())

		assert.Equal(t, Unknown, p.Collections[0].Shards[0].Replicas[1].State)
		assert.False(t, p.WholeWithout(p.Collections[0].Shards[0], 1))
	})
}

// No report at all must not look like a cluster without data.
func TestNobodyReports(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		cluster := &pods{fixture(3, collection("a", 2, on(1, 2)))}
		o := &Observer{Timeout: time.Second}
		before, _ := o.Observe(t.Context(), cluster.targets())
		for i := range cluster.views {
			cluster.views[i].StateErr = errWaits
		}

		p, _ := o.Observe(t.Context(), cluster.targets())
		assert.False(t, p.Unreported)
		assert.True(t, p.Recalled)
		require.Len(t, p.Collections, 1)
		assert.Equal(t, before.Collections[0].Shards[0].Replicas, p.Collections[0].Shards[0].Replicas)
		assert.False(t, p.Collections[0].Shards[0].Agreed, "nothing is changed on what is remembered alone")

		time.Sleep(remembers + time.Second)
		p, _ = o.Observe(t.Context(), cluster.targets())
		assert.True(t, p.Unreported)
		ok, why := p.Quorum()
		assert.False(t, ok)
		assert.Equal(t, "no peer that answers reports its shards", why)
		whole, _ := p.Whole()
		assert.False(t, whole)
	})
}

// A dummy is worse than a dead replica: the consensus calls it Active.
func TestDummies(t *testing.T) {
	t.Parallel()
	views := fixture(3, collection("a", 2, on(1, 2)))
	views[1].State.Collections[0].Replicas[1].Dummy = true
	p := Draw(now, views)
	shard := p.Collections[0].Shards[0]
	assert.Equal(t, Dummy, shard.Replicas[1].State)
	assert.False(t, p.WholeWithout(shard, 1))
	assert.False(t, shard.Replicas[1].State.Healthy() || shard.Replicas[1].State.Readable())
	whole, why := p.Whole()
	assert.False(t, whole)
	assert.Equal(t, []string{"shard a/0 is Dummy on peer 2 (qdrant-1)"}, why)
	for _, v := range views {
		assert.Equal(t, clusterapi.Active, v.State.Collections[0].Replicas[1].State)
	}
}

func TestCauseOf(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		err  error
		want Cause
	}{
		{&net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}, Unreachable},
		{&net.DNSError{Err: "no such host"}, Unreachable},
		{&net.DNSError{Err: "timed out", IsTimeout: true}, Slow},
		{context.DeadlineExceeded, Slow},
		{&clusterapi.Error{Status: http.StatusUnauthorized}, RefusedKey},
		{&clusterapi.Error{Status: http.StatusForbidden}, RefusedKey},
		{&clusterapi.Error{Status: http.StatusInternalServerError}, Failing},
		{&json.SyntaxError{}, Malformed},
		{errors.New("the status of the cluster is \"\""), Malformed},
	} {
		assert.Equal(t, test.want, CauseOf(fmt.Errorf("reading the cluster: %w", test.err)), "%v", test.err)
	}
}

// applying is a peer whose consensus has a pending operation until some time.
type applying struct {
	View
	from, until time.Time
	asked       *atomic.Pointer[time.Time]
}

func (a applying) Cluster(context.Context) (clusterapi.Cluster, error) {
	view := a.View.Cluster
	if !time.Now().Before(a.from) && time.Now().Before(a.until) {
		view.Raft.PendingOperations = 1
	}
	return view, nil
}

func (a applying) State(context.Context) (clusterapi.State, error) {
	a.asked.Store(new(time.Now()))
	return a.View.State, nil
}

func TestTheTelemetryWaitsBrieflyForPendingOperations(t *testing.T) {
	t.Parallel()
	for pending, waits := range map[time.Duration]time.Duration{0: 0, 400 * time.Millisecond: 400 * time.Millisecond, time.Hour: time.Second} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			peer := applying{View: fixture(1, collection("a", 1, on(1)))[0], until: began.Add(pending), asked: new(atomic.Pointer[time.Time])}
			p, _ := Observe(t.Context(), []Target{{Pod: peer.Pod, Reader: peer}}, 3*time.Second)
			assert.Equal(t, waits, peer.asked.Load().Sub(began))
			assert.True(t, p.Members[0].Reported)
		})
	}
}

func TestARecentReportStandsInWhileOperationsArePending(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		began, o := time.Now(), &Observer{Timeout: 3 * time.Second}
		peer := applying{View: fixture(1, collection("a", 1, on(1)))[0], asked: new(atomic.Pointer[time.Time])}
		look := func() Member {
			p, _ := o.Observe(t.Context(), []Target{{Pod: peer.Pod, Reader: peer}})
			return p.Members[0]
		}
		look()
		peer.until = began.Add(time.Hour)
		m := look()
		assert.True(t, m.Answers && !m.Reported)
		assert.Equal(t, began, m.ReportedAt)
		time.Sleep(10 * time.Second)
		synctest.Wait()
		assert.Equal(t, began, *peer.asked.Load())

		time.Sleep(5 * time.Second)
		assert.True(t, look().Reported, "a consensus that stays behind")
	})
}

// unreachable answers nothing.
type unreachable struct{ Reader }

func (unreachable) Cluster(ctx context.Context) (clusterapi.Cluster, error) {
	<-ctx.Done()
	return clusterapi.Cluster{}, ctx.Err()
}

func TestOperationsThatBeginWhileALookWaitsHoldTheTelemetryBack(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		peer := applying{View: fixture(1, collection("a", 1, on(1)))[0], from: began.Add(time.Second), until: began.Add(3500 * time.Millisecond), asked: new(atomic.Pointer[time.Time])}
		Observe(t.Context(), []Target{{Pod: peer.Pod, Reader: peer}, {Pod: "q-1", Ordinal: 1, Reader: unreachable{}}}, 3*time.Second)
		assert.Equal(t, peer.until, *peer.asked.Load())
	})
}
