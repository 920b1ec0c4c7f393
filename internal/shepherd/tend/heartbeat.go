package tend

import (
	"fmt"
	"sync"
	"time"
)

// silentFor is how long the loop may be silent beyond its interval. It reports before each observation and before
// each change, and the longest change, a snapshot of a shard that is given up, may take 5 minutes; twice that leaves
// time for the calls around it.
const silentFor = 10 * time.Minute

// Heartbeat tells whether the loop still runs. The zero value is the heartbeat of a loop that has not begun.
type Heartbeat struct {
	mu    sync.Mutex
	last  time.Time
	bound time.Duration
}

// Err returns an error if the loop runs and has been silent for too long. A process that waits for the leader's Lease
// has no loop, and is well.
func (p *Heartbeat) Err() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if silent := time.Since(p.last); !p.last.IsZero() && silent > p.bound {
		return fmt.Errorf("the loop has been silent for %s, longer than %s", silent.Round(time.Second), p.bound)
	}
	return nil
}

// beat records that the loop runs.
func (p *Heartbeat) beat(bound time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.last, p.bound = time.Now(), bound
}

// stop records that the loop has ended.
func (p *Heartbeat) stop() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.last = time.Time{}
}

func (o Options) beat() { o.Heartbeat.beat(silentFor + max(o.Interval, o.MaxBackoff)) }
