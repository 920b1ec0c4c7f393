package ledger

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Figures count the requests of all writers, or of all readers.
type Figures struct {
	Requests int
	// Succeeded is the number of requests that succeeded, retries included.
	Succeeded int
	// RawFailures counts each attempt that failed.
	RawFailures int
	// Failed is the number of requests that failed after all retries.
	Failed int
	// Unknown is the number of failed requests that may have had an effect.
	Unknown int
	// LongestGap is the longest time that one writer or reader had to wait from
	// a success to the next; with several, that of the one that waited longest.
	LongestGap time.Duration
	// LongestGapAt is when it began, counted from the start.
	LongestGapAt time.Duration
	// Last is the time of the last success.
	Last time.Time
}

// StreamFigures count the writes of the stream, or its searches.
type StreamFigures struct {
	Succeeded, Failed int
	// Longest is the time of the longest request, whether or not it failed.
	Longest time.Duration
	// Outage is the number of failed requests, divided by their rate. A refusal of N seconds counts as N, and a hang as
	// N - 5, because the requests of its last five seconds are answered.
	Outage time.Duration
	// Slow is the same for the requests that failed, or took over a second.
	Slow time.Duration
}

// Report contains the figures of a ledger.
type Report struct {
	// Writes and Reads are those of the writers and readers, which retry.
	Writes, Reads Figures
	// StreamWrites and StreamSearches are those of the stream, which does not.
	StreamWrites, StreamSearches StreamFigures
	// IDs is the number of points that were acknowledged and not deleted.
	IDs int
	// Stale counts reads that succeeded and answered with less than what had
	// been acknowledged before.
	Stale    int
	Duration time.Duration
	// Errors and StreamErrors have samples of the failed attempts, with how often each occurred.
	Errors, StreamErrors map[string]int
}

func (r Report) acknowledged() int { return r.Writes.Succeeded + r.StreamWrites.Succeeded }
func (r Report) answered() int     { return r.Reads.Succeeded + r.StreamSearches.Succeeded }

func (l *Ledger) makeReport(now time.Time) Report {
	writers := make([]*tally, 0, len(l.writers))
	for _, w := range l.writers {
		writers = append(writers, w.tally)
	}
	streamWrites, streamSearches := l.StreamBetween(l.started, now)
	return Report{
		StreamWrites:   streamWrites,
		StreamSearches: streamSearches,
		StreamErrors:   l.stream.errors,
		Writes:         figures(writers, now),
		Reads:          figures(l.readers, now),
		IDs:            len(l.acked) + l.stream.points(),
		Stale:          l.stale,
		Duration:       now.Sub(l.started),
		Errors:         l.errors,
	}
}

// StreamBetween returns the figures of the stream's requests that fell due between two times. Those that are still under
// way are missing.
func (l *Ledger) StreamBetween(from, to time.Time) (writes, searches StreamFigures) {
	l.stream.mu.Lock()
	defer l.stream.mu.Unlock()
	return streamFigures(l.stream.writes, l.config.StreamWrites, from, to), streamFigures(l.stream.searches, l.config.StreamSearches, from, to)
}

func streamFigures(requests []request, rate float64, from, to time.Time) StreamFigures {
	var f StreamFigures
	slow := 0
	for _, r := range requests {
		if r.due.Before(from) || r.due.After(to) {
			continue
		}
		f.Longest = max(f.Longest, r.took)
		if r.failed || r.took > time.Second {
			slow++
		}
		if r.failed {
			f.Failed++
		} else {
			f.Succeeded++
		}
	}
	f.Outage = timeOf(f.Failed, rate)
	f.Slow = timeOf(slow, rate)
	return f
}

func figures(tallies []*tally, now time.Time) Figures {
	var f Figures
	for _, s := range tallies {
		s.gap(now)
		f.Requests += s.requests
		f.Succeeded += int(s.succeeded.Load())
		f.RawFailures += s.rawFailures
		f.Failed += s.failed
		f.Unknown += s.unknown
		if s.lastSuccess.After(f.Last) {
			f.Last = s.lastSuccess
		}
		if s.longestGap > f.LongestGap {
			f.LongestGap, f.LongestGapAt = s.longestGap, s.longestGapAt.Sub(s.started)
		}
	}
	return f
}

// String returns the line of figures that tests print.
func (r Report) String() string {
	line := fmt.Sprintf("stream writes: %s; stream searches: %s; writes: %s; reads: %s; %d ids, %s",
		r.StreamWrites.line("acknowledged"), r.StreamSearches.line("answered"),
		r.Writes.line("acknowledged"), r.Reads.line("answered"), r.IDs, round(r.Duration))
	if r.Stale > 0 {
		line += fmt.Sprintf("; %d stale reads", r.Stale)
	}
	return line
}

func (f Figures) line(done string) string {
	return fmt.Sprintf("%d %s, %d raw failures, %d failed after retries (%d unknown), longest gap %s at +%s",
		f.Succeeded, done, f.RawFailures, f.Failed, f.Unknown, round(f.LongestGap), round(f.LongestGapAt))
}

func (f StreamFigures) line(done string) string {
	return fmt.Sprintf("%d %s, %.2f s of outage, longest %s", f.Succeeded, done, f.Outage.Seconds(), round(f.Longest))
}

func round(d time.Duration) time.Duration {
	if d < time.Second {
		return d.Round(time.Millisecond)
	}
	return d.Round(10 * time.Millisecond)
}

// errorSample counts the first few kinds of errors.
type errorSample map[string]int

func (s errorSample) add(err error) {
	const keep, length = 20, 240
	text := err.Error()
	if len(text) > length {
		text = text[:length] + "…"
	}
	if _, known := s[text]; known || len(s) < keep {
		s[text]++
	}
}

// ErrorSample lists the errors, the most frequent first, one per line.
func (r Report) ErrorSample() string {
	texts := make([]string, 0, len(r.Errors))
	for text, count := range r.Errors {
		texts = append(texts, fmt.Sprintf("%6d x %s", count, text))
	}
	for text, count := range r.StreamErrors {
		texts = append(texts, fmt.Sprintf("%6d x in the stream: %s", count, text))
	}
	slices.SortFunc(texts, func(a, b string) int { return strings.Compare(b, a) })
	return strings.Join(texts, "\n")
}

// Budget is what a test allows: requests that fail after their retries, of writers and readers together, the
// longest gap of either, and the outage of the stream's writes and of its searches. A zero duration is not checked.
type Budget struct {
	Failed   int
	WriteGap time.Duration
	ReadGap  time.Duration
	Outage   time.Duration
}

// Within returns an error that names each figure that is over the budget. No
// requests at all is over any budget: it would prove nothing.
func (r Report) Within(budget Budget) error {
	var over []string
	if r.acknowledged() == 0 || r.answered() == 0 {
		over = append(over, fmt.Sprintf("%d writes and %d reads succeeded, at least one of each is needed", r.acknowledged(), r.answered()))
	}
	if failed := r.Writes.Failed + r.Reads.Failed; failed > budget.Failed {
		over = append(over, fmt.Sprintf("%d requests failed after retries, %d allowed", failed, budget.Failed))
	}
	if budget.WriteGap > 0 && r.Writes.LongestGap > budget.WriteGap {
		over = append(over, fmt.Sprintf("no write for %s, %s allowed", round(r.Writes.LongestGap), budget.WriteGap))
	}
	if budget.ReadGap > 0 && r.Reads.LongestGap > budget.ReadGap {
		over = append(over, fmt.Sprintf("no read for %s, %s allowed", round(r.Reads.LongestGap), budget.ReadGap))
	}
	if budget.Outage > 0 && r.StreamWrites.Outage > budget.Outage {
		over = append(over, fmt.Sprintf("an outage of writes of %s, %s allowed", round(r.StreamWrites.Outage), budget.Outage))
	}
	if budget.Outage > 0 && r.StreamSearches.Outage > budget.Outage {
		over = append(over, fmt.Sprintf("an outage of searches of %s, %s allowed", round(r.StreamSearches.Outage), budget.Outage))
	}
	if len(over) > 0 {
		return fmt.Errorf("over budget: %s", strings.Join(over, "; "))
	}
	return nil
}
