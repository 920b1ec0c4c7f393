package ledger

import (
	"slices"
	"time"
)

// Period has the figures of the stream's requests that fell due in one stretch of time.
type Period struct {
	From                                 time.Time
	Writes, FailedWrites, FailedSearches int
	// MedianWrite includes the writes that failed.
	MedianWrite time.Duration
}

// Periods cuts the stream into periods of a length, from the start of the ledger to its last request that has ended.
func (l *Ledger) Periods(length time.Duration) []Period {
	l.stream.mu.Lock()
	defer l.stream.mu.Unlock()
	return periodsOf(l.started, length, l.stream.writes, l.stream.searches)
}

func periodsOf(started time.Time, length time.Duration, writes, searches []request) (periods []Period) {
	placeOf := func(r request) int {
		place := int(r.due.Sub(started) / length)
		for len(periods) <= place {
			periods = append(periods, Period{From: started.Add(time.Duration(len(periods)) * length)})
		}
		return place
	}
	times := map[int][]time.Duration{}
	for _, write := range writes {
		if write.abandoned {
			continue
		}
		place := placeOf(write)
		times[place] = append(times[place], write.took)
		if write.failed {
			periods[place].FailedWrites++
		}
	}
	for _, search := range searches {
		place := placeOf(search)
		if search.failed && !search.abandoned {
			periods[place].FailedSearches++
		}
	}
	for place, took := range times {
		slices.Sort(took)
		periods[place].Writes, periods[place].MedianWrite = len(took), took[len(took)/2]
	}
	return periods
}
