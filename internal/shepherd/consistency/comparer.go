package consistency

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/time/rate"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/compare"
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// Settings configure a Comparer.
type Settings struct {
	// Repair lets tend repair the receiver of a transfer that differs from its source.
	Repair bool
	// RequestsPerMinute is the budget of the walk through all shards; 0 turns the walk off.
	RequestsPerMinute int
	// Settle is that of compare.Shard.
	Settle time.Duration
}

// lane is a kind of job. One job of each kind runs at a time, so that a walk of hours delays no drain.
type lane int

const (
	// copies are transfers of whole replicas. They have no budget: a drop or a repair waits for them.
	copies lane = iota
	// temporaries are those of them that a stopping pod waits for. They are small, and must not wait for a large shard.
	temporaries
	// recoveries are the other transfers, and the differences that may be over.
	recoveries
	// suspects share the budget of recoveries, and must not delay those: balancing and volume snapshots wait for them.
	suspects
	walk
	lanes
)

const (
	// recoveryRate is the budget of recoveries in requests a second. A rollout leaves one for each replica that was written to.
	recoveryRate = 5
	// A job is repeated so long after it has failed or found a difference.
	retryAfter, recheckAfter = 10 * time.Second, time.Minute
)

// Comparer runs comparisons in the background. Only one goroutine may call its methods.
type Comparer struct {
	settings Settings
	log      *slog.Logger
	budgets  [lanes]*rate.Limiter
	runs     [lanes]*run
	running  sync.WaitGroup
	// notBefore delays jobs, by their keys.
	notBefore map[string]time.Time
	// position counts the shards that the walk has passed. It starts anywhere, so that restarts leave no shard out.
	position int

	compared  *prometheus.CounterVec
	differing *prometheus.GaugeVec
	pending   prometheus.Gauge
}

// run is a job that has begun. result and ended are set when done is closed.
type run struct {
	job
	result
	began, ended time.Time
	cancel       func()
	done         chan struct{}
}

// New returns a Comparer, and registers its metrics.
func New(settings Settings, log *slog.Logger, registerer prometheus.Registerer) (*Comparer, error) {
	recoveryBudget := rate.NewLimiter(recoveryRate, recoveryRate)
	c := &Comparer{
		settings: settings, log: log, notBefore: map[string]time.Time{}, position: rand.IntN(1 << 20), //nolint:gosec // no secret
		budgets: [lanes]*rate.Limiter{recoveries: recoveryBudget, suspects: recoveryBudget, walk: rate.NewLimiter(rate.Limit(settings.RequestsPerMinute)/60, 1)},
		compared: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "shepherd_comparisons_total", Help: "Comparisons of the replicas of a shard, by result: equal, different or failed.",
		}, []string{"result"}),
		differing: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "shepherd_differing_points", Help: "Points on which the Active replicas of a shard differ at least. A shard without a known difference has no series.",
		}, []string{"collection", "shard"}),
		pending: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "shepherd_comparisons_pending", Help: "Comparisons of replicas that are due after a transfer, a recovery or a power loss.",
		}),
	}
	for _, result := range []string{"equal", "different", "failed"} {
		c.compared.WithLabelValues(result)
	}
	return c, errors.Join(registerer.Register(c.compared), registerer.Register(c.differing), registerer.Register(c.pending))
}

// Observation is one observation of tend.
type Observation struct {
	Cluster topology.ClusterState
	// Began is a time before the peers were asked.
	Began time.Time
	// Reader returns the client of a live peer.
	Reader func(clusterapi.PeerID) compare.Reader
	// Copying pauses the walk: the replicas of a restore differ for a while.
	Copying bool
	// Stopping are the peers whose pods are being deleted and will come back.
	Stopping map[clusterapi.PeerID]bool
	// Overdue are those of them that cannot wait any longer for their temporary replicas.
	Overdue map[clusterapi.PeerID]bool
	// UncleanStarts has when each peer last started after a power loss.
	UncleanStarts map[clusterapi.PeerID]time.Time
}

// Reconcile returns the state after an observation, with the results of the jobs that have ended, and begins the next
// jobs. They run until the context ends.
func (c *Comparer) Reconcile(ctx context.Context, s State, o Observation) State {
	p := o.Cluster
	s = s.withoutDoubtfulSubstitutes(o.Copying)
	s = s.observe(p, c.settings.Repair).endTemporaries(p, o.Stopping).giveUpTemporaries(p, o.Overdue)
	s = s.withUncleanStarts(p, o.UncleanStarts)
	for l := range lanes {
		switch r := c.runs[l]; {
		case r == nil:
		case s.obsolete(p, r.job):
			r.cancel()
		// Only a later picture shows that the replicas were Active to the end.
		case !r.endedBefore(o.Began) || p.Recalled:
			continue
		case r.possible(p):
			s = s.conclude(p, r.job, r.result, c.settings.Repair)
			c.report(ctx, r)
		}
		c.runs[l] = nil
		if j, found := c.next(l, s, o); found {
			c.runs[l] = c.begin(ctx, l, j, o)
		}
	}
	c.pending.Set(float64(len(s.Transfers) + len(s.Suspects)))
	c.differing.Reset()
	for _, d := range s.Differences {
		c.differing.WithLabelValues(d.Shard.Collection, strconv.Itoa(int(d.Shard.Shard))).Set(float64(d.Points))
	}
	return s
}

// Urgent reports whether a drop or a repair waits for a job that runs.
func (c *Comparer) Urgent() bool { return c.runs[copies] != nil || c.runs[temporaries] != nil }

// Wait returns when all jobs have ended.
func (c *Comparer) Wait() { c.running.Wait() }

func (r *run) endedBefore(t time.Time) bool {
	select {
	case <-r.done:
		return !r.ended.After(t)
	default:
		return false
	}
}

func (c *Comparer) next(l lane, s State, o Observation) (job, bool) {
	p := o.Cluster
	if l == walk {
		return c.nextOfWalk(s, o)
	}
	jobs := slices.DeleteFunc(s.jobsOf(l, o), func(j job) bool { return !j.possible(p) || c.notBefore[j.key()].After(p.At) })
	if len(jobs) == 0 {
		return job{}, false
	}
	return slices.MinFunc(jobs, func(a, b job) int { return c.notBefore[a.key()].Compare(c.notBefore[b.key()]) }), true
}

// jobsOf returns the jobs that wait in a lane other than the walk.
func (s State) jobsOf(l lane, o Observation) (jobs []job) {
	for _, t := range s.Transfers {
		if t.Stage == plan.Comparing && s.laneOf(t) == l {
			jobs = append(jobs, t.job(o.Cluster))
		}
	}
	for _, d := range s.Differences {
		if l == recoveries && !s.transferred(d.Shard) {
			jobs = append(jobs, s.wholeJob(o.Cluster, d.Shard))
		}
	}
	// The replicas of a restore differ for a while.
	if l != suspects || o.Copying {
		return jobs
	}
	differing := s.Differing()
	for _, one := range s.Suspects {
		if !s.transferred(one.Shard) && !differing[one.Shard] {
			jobs = append(jobs, s.wholeJob(o.Cluster, one.Shard))
		}
	}
	return jobs
}

func (s State) laneOf(t Transfer) lane {
	switch {
	case t.Method == "":
		return recoveries
	case t.Why == plan.WhyRestart || s.isTemporary(t.Shard, t.From, t.To):
		return temporaries
	default:
		return copies
	}
}

func (c *Comparer) nextOfWalk(s State, o Observation) (job, bool) {
	if c.settings.RequestsPerMinute <= 0 || o.Copying {
		return job{}, false
	}
	var shards []plan.ShardName
	for _, collection := range o.Cluster.Collections {
		for _, shard := range collection.Shards {
			if len(shard.Replicas) > 1 && !collection.Resharding {
				shards = append(shards, plan.ShardName{Collection: collection.Name, Shard: shard.ID})
			}
		}
	}
	differing := s.Differing()
	for range shards {
		c.position++
		j := jobOf(o.Cluster, shards[c.position%len(shards)])
		_, suspected := s.suspect(j.shard)
		inAnotherLane := suspected || differing[j.shard] || s.transferred(j.shard)
		if j.possible(o.Cluster) && !inAnotherLane {
			return j, true
		}
	}
	return job{}, false
}

// errFound ends the walk through a shard, so that its difference is reported at once. A recheck counts the points.
var errFound = errors.New("the replicas differ")

func (c *Comparer) begin(ctx context.Context, l lane, j job, o Observation) *run {
	shard := compare.Shard{Collection: j.shard.Collection, ID: j.shard.Shard, Budget: c.budgets[l], Settle: c.settings.Settle}
	for _, id := range j.peers {
		shard.Replicas = append(shard.Replicas, o.Reader(id))
	}
	ctx, cancel := context.WithCancel(ctx)
	r := &run{job: j, began: time.Now(), cancel: cancel, done: make(chan struct{})}
	c.running.Go(func() {
		defer close(r.done)
		defer cancel()
		_, err := shard.Compare(ctx, func(compare.Difference) error {
			r.points++
			if l == walk {
				return errFound
			}
			return nil
		})
		r.ended = time.Now()
		if !errors.Is(err, errFound) {
			r.err = err
		}
	})
	return r
}

// report counts and logs the end of a job, and delays its repetition.
func (c *Comparer) report(ctx context.Context, r *run) {
	maps.DeleteFunc(c.notBefore, func(_ string, at time.Time) bool { return r.ended.Sub(at) > 24*time.Hour })
	log, result, level := c.log.With(logfield.Shard(r.shard.String()), "peers", r.peers, "seconds", r.ended.Sub(r.began).Seconds()), "equal", slog.LevelInfo
	switch {
	case r.err != nil:
		log, result, level = log.With("error", r.err.Error()), "failed", slog.LevelWarn
		c.notBefore[r.key()] = r.ended.Add(retryAfter)
	case r.points > 0:
		log, result, level = log.With("points", r.points), "different", slog.LevelWarn
		c.notBefore[r.key()] = r.ended.Add(recheckAfter)
	}
	if r.to == 0 && r.since.IsZero() {
		level = slog.LevelDebug // these are repeated without end
	}
	c.compared.WithLabelValues(result).Inc()
	log.Log(ctx, level, "compared replicas", "result", result)
}
