// Package lostpeers finds the peers whose nodes are dead, and makes new connections of the own server to them fail at once. The
// server would wait for its timeouts, and find that out for each shard by itself, while the writes to all others wait too.
package lostpeers

import (
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/silence"
)

const (
	// lostAfter is the silence that a sidecar needs for its opinion. A shorter one gains nothing, because the first writes wait
	// at least as long on their open connections.
	lostAfter = 2500 * time.Millisecond
	// opinionLife is how long an opinion counts from when it was asked for.
	opinionLife = 1500 * time.Millisecond
)

// peer is what the sidecar knows about another member.
type peer struct {
	host string
	// ips are the last addresses that DNS has given, at resolved.
	ips      []string
	resolved time.Time
	count    silence.Count
	// opinion is that of its sidecar, which was asked for it at asked.
	opinion protocol.Opinion
	asked   time.Time
	// lost is since when its name is diverted, or zero.
	lost time.Time
}

func (p *peer) silent() bool { return p.count.Silent() >= lostAfter }

// agreed reports whether the sidecars of a majority of all members find a peer silent, and the own one is among them. With
// fewer, a link that flaps between two pods would make them give each other up.
func agreed(suspect *peer, others map[int]*peer, now time.Time) bool {
	if !suspect.silent() {
		return false
	}
	votes, members := 1, len(others)+1
	for _, other := range others {
		current := now.Sub(other.asked) < opinionLife
		if other != suspect && current && slices.Contains(other.opinion.Silent, suspect.host) {
			votes++
		}
	}
	return 2*votes > members
}

// lostSince returns the next value of lost. Only an answer of the peer ends it, so a slow opinion interrupts no diversion.
func lostSince(p *peer, others map[int]*peer, now time.Time) time.Time {
	switch {
	case !p.silent():
		return time.Time{}
	case p.lost.IsZero() && agreed(p, others, now):
		return now
	default:
		return p.lost
	}
}
