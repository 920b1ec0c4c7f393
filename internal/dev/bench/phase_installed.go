package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/vector"
	"github.com/qdrant-shepherd/shepherd/client/vector/tune"
	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/dev/wordvectors"
	"github.com/qdrant-shepherd/shepherd/internal/stat"
)

// Installed is one kind of search in a collection that has the defaults of an installation.
type Installed struct {
	Installation string `json:"installation"`
	Vectors      string `json:"vectors"`
	Points       int    `json:"points"`
	Indexed      int    `json:"indexed_vectors"`
	// BuildCPU is the processor time of all servers from the first write until all replicas are optimized.
	BuildCPU float64 `json:"build_cpu_seconds"`
	Replicas int     `json:"replicas"`
	Filtered bool    `json:"filtered"`
	// Keeps is the share of the points that the filter keeps.
	Keeps float64 `json:"keeps"`
	// Params are those that `vector tune` finds; nil for a search without parameters.
	Params *vector.SearchParams `json:"params,omitempty"`
	// BesideWriter is true if some points are new, and in no graph yet.
	BesideWriter bool `json:"beside_writer,omitempty"`
	// ServerCPU is the processor time of all servers and nginx for one search, round by round.
	ServerCPU stat.Spread `json:"server_cpu_ms"`
	Promise
}

// probe is a search that is being measured.
type probe struct {
	Installed
	cluster *cluster
	tuner   *tune.Tuner
	filter  vector.Filter
	params  vector.Option
	queries wordvectors.Set
	rounds  []float64
}

// installed measures each size with clusters of its own.
func (s *session) installed(ctx context.Context) error {
	o := s.options
	if o.ServerBinary == "" {
		s.note("not measured: phase %s: it starts servers, so name a binary with --server-binary", PhaseInstalled)
		return nil
	}
	for _, points := range o.Sizes {
		name, vectors, err := o.vectorsOf(points)
		if err != nil {
			return err
		}
		if err := s.installedWith(ctx, name, vectors); err != nil {
			return fmt.Errorf("%d points: %w", points, err)
		}
	}
	return nil
}

func (o Options) vectorsOf(points int) (name string, vectors wordvectors.Data, err error) {
	queries := cmp.Or(o.Queries, wordvectors.Queries)
	if o.Vectors == "" {
		name, vectors = wordvectors.ClusteredName, wordvectors.Clustered(points, o.Dimensions)
	} else {
		name = filepath.Base(o.Vectors)
		if vectors, err = wordvectors.ReadExport(o.Vectors, queries, truthDepth); err != nil {
			return "", vectors, err
		}
	}
	vectors = wordvectors.Data{Base: vectors.Base.Head(points), Queries: vectors.Queries.Head(queries)}
	return fmt.Sprintf("%s, %d dimensions", name, len(vectors.Base.Vectors[0])), vectors, nil
}

// installedWith compares the processor time of all installations in alternating rounds, so that whatever else the
// machine does falls on each of them. Rates and latencies need the whole machine, so only one runs for those.
func (s *session) installedWith(ctx context.Context, name string, vectors wordvectors.Data) error {
	var byCluster [][]*probe
	for _, wanted := range unique(s.options.Installations) {
		i := installations[slices.Index(installationNames(), wanted)]
		c := &cluster{installation: i}
		defer c.close()
		if err := c.start(ctx, s.options); err != nil {
			return fmt.Errorf("%s: %w", i.name, err)
		}
		own, err := s.prepareProbes(ctx, c, Installed{Installation: i.name, Replicas: i.replicas, Vectors: name}, vectors)
		if err != nil {
			return fmt.Errorf("%s: %w", i.name, err)
		}
		if err := c.suspend(); err != nil {
			return fmt.Errorf("%s: %w", i.name, err)
		}
		byCluster = append(byCluster, own)
	}
	for range s.options.Rounds {
		if err := s.inTurn(ctx, byCluster, s.measureRound); err != nil {
			return err
		}
	}
	s.report.Objectives = nil // those of an earlier size
	return s.inTurn(ctx, byCluster, func(ctx context.Context, probes []*probe) error {
		return s.measureRates(ctx, probes, vectors.Base)
	})
}

// inTurn resumes one suspended cluster at a time for a measurement.
func (s *session) inTurn(ctx context.Context, byCluster [][]*probe, measure func(context.Context, []*probe) error) error {
	for _, probes := range byCluster {
		c := probes[0].cluster
		if err := c.resume(ctx); err != nil {
			return fmt.Errorf("%s: %w", c.name, err)
		}
		if err := s.warmUp(ctx, probes[0]); err != nil {
			return fmt.Errorf("%s: %w", c.name, err)
		}
		if err := errors.Join(measure(ctx, probes), c.suspend()); err != nil {
			return fmt.Errorf("%s: %w", c.name, err)
		}
	}
	return nil
}

// measureRates takes the probes of one cluster, of which the first has neither a filter nor parameters.
func (s *session) measureRates(ctx context.Context, probes []*probe, base wordvectors.Set) error {
	plain := probes[0]
	besideWriter := *plain
	for _, p := range probes {
		if err := s.reportProbe(ctx, p); err != nil {
			return err
		}
	}
	if plain.cluster.proxy != nil {
		if err := s.measureObjectives(ctx, plain, base); err != nil {
			return err
		}
	}
	return s.measureBesideWriter(ctx, &besideWriter, base)
}

func (s *session) reportProbe(ctx context.Context, p *probe) error {
	measured, err := p.tuner.Measure(ctx, p.params) // the tuner has the filter
	if err != nil {
		return err
	}
	p.Recall = measured.Recall
	if err := s.findRate(ctx, p); err != nil {
		return err
	}
	s.report.Installed = append(s.report.Installed, p.Installed)
	s.say("%v", p.cells())
	return nil
}

// measureBesideWriter comes last, because it changes the collection. The CPU time of the writes does not count.
func (s *session) measureBesideWriter(ctx context.Context, p *probe, base wordvectors.Set) error {
	points, err := p.cluster.rewrite(ctx, base)
	if err != nil {
		return err
	}
	p.BesideWriter, p.Indexed, p.rounds = true, max(0, p.Indexed-points), nil
	s.calm(ctx, p.cluster.cpu)
	for range s.options.Rounds {
		if err := s.measureRound(ctx, []*probe{p}); err != nil {
			return err
		}
	}
	return s.reportProbe(ctx, p)
}

// prepareProbes loads a cluster, and returns its searches: without parameters under each filter, and a tuned one.
func (s *session) prepareProbes(ctx context.Context, c *cluster, common Installed, vectors wordvectors.Data) ([]*probe, error) {
	before := c.cpu()
	indexed, err := c.load(ctx, vectors.Base)
	if err != nil {
		return nil, err
	}
	common.Points, common.Indexed, common.BuildCPU = vectors.Base.Len(), indexed.Vectors, (c.cpu() - before).Seconds()
	common.Promise = Promise{Name: promiseSearches, Rate: 500, LimitMs: 10, PerCall: 1}
	s.say("%s: %d of %d vectors in a graph, after %.0f s of CPU time", common.Installation, common.Indexed, common.Points, common.BuildCPU)

	var probes []*probe
	filters := map[float64]vector.Filter{0.1: vector.Where("group").Is("0"), 0.01: vector.Where("subgroup").Is("0")}
	for _, keeps := range []float64{1, 0.1, 0.01} {
		filter := filters[keeps]
		tuner, err := tune.New(ctx, c.db, mainCollection, tune.Options{Queries: vectors.Queries.Vectors, Limit: recallAt, Filter: filter})
		if err != nil {
			return nil, err
		}
		common.Filtered, common.Keeps = keeps < 1, keeps
		probes = append(probes, &probe{
			Installed: common, cluster: c, tuner: tuner, filter: filter, params: vector.ServerEF(), queries: vectors.Queries,
		})
	}
	tuned := *probes[0]
	trial, err := tuned.tuner.Find(ctx, annRecall)
	if err != nil {
		return nil, err
	}
	tuned.Params, tuned.params = &trial.Params, trial.Params
	probes = append(probes, &tuned)
	return probes, nil
}

func (p *probe) search(ctx context.Context, i int) error {
	nearest := vector.Nearest(p.queries.Vectors[i%p.queries.Len()])
	_, err := p.cluster.collection.Search(ctx, nearest, vector.Limit(recallAt), p.filter, p.params)
	return err
}

// warmUp follows a suspension, in which the client may have lost its connections, and the servers their pages.
func (s *session) warmUp(ctx context.Context, p *probe) error {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Minute)
	defer cancel()
	return wait.Until(ctx, "searches after the suspension", wait.Options{}, func(ctx context.Context) error {
		_, err := closedLoop(ctx, costClients, s.options.round(), p.search)
		return err
	})
}

func (s *session) measureRound(ctx context.Context, probes []*probe) error {
	for _, p := range probes {
		cost, err := p.cluster.costOf(ctx, s.options.round(), p.search)
		if err != nil {
			return err
		}
		p.rounds = append(p.rounds, cost)
		p.ServerCPU = known(p.rounds)
		p.CPUMs = p.ServerCPU.Median
	}
	return nil
}

// findRate doubles the rate of searches without a filter until the servers are overloaded.
func (s *session) findRate(ctx context.Context, p *probe) error {
	if p.Filtered {
		return nil
	}
	for _, rate := range []float64{30, 60, 125, 250, 500, 1000} {
		done, err := s.meteredRate(ctx, p.cluster, p.Promise, rate, p.search)
		if err != nil {
			return err
		}
		p.Steps = append(p.Steps, done)
		p.HoldsAt = highest(p.Steps)
		if p.overloaded(done) {
			break
		}
	}
	return nil
}

func (s *session) meteredRate(ctx context.Context, c *cluster, p Promise, rate float64, do call) (step, error) {
	s.calm(ctx, c.cpu) // an overloaded server goes on with the calls that were given up
	cores := c.meter()
	done, _, err := s.tryRate(ctx, p, rate, do)
	done.Cores = cores()
	return done, err
}
