// Package silence tells a pod whose node is dead from one that merely has no server. The kernel of a live node accepts or refuses
// a connection, however little CPU time its processes get, and a dead one says nothing.
package silence

import (
	"context"
	"errors"
	"net"
	"slices"
	"syscall"
	"time"
)

const (
	// Every is the time between two probes of a pod. A probe waits for none before it.
	Every = 250 * time.Millisecond
	// patience is the timeout of a probe.
	patience = time.Second
	// mostCounted is far more than any verdict needs.
	mostCounted = 100
)

// Dialer connects to a port of a pod.
type Dialer = func(ctx context.Context, network, address string) (net.Conn, error)

// Outcome is the result of a probe.
type Outcome int

// Values of Outcome.
const (
	Unknown Outcome = iota // the probe was canceled, or this process had no CPU time for it
	Accepted
	Refused
	Dropped
)

// Probe connects to some addresses of a pod, and returns the first answer. Without one, it takes its whole timeout, also if a
// router has reported an error at once.
func Probe(ctx context.Context, dial Dialer, addresses []string) Outcome {
	began := time.Now()
	bounded, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	answers := make(chan Outcome, len(addresses))
	for _, address := range addresses {
		go func() { answers <- connect(bounded, dial, address) }()
	}
	for range addresses {
		if answer := <-answers; answer != Dropped {
			return answer
		}
	}
	<-bounded.Done()
	late := time.Since(began) > patience+Every
	if late || ctx.Err() != nil || len(addresses) == 0 {
		return Unknown
	}
	return Dropped
}

func connect(ctx context.Context, dial Dialer, address string) Outcome {
	connection, err := dial(ctx, "tcp", address)
	switch {
	case err == nil:
		_ = connection.Close()
		return Accepted
	case errors.Is(err, syscall.ECONNREFUSED), errors.Is(err, syscall.ECONNRESET):
		return Refused
	default:
		return Dropped
	}
}

// Count follows the probes of one pod. It counts probes and not time, so that a starved process suspects nobody.
type Count struct {
	// answered is when the last probe began that got an answer, and dropped has the beginnings of those since.
	answered time.Time
	dropped  []time.Time
	accepted int
}

// Add takes the outcome of a probe. Outcomes can come in another order than their probes.
func (c *Count) Add(began time.Time, outcome Outcome) {
	if outcome == Unknown || began.Before(c.answered) {
		return
	}
	c.accepted++
	if outcome != Accepted {
		c.accepted = 0
	}
	if outcome != Dropped {
		c.answered = began
		c.dropped = slices.DeleteFunc(c.dropped, began.After)
		return
	}
	c.dropped = append(c.dropped, began)
	c.dropped = c.dropped[max(0, len(c.dropped)-mostCounted):]
}

// Silent returns for how long the pod has answered no probe, at least.
func (c *Count) Silent() time.Duration {
	if len(c.dropped) == 0 {
		return 0
	}
	return patience + Every*time.Duration(len(c.dropped)-1)
}

// Accepting returns for how long the pod has accepted every probe, at least.
func (c *Count) Accepting() time.Duration { return Every * time.Duration(c.accepted) }
