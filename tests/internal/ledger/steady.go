package ledger

import (
	"context"
	"errors"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// streamTimeout is how long a request of the stream may take, from the time at which it was due.
const streamTimeout = 5 * time.Second

var errTooManyUnderWay = errors.New("not sent: too many requests are under way")

// steadyStream sends writes and searches at a steady rate, whatever became of the earlier ones, and never repeats one.
// So its failed requests measure the time of an outage, which those of clients that wait do not.
type steadyStream struct {
	config       Config
	acknowledged atomic.Int64

	mu               sync.Mutex
	ids              streamIDs
	record           []timedWrite
	writes, searches []request
	errors           errorSample
}

// request is what became of one write or search of the stream.
type request struct {
	due    time.Time
	took   time.Duration
	failed bool
	// abandoned is true if it failed because the ledger's context had ended.
	abandoned bool
}

func newSteadyStream(config Config) *steadyStream {
	return &steadyStream{
		config: config,
		ids:    streamIDs{fresh: config.firstOfStream(), upsertsOnly: config.UpsertsOnly},
		errors: errorSample{},
	}
}

// run returns when stop is closed or ctx has ended, and no request is under way any more.
func (s *steadyStream) run(ctx context.Context, stop <-chan struct{}) {
	var both sync.WaitGroup
	both.Go(func() { s.sendSteadily(ctx, stop, s.config.StreamWrites, s.write, &s.writes) })
	both.Go(func() { s.sendSteadily(ctx, stop, s.config.StreamSearches, s.search, &s.searches) })
	both.Wait()
}

// sendSteadily calls send so many times a second, and adds what became of each call to requests.
func (s *steadyStream) sendSteadily(
	ctx context.Context, stop <-chan struct{}, rate float64, send func(ctx context.Context, turn int) error, requests *[]request,
) {
	var running sync.WaitGroup
	defer running.Wait()
	underWay := make(chan struct{}, mostUnderWay(rate))
	began := time.Now()
	for turn := 0; ; turn++ {
		due := began.Add(timeOf(turn, rate))
		select {
		case <-stop:
			return
		case <-ctx.Done():
			return
		case <-time.After(time.Until(due)):
		}
		select {
		case underWay <- struct{}{}:
		default:
			s.note(ctx, requests, due, errTooManyUnderWay)
			continue
		}
		running.Go(func() {
			defer func() { <-underWay }()
			bounded, cancel := context.WithDeadline(ctx, due.Add(streamTimeout))
			defer cancel()
			s.note(ctx, requests, due, send(bounded, turn))
		})
	}
}

// mostUnderWay is twice what a hang causes, so that the bound does not add to an outage.
func mostUnderWay(rate float64) int { return int(math.Ceil(2 * rate * streamTimeout.Seconds())) }

// timeOf returns the time in which so many requests fall due.
func timeOf(requests int, rate float64) time.Duration {
	return time.Duration(float64(requests) * float64(time.Second) / rate)
}

func (s *steadyStream) note(ctx context.Context, requests *[]request, due time.Time, err error) {
	took := time.Since(due)
	s.mu.Lock()
	defer s.mu.Unlock()
	*requests = append(*requests, request{due: due, took: took, failed: err != nil, abandoned: err != nil && ctx.Err() != nil})
	if err != nil {
		s.errors.add(err)
	}
}

func (s *steadyStream) write(ctx context.Context, turn int) error {
	s.mu.Lock()
	id, op := uint64(turn), upsert //nolint:gosec // it counts from 0
	untouched := s.config.FirstIDs && turn < firstIDs
	if !untouched {
		id, op = s.ids.nextWrite(turn)
	}
	s.mu.Unlock()

	write, line := s.config.streamWrite(id, op)
	sent := time.Now()
	err := s.config.Stream.write(ctx, turn, s.config.Collection, write)
	if err != nil {
		// Never Refused: the error of the Go client is that of its last attempt, and an earlier one may have arrived.
		line.Outcome = Unknown
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.record = append(s.record, timedWrite{Write: line, sent: sent, ended: time.Now()})
	if err != nil {
		return err
	}
	if op == upsert && !untouched {
		s.ids.unchanged = append(s.ids.unchanged, id)
	}
	s.acknowledged.Add(1)
	return nil
}

func (s *steadyStream) search(ctx context.Context, turn int) error {
	s.mu.Lock()
	id, deletable := s.ids.nextSearch()
	s.mu.Unlock()

	hits, err := s.config.Stream.search(ctx, turn, s.config.Collection, vectorOf(id, inserted, s.config.Dim))
	if err != nil {
		return err
	}
	if deletable && slices.Contains(hits, id) {
		s.mu.Lock()
		s.ids.found = id
		s.mu.Unlock()
	}
	return nil
}

// points returns the number of acknowledged inserts for which no delete was sent.
func (s *steadyStream) points() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	points := 0
	for _, write := range s.record {
		switch {
		case write.Deletes:
			points--
		case write.Seq == inserted && write.Outcome == Acknowledged:
			points++
		}
	}
	return points
}
