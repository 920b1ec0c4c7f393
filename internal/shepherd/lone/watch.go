package lone

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/fence"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/rounds"
)

const (
	// askEvery is the time between two rounds of reads, and at most between the two refusals that a fence needs.
	askEvery = 500 * time.Millisecond
	// tick is the time between two rounds from a fence until the server has ended.
	tick = 100 * time.Millisecond
	// askFor is how long the reads go on after the last sign of trouble, and how long a refusal is remembered.
	askFor = 30 * time.Second
	// timeout bounds a request.
	timeout = 3 * time.Second
	// viewLife is a little more than the interval of the sidecar's main loop, which can block while peers are silent.
	viewLife = 1250 * time.Millisecond
	// listEvery is the time for which the list of collections counts.
	listEvery = 5 * time.Second
	// mostCollections bounds a round until a refusal or a fence: the trouble can be a dead node, and last for hours.
	mostCollections = 16
	// mostChecks bounds the connections, and so the memory. It is more than the rounds and the log can keep hanging.
	mostChecks = 192
	// mostPeersAhead bounds the cluster in which the API server is asked about all pods before a refusal.
	mostPeersAhead = 5
)

// Server is the sidecar's own; *clusterapi.Client implements it.
type Server interface {
	Cluster(ctx context.Context) (clusterapi.Cluster, error)
	WriteConsistencyFactors(ctx context.Context) (map[string]int, error)
	CollectionCluster(ctx context.Context, name string) (clusterapi.CollectionCluster, error)
	ShardKeys(ctx context.Context, collection string) (map[clusterapi.ShardID]json.RawMessage, error)
}

// Fence is that of the server; *fence.Fence implements it.
type Fence interface {
	Fenced() (fenced bool, why string)
	FenceAlone(why string)
	Inquire(ordinals []int)
	Examine(ctx context.Context, ordinals []int) fence.Findings
}

// Options configure a Watch.
type Options struct {
	Names  kube.Names
	Server func() Server
	// ReadTwoReplicas makes the read that the server refuses while it is alone.
	ReadTwoReplicas func(ctx context.Context, collection string, shardKeys []json.RawMessage) error
	Fence           Fence
	Record          *Record
	// Survives is called when the server begins to acknowledge writes as the last one that runs.
	Survives func()
	// Shared is a directory that outlives a restart of the sidecar.
	Shared string
	// ServerLog is the path of the LogFile.
	ServerLog string
	Log       *slog.Logger
}

// Watch asks the server whether it acknowledges writes alone, while there is a sign of trouble.
type Watch struct {
	options Options
	// requests are goroutines, so that none waits for another one.
	requests sync.WaitGroup

	mu sync.Mutex
	// view is the server's last answer. viewed is when it came, or when the server was last asked for one here.
	view   clusterapi.Cluster
	viewed time.Time
	// ended is since when the server refuses connections; zero while it runs.
	ended time.Time
	// led is since when the server knows a leader; zero while it knows none.
	led time.Time
	// stranded is since when its reports cannot pass; zero while they can.
	stranded time.Time
	// survivor is true from when all other replicas of a refused shard were gone, until no sighting is left.
	survivor bool
	// checks counts those that run.
	checks int
	// askUntil ends the rounds, and asked is when the last one began.
	askUntil, asked time.Time
	// collections have a write consistency factor of 2 or more. The next round begins at turn.
	collections []string
	listed      time.Time
	turn        int
	calm        calm
	sightings   map[string]sighting
}

// New returns a Watch that continues the one of an earlier sidecar.
func New(options Options) *Watch {
	return &Watch{options: options, viewed: time.Now(), calm: readCalm(options.Shared), sightings: map[string]sighting{}}
}

// Observe takes an answer of the server, so that a healthy one gets no further request.
func (w *Watch) Observe(view clusterapi.Cluster) {
	w.mu.Lock()
	defer w.mu.Unlock()
	now := time.Now()
	if len(view.Peers) >= leastActive && troubled(w.view, view) {
		w.askUntil = now.Add(askFor)
	}
	// A first view cannot show that failures grow.
	if w.view.Enabled && now.After(w.askUntil) {
		w.calm.holdsForAll(now)
	}
	switch {
	case view.Raft.Leader == 0:
		w.led = time.Time{}
	case w.led.IsZero():
		w.led = now
	}
	switch {
	case !withoutConsensus(view):
		w.stranded = time.Time{}
	case w.stranded.IsZero():
		w.stranded = now
	}
	w.view, w.viewed, w.ended = view, now, time.Time{}
	if len(view.Peers) >= leastActive && withoutConsensus(view) {
		w.inquireAhead()
	}
}

// inquireAhead has the answer of the API server ready for a refusal.
func (w *Watch) inquireAhead() {
	if len(w.view.Peers) > mostPeersAhead {
		return
	}
	var ordinals []int
	for _, peer := range w.view.Peers {
		if ordinal := w.options.Names.OrdinalAt(peer.URI); ordinal >= 0 {
			ordinals = append(ordinals, ordinal)
		}
	}
	w.options.Fence.Inquire(ordinals)
}

// Run asks until the context ends.
func (w *Watch) Run(ctx context.Context) {
	w.requests.Go(func() { w.followLog(ctx) })
	rounds.Repeat(ctx, tick, nil, w.step)
	w.requests.Wait()
}

// step begins what is due, and waits for nothing.
func (w *Watch) step(ctx context.Context) {
	fenced, _ := w.options.Fence.Fenced()
	w.mu.Lock()
	defer w.mu.Unlock()
	now := time.Now()
	w.settleSightings(fenced, now)
	if now.Sub(w.viewed) >= viewLife {
		w.viewed = now
		w.requests.Go(func() { w.look(ctx) })
	}
	due := now.Before(w.askUntil) && now.Sub(w.asked) >= askEvery
	if w.ended.IsZero() && (fenced || due) {
		w.asked = now
		w.requests.Go(func() { w.round(ctx, fenced) })
	}
}

func (w *Watch) look(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	view, err := w.options.Server().Cluster(ctx)
	if err != nil {
		w.failed(err)
		return
	}
	w.Observe(view)
}

// failed notices the end of the server. Any other error proves nothing.
func (w *Watch) failed(err error) {
	if !errors.Is(err, syscall.ECONNREFUSED) {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.calm.holdsForAll(time.Now())
	if w.ended.IsZero() {
		w.ended = time.Now()
	}
}

func (w *Watch) round(ctx context.Context, fenced bool) {
	w.list(ctx)
	for _, collection := range w.beginChecks(fenced) {
		w.requests.Go(func() {
			defer w.endCheck()
			w.check(ctx, collection)
		})
	}
}

// list reads the collections if that is due. Later rounds take the old list meanwhile.
func (w *Watch) list(ctx context.Context) {
	w.mu.Lock()
	due := time.Since(w.listed) >= listEvery || w.collections == nil
	if due {
		w.listed = time.Now()
	}
	w.mu.Unlock()
	if !due {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	factors, err := w.options.Server().WriteConsistencyFactors(ctx)
	if err != nil {
		w.failed(err)
		return
	}
	maps.DeleteFunc(factors, func(_ string, factor int) bool { return factor < 2 })
	w.mu.Lock()
	defer w.mu.Unlock()
	w.collections = slices.AppendSeq([]string{}, maps.Keys(factors))
	slices.Sort(w.collections)
}

// beginChecks returns the collections whose turn it is. Under a fence, those with a sighting are recorded already.
func (w *Watch) beginChecks(fenced bool) (next []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	most := mostChecks - w.checks
	if !fenced && len(w.sightings) == 0 {
		most = min(most, mostCollections)
	}
	for range w.collections {
		if len(next) >= most {
			break
		}
		w.turn = (w.turn + 1) % len(w.collections)
		_, sighted := w.sightings[w.collections[w.turn]]
		if !fenced || !sighted {
			next = append(next, w.collections[w.turn])
		}
	}
	w.checks += len(next)
	return next
}

func (w *Watch) endCheck() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.checks--
}
