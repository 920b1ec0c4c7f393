package fence

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/lostpeers"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

func TestDecide(t *testing.T) {
	t.Parallel()
	standings := map[rune]Standing{'?': Unknown, 'r': Reached, 'g': Gone, 'i': Isolated, 'f': Fenced, 'a': Alone}
	for name, c := range map[string]struct {
		peers                    string
		hasFenced, exempt, fence bool
		// needsMajority and stale are for peers that report an isolation.
		needsMajority, stale bool
	}{
		"a server that has not started":          {},
		"a single peer":                          {peers: "r"},
		"a majority":                             {peers: "r?r"},
		"cut off":                                {peers: "?r?", fence: true},
		"still cut off":                          {peers: "?r?", hasFenced: true, fence: true},
		"lifted by an operator":                  {peers: "?r?", exempt: true},
		"the last survivor":                      {peers: "grg"},
		"one is gone, the other no majority":     {peers: "?rg"},
		"all are cut off":                        {peers: "frf", fence: true},
		"nobody has a majority":                  {peers: "iri", needsMajority: true},
		"and each would write alone":             {peers: "iri", fence: true},
		"and the reports have stopped":           {peers: "iri", needsMajority: true, stale: true, fence: true},
		"and one does not report":                {peers: "ir?", needsMajority: true, fence: true},
		"and one was fenced as isolated":         {peers: "irf", needsMajority: true, fence: true},
		"and one was fenced as alone":            {peers: "ira", needsMajority: true},
		"and the own fence came earlier":         {peers: "iri", needsMajority: true, hasFenced: true, fence: true},
		"nobody of five has a majority":          {peers: "rriii", needsMajority: true},
		"all are fenced, one as alone":           {peers: "fra", hasFenced: true},
		"all are fenced":                         {peers: "frf", hasFenced: true},
		"not all are fenced":                     {peers: "fr?", hasFenced: true, fence: true},
		"two of five":                            {peers: "rr???", fence: true},
		"two of five, and one is gone":           {peers: "rr??g"},
		"the second of two, the first is silent": {peers: "?r"},
		"the second of two, the first runs":      {peers: "ir", hasFenced: true, fence: true},
		"the first of two":                       {peers: "ri"},
		"the higher half of four":                {peers: "irri", fence: true},
		"the lower half of four":                 {peers: "riir"},
	} {
		in := Case{HasFenced: c.hasFenced, Exempt: c.exempt, NeedsMajority: c.needsMajority, Renewed: !c.stale}
		for _, letter := range c.peers {
			in.Peers = append(in.Peers, standings[letter])
		}
		assert.Equal(t, c.fence, Decide(in).Fence, name)
	}
}

// faults are those of a simulated release of three pods.
type faults struct {
	// sides has the side of a cut that each pod is on.
	sides                                        [3]int
	noDNS, noAPI, noSidecars, noServers, starved bool
	// slowLoads keeps the servers from answering after a fence.
	slowLoads  bool
	receptions [3]lostpeers.Reception
	// factor is the write consistency factor of three replicas, lost what a majority finds silent, and withoutAPI the
	// pods that cannot reach the API server.
	factor     int
	lost       []int
	withoutAPI [3]bool
	// pod is the status of all pods.
	pod kube.Pod
}

type release struct {
	mu sync.Mutex
	faults
	claims [3]kube.Claim
	fences [3]*Fence
}

func (r *release) now() faults {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.faults
}

func (r *release) Pod(ctx context.Context, _ string) (kube.Pod, error) {
	if r.now().noAPI {
		<-ctx.Done()
	}
	return r.now().pod, ctx.Err()
}

func (r *release) Claim(_ context.Context, ordinal int) (kube.Claim, bool, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.claims[ordinal], true, nil
}

func (r *release) AnnotateClaim(ctx context.Context, ordinal int, annotations map[string]*string) error {
	if r.now().withoutAPI[ordinal] {
		<-ctx.Done()
	}
	if _, err := r.Pod(ctx, ""); err != nil {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.claims[ordinal].Isolation = protocol.ParseIsolation(*annotations[protocol.AnnotationIsolation])
	return nil
}

type connection struct {
	net.Conn
	to net.Addr
}

func (c connection) RemoteAddr() net.Addr { return c.to }
func (connection) Close() error           { return nil }

func (r *release) dialer(from int) Dialer {
	return func(ctx context.Context, _, address string) (net.Conn, error) {
		var to, port int
		_, byIP := fmt.Sscanf(address, "q-%d.headless:%d", &to, &port)
		_, _ = fmt.Sscanf(address, "127.0.0.%d:%d", &to, &port)
		switch f := r.now(); {
		case f.noServers && port != 6338:
			return nil, syscall.ECONNREFUSED
		case f.starved:
			<-time.After(3 * round)
		case f.sides[from] != f.sides[to], f.noDNS && byIP == nil, f.noSidecars && port == 6338:
			<-ctx.Done()
		}
		return connection{to: &net.TCPAddr{IP: net.IPv4(127, 0, 0, byte(to)), Port: port}}, ctx.Err()
	}
}

// after returns the ordinals whose servers are fenced after so long with the faults.
func (r *release) after(d time.Duration, f faults) (fenced []int) {
	r.mu.Lock()
	r.faults = f
	r.mu.Unlock()
	for range d / round {
		<-time.After(round)
		r.answer()
	}
	<-time.After(d % round)
	for ordinal, fence := range r.fences {
		if is, _ := New(fence.options).Fenced(); is { // as a restarted sidecar finds it
			fenced = append(fenced, ordinal)
		}
	}
	return fenced
}

// answer lets the servers answer that are neither fenced nor slow to load.
func (r *release) answer() {
	for _, fence := range r.fences {
		if fenced, _ := fence.Fenced(); !fenced && !r.now().slowLoads {
			fence.SetPeers(members)
		}
	}
}

var members = []clusterapi.Peer{{URI: "http://q-0.headless:6335/"}, {URI: "http://q-1.headless:6335/"}, {URI: "http://q-2.headless:6335/"}}

const aloneFor = 19 * time.Second

func (r *release) newFence(t *testing.T, ordinal int) *Fence {
	f := New(Options{
		After: 5 * time.Second, AloneFor: aloneFor, Names: kube.Names{StatefulSet: "q"}, Ordinal: ordinal, Domain: "headless",
		Reception: func() lostpeers.Reception { return r.now().receptions[ordinal] },
		Lost:      func() []int { return r.now().lost },
		ServerState: func(context.Context) (clusterapi.State, error) {
			return clusterapi.State{Collections: []clusterapi.CollectionState{collection("docs", r.now().factor, "AAA")}}, nil
		},
		Dial: r.dialer(ordinal), Kubernetes: r, Shared: t.TempDir(), Log: slog.New(slog.DiscardHandler),
	})
	f.SetPeers(members)
	return f
}

// withRelease runs a scene after the first round.
func withRelease(t *testing.T, scene func(*release)) {
	synctest.Test(t, func(t *testing.T) {
		r := &release{}
		var running sync.WaitGroup
		t.Cleanup(running.Wait)
		for ordinal := range r.fences {
			f := r.newFence(t, ordinal)
			r.fences[ordinal] = f
			running.Go(func() { f.Run(t.Context()) })
		}
		assert.Empty(t, r.after(round/2, faults{}))
		scene(r)
	})
}

func TestRun(t *testing.T) {
	t.Parallel()
	cut := [3]int{0, 1, 0}
	for name, c := range map[string]struct {
		faults
		soon, later []int
	}{
		"a cut":                           {faults{sides: cut}, []int{1}, []int{1}},
		"a cut without the API server":    {faults{sides: cut, noAPI: true}, []int{1}, []int{1}},
		"each pod is cut off":             {faults: faults{sides: [3]int{0, 1, 2}}, soon: []int{0, 1, 2}},
		"and none writes alone":           {faults: faults{sides: [3]int{0, 1, 2}, factor: 2}},
		"but without the API server":      {faults{sides: [3]int{0, 1, 2}, factor: 2, noAPI: true}, []int{0, 1, 2}, []int{0, 1, 2}},
		"the other containers have ended": {faults: faults{sides: cut, pod: kube.Pod{Crashing: true}}},
		"the other pods start slowly":     {faults: faults{sides: cut, pod: kube.Pod{Starting: true}}},
		"the other servers still load":    {faults: faults{sides: cut, pod: kube.Pod{Loading: true}}},
		"no DNS and no API server":        {faults: faults{noDNS: true, noAPI: true}},
		"a policy closes the sidecars":    {faults: faults{noSidecars: true}},
		"no CPU time":                     {faults: faults{starved: true}},
	} {
		t.Run(name, func(t *testing.T) {
			withRelease(t, func(r *release) {
				assert.Empty(t, r.after(4*time.Second, c.faults))
				assert.Equal(t, c.soon, r.after(2*time.Second, c.faults))
				assert.Equal(t, c.later, r.after(2*time.Minute, c.faults))
				assert.Empty(t, r.after(10*time.Second, faults{}))
				claim, _, _ := r.Claim(t.Context(), 1)
				assert.Equal(t, c.soon != nil, !claim.Isolation.Lifted.IsZero(), "the claim tells of each fence")
			})
		})
	}
}

// collection has a shard for each text, whose letters are its Active and Dead replicas.
func collection(name string, factor int, shards ...string) clusterapi.CollectionState {
	c := clusterapi.CollectionState{Name: name, WriteConsistencyFactor: factor}
	for id, states := range shards {
		c.Shards = append(c.Shards, clusterapi.ShardID(id))
		for _, letter := range states {
			state := map[rune]clusterapi.ReplicaState{'A': clusterapi.Active, 'D': clusterapi.Dead}[letter]
			c.Replicas = append(c.Replicas, clusterapi.Replica{Shard: clusterapi.ShardID(id), State: state})
		}
	}
	return c
}

func TestWhichCollectionsLetAServerBeSpared(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		clusterapi.CollectionState
		want bool
	}{
		"two of three":                {collection("c", 2, "AAA", "AAA"), true},
		"three of five":               {collection("c", 3, "AAAAA"), true},
		"shepherd's own":              {collection("shepherd-tokens", 1, "AAA"), true},
		"one of three":                {collection("c", 1, "AAA"), false},
		"two of two":                  {collection("c", 2, "AA"), false},
		"two of four":                 {collection("c", 2, "AAAA"), false},
		"a Dead replica":              {collection("c", 2, "AAA", "AAD"), false},
		"a shard without any replica": {collection("c", 2, "AAA", ""), false},
	} {
		assert.Equal(t, c.want, needMajority([]clusterapi.CollectionState{collection("docs", 2, "AAA"), c.CollectionState}), name)
	}
}

func TestTwoPeersReuniteWithoutTheAPIServer(t *testing.T) {
	t.Parallel()
	withRelease(t, func(r *release) {
		assert.Empty(t, r.after(time.Minute, faults{sides: [3]int{0, 1, 2}, factor: 2}))
		reunited := faults{sides: [3]int{0, 1, 0}, factor: 2, withoutAPI: [3]bool{true, false, true}}
		assert.Equal(t, []int{1}, r.after(9*time.Second, reunited), "their last reports still say that they are isolated")
	})
}

func TestPeersThatAMajorityFindsSilentCountAsGone(t *testing.T) {
	t.Parallel()
	withRelease(t, func(r *release) {
		r.after(round, faults{lost: []int{1}})
		assert.True(t, r.fences[0].Examine(context.Background(), []int{1}).AllSilent)
		assert.False(t, r.fences[0].Examine(context.Background(), []int{1}).AllGone)
		assert.False(t, r.fences[0].Examine(context.Background(), []int{1, 2}).AllSilent)
	})
}

func TestAOneWayCut(t *testing.T) {
	t.Parallel()
	silent := faults{receptions: [3]lostpeers.Reception{1: {Silent: true}}}
	failing := faults{receptions: [3]lostpeers.Reception{1: {Silent: true, Failing: true}}}
	withRelease(t, func(r *release) {
		assert.Empty(t, r.after(time.Minute, silent), "only new connections are dropped")
		assert.Equal(t, []int{1}, r.after(6*time.Second, failing))
		assert.Equal(t, []int{1}, r.after(time.Minute, silent))
		assert.Empty(t, r.after(3*time.Second, faults{}))

		r.mu.Lock()
		r.claims[1].UnfencedUntil = time.Now().Add(time.Hour)
		r.mu.Unlock()
		for range 20 {
			assert.Empty(t, r.after(round, failing), "an operator has lifted the fence")
		}
	})
}

func TestStoredIsolation(t *testing.T) {
	t.Parallel()
	const stored = `{"since":"2026-12-27T10:00:00Z","renewed":"2026-12-27T10:00:09Z","fenced":"2026-12-27T10:00:04Z","lifted":"2026-12-27T10:00:08Z","why":"a cut"}`
	assert.JSONEq(t, stored, protocol.ParseIsolation(stored).String())
}
