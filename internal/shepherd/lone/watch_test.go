package lone

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/fence"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/rounds"
)

// situation is that of peer 1 of three. Its zero value is healthy.
type situation struct {
	leaderless, refuses, hangs, ended bool
	// dead is a peer whose replicas are.
	dead clusterapi.PeerID
	// learns has the server learn during the next read that the replicas of the peers up to this one are Dead.
	learns, learned clusterapi.PeerID
	// factor and collections are 2 and 1 by default.
	factor, collections int
	// isolated is the other fence.
	isolated, exempt, mainLoopBlocked, othersGone, othersSilent, othersDown, noAPI bool
}

// pod is the server and the fence.
type pod struct {
	mu sync.Mutex
	situation
	reads    map[string]int
	looks    int
	fencedAt time.Time

	survivals atomic.Int32
	watch     *Watch
}

func (p *pod) now() situation {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.situation
}

func (p *pod) view() clusterapi.Cluster {
	view := clusterapi.Cluster{Enabled: true, PeerID: 1}
	if !p.now().leaderless {
		view.Raft.Leader = 2
	}
	for ordinal := range 3 {
		view.Peers = append(view.Peers, clusterapi.Peer{ID: clusterapi.PeerID(ordinal + 1), URI: fmt.Sprintf("http://q-%d.headless:6335/", ordinal)})
	}
	return view
}

func (p *pod) connect() error {
	if p.now().ended {
		return syscall.ECONNREFUSED
	}
	return nil
}

func (p *pod) Cluster(context.Context) (clusterapi.Cluster, error) {
	p.mu.Lock()
	p.looks++
	p.mu.Unlock()
	return p.view(), p.connect()
}

func (p *pod) WriteConsistencyFactors(context.Context) (map[string]int, error) {
	factors := map[string]int{}
	for i := range max(1, p.now().collections) {
		factors[fmt.Sprint("c", i)] = cmp.Or(p.now().factor, 2)
	}
	return factors, p.connect()
}

func (p *pod) CollectionCluster(context.Context, string) (listed clusterapi.CollectionCluster, err error) {
	for _, peer := range p.view().Peers {
		replica := clusterapi.Replica{Shard: 4, Peer: peer.ID, Local: peer.ID == 1, State: clusterapi.Active}
		if now := p.now(); peer.ID == now.dead || peer.ID <= now.learned {
			replica.State = clusterapi.Dead
		}
		listed.Replicas = append(listed.Replicas, replica)
	}
	return listed, p.connect()
}

func (p *pod) ShardKeys(context.Context, string) (map[clusterapi.ShardID]json.RawMessage, error) {
	return nil, p.connect()
}

func (p *pod) ReadTwoReplicas(ctx context.Context, collection string, _ []json.RawMessage) error {
	p.mu.Lock()
	p.reads[collection]++
	p.learned = p.learns
	p.mu.Unlock()
	switch now := p.now(); {
	case now.refuses, now.learned > 1:
		const message = "Service internal error: The replica set for shard 4 on peer 1 does not have enough active replicas"
		return &clusterapi.Error{Status: http.StatusInternalServerError, Message: message}
	case now.hangs:
		<-ctx.Done()
	}
	return ctx.Err()
}

func (p *pod) Fenced() (bool, string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.isolated || !p.fencedAt.IsZero(), ""
}

func (p *pod) FenceAlone(string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.fencedAt.IsZero() {
		p.fencedAt = time.Now()
	}
}

func (p *pod) Inquire([]int) {}

func (p *pod) Examine(context.Context, []int) fence.Findings {
	now := p.now()
	return fence.Findings{Answered: !now.noAPI, AllGone: now.othersGone, AllSilent: now.othersSilent, AllDown: now.othersGone || now.othersDown, Exempt: now.exempt}
}

// logFailure appends what the server logs.
func (p *pod) logFailure(t *testing.T, lines int) {
	file, err := os.OpenFile(p.watch.options.ServerLog, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	require.NoError(t, err)
	_, err = file.WriteString(strings.Repeat("WARN Failed to update shard c0:4 on peer 2, error: Timeout\n", lines))
	require.NoError(t, errors.Join(err, file.Close()))
}

// startSidecar returns the function that ends it.
func (p *pod) startSidecar(t *testing.T, shared string) (end func()) {
	log := slog.New(slog.DiscardHandler)
	p.watch = New(Options{
		Names: kube.Names{StatefulSet: "q"}, Server: func() Server { return p }, ReadTwoReplicas: p.ReadTwoReplicas, Fence: p, Survives: func() { p.survivals.Add(1) },
		Record: OpenRecord(t.TempDir(), nil, 0, log), Shared: shared, ServerLog: filepath.Join(shared, LogFile), Log: log,
	})
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { p.watch.Run(ctx) })
	running.Go(func() {
		rounds.Repeat(ctx, time.Second, nil, func(context.Context) {
			if now := p.now(); !now.ended && !now.mainLoopBlocked {
				p.watch.Observe(p.view())
			}
		})
	})
	return func() {
		cancel()
		running.Wait()
	}
}

// spend lets a situation last.
func (p *pod) spend(d time.Duration, s situation) {
	p.mu.Lock()
	p.situation = s
	p.mu.Unlock()
	<-time.After(d)
	synctest.Wait()
}

func (p *pod) record() protocol.LoneWrites { return p.watch.options.Record.current() }

// withPod runs a scene after an hour of health.
func withPod(t *testing.T, name string, scene func(t *testing.T, p *pod)) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			p := &pod{reads: map[string]int{}}
			defer p.startSidecar(t, t.TempDir())()
			p.spend(time.Hour+10*time.Millisecond, situation{})
			scene(t, p)
		})
	})
}

var (
	cutOff = situation{leaderless: true, hangs: true}
	alone  = situation{leaderless: true, refuses: true}
)

func TestWhatIsAsked(t *testing.T) {
	t.Parallel()
	withPod(t, "nothing of a healthy server", func(t *testing.T, p *pod) {
		assert.Empty(t, p.reads)
		assert.Zero(t, p.looks)
	})
	withPod(t, "twice a second without waiting, and for 30 seconds more", func(t *testing.T, p *pod) {
		p.spend(10*time.Second, cutOff)
		p.spend(time.Hour, situation{})
		assert.InDelta(t, 2*(9+30), p.reads["c0"], 2)
		assert.Zero(t, p.fencedAt, "a read that hangs means no")
	})
	withPod(t, "some of many collections at a time", func(t *testing.T, p *pod) {
		p.spend(6*time.Second, situation{leaderless: true, collections: 10 * mostCollections})
		assert.Len(t, p.reads, 10*mostCollections)
		assert.LessOrEqual(t, p.reads["c7"], 2)
	})
	withPod(t, "a bounded number at once under a fence", func(t *testing.T, p *pod) {
		p.spend(2*time.Second, situation{leaderless: true, hangs: true, isolated: true, collections: 1000})
		assert.Len(t, p.reads, mostChecks)
	})
	for name, s := range map[string]situation{
		"nothing with a factor of 1":       {leaderless: true, refuses: true, factor: 1},
		"nothing with two Active replicas": {leaderless: true, refuses: true, dead: 3},
	} {
		withPod(t, name, func(t *testing.T, p *pod) {
			p.spend(time.Minute, s)
			assert.Empty(t, p.reads)
			assert.Zero(t, p.fencedAt)
		})
	}
}

func TestAServerThatCatchesUpDuringARead(t *testing.T) {
	t.Parallel()
	withPod(t, "it returns to two Dead replicas", func(t *testing.T, p *pod) {
		p.spend(time.Minute, situation{leaderless: true, learns: 2})
		assert.Equal(t, 1, p.reads["c0"])
		assert.Empty(t, p.record())
	})
	withPod(t, "it was alone, and its own replica is Dead", func(t *testing.T, p *pod) {
		p.spend(time.Minute, situation{leaderless: true, refuses: true, learns: 1})
		assert.NotEmpty(t, p.record())
	})
}

func TestWhatIsFenced(t *testing.T) {
	t.Parallel()
	for name, s := range map[string]situation{"a refusal that holds": alone, "also while the main loop is blocked": {leaderless: true, refuses: true, mainLoopBlocked: true}} {
		withPod(t, name, func(t *testing.T, p *pod) {
			began := time.Now()
			p.spend(2*time.Second, s)
			assert.WithinRange(t, p.fencedAt, began, time.Now())
		})
	}
	withPod(t, "not a report on its way", func(t *testing.T, p *pod) {
		p.spend(5*time.Second, cutOff)
		p.spend(askEvery, situation{refuses: true})
		p.spend(time.Minute, situation{dead: 3})
		assert.Zero(t, p.fencedAt)
		p.spend(time.Minute, situation{isolated: true})
		assert.Empty(t, p.record(), "a later fence has nothing to do with it")
	})
}

func TestHowSoonALoggedFailureFences(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		situation
		after time.Duration
	}{
		"without a consensus":          {alone, 0},
		"while a report can pass":      {situation{refuses: true}, askEvery},
		"without the API server":       {situation{leaderless: true, refuses: true, noAPI: true}, askEvery},
		"beside servers that are down": {situation{leaderless: true, refuses: true, othersDown: true}, crashShowsIn},
	} {
		withPod(t, name, func(t *testing.T, p *pod) {
			p.spend(0, c.situation)
			began := time.Now().Add(c.after)
			p.logFailure(t, 1)
			p.spend(5*time.Second, c.situation)
			assert.WithinRange(t, p.fencedAt, began, began.Add(calmLogEvery))
		})
	}
}

func TestAFloodOfFailures(t *testing.T) {
	t.Parallel()
	withPod(t, "fills no disk, and causes few reads", func(t *testing.T, p *pod) {
		for range 1000 {
			p.logFailure(t, 100)
			p.spend(10*time.Millisecond, situation{})
			info, err := os.Stat(p.watch.options.ServerLog)
			require.NoError(t, err)
			require.Less(t, info.Size(), int64(2*mostLogBytes))
		}
		assert.InDelta(t, 10*(loggedReads+2), p.reads["c0"], 2*mostCollections+2)
	})
}

func TestWhoseReportsCannotPass(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		leader  clusterapi.PeerID
		failing []int
		want    bool
	}{
		"a healthy follower":            {leader: 2},
		"no leader":                     {want: true},
		"its leader does not answer":    {leader: 2, failing: []int{1}, want: true},
		"another follower once did not": {leader: 2, failing: []int{2}},
		"a leader without one peer":     {leader: 1, failing: []int{2}},
		"a leader without a majority":   {leader: 1, failing: []int{1, 2}, want: true},
	} {
		view := (&pod{}).view()
		view.Raft.Leader, view.MessageSendFailures = c.leader, map[string]clusterapi.MessageSendFailure{}
		for _, ordinal := range c.failing {
			view.MessageSendFailures[view.Peers[ordinal].URI] = clusterapi.MessageSendFailure{Count: 1}
		}
		assert.Equal(t, c.want, withoutConsensus(view), name)
	}
}

func requireOneSpan(t *testing.T, p *pod, from, until time.Time) protocol.Span {
	t.Helper()
	require.Len(t, p.record(), 1)
	span := p.record()[0]
	assert.WithinRange(t, span.From, from.Add(-marginBefore-writeCalmEvery-2*time.Second), from.Add(-marginBefore))
	assert.WithinRange(t, span.Until, until, until.Add(2*marginAfter+time.Second))
	return span
}

func TestTheLastSurvivor(t *testing.T) {
	t.Parallel()
	surviving := situation{leaderless: true, refuses: true, othersGone: true}
	withPod(t, "gets its reports through when its peers return", func(t *testing.T, p *pod) {
		p.spend(time.Minute, surviving)
		assert.EqualValues(t, 1, p.survivals.Load())
		p.spend(time.Minute, alone) // they load their collections
		p.spend(12*time.Second, situation{refuses: true})
		p.spend(time.Minute, situation{})
		assert.Zero(t, p.fencedAt)
		assert.Empty(t, p.record())

		p.spend(3*time.Second, alone)
		assert.NotZero(t, p.fencedAt, "it is no survivor any more")
	})
	withPod(t, "is recorded if it ends before", func(t *testing.T, p *pod) {
		began := time.Now()
		p.spend(time.Minute, surviving)
		p.spend(3*time.Second, situation{ended: true})
		require.Len(t, p.record(), 1)
		assert.True(t, p.record()[0].From.Before(began))
		assert.True(t, p.record()[0].Until.After(began.Add(time.Minute)))
	})
}

func TestSilentPeersSpareAServerOnlyUntilItShouldHaveALeader(t *testing.T) {
	t.Parallel()
	electing := situation{leaderless: true, refuses: true, othersSilent: true}
	withPod(t, "an election", func(t *testing.T, p *pod) {
		p.spend(8*time.Second, electing)
		p.spend(12*time.Second, situation{refuses: true, othersSilent: true})
		p.spend(time.Minute, situation{})
		assert.Zero(t, p.fencedAt)
	})
	withPod(t, "too few servers", func(t *testing.T, p *pod) {
		p.spend(13*time.Second, electing)
		assert.NotZero(t, p.fencedAt)
		assert.NotEmpty(t, p.record())
	})
}

func TestWhatIsRecorded(t *testing.T) {
	t.Parallel()
	withPod(t, "all collections, until the server has ended", func(t *testing.T, p *pod) {
		began := time.Now()
		p.spend(time.Minute, cutOff)
		p.spend(20*time.Second, situation{leaderless: true, refuses: true, collections: 2 * mostCollections})
		ended := time.Now()
		p.spend(time.Minute, situation{ended: true})
		assert.Len(t, requireOneSpan(t, p, began, ended).Collections, 2*mostCollections)
	})
	withPod(t, "also those whose turn the fence precedes", func(t *testing.T, p *pod) {
		began := time.Now()
		p.spend(0, situation{leaderless: true, refuses: true, collections: 10 * mostCollections})
		p.logFailure(t, 1)
		p.spend(calmLogEvery, p.now())
		p.spend(time.Second, situation{ended: true})
		assert.Len(t, requireOneSpan(t, p, began, began).Collections, 10*mostCollections)
	})
	withPod(t, "from the last read that succeeded", func(t *testing.T, p *pod) {
		p.spend(time.Hour, situation{leaderless: true})
		began := time.Now()
		p.spend(2*time.Second, alone)
		requireOneSpan(t, p, began, time.Now())
	})
	withPod(t, "a refusal between the other fence and the end of the server", func(t *testing.T, p *pod) {
		began := time.Now()
		p.spend(5*time.Second, cutOff)
		p.spend(2*tick, situation{isolated: true, refuses: true})
		p.spend(time.Second, situation{isolated: true, ended: true})
		requireOneSpan(t, p, began, time.Now())
	})
	withPod(t, "not an ordinary partition", func(t *testing.T, p *pod) {
		p.spend(5*time.Second, cutOff)
		p.spend(time.Second, situation{isolated: true, hangs: true})
		p.spend(time.Minute, situation{isolated: true, ended: true})
		assert.Empty(t, p.record())
	})
	withPod(t, "a server whose fence is lifted", func(t *testing.T, p *pod) {
		began := time.Now()
		p.spend(time.Minute, situation{leaderless: true, refuses: true, exempt: true})
		assert.Zero(t, p.fencedAt)
		requireOneSpan(t, p, began, time.Now())
	})
	withPod(t, "one refusal, after which the own replica is Dead", func(t *testing.T, p *pod) {
		began := time.Now()
		p.spend(5*time.Second, cutOff)
		p.spend(askEvery, situation{refuses: true})
		p.spend(time.Second, situation{dead: 1})
		assert.Zero(t, p.fencedAt)
		requireOneSpan(t, p, began, time.Now())
	})
}

func TestARestartedSidecarRecordsTheTimeThatItHasMissed(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p, shared := &pod{reads: map[string]int{}}, t.TempDir()
		end := p.startSidecar(t, shared)
		p.spend(time.Hour, situation{})
		end()
		began := time.Now()
		p.spend(5*time.Minute, alone)
		defer p.startSidecar(t, shared)()
		p.spend(2*time.Second, alone)
		requireOneSpan(t, p, began, time.Now())
	})
}
