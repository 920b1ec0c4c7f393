package proxyqueue

import (
	"math/bits"
	"time"
)

// This file has the rules, as pure functions. Each is needed by a scene of TestTheRules.

// The queue counts time in ticks.
const (
	tick      = 100 * time.Millisecond
	perSecond = int(time.Second / tick)
)

// These are ticks.
const (
	// lease is how long a request usually keeps its place. So neither a dead server nor a lost line of the log blocks the queue.
	lease = 3 * perSecond
	// slowest bounds the latency that the queue takes for a key's own.
	slowest = 10 * perSecond
	// A request of a key without a success waits no longer than this. It has one of nginx' places meanwhile, and may be wrong.
	unprovenWait = 2 * lease
	// A client that leaves within tooLate after the admission has used up its time in the queue.
	tooLate = 3
	// In an overload, a request is refused once it has waited for longestWait.
	longestWait = perSecond / 2
)

// These are seconds.
const (
	// onset is for how long arrivals must outrun answers. The stall after a node's death lasts six.
	onset = 8
	// Clients that repeat a refused request outrun the answers only because they are refused. So after refusing seconds, the queue
	// refuses nothing for trial seconds, in which such clients come to wait.
	refusing = 8
	trial    = 3
)

// depths have the work that the servers get of each kind, as the ticks in which they finish it. Searches have less, because each step
// of a write waits behind them.
var depths = map[string]int{"writes": 12, "searches": 4}

// sparePlaces need not be earned.
const sparePlaces = 4

// leaseOf returns the ticks for which a request keeps its place. latency is what its key's requests take without any queue.
func leaseOf(latency int) int { return max(lease, 2*latency) }

// earnings returns how many places the end of a request adds, and for how many ticks. age is the time since its admission.
func earnings(outcome Outcome, depth, bytes, age, latency int) (places, ticks int) {
	switch {
	case outcome == Answered:
		// Each doubling from 4 KiB on takes a sixth away. So a bulk load through one pod of the proxy yields to small requests on another.
		depth = max(depth/4, depth-depth*bits.Len(uint(bytes>>12))/6)
		// Requests that are slow by themselves, such as uploads from far away, get more places until those make them slower.
		return 1, max(depth, latency+latency/4)
	case outcome == Left && age < tooLate:
		// After a stall, all at the head of the queue are about to leave. Only more places reach a client that still has time.
		return 2, lease
	default:
		return 0, 0
	}
}

// hasPlace reports whether a key that holds some of the taken places gets another. A quarter more is the reserve of the smaller keys.
func hasPlace(earned, taken, ofKey int) bool {
	places := sparePlaces + earned
	if 2*ofKey < taken {
		places += places / 4
	}
	return taken < places
}

// second counts the requests of one second. Those that end with an error do not count: they say nothing about the load.
type second struct {
	arrived, answered, left, refused int
	// waiting is their number at its end.
	waiting int
}

// pressure is what the past seconds say about an overload.
type pressure struct {
	// behind rises in each second in which the arrivals outrun the answers, and falls in the others.
	behind int
	// left counts the clients that have left, less the answers since. Clients that began together also leave together, and come again.
	left int
	// leaving is whether there were such clients since behind was 0.
	leaving bool
}

func (p pressure) overloaded() bool { return p.behind >= onset && p.leaving }

// after returns the pressure one second later. A twentieth more arrivals than answers is noise.
func (p pressure) after(s second) pressure {
	p.left = max(0, p.left+s.left-s.answered)
	outrun := 20*(s.arrived-s.answered) > s.answered || p.left > 0
	switch {
	case p.behind == onset+refusing:
		p.behind, p.left = onset-trial, 0
	case s.waiting > 0 && s.answered+s.left+s.refused == 0: // a stall, in which a refusal helps nobody
	case s.waiting+s.left+s.refused > 0 && outrun:
		p.behind++
	default:
		p.behind = max(0, p.behind-1)
	}
	if p.behind == 0 {
		return pressure{}
	}
	p.leaving = p.leaving || p.left > 0
	if !p.leaving {
		p.behind = min(p.behind, onset)
	}
	return p
}
