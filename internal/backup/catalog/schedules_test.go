package catalog

import (
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/backup/store"
)

// process is a backup or a prune whose requests to the store wait for their turn.
type process struct {
	Catalog
	// requests receives a channel for each request, on which the test names the handler.
	requests chan chan http.Handler
	waiting  chan http.Handler
	// next is the method and path of the request that waits.
	next   string
	ended  chan error
	killed bool
}

func newProcess(t *testing.T) *process {
	t.Helper()
	p := &process{requests: make(chan chan http.Handler), ended: make(chan error)}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		turn := make(chan http.Handler)
		p.next = r.Method + " " + r.URL.Path
		p.requests <- turn
		(<-turn).ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	s, err := store.New(store.Config{
		Endpoint: server.URL, Region: "r", Bucket: "bucket", PathStyle: true,
		Credentials: store.Credentials{Env: func(string) string { return "key" }},
	})
	require.NoError(t, err)
	t.Cleanup(s.Close)
	p.Catalog = Catalog{Store: s, Incremental: true}
	return p
}

// advance answers some requests, and waits until the process sends the next one or ends.
func (p *process) advance(bucket http.Handler, requests int) (ended bool, _ error) {
	if p.killed {
		bucket = http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadRequest) })
	}
	for range requests {
		if p.waiting != nil {
			p.waiting <- bucket
		}
		select {
		case p.waiting = <-p.requests:
		case err := <-p.ended:
			return true, err
		}
	}
	return false, nil
}

// interleave runs processes in a random order and kills some. It returns the errors of the others.
func interleave(random *rand.Rand, bucket http.Handler, running []*process) (errs []error) {
	for len(running) > 0 {
		i := random.IntN(len(running))
		p := running[i]
		p.killed = p.killed || random.IntN(40) == 0
		ended, err := p.advance(bucket, 1<<random.IntN(6))
		if ended {
			running = slices.Delete(running, i, i+1)
		}
		if err != nil && !p.killed {
			errs = append(errs, err)
		}
	}
	return errs
}

// advanceTo answers all requests before the one that contains a text, or until the process ends.
func (p *process) advanceTo(t *testing.T, bucket http.Handler, text string) {
	t.Helper()
	for {
		ended, err := p.advance(bucket, 1)
		require.NoError(t, err)
		if ended || strings.Contains(p.next, text) {
			return
		}
	}
}

func TestAPinThatComesTooLateForASweep(t *testing.T) {
	t.Parallel()
	h, backup, prune := newHistory(t), newProcess(t), newProcess(t)
	go func() { backup.ended <- takeSharing(t.Context(), backup.Catalog, idOfDay(4)) }()
	go func() {
		_, err := prune.Sweep(t.Context())
		prune.ended <- err
	}()
	backup.advanceTo(t, h.Bucket, pinSuffix)
	h.expire(0, 1, 2, 3)
	prune.advanceTo(t, h.Bucket, "DELETE")
	backup.advanceTo(t, h.Bucket, "the end")
	prune.advanceTo(t, h.Bucket, "the end")
	require.Len(t, h.list(), 1)
	require.Empty(t, h.withProblems())
}

// The prunes even delete the base of the running backups, which a retention would do only after a newer one.
func TestSchedulesOfBackupsAndPrunes(t *testing.T) {
	t.Parallel()
	seeds := uint64(600)
	if testing.Short() {
		seeds = 30
	}
	for seed := range seeds {
		t.Run("seed", func(t *testing.T) { runSchedule(t, seed) })
	}
}

func runSchedule(t *testing.T, seed uint64) {
	h := newHistory(t)
	h.expire(0, 1, 2)
	var running []*process
	start := func(work func(Catalog) error) {
		p := newProcess(t)
		running = append(running, p)
		go func() { p.ended <- work(p.Catalog) }()
	}
	for _, day := range []int{4, 5} {
		start(func(c Catalog) error { return takeSharing(t.Context(), c, idOfDay(day)) })
		start(func(c Catalog) error {
			if err := c.Delete(t.Context(), idOfDay(3)); err != nil {
				return err
			}
			_, err := c.Sweep(t.Context())
			return err
		})
	}
	require.Empty(t, interleave(rand.New(rand.NewPCG(seed, 0)), h.Bucket, running))
	require.Empty(t, h.withProblems())

	h.expire(3, 4, 5)
	_, err := h.Sweep(t.Context())
	require.NoError(t, err)
	require.Empty(t, h.Bucket.Keys(""), "no orphan stays")
}
