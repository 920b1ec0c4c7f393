// Package lostpeers finds the peers whose nodes are dead or whose server hangs, and makes new connections of the own server to
// them fail at once. The server would wait for its timeouts, and find that out for each shard by itself, while the writes to all
// others wait too.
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
	// lostOpinionLife is the same for an opinion that only keeps a verdict, and allows for starved sidecars.
	lostOpinionLife = 5 * time.Second
	// askEvery is how often an opinion is asked for without a suspicion. A pod that only receives nothing has none.
	askEvery = time.Second
	// failingFor is how long a failed message of the server counts. The sidecar's look at the server can be seconds late.
	failingFor = 10 * time.Second
)

// peer is what the sidecar knows about another member.
type peer struct {
	host string
	// ips are the last addresses that DNS has given, at resolved. They have changed at moved.
	ips             []string
	resolved, moved time.Time
	count           silence.Count
	// failed is when the last message of the own server to it has failed; zero if one has got through since.
	failed time.Time
	// opinion is that of its sidecar, which was asked for it at asked.
	opinion protocol.Opinion
	asked   time.Time
	// asking is when the last request for it began.
	asking time.Time
	// lost is since when its name is diverted, or zero.
	lost time.Time
	// ignored counts the connections that its kernel has accepted since the last reaction of its server.
	ignored int
}

func (p *peer) silent() bool { return p.count.Silent() >= lostAfter }

// majority reports whether the own sidecar and those that agree with it about a peer are a majority of all members. With fewer,
// a link that flaps between two pods would make them give each other up.
func majority(suspect *peer, others map[int]*peer, agrees func(*peer) bool) bool {
	votes, members := 1, len(others)+1
	for _, other := range others {
		if other != suspect && agrees(other) {
			votes++
		}
	}
	return 2*votes > members
}

// agreed reports whether a majority finds a peer silent, by the opinions that were asked for after a time.
func agreed(suspect *peer, others map[int]*peer, since time.Time) bool {
	return suspect.silent() && majority(suspect, others, func(other *peer) bool {
		return other.asked.After(since) && slices.Contains(other.opinion.Silent, suspect.host)
	})
}

// lostSince returns the next value of lost. Only an answer of the peer ends it, so a slow opinion interrupts no diversion.
func lostSince(p *peer, others map[int]*peer, now time.Time) time.Time {
	switch {
	case !p.silent():
		return time.Time{}
	case p.lost.IsZero() && agreed(p, others, now.Add(-opinionLife)):
		return now
	default:
		return p.lost
	}
}

// Reception is what a majority of the members says of the sidecar's own pod.
type Reception struct {
	// Silent is true if they find it silent at its present address. Failing is true if their servers' messages to it fail
	// too, which a firewall that only drops new connections does not cause.
	Silent, Failing bool
}

func reception(host string, ips []string, others map[int]*peer, now time.Time) Reception {
	silent, failing, members := 0, 0, len(others)+1
	for _, other := range others {
		present := slices.ContainsFunc(other.opinion.SilentAt, func(ip string) bool { return slices.Contains(ips, ip) })
		if !present || now.Sub(other.asked) >= opinionLife {
			continue
		}
		silent++
		if slices.Contains(other.opinion.Failing, host) {
			failing++
		}
	}
	return Reception{Silent: 2*silent > members, Failing: 2*failing > members}
}
