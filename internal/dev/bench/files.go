package bench

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/qdrant/go-client/qdrant"
	"github.com/spf13/cobra"

	"github.com/qdrant-shepherd/shepherd/client/childprocess"
	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/stat"
)

// filesOptions configures a run of `bench files`.
type filesOptions struct {
	binary, vector            string
	points, dimension, rounds int
}

// filesCommand returns the command that measures `vector load` with large files.
func filesCommand() *cobra.Command {
	var o filesOptions
	command := &cobra.Command{
		Use:   "files",
		Short: "Measure how fast vector load reads large files",
		Long: `Measure how fast vector load reads large files, beside a plain loop over go-client.

The vectors are random, in clusters. The files and the data of the server need about five times the size of the vectors on the disk.`,
		Args: commandline.Arguments(0, 0),
	}
	set := commandline.Of(command.Flags())
	set.StringVar(&o.binary, "server-binary", "", "Qdrant server to start")
	set.From("QDRANT_BIN", "server-binary")
	set.StringVar(&o.vector, "vector", "bin/vector", "the command vector")
	set.IntVar(&o.points, "points", 1_000_000, "number of vectors")
	set.IntVar(&o.dimension, "dimension", 768, "dimensions of a vector")
	set.IntVar(&o.rounds, "rounds", 3, "number of loads of each file")
	command.RunE = func(cmd *cobra.Command, _ []string) error {
		if err := set.Read(os.Getenv); err != nil {
			return err
		}
		if o.binary == "" || o.points < 1000 || o.dimension < 1 || o.rounds < 1 {
			return commandline.Usage("a server is needed (--server-binary or QDRANT_BIN), at least 1000 points, one dimension and one round")
		}
		report, err := measureFiles(cmd.Context(), o, cmd.ErrOrStderr())
		if err != nil {
			return err
		}
		_, err = io.WriteString(cmd.OutOrStdout(), report)
		return err
	}
	return command
}

const (
	// clusters is the number of centers of the random vectors. Vectors without any would all be equally far from each
	// other.
	clusters = 1000
	// jsonPart: the file of JSON lines has one of so many rows, because a number takes about 3 times as many bytes as
	// text.
	jsonPart = 3
	// rawLoop is the way that the others are compared with.
	rawLoop = "go-client, npy"
)

// filesRun is a running measurement.
type filesRun struct {
	*session
	filesOptions
	directory string
	batch     int // points in a request of vector load
}

// fileLoads is what the loads of one file came to.
type fileLoads struct {
	name, file string
	rows       int
	bytes      int64
	legs       []fileLeg
}

// fileLeg is one load. The memory is that of the client, in MiB, at its highest until half of the time, and at all.
type fileLeg struct {
	leg
	half, peak float64
	rejected   int
}

// measureFiles returns the report as Markdown.
func measureFiles(ctx context.Context, o filesOptions, progress io.Writer) (report string, err error) {
	s := &session{options: Options{Progress: progress}, began: time.Now(), report: &Report{Started: time.Now().UTC()}}
	if s.server, err = startServer(ctx, o.binary); err != nil {
		return "", err
	}
	defer s.server.stop()
	defer s.close()
	if err := s.connect(ctx); err != nil {
		return "", err
	}
	if err := s.describe(ctx); err != nil {
		return "", err
	}
	r := &filesRun{session: s, filesOptions: o}
	if r.directory, err = os.MkdirTemp("", "vector-bench-files-"); err != nil {
		return "", fmt.Errorf("creating a directory for the files: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(r.directory)) }()
	loads, err := r.prepare(ctx)
	if err != nil {
		return "", err
	}
	for i := range o.rounds {
		for _, l := range stat.RoundRobin(loads, i) {
			done, err := r.load(ctx, l)
			if err != nil {
				return "", fmt.Errorf("loading %s: %w", l.name, err)
			}
			l.legs = append(l.legs, done)
			r.say("round %d of %d, %s: %.0f rows a second, %.0f MiB", i+1, o.rounds, l.name, done.Rate, done.peak)
		}
	}
	return r.markdown(loads), nil
}

// prepare writes the files: npy by itself, the others by vector export.
func (r *filesRun) prepare(ctx context.Context) ([]*fileLoads, error) {
	npy := filepath.Join(r.directory, "vectors.npy")
	if err := writeClusters(npy, r.points, r.dimension); err != nil {
		return nil, err
	}
	loads := []*fileLoads{{name: rawLoop, file: npy, rows: r.points}, {name: "vector load, npy", file: npy, rows: r.points}}
	r.say("%s is written", npy)
	if err := r.create(ctx); err != nil {
		return nil, err
	}
	done, _, err := r.runVector(ctx, "load", npy, "--collection", prefix+compareName, "--output", "json", "--defer-index", "never")
	if err != nil {
		return nil, err
	}
	r.batch = (done.Rows + done.Batches - 1) / done.Batches
	for _, f := range []struct {
		name, file string
		rest       []string
	}{
		{"vector load, parquet", "vectors.parquet", nil},
		{"vector load, JSON lines", "vectors.jsonl", []string{"--slice", fmt.Sprintf("1/%d", jsonPart)}},
	} {
		file, begin := filepath.Join(r.directory, f.file), time.Now()
		if _, _, err := r.runVector(ctx, append([]string{"export", prefix + compareName, file}, f.rest...)...); err != nil {
			return nil, err
		}
		r.say("%s is exported in %.0f s", file, time.Since(begin).Seconds())
		loads = append(loads, &fileLoads{name: f.name, file: file})
	}
	for _, l := range loads {
		info, err := os.Stat(l.file)
		if err != nil {
			return nil, err
		}
		l.bytes = info.Size()
	}
	return loads, nil
}

// create creates the collection again. Its optimizers never start, so that only the load is timed.
func (r *filesRun) create(ctx context.Context) error {
	if err := r.db.DropCollection(ctx, prefix+compareName); err != nil {
		return err
	}
	err := r.raw.CreateCollection(ctx, &qdrant.CreateCollection{
		CollectionName: prefix + compareName, ShardNumber: new(uint32(shards)),
		VectorsConfig:    qdrant.NewVectorsConfig(&qdrant.VectorParams{Size: uint64(r.dimension), Distance: qdrant.Distance_Cosine}), //nolint:gosec // it is positive
		OptimizersConfig: &qdrant.OptimizersConfigDiff{MaxOptimizationThreads: qdrant.NewMaxOptimizationThreads(0)},
	})
	if err != nil {
		return fmt.Errorf("creating collection %s: %w", prefix+compareName, err)
	}
	return nil
}

// load loads a file once, until all is applied and the exact count is right.
func (r *filesRun) load(ctx context.Context, l *fileLoads) (fileLeg, error) {
	if err := r.create(ctx); err != nil {
		return fileLeg{}, err
	}
	r.calm(ctx, r.server.cpu)
	server, begin := r.server.cpu(), time.Now()
	if l.name == rawLoop {
		before := ownCPU()
		if err := r.rawLoad(ctx, l.file); err != nil {
			return fileLeg{}, err
		}
		return fileLeg{leg: legOf(l.rows, time.Since(begin), cpu{client: ownCPU() - before, server: r.server.cpu() - server})}, nil
	}
	done, process, err := r.runVector(ctx, "load", l.file, "--collection", prefix+compareName, "--output", "json", "--defer-index", "never")
	if err != nil {
		return fileLeg{}, err
	}
	l.rows = done.Rows
	process.leg = legOf(done.Rows, time.Since(begin), cpu{client: process.used, server: r.server.cpu() - server})
	process.rejected = done.Rejected
	return process.fileLeg, r.requireCount(ctx, compareName, done.Rows)
}

// rawLoad loads the npy file with go-client alone: the same batches and streams as vector load, without its checks and
// retries.
func (r *filesRun) rawLoad(ctx context.Context, path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }()
	err = inStreams(r.points, r.batch, func(from, to int) error {
		encoded := make([]byte, (to-from)*r.dimension*4)
		if _, err := file.ReadAt(encoded, int64(npyHeaderSize+from*r.dimension*4)); err != nil {
			return fmt.Errorf("reading %s: %w", path, err)
		}
		vectors := decodeFloats(encoded)
		points := make([]*qdrant.PointStruct, to-from)
		for i := range points {
			points[i] = &qdrant.PointStruct{
				Id:      qdrant.NewIDNum(uint64(from + i)), //nolint:gosec // it is not negative
				Vectors: qdrant.NewVectorsDense(vectors[i*r.dimension : (i+1)*r.dimension]),
			}
		}
		_, err := r.raw.Upsert(ctx, &qdrant.UpsertPoints{CollectionName: prefix + compareName, Wait: new(false), Points: points})
		if err != nil {
			return fmt.Errorf("writing points %d to %d: %w", from, to-1, err)
		}
		return nil
	})
	if err != nil {
		return err
	}
	return r.settle(ctx, r.points)
}

// vectorProcess is what a process of the command used.
type vectorProcess struct {
	fileLeg
	used time.Duration
}

// loadSummary is what vector load prints with --output json.
type loadSummary struct {
	Rows     int `json:"rows"`
	Batches  int `json:"batches"`
	Rejected int `json:"rejected"`
}

// runVector runs the command vector, and watches its memory.
func (r *filesRun) runVector(ctx context.Context, arguments ...string) (loadSummary, vectorProcess, error) {
	var summary loadSummary
	var process vectorProcess
	command := exec.CommandContext(ctx, r.vector, append(arguments, "--target", r.server.target)...)
	var out, complaints strings.Builder
	command.Stdout, command.Stderr = &out, &complaints
	child, err := childprocess.Start(command, childprocess.Files{})
	if err != nil {
		return summary, process, fmt.Errorf("starting %s: %w", r.vector, err)
	}
	peaks := memoryUntil(child.Exited(), command.Process.Pid)
	if err := child.Wait(); err != nil {
		return summary, process, fmt.Errorf("running vector %s: %w: %s", arguments[0], err, complaints.String())
	}
	process.used = command.ProcessState.UserTime() + command.ProcessState.SystemTime()
	if seen := <-peaks; len(seen) > 0 {
		process.half, process.peak = seen[len(seen)/2], seen[len(seen)-1]
	}
	if arguments[0] == "load" {
		err = json.Unmarshal([]byte(out.String()), &summary)
	}
	return summary, process, err
}

// memoryUntil returns the highest memory of a process until each look at it, in MiB, once it has ended.
func memoryUntil(exited <-chan struct{}, pid int) <-chan []float64 {
	result := make(chan []float64, 1)
	go func() {
		var seen []float64
		ticker := time.NewTicker(100 * time.Millisecond)
		defer ticker.Stop()
		for {
			select {
			case <-exited:
				result <- seen
				return
			case <-ticker.C:
				if _, peak, err := processMemory(pid); err == nil && peak > 0 {
					seen = append(seen, float64(peak)/(1<<20))
				}
			}
		}
	}()
	return result
}

func (r *filesRun) markdown(loads []*fileLoads) string {
	p := &page{}
	p.line("# Benchmark of large files")
	p.line("")
	p.line("`vector load` reads %d vectors of %d dimensions, which are random, in %d clusters, and have no payload.", r.points, r.dimension, clusters)
	p.line("The file of JSON lines has a subset.")
	p.line("`%s` is a plain loop over go-client: the same batches of %d points in %d streams, without checks and retries.", rawLoop, r.batch, streams)
	p.line("All loads end when the server has applied everything and its exact count matches. It builds no index meanwhile.")
	p.line("Figures are medians with the minimum and maximum of %d rounds in parentheses.", r.rounds)
	raw := loads[0].column(func(l fileLeg) float64 { return l.Rate })
	var rows [][]string
	for _, l := range loads {
		rates := l.column(func(l fileLeg) float64 { return l.Rate })
		memory := "–"
		if half, peak := stat.SpreadOf(l.column(func(l fileLeg) float64 { return l.half })), stat.SpreadOf(l.column(func(l fileLeg) float64 { return l.peak })); peak.Max > 0 {
			memory = fmt.Sprintf("%.0f, %s", half.Median, spread(peak, "%.0f"))
		}
		rejected := 0
		for _, leg := range l.legs {
			rejected += leg.rejected
		}
		rows = append(rows, []string{
			l.name, strconv.Itoa(l.rows), fmt.Sprintf("%.1f GB", float64(l.bytes)/1e9), spread(stat.SpreadOf(rates), "%.0f"),
			spread(stat.SpreadOf(stat.Ratios(rates, raw)), "%.2f"), spread(stat.SpreadOf(l.column(func(l fileLeg) float64 { return l.ClientCPU })), "%.0f"),
			spread(stat.SpreadOf(l.column(func(l fileLeg) float64 { return l.ServerCPU })), "%.0f"), memory, strconv.Itoa(rejected),
		})
	}
	p.table([]string{
		"", "rows", "file", "rows a second", "of the plain loop", "client CPU ms/1000", "server CPU ms/1000", "client memory MiB: first half, peak",
		"retries",
	}, rows)
	m, v := r.report.Machine, r.report.Versions
	p.line("%s, %d processors, %s; Qdrant %s on the same machine; commit %s; %s.", m.System, m.Processors, orDash(m.Processor), v.Server, orDash(v.Commit),
		r.report.Started.Format("2006-01-02 15:04 MST"))
	return p.String()
}

func (l *fileLoads) column(of func(fileLeg) float64) []float64 {
	values := make([]float64, len(l.legs))
	for i, leg := range l.legs {
		values[i] = of(leg)
	}
	return values
}
