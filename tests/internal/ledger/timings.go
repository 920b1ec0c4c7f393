package ledger

import (
	"slices"
	"time"
)

// Timing says when a write of the stream was sent, and when it was acknowledged.
type Timing struct{ Sent, Acknowledged time.Time }

// AcknowledgedSince returns the writes of the stream that were sent after a time, in the order of their answers.
func (l *Ledger) AcknowledgedSince(since time.Time) (timings []Timing) {
	for _, write := range l.acknowledgedOfStream() {
		if write.sent.After(since) {
			timings = append(timings, Timing{Sent: write.sent, Acknowledged: write.ended})
		}
	}
	return timings
}

// LostWrites returns the last acknowledged write of each id of the stream that a verdict lists as lost or returned.
func (l *Ledger) LostWrites(v Verdict) map[uint64]Timing {
	lost := map[uint64]Timing{}
	for _, write := range l.acknowledgedOfStream() {
		if slices.Contains(v.lostIDs, write.ID) {
			lost[write.ID] = Timing{Sent: write.sent, Acknowledged: write.ended}
		}
	}
	return lost
}

func (l *Ledger) acknowledgedOfStream() []timedWrite {
	l.stream.mu.Lock()
	defer l.stream.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(l.stream.record), func(write timedWrite) bool { return write.Outcome != Acknowledged })
}
