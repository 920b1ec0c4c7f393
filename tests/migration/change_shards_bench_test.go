package migration

import (
	"bufio"
	"fmt"
	"math/rand/v2"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/vector"
	"github.com/qdrant-shepherd/shepherd/internal/dev/wordvectors"
	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
)

// sequentialMigrate is a release whose vector migrate scrolls both sides in turn. A pass is measured against it.
const sequentialMigrate = "5671de2"

type offer struct {
	ID     uint64    `vector:",id"`
	Vector []float32 `vector:",vector,unnamed,size=384"`
	Title  string    `vector:"title"`
	Price  int       `vector:"price"`
}

// shop is the collection products_v1 behind the alias products.
type shop struct {
	release
	vectors [][]float32
	offers  *vector.Collection[offer]
}

func openShop(b *testing.B, points int, settings ...vector.Setting) shop {
	s := shop{release: startRelease(b), vectors: wordvectors.Clustered(points, 384).Base.Vectors}
	c, err := vector.Open[offer](b.Context(), s.to, "products_v1", settings...)
	require.NoError(b, err)
	_, err = c.Load(b.Context(), func(yield func(offer, error) bool) {
		for id := range points {
			if !yield(s.offer(id), nil) {
				return
			}
		}
	}, vector.LoadOptions{DeferIndexing: vector.DeferAuto})
	require.NoError(b, err)
	require.NoError(b, s.to.Alias(b.Context(), "products", "products_v1"))
	s.offers, err = vector.Open[offer](b.Context(), s.to, "products", vector.MustExist())
	require.NoError(b, err)
	s.awaitIndexed("products_v1")
	return s
}

func (s shop) offer(id int) offer {
	return offer{uint64(id), s.vectors[id%len(s.vectors)], fmt.Sprint("the offer with the number ", id), rand.IntN(1 << 30)}
}

func (r release) awaitIndexed(name string) {
	c, err := vector.Open[offer](r.Context(), r.to, name, vector.MustExist())
	require.NoError(r, err)
	_, err = c.AwaitIndexed(r.Context())
	require.NoError(r, err)
}

// writeOnce updates, inserts or deletes a random point.
func (s shop) writeOnce() bool {
	id := rand.IntN(len(s.vectors) + len(s.vectors)/10)
	if rand.IntN(10) == 0 {
		return assert.NoError(s, s.offers.Delete(s.Context(), vector.Num(uint64(id))))
	}
	return assert.NoError(s, s.offers.Upsert(s.Context(), s.offer(id)))
}

// besideWriters runs commands beside 200 writes a second, and returns the rate that the writers have reached.
func (s shop) besideWriters(lines ...string) (said string, rate float64) {
	due, began, done := time.Tick(time.Second/200), time.Now(), make(chan struct{})
	writes := make([]int, 400) // enough for answers that take two seconds
	var writers sync.WaitGroup
	for i := range writes {
		writers.Go(func() {
			for {
				select {
				case <-done:
					return
				case <-due:
					s.writeOnce()
					writes[i]++
				}
			}
		})
	}
	defer func() {
		close(done)
		writers.Wait()
		for _, n := range writes {
			rate += float64(n) / time.Since(began).Seconds()
		}
	}()
	for _, line := range lines {
		said = s.succeeds(s.vector(line))
	}
	return said, rate
}

// pause runs the last pass, and returns the time until the writers may resume.
func (s shop) pause(line string) (took time.Duration) {
	command := s.vector(line)
	notes, err := command.StderrPipe()
	require.NoError(s, err)
	began := time.Now()
	require.NoError(s, command.Start())
	var said []string
	for lines := bufio.NewScanner(notes); lines.Scan(); {
		said = append(said, fmt.Sprintf("%.1f s: %s", time.Since(began).Seconds(), lines.Text()))
		if strings.HasPrefix(lines.Text(), "the writers may resume") {
			took = time.Since(began)
		}
	}
	s.Log(strings.Join(said, "\n"))
	require.NoError(s, command.Wait())
	return took
}

// BenchmarkPause follows docs/operations/change-shards.md beside writers and searches. Run it with -benchtime 1x.
func BenchmarkPause(b *testing.B) {
	for _, points := range []int{20_000, 200_000} {
		b.Run(fmt.Sprint(points), func(b *testing.B) {
			s := openShop(b, points)
			endSearches := s.search(s.vectors[0])
			began := time.Now()
			_, rate := s.besideWriters(firstPass, "verify products_v2")
			b.ReportMetric(time.Since(began).Seconds(), "copy-and-index-s")
			b.ReportMetric(rate, "writes/s")

			// Each measured pass finds the writes that have arrived during the pass before it.
			s.besideWriters(pass, pass)
			took, _ := s.measure(s.vector(pass))
			said, _ := s.besideWriters(pass, pass)
			pause := s.pause(lastPass)
			estimate, err := strconv.ParseFloat(regexp.MustCompile(`about (\S+) seconds`).FindStringSubmatch(said)[1], 64)
			require.NoError(b, err)
			searches, failures := endSearches()
			b.ReportMetric(took.Seconds(), "pass-s")
			b.ReportMetric(float64(points)/took.Seconds(), "points/s")
			b.ReportMetric(pause.Seconds(), "pause-s")
			b.ReportMetric(estimate, "estimated-s")
			b.ReportMetric(pause.Seconds()/(took.Seconds()+2), "pause/(pass+2s)")
			b.ReportMetric(float64(searches), "searches")
			b.ReportMetric(float64(len(failures)), "failed-searches")
		})
	}
}

func buildVector(b *testing.B, commit string) string {
	tree := b.TempDir()
	script := `git archive "$1" client | tar -x -C "$2"; cd "$2/client"; go build -o "$2/vector" ./cmd/vector`
	command := exec.CommandContext(b.Context(), "bash", "-eo", "pipefail", "-c", script, "-", commit, tree)
	command.Dir = chart.Root()
	output, err := command.CombinedOutput()
	require.NoError(b, err, "in a shallow clone, run git fetch --unshallow\n%s", output)
	return tree + "/vector"
}

// BenchmarkPass compares passes from three shards to six after 1 % of the points have changed. The migration goes to three
// further peers. The collections have no graphs, which no pass reads.
func BenchmarkPass(b *testing.B) {
	earlier := buildVector(b, sequentialMigrate)
	for _, points := range []int{20_000, 200_000} {
		b.Run(fmt.Sprint(points), func(b *testing.B) {
			s := openShop(b, points, vector.RawSetting(func(r *qdrant.CreateCollection) { r.HnswConfig = &qdrant.HnswConfigDiff{M: new(uint64(0))} }))
			other := startRelease(b)
			migrate := func(flags string) *exec.Cmd {
				command := s.vector("migrate products_v1 --no-aliases --shards 6 --to " + other.target() + flags)
				command.Path = earlier
				return command
			}
			s.succeeds(migrate(""))
			_, firstPeak := s.measure(s.vector(firstPass))
			change := func() {
				for range points / 100 {
					s.writeOnce()
				}
				s.awaitIndexed("products_v1")
				s.awaitIndexed("products_v2")
				other.awaitIndexed("products_v1")
			}
			var migrations, passes time.Duration
			var peak uint64
			for b.Loop() {
				change()
				took, _ := s.measure(migrate(" --delete --yes"))
				migrations += took
				took, memory := s.measure(s.vector(pass))
				passes += took
				peak = max(peak, memory)
			}
			change()
			last := s.pause(pass + " --alias new") // which needs no graphs
			b.ReportMetric(migrations.Seconds()/float64(b.N), "migrate-s")
			b.ReportMetric(float64(passes)/float64(migrations), "pass/migrate")
			b.ReportMetric(float64(last)*float64(b.N)/float64(migrations), "pause/migrate")
			b.ReportMetric(float64(points*b.N)/passes.Seconds(), "points/s")
			b.ReportMetric(float64(firstPeak)/(1<<20), "first-pass-MiB")
			b.ReportMetric(float64(peak)/(1<<20), "pass-MiB")
		})
	}
}
