// Package fence ends the server of a pod that is cut off from its peers. Such a server disables the replicas that it cannot
// reach, for itself alone, and then acknowledges writes that the majority overwrites when it is back
// (lib/collection/src/shards/replica_set/update.rs).
package fence

import (
	"fmt"
	"slices"
	"strings"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

// Standing is what a sidecar knows about a peer.
type Standing int

// Values of Standing. All but Reached are peers that the sidecar cannot connect to.
const (
	Unknown  Standing = iota // it may run and have a majority
	Reached                  // its pod accepts connections, or is the sidecar's own
	Gone                     // its server does not run, or still loads its collections
	Isolated                 // it reports that it reaches no majority either
	Fenced                   // as Isolated, and it has fenced its server for that
	Alone                    // as Isolated, and its server is fenced because it has acknowledged writes alone
)

// Case is what a decision depends on.
type Case struct {
	// Peers are all members of the cluster, with the sidecar's own, in order of their ordinals.
	Peers []Standing
	// HasFenced is true if the server was fenced at any time since it last reached a majority.
	HasFenced bool
	// Unreachable is true if a majority cannot reach the pod, whatever it reaches itself.
	Unreachable bool
	// Renewed is true if the peers that it does not reach are gone, or have just renewed their reports.
	Renewed bool
	// NeedsMajority is true if each write to its server needs a majority of three or more Active replicas.
	NeedsMajority bool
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
	case c.HasFenced && others > 0 && others == c.count(Fenced)+c.count(Alone):
		return Verdict{Why: "all peers were fenced"}
	case others > reached && c.nobodyCanOverwrite(others):
		return Verdict{Why: "no peer reaches a majority"}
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

// nobodyCanOverwrite is true if no other peer can go on without this one, and this one refuses writes by itself. A peer that is
// fenced for its isolation may have seen a majority go on, and so may one that no longer reports.
func (c Case) nobodyCanOverwrite(others int) bool {
	return c.NeedsMajority && !c.HasFenced && c.Renewed && others == c.count(Isolated)+c.count(Alone)
}

// needMajority reports whether the writes of all collections do. With fewer Active replicas, a lone writer cannot be detected.
// Only tend writes to shepherd's own collections, and it repeats that.
func needMajority(collections []clusterapi.CollectionState) bool {
	for _, c := range collections {
		if c.Name == marks.TokenCollection || strings.HasPrefix(c.Name, marks.SmokePrefix) {
			continue
		}
		all, active := map[clusterapi.ShardID]int{}, map[clusterapi.ShardID]int{}
		for _, r := range c.Replicas {
			all[r.Shard]++
			if r.State == clusterapi.Active {
				active[r.Shard]++
			}
		}
		if slices.ContainsFunc(c.Shards, func(id clusterapi.ShardID) bool { return active[id] < 3 || 2*c.WriteConsistencyFactor <= all[id] }) {
			return false
		}
	}
	return true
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
