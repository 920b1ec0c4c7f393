package bench

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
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
}

// measureObjectives replaces those of an earlier size. It comes last, because its writes keep the optimizers busy.
func (s *session) measureObjectives(ctx context.Context, probes []*probe, vectors wordvectors.Data) error {
	s.report.Objectives = nil
	for _, p := range probes {
		if p.cluster.proxy == nil || p.Filtered || p.Params != nil {
			continue
		}
		o := Objectives{
			Installation: p.Installation, Searches: p.Promise,
			Inserts: Promise{Rate: 1000, LimitMs: 50, PerCall: 1}, Batches: Promise{Rate: 5000, LimitMs: 200, PerCall: 100},
		}
		err := errors.Join(
			o.measureDisk(ctx, p.cluster, vectors.Base),
			o.measureCreate(ctx, p.cluster, vectors.Base),
			s.measureConnections(ctx, p.cluster, &o),
			s.measureInserts(ctx, p.cluster, &o.Inserts, vectors.Base),
			s.measureInserts(ctx, p.cluster, &o.Batches, vectors.Base),
		)
		if err != nil {
			return fmt.Errorf("%s: %w", p.Installation, err)
		}
		s.report.Objectives = append(s.report.Objectives, o)
		s.say("%s: %q", o.Installation, o.cells())
	}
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

const scratchCollection = "scratch"

func (c *cluster) createScratch(ctx context.Context, base wordvectors.Set) (*vector.Collection[bare], error) {
	return vector.Open[bare](ctx, c.db, scratchCollection, vector.Size("", len(base.Vectors[0])))
}

func (o *Objectives) measureCreate(ctx context.Context, c *cluster, base wordvectors.Set) error {
	var times []time.Duration
	cores := c.meter()
	for range creations / 2 {
		began := time.Now()
		if _, err := c.createScratch(ctx, base); err != nil {
			return err
		}
		times = append(times, time.Since(began))
		if err := c.db.DropCollection(ctx, scratchCollection); err != nil {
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

// measureInserts gives each rate a new collection, which is indexed as it grows. Each call waits.
func (s *session) measureInserts(ctx context.Context, c *cluster, p *Promise, base wordvectors.Set) error {
	return s.climb(ctx, p, func(ctx context.Context, rate float64) (step, error) {
		collection, err := c.createScratch(ctx, base)
		if err != nil {
			return step{}, err
		}
		var written atomic.Uint64
		done, err := s.meteredRate(ctx, c, *p, rate, func(ctx context.Context, _ int) error {
			batch := make([]bare, p.PerCall)
			for i := range batch {
				id := written.Add(1)
				batch[i] = bare{ID: id, Vector: base.Vectors[id%uint64(base.Len())]}
			}
			return collection.Upsert(ctx, batch...)
		})
		return done, errors.Join(err, c.db.DropCollection(ctx, scratchCollection))
	})
}

// objectiveNames are in the order of Objectives.cells.
var objectiveNames = []string{
	"500 searches a second, p95 under 10 ms",
	"1,000 single inserts a second, p95 under 50 ms",
	"5,000 points a second in batches of 100, p95 under 200 ms",
	"a new collection within a second",
	"1,000 connections",
	"4 bytes on disk for each dimension",
}

func (o *Objectives) cells() []string {
	return []string{
		o.Searches.summary(), o.Inserts.summary(), o.Batches.summary(),
		fmt.Sprintf("%.0f ms, at most %.0f; %.2f cores", o.Create.P50, o.Create.Max, o.CreateCores),
		fmt.Sprintf("%d answer; %.2f cores", o.Connections, o.ConnectionsCores),
		fmt.Sprintf("%.1f in each replica", o.DiskBytes),
	}
}

// summary describes the promised rate if it holds, and otherwise the highest one below it that does.
func (p Promise) summary() string {
	upToPromise := slices.DeleteFunc(slices.Clone(p.Steps), func(s step) bool { return s.Rate > p.Rate })
	for _, s := range upToPromise {
		if s.Rate == highest(upToPromise) {
			return fmt.Sprintf("%.0f at %.1f ms; %.2f cores", s.Rate, s.Latency.P95, s.Cores)
		}
	}
	return "no rate that was tried holds"
}

func (r *Report) writeObjectives(p *page) {
	if len(r.Objectives) == 0 {
		return
	}
	head := []string{"objective"}
	var rows [][]string
	for _, name := range objectiveNames {
		rows = append(rows, []string{name})
	}
	for _, o := range r.Objectives {
		head = append(head, o.Installation)
		for i, cell := range o.cells() {
			rows[i] = append(rows[i], cell)
		}
	}
	p.table(head, rows)
}
