package watch

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// missed is how many consecutive looks the own server must leave unanswered to count as silent: a busy server can
// miss one.
const missed = 3

// Self is what the sidecar knows about its own server from asking only that server.
type Self struct {
	// Peer is the last id that the server answered with; 0 if it has not answered since the sidecar started.
	Peer clusterapi.PeerID
	// Answers is true if the server answered at the last look; otherwise Cause says why not. Misses counts consecutive
	// looks without a sign of life.
	Answers bool
	Cause   topology.Cause
	Misses  int
	// Peers is how many peers the server lists.
	Peers int
	// Refusals counts consecutive looks at which nothing accepted the connection.
	Refusals int
	// Single is true if the server runs without cluster mode.
	Single bool
}

// Silent reports whether the server has left several consecutive looks unanswered.
func (s Self) Silent() bool { return s.Misses >= missed }

// Down reports whether nothing accepted connections at several consecutive looks.
func (s Self) Down() bool { return s.Refusals >= missed }

// Progress records how far one process of the server has started. It outlives the sidecar, but not the process.
type Progress struct {
	// Process is the start time of the process.
	Process time.Time `json:"process"`
	// Closed is true once the process has been whole.
	Closed bool `json:"closed"`
	// Sick has the peer's own replicas that were unhealthy at some look; the value is false once they were healthy
	// later.
	Sick map[string]bool `json:"sick,omitempty"`
}

// Readiness says whether the pod is ready, with a sentence that gives the reason.
type Readiness struct {
	Ready bool
	Why   string
}

func fencedFor(why string) Readiness { return Readiness{Why: "the server is fenced: " + why} }

// Observe evaluates one look: the answer of the own server, the picture of all peers, and whether /readyz succeeded.
// It returns the new progress and does not change g.
//
// The progress closes when the process is whole: until then its replicas may miss writes and must not count as
// copies. Later trouble in the cluster does not open it again, because one lost peer would remove all others from the
// Services.
func (g Progress) Observe(me Self, p topology.ClusterState, readyz bool) (Progress, Readiness) {
	switch {
	case me.Silent():
		g.Closed = false
		return g, Readiness{Why: "the server does not answer"}
	case me.Cause == topology.RefusedKey && g.Closed:
		return g, Readiness{Ready: true, Why: "whole when last observed; the server refuses the API key"}
	case me.Cause == topology.RefusedKey:
		return g, Readiness{Why: "the server refuses the API key, so it is unknown whether it is whole"}
	case !me.Answers && g.Closed:
		return g, Readiness{Ready: true, Why: "whole, although the server did not answer at the last look"}
	case !me.Answers:
		return g, Readiness{Why: "the server did not answer at the last look"}
	case me.Single:
		g.Closed = readyz || g.Closed
		if !g.Closed {
			return g, Readiness{Why: "/readyz says no"}
		}
		return g, Readiness{Ready: true, Why: "the server is ready; it runs without cluster mode"}
	}
	member, found := p.Member(me.Peer)
	if !found || !member.Answers {
		if g.Closed {
			return g, Readiness{Ready: true, Why: "whole"}
		}
		return g, Readiness{Why: "the server has not been observed together with its peers yet"}
	}
	if !member.Reported {
		// The server was not asked for its shards, or its telemetry waits, for example while it recovers a snapshot.
		if why := lost(member, p); g.Closed && why != "" {
			g.Closed = false
			return g, Readiness{Why: why}
		}
		if g.Closed {
			return g, Readiness{Ready: true, Why: "whole when last observed"}
		}
		return g, Readiness{Why: "the server has not reported its shards yet"}
	}
	if !member.Started.Equal(g.Process) {
		g = Progress{Process: member.Started}
	}
	g.Sick = remember(g.Sick, p.Replicas(me.Peer))

	why := lost(member, p)
	if why != "" {
		g.Closed = false
		return g, Readiness{Why: why}
	}
	if g.Closed {
		return g, Readiness{Ready: true, Why: "whole"}
	}
	if why := g.missing(member, p, readyz); why != "" {
		return g, Readiness{Why: why}
	}
	g.Closed = true
	if full := member.Quota.Full(); full != "" {
		return g, Readiness{Ready: true, Why: "whole, except for what the server recovers when it is below its quota of " + full}
	}
	return g, Readiness{Ready: true, Why: "whole"}
}

func name(r topology.ShardReplica) string { return fmt.Sprintf("%s/%d", r.Collection, r.Shard) }

// remember records which replicas are sick and which have recovered. It drops replicas that the peer no longer has.
func remember(sick map[string]bool, replicas []topology.ShardReplica) map[string]bool {
	next := map[string]bool{}
	for _, r := range replicas {
		name := name(r)
		_, known := sick[name]
		switch {
		case known && r.State.Healthy():
			next[name] = false
		case known:
			next[name] = sick[name] // once healthy is enough: what fails later is not caused by this start
		case !r.State.Healthy():
			next[name] = true
		}
	}
	return next
}

// lost returns why a member no longer takes part in the cluster, or "".
func lost(me topology.Member, p topology.ClusterState) string {
	if stopped(me) && consensusWorks(p) {
		return "the server's consensus has stopped, and that of a majority works"
	}
	witnesses, without := 0, 0
	for _, other := range p.Members {
		if other.ID == me.ID || !p.Live(other.ID) {
			continue
		}
		witnesses++
		if !other.Lists(me.ID) {
			without++
		}
	}
	if 2*without > witnesses {
		return fmt.Sprintf("peer %s was removed from the cluster", me.ID)
	}
	return ""
}

// stopped reports whether the consensus of a member that answers has ended, and does not come back within a minute
// without a restart of the server. One that the server restarts by itself takes nobody out of the Services: its state
// is as old then as that of any peer that catches up.
func stopped(m topology.Member) bool { return m.Answers && !m.Working && !m.Restarting }

// consensusWorks reports whether the consensus of a majority of the voters runs, also while they elect a leader. If it
// does not, every peer still serves reads and writes, and a pod that leaves the Services helps nobody.
func consensusWorks(p topology.ClusterState) bool {
	working, voters := p.Voters()
	return 2*working > voters
}

// leaderless reports whether the consensus has stopped on so many voters that the others are no majority. There is no
// leader until they are restarted, and a rollout goes on only while the pods that it has restarted are ready.
func leaderless(p topology.ClusterState) bool {
	_, voters := p.Voters()
	away := 0
	for _, m := range p.Members {
		if p.Joined(m.ID) && m.Raft.IsVoter && stopped(m) {
			away++
		}
	}
	return 2*away >= voters
}

// upToDate reports whether the server has applied what the others know of the consensus. /readyz says that too, but
// only when no replica is Dead any more.
func upToDate(me topology.Member, p topology.ClusterState) bool {
	return me.Raft.PendingOperations == 0 && !slices.ContainsFunc(p.Members, func(m topology.Member) bool {
		return p.Live(m.ID) && m.Raft.Commit > me.Raft.Commit
	})
}

// unrecoverable returns the server's replicas that nobody can recover now: those that have missed a write while it is over its
// quota, and those of a damaged shard without an Active replica. It serves all others, so its pod does not wait for these.
func unrecoverable(me topology.Member, p topology.ClusterState) map[string]bool {
	full, byDamage := me.Quota.Full() != "", onlyDamageUnloads(me, p)
	unloaded := func(r topology.Replica) bool { return r.State == topology.Dummy }
	names := map[string]bool{}
	for _, r := range p.Replicas(me.ID) {
		shard, _ := p.Shard(r.Collection, r.Shard)
		needsRoom := r.State == clusterapi.Dead || byDamage && unloaded(r.Replica)
		withoutSource := byDamage && slices.ContainsFunc(shard.Replicas, unloaded) && !p.WholeWithout(shard)
		if full && needsRoom || withoutSource {
			names[name(r)] = true
		}
	}
	return names
}

// onlyDamageUnloads reports whether nothing but damage explains unloaded replicas. A server that loads none at all, or whose
// version differs, may have a revision that does not work, and must hold the rollout up.
func onlyDamageUnloads(me topology.Member, p topology.ClusterState) bool {
	otherVersion := slices.ContainsFunc(p.Members, func(m topology.Member) bool { return m.Version != "" && m.Version != me.Version })
	loadsSome := slices.ContainsFunc(p.Replicas(me.ID), func(r topology.ShardReplica) bool { return r.State != topology.Dummy })
	return loadsSome && !otherVersion
}

// missing returns what a process still lacks to be whole, or "".
func (g Progress) missing(me topology.Member, p topology.ClusterState, readyz bool) string {
	waived := unrecoverable(me, p)
	if me.Quota.Full() != "" || len(waived) > 0 {
		readyz = readyz || upToDate(me, p)
	}
	live, listed := 0, 0
	for _, other := range p.Members {
		if p.Live(other.ID) {
			live++
			if me.Lists(other.ID) {
				listed++
			}
		}
	}
	switch {
	case !readyz:
		return "/readyz says no: shards are not ready, or the consensus is not up to date"
	case me.Restarting:
		return "the server's consensus has ended with an error, and the server is about to restart it"
	case !me.Working:
		return "the server's consensus has stopped"
	case me.Raft.Leader == 0 && !leaderless(p):
		return "the server knows no leader"
	case !me.Raft.IsVoter:
		return "the server has no vote yet"
	case !p.Joined(me.ID) || 2*listed <= live:
		return "the server and most other peers do not list each other as one cluster"
	}
	var sick []string
	for _, name := range slices.Sorted(maps.Keys(g.Sick)) {
		if g.Sick[name] && !waived[name] {
			sick = append(sick, name)
		}
	}
	if len(sick) > 0 {
		return fmt.Sprintf("%d shard replicas are not healthy yet: %s", len(sick), some(sick))
	}
	return ""
}

// some returns the first few names of a list.
func some(names []string) string {
	const most = 5
	if len(names) > most {
		return strings.Join(names[:most], ", ") + ", …"
	}
	return strings.Join(names, ", ")
}
