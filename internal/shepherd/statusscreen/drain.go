package statusscreen

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/decide"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// Drain is what is left on all peers that leave.
type Drain struct {
	Replicas int   `json:"replicas"`
	Bytes    int64 `json:"bytes"`
	// Blocked has the causes for which replicas cannot move now, sorted; see plan.Cause.
	Blocked []string `json:"blocked,omitempty"`
	// Seconds is the expected time of the transfers, one after another at decide.AssumedSpeed. It is 0 while the drain is
	// blocked, or while tend changes nothing.
	Seconds int `json:"seconds,omitempty"`
}

// drain returns nil unless a peer that leaves has replicas.
func drain(p topology.ClusterState, o decide.Decision) *Drain {
	var d Drain
	var expected time.Duration
	shards := map[plan.ShardName]bool{}
	for _, c := range p.Collections {
		for _, s := range c.Shards {
			// A peer that does not answer reports no size, and another copy is sent in place of its own.
			var bytes int64
			for _, r := range s.Replicas {
				bytes = max(bytes, r.Bytes)
			}
			for _, r := range s.Replicas {
				if o.Goal.Leaving[r.Peer] {
					shards[plan.ShardName{Collection: c.Name, Shard: s.ID}] = true
					d.Replicas++
					d.Bytes += bytes
					expected += decide.TransferTime(bytes, decide.AssumedSpeed)
				}
			}
		}
	}
	if d.Replicas == 0 {
		return nil
	}
	for _, b := range o.Plan.Blocked {
		// A block names the peer that a shard waits for, which may be one that stays.
		if o.Goal.Leaving[b.Peer] || shards[b.Shard] {
			d.Blocked = append(d.Blocked, string(b.Cause))
		}
	}
	slices.Sort(d.Blocked)
	d.Blocked = slices.Compact(d.Blocked)
	if len(d.Blocked) == 0 && o.Held == "" {
		d.Seconds = int(expected.Round(time.Second).Seconds())
	}
	return &d
}

// String returns one line.
func (d Drain) String() string {
	state := "held"
	switch {
	case len(d.Blocked) > 0:
		state = "blocked (" + strings.Join(d.Blocked, ", ") + ")"
	case d.Seconds > 0:
		state = fmt.Sprintf("about %s left at %s/s", time.Duration(d.Seconds)*time.Second, Size(decide.AssumedSpeed))
	}
	return fmt.Sprintf("draining %d replicas of %s: %s", d.Replicas, Size(d.Bytes), state)
}
