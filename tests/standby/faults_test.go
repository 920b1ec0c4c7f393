package standby_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	mathrand "math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/prometheus/common/expfmt"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/recovery"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
)

// move moves the first shard from a server to the one of three that lacks it.
func (r *region) move(t *testing.T, from *qdrantprocess.Server) {
	t.Helper()
	holders := r.holders(t, "c", 0)
	to := r.Servers[slices.IndexFunc(r.Servers, func(s *qdrantprocess.Server) bool { return !slices.Contains(holders, s) })]
	require.NoError(t, r.api.MoveShard(t.Context(), "c", 0, idOf(t, from), idOf(t, to), clusterapi.Snapshot))
	require.NoError(t, r.AwaitActive(t.Context(), "c", 2))
}

// scenes runs faults one after the other. Points change before and after each, and then the copy must be right.
func (p *pair) scenes(t *testing.T) func(name string, fault func()) {
	t.Helper()
	p.catchUp(t, "c")
	n := 0
	return func(name string, fault func()) {
		t.Log("▶ " + name)
		n += 10
		p.from.write(t, "c", n, 3)
		require.NoError(t, p.from.api.DeletePoints(t.Context(), "c", nil, []clusterapi.PointID{{Num: uint64(n + 9)}}))
		fault()
		p.from.write(t, "c", n+3, 3)
		p.catchUp(t, "c")
	}
}

func TestFaultsOfTheSource(t *testing.T) {
	slowtest.Skip(t)
	p := follow(t, startRegion(t, 3), startRegion(t, 1))
	p.from.create(t, "c", 1, 2)
	scene, ctx := p.scenes(t), t.Context()
	scene("killed, and replaced after the patience", func() {
		source := p.source(t, "c")
		source.Kill()
		p.from.write(t, "c", 500, 3)
		p.Patience = time.Hour
		require.Error(t, p.Cycle(ctx))
		p.Patience = 0
		p.catchUp(t, "c")
		p.from.restart(t)
		require.NoError(t, p.from.AwaitActive(ctx, "c", 2))
		assert.NotEqual(t, source.Name, p.source(t, "c").Name)
	})
	scene("padded", func() { require.NoError(t, recovery.Pad(ctx, p.from.api, "c", nil, 32<<20)) })
	scene("moved", func() { p.from.move(t, p.source(t, "c")) })
	scene("overwritten by its sibling", func() {
		source := p.source(t, "c")
		sibling := slices.DeleteFunc(p.from.holders(t, "c", 0), func(s *qdrantprocess.Server) bool { return s == source })[0]
		require.NoError(t, p.from.api.ReplicateShard(ctx, "c", 0, idOf(t, sibling), idOf(t, source), clusterapi.Snapshot))
		require.NoError(t, p.from.AwaitActive(ctx, "c", 2))
	})
	scene("restored to an earlier state", func() {
		source := client(p.source(t, "c"))
		snapshot := must(source.SnapshotShard(ctx, "c", 0))(t)
		p.from.write(t, "c", 200, 20)
		p.catchUp(t, "c")
		holders := p.from.holders(t, "c", 0)
		require.NoError(t, source.RecoverShard(ctx, "c", 0, snapshot))
		// The server answers before the sibling is marked Dead, so Active alone does not show that it has been overwritten.
		eventually(t, "the earlier state on both replicas", func(ctx context.Context) error { return equal(ctx, "c", 0, holders) })
		require.NoError(t, p.from.AwaitActive(ctx, "c", 2))
	})
	scene("rewritten by the optimizer", func() { p.from.write(t, "c", 100, 400) })
	scene("a stream that ends early", func() {
		defer p.from.intercept("/create", func(_ int, r *http.Request) (*http.Response, error) {
			r.Header.Set("Accept-Encoding", "identity")
			response, err := direct.RoundTrip(r)
			require.NoError(t, err)
			whole := must(io.ReadAll(response.Body))(t)
			require.NoError(t, response.Body.Close())
			response.Body = io.NopCloser(bytes.NewReader(whole[:len(whole)-2048]))
			return response, nil
		})()
		before := p.collection("c").Writes
		require.ErrorContains(t, p.Cycle(ctx), "incomplete snapshot")
		assert.Equal(t, before, p.collection("c").Writes)
	})
	scene("a change that no manifest shows", func() {
		p.catchUp(t, "c")
		frozen := must(json.Marshal(object{"result": must(client(p.source(t, "c")).Manifest(ctx, "c", 0))(t)}))(t)
		defer p.from.intercept("/manifest", func(int, *http.Request) (*http.Response, error) {
			return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(bytes.NewReader(frozen))}, nil
		})()
		assert.Contains(t, p.metrics(t), `audits_total{result="different"} 0`)
		p.from.write(t, "c", 0, 500)
		for range 3 {
			require.NoError(t, p.Cycle(ctx))
		}
		assert.Contains(t, p.metrics(t), `audits_total{result="different"} 1`)
		p.forget()
		p.catchUp(t, "c")
	})
}

func (p *pair) metrics(t *testing.T) string {
	t.Helper()
	return string(must(testutil.CollectAndFormat(p.Follower, expfmt.TypeTextPlain, "shepherd_standby_audits_total"))(t))
}

// atEnd calls a function when an upload is about to end, which is when its replica applies the snapshot.
type atEnd struct {
	io.ReadCloser
	then func() error
}

func (a atEnd) Read(p []byte) (int, error) {
	n, err := a.ReadCloser.Read(p)
	if bytes.HasSuffix(p[:n], []byte("--\r\n")) {
		if failed := a.then(); failed != nil {
			return 0, failed
		}
	}
	return n, err
}

// interrupt runs a cycle in which only so many replicas apply their snapshot, and replaces the follower.
func (p *pair) interrupt(t *testing.T, applied int32) {
	t.Helper()
	var ended atomic.Int32
	defer p.to.intercept("/recover", func(_ int, r *http.Request) (*http.Response, error) {
		r.Body = atEnd{r.Body, func() error {
			if ended.Add(1) > applied {
				return errors.New("killed")
			}
			return nil
		}}
		return direct.RoundTrip(r)
	})()
	require.ErrorContains(t, p.Cycle(t.Context()), "killed")
	p.forget()
}

func TestFaultsOfTheStandby(t *testing.T) {
	slowtest.Skip(t)
	p := follow(t, startRegion(t, 2), startRegion(t, 3))
	p.from.create(t, "c", 1, 2)
	scene := p.scenes(t)
	scene("the follower ends twice before a replica applies", func() {
		p.interrupt(t, 0)
		p.from.write(t, "c", 400, 1)
		p.interrupt(t, 0)
	})
	scene("the follower ends between two replicas", func() { p.interrupt(t, 1) })
	scene("all peers restart", func() {
		p.to.Close()
		p.to.restart(t)
	})
	scene("a peer is killed while it applies", func() {
		killed := make(chan struct{})
		var once sync.Once
		defer p.to.intercept("/recover", func(peer int, r *http.Request) (*http.Response, error) {
			r.Body = atEnd{r.Body, func() error {
				once.Do(func() {
					time.AfterFunc(mathrand.N(500*time.Millisecond), func() { p.to.Servers[peer].Kill(); close(killed) })
				})
				return nil
			}}
			return direct.RoundTrip(r)
		})()
		t.Log(p.Cycle(t.Context()))
		<-killed
		p.to.restart(t)
	})
	away := func() {
		p.to.holders(t, "c", 0)[0].Kill()
		for id := range 2 {
			p.from.write(t, "c", id, 1)
			p.catchUp(t, "c")
		}
	}
	scene("a peer is away for some cycles", func() {
		away()
		p.to.restart(t)
	})
	scene("a shard is moved", func() { p.to.move(t, p.to.holders(t, "c", 0)[0]) })

	scene("a halt outlasts the absence of a peer", func() {
		p.to.write(t, "c", 1000, 1)
		require.ErrorContains(t, p.Cycle(t.Context()), "somebody has written")
		p.to.holders(t, "c", 0)[0].Kill()
		eventually(t, "a leader", func(ctx context.Context) error { _, err := p.Standby.Majority(ctx); return err })
		p.forget()
		require.ErrorContains(t, p.Cycle(t.Context()), "somebody has written")
		p.to.restart(t)
		require.NoError(t, p.Rejoin(t.Context(), nil, true, logTo(t)))
	})

	t.Log("▶ a promotion between two replicas")
	p.from.write(t, "c", 0, 5)
	p.interrupt(t, 1)
	p.promote(t, true)
	p.requireEqual(t, "c")

	t.Log("▶ a promotion while a peer is away")
	p.to.publishGate(t, true)
	require.NoError(t, p.Rejoin(t.Context(), nil, true, logTo(t)))
	away()
	p.promote(t, true)
	p.to.restart(t)
	require.NoError(t, p.to.AwaitActive(t.Context(), "c", 1))
	p.requireEqual(t, "c")
}

func TestTheBandwidthIsLimited(t *testing.T) {
	slowtest.Skip(t)
	p := follow(t, startRegion(t, 1), startRegion(t, 1))
	p.from.create(t, "c", 1, 1)
	p.MaxRate = 100_000
	began := time.Now()
	require.NoError(t, p.Cycle(t.Context()))
	received := p.collection("c").Bytes
	require.Greater(t, received, 3*p.MaxRate)
	require.NoError(t, p.Cycle(t.Context()))
	assert.GreaterOrEqual(t, time.Since(began).Seconds(), float64(received)/float64(p.MaxRate), "the next copy has waited")
}
