// Package fence ends the server of a pod that is cut off from its peers. Such a server disables the replicas that it cannot
// reach, for itself alone, and then acknowledges writes that the majority overwrites when it is back
// (lib/collection/src/shards/replica_set/update.rs).
package fence

import "fmt"

// Standing is what a sidecar knows about a peer.
type Standing int

// Values of Standing. All but Reached are peers that the sidecar cannot connect to.
const (
	Unknown  Standing = iota // it may run and have a majority
	Reached                  // its pod accepts connections, or is the sidecar's own
	Gone                     // its server does not run, or still loads its collections
	Isolated                 // it reports that it reaches no majority either
	Fenced                   // as Isolated, and it has fenced its server for that
)

// Case is what a decision depends on.
type Case struct {
	// Peers are all members of the cluster, with the sidecar's own, in order of their ordinals.
	Peers []Standing
	// HasFenced is true if the server was fenced at any time since it last reached a majority.
	HasFenced bool
	// Unreachable is true if a majority cannot reach the pod, whatever it reaches itself.
	Unreachable bool
	// Exempt is true if an operator wants the server to run.
	Exempt bool
}

// Verdict says whether the server must not run, and why.
type Verdict struct {
	Fence bool
	Why   string
}

// Decide returns the verdict for one round of probes. It knows nothing of leaders and of servers that start, so neither
// causes a fence.
func Decide(c Case) Verdict {
	reached := c.count(Reached)
	others := len(c.Peers) - reached - c.count(Gone)
	reaches := fmt.Sprintf("it reaches %d of %d peers, counting itself", reached, len(c.Peers))
	switch {
	case c.Unreachable && !c.Exempt:
		return Verdict{Fence: true, Why: "a majority of the peers cannot reach it"}
	case !c.isolated():
		return Verdict{Why: reaches}
	case c.Exempt:
		return Verdict{Why: "an operator has lifted the fence"}
	case c.HasFenced && others > 0 && others == c.count(Fenced):
		return Verdict{Why: "all peers were fenced"}
	case 2*others > len(c.Peers):
		return Verdict{Fence: true, Why: reaches + ", and the others may be a majority"}
	// Both halves would acknowledge writes alone. One yields, but only to a half that is known to run: otherwise the loss
	// of one node of two would stop the other.
	case others == reached && c.lowest() == Isolated:
		return Verdict{Fence: true, Why: reaches + ", and the other half has the lowest ordinal"}
	default:
		return Verdict{Why: "the peers that it does not reach are gone, or too few for a majority"}
	}
}

func (c Case) isolated() bool { return len(c.Peers) > 1 && 2*c.count(Reached) <= len(c.Peers) }

func (c Case) count(wanted Standing) (n int) {
	for _, s := range c.Peers {
		if s == wanted {
			n++
		}
	}
	return n
}

// lowest returns the standing of the lowest ordinal that is not gone.
func (c Case) lowest() Standing {
	for _, s := range c.Peers {
		if s != Gone {
			return s
		}
	}
	return Gone
}
