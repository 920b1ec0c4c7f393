package bench

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/vector"
	"github.com/qdrant-shepherd/shepherd/internal/dev/wordvectors"
	"github.com/qdrant-shepherd/shepherd/internal/stat"
)

// Objectives are the figures of the summary of docs/performance.md, for one installation behind its proxy.
type Objectives struct {
	Installation string       `json:"installation"`
	Searches     Promise      `json:"searches"`
	Inserts      Promise      `json:"inserts"`
	Batches      Promise      `json:"batches"`
	Create       stat.Latency `json:"create"`
	CreateCores  float64      `json:"create_cores"`
	// Connections are those that answered a second call while all were open.
	Connections      int     `json:"connections"`
	ConnectionsCores float64 `json:"connections_cores"`
	// DiskBytes are those of one replica for each dimension of a vector, with its graph, payload and WAL.
	DiskBytes float64 `json:"disk_bytes"`
	// IndexingCPUMs is the processor time of all servers to load a point, and to add it to the graph of each replica.
	IndexingCPUMs float64 `json:"indexing_cpu_ms"`
	// LoadSeconds is the time until the bulk load was acknowledged, and OptimizedSeconds until it had its graphs.
	LoadSeconds      float64 `json:"load_seconds"`
	OptimizedSeconds float64 `json:"optimized_seconds"`
}

// measureObjectives comes after the searches, because its writes keep the optimizers busy.
func (s *session) measureObjectives(ctx context.Context, plain *probe, base wordvectors.Set) error {
	c := plain.cluster
	o := Objectives{
		Installation:     c.name,
		Searches:         plain.Promise,
		Inserts:          Promise{Rate: 1000, LimitMs: 50, PerCall: 1},
		Batches:          Promise{Rate: 5000, LimitMs: 200, PerCall: 100},
		IndexingCPUMs:    1000 * plain.BuildCPU / float64(plain.Points),
		LoadSeconds:      c.loaded.Seconds(),
		OptimizedSeconds: c.optimized.Seconds(),
	}
	err := errors.Join(
		o.measureDisk(ctx, c, base),
		o.measureCreate(ctx, c, base),
		s.measureConnections(ctx, c, &o),
		s.measureInsertCost(ctx, c, &o.Inserts, base),
		s.measureInsertCost(ctx, c, &o.Batches, base),
		s.measureInserts(ctx, c, &o.Inserts, base),
		s.measureInserts(ctx, c, &o.Batches, base),
	)
	if err != nil {
		return err
	}
	s.report.Objectives = append(s.report.Objectives, o)
	s.say("%s: %q %q", o.Installation, o.rates(), o.others())
	return nil
}

// measureDisk asks du, because many of the files are sparse. Each peer has all shards.
func (o *Objectives) measureDisk(ctx context.Context, c *cluster, base wordvectors.Set) error {
	directory := filepath.Join(c.servers.Servers[0].Storage(), "collections", mainCollection)
	output, err := exec.CommandContext(ctx, "du", "-sk", directory).Output()
	var kib float64
	if _, unread := fmt.Sscan(string(output), &kib); unread != nil { // du also fails if a flush removes a file
		return fmt.Errorf("measuring %s with du: %w", directory, errors.Join(err, unread))
	}
	o.DiskBytes = kib * 1024 / float64(base.Len()*len(base.Vectors[0]))
	return nil
}

// createScratch takes a new name each time, because a peer can still show a collection that another one has dropped.
func (c *cluster) createScratch(ctx context.Context, base wordvectors.Set, settings ...vector.Setting) (*vector.Collection[bare], error) {
	settings = append(settings, vector.Size("", len(base.Vectors[0])))
	c.scratches++
	return vector.Open[bare](ctx, c.db, fmt.Sprint("scratch-", c.scratches), settings...)
}

func (o *Objectives) measureCreate(ctx context.Context, c *cluster, base wordvectors.Set) error {
	var times []time.Duration
	cores := c.meter()
	for range creations / 2 {
		began := time.Now()
		collection, err := c.createScratch(ctx, base)
		if err != nil {
			return err
		}
		times = append(times, time.Since(began))
		if err := c.db.DropCollection(ctx, collection.Name()); err != nil {
			return err
		}
	}
	o.Create, o.CreateCores = stat.LatencyOf(times), cores()
	return nil
}

func (s *session) measureConnections(ctx context.Context, c *cluster, o *Objectives) error {
	cores := c.meter()
	open, err := s.openCrowd(ctx, c.connection.Target, c.connection)
	defer open.close()
	if err != nil {
		return err
	}
	o.Connections, err = open.ask(ctx, c.connection.APIKey)
	o.ConnectionsCores = cores()
	return err
}

// insertsInto returns calls that each insert so many new points, and wait.
func insertsInto(collection *vector.Collection[bare], perCall int, base wordvectors.Set) call {
	var written atomic.Uint64
	return func(ctx context.Context, _ int) error {
		batch := make([]bare, perCall)
		for i := range batch {
			id := written.Add(1)
			batch[i] = bare{ID: id, Vector: base.Vectors[id%uint64(base.Len())]}
		}
		return collection.Upsert(ctx, batch...)
	}
}

// measureInsertCost builds no graph, because only a varying part of that work would fall into the measurement.
func (s *session) measureInsertCost(ctx context.Context, c *cluster, p *Promise, base wordvectors.Set) error {
	const unreachedKiB = 1 << 30
	collection, err := c.createScratch(ctx, base, vector.IndexFrom(unreachedKiB))
	if err != nil {
		return err
	}
	s.calm(ctx, c.cpu)
	cost, err := c.costOf(ctx, s.options.Level/2, insertsInto(collection, p.PerCall, base))
	p.CPUMs = cost / float64(p.PerCall)
	return errors.Join(err, c.db.DropCollection(ctx, collection.Name()))
}

// measureInserts gives each rate a new collection, which is indexed as it grows.
func (s *session) measureInserts(ctx context.Context, c *cluster, p *Promise, base wordvectors.Set) error {
	return s.climb(ctx, p, func(ctx context.Context, rate float64) (step, error) {
		collection, err := c.createScratch(ctx, base)
		if err != nil {
			return step{}, err
		}
		done, err := s.meteredRate(ctx, c, *p, rate, insertsInto(collection, p.PerCall, base))
		return done, errors.Join(err, c.db.DropCollection(ctx, collection.Name()))
	})
}
