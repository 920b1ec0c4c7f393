package watch

import (
	"fmt"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// This file decides whether the other peers can work without this one.

// waitsForPeers decides without the permit: whether the other peers can work without this one.
func (c StopCase) waitsForPeers() StopVerdict {
	switch joined := c.Picture.Joined(c.Self.Peer); {
	case !joined && c.KeyRefused >= c.Limits.APIWait && c.KeyRefused > 0:
		return release(KeyRefused, "the server has refused the API key for %s, so it is unknown what a stop loses; this pod holds the stop permit", c.KeyRefused.Round(time.Second))
	case !joined && c.KeyRefused > 0:
		return hold(ForKey, "the server refuses the API key, so it is unknown what a stop would lose; waiting up to %s", c.Limits.APIWait)
	case !joined:
		return hold(ForShards, "the server has not been observed together with its peers, so it is unknown what a stop would lose")
	case (c.Picture.Unreported || c.Picture.Recalled) && !c.ListsOnly:
		return hold(ForShards, "no peer reports its shards, so it is unknown what a stop would lose")
	}
	if why := c.lastCopy(); why != "" {
		return hold(ForShards, "%s", why)
	}
	if why := c.noMajority(); why != "" {
		return hold(ForVoters, "%s", why)
	}
	if len(c.CrashLoops) > 0 {
		return hold(ForCrashLoop, "%s crashed on the old revision, and must run on the new one first", some(c.CrashLoops))
	}
	if why := c.onTrial(); why != "" {
		return hold(ForTrial, "%s", why)
	}
	return c.permitted()
}

// permitted returns the release of a stop that needs nothing but the permit.
func (c StopCase) permitted() StopVerdict {
	for _, r := range c.Picture.Replicas(c.Self.Peer) {
		if shard, _ := c.Picture.Shard(r.Collection, r.Shard); len(shard.Replicas) == 1 {
			return release(Permitted, "this pod holds the stop permit; its shards with one replica got no temporary one within rollout.temporaryReplicas, and are unavailable until it is back")
		}
	}
	return release(Permitted, "every shard has a copy on another peer, and this pod holds the stop permit")
}

// trial is how long the first server of another version must have run before the next one is replaced. One that ends soon
// after its start is ready for a moment, and a rollout would go on with the next pod.
const trial = 30 * time.Second

// onTrial returns why no server of another version has proven itself yet, or "" if one has or if there is none.
func (c StopCase) onTrial() string {
	me, _ := c.Picture.Member(c.Self.Peer)
	why := ""
	for _, m := range c.Picture.Members {
		if m.Version == "" || me.Version == "" || m.Version == me.Version {
			continue
		}
		// The start is by the clock of another node.
		if age := c.Picture.At.Sub(m.Started).Abs(); age >= trial {
			return ""
		}
		why = fmt.Sprintf("%s is the first to run Qdrant %s, and has done so for less than %s", m, m.Version, trial)
	}
	return why
}

// heals reports whether a restart of the server is what helps: its consensus has stopped, and so has that of so many
// others that no majority works, or is about to. Waiting for the others would be in vain, because they wait as well.
func (c StopCase) heals() bool {
	me, found := c.Picture.Member(c.Self.Peer)
	if !found || !stopped(me) {
		return false
	}
	working, voters := c.Picture.Voters()
	for _, m := range c.Picture.Members {
		if m.Restarting && m.Raft.IsVoter && c.Picture.Joined(m.ID) {
			working++
		}
	}
	return 2*working <= voters
}

// full returns the other peers that take no writes, because they are over their quotas. For a server that takes none
// either they are as good as any: more memory comes by a restart of all of them.
func (c StopCase) full() (full []clusterapi.PeerID) {
	if me, _ := c.Picture.Member(c.Self.Peer); me.Quota.Full() != "" {
		return nil
	}
	for _, m := range c.Picture.Members {
		if m.Quota.Full() != "" {
			full = append(full, m.ID)
		}
	}
	return full
}

// lastCopy names the shards that would have no Active copy that takes writes. If the pod comes back, a shard with a
// single replica by configuration does not count.
func (c StopCase) lastCopy() string {
	joined, full := c.Picture.Size(), c.full()
	var last []string
	for _, collection := range c.Picture.Collections {
		for _, shard := range collection.Shards {
			own, here := shard.On(c.Self.Peer)
			if own.State == topology.Dummy && !c.leaves() {
				continue // it serves nothing, and its files stay
			}
			several := c.leaves() || collection.Wanted(shard, joined) > 1 || len(shard.Replicas) > 1
			if here && several && !c.Picture.WholeWithout(shard, append(full, c.Self.Peer)...) {
				last = append(last, fmt.Sprintf("%s/%d", collection.Name, shard.ID))
			}
		}
	}
	answers := "answers"
	if len(full) > 0 {
		answers = fmt.Sprintf("answers and takes writes (over its quota: %s)", c.Picture.Name(full[0]))
	}
	switch len(last) {
	case 0:
		return ""
	case 1:
		return fmt.Sprintf("shard %s has no other Active replica on a peer that %s", last[0], answers)
	default:
		return fmt.Sprintf("%d shards have no other Active replica on a peer that %s: %s", len(last), answers, some(last))
	}
}

// noMajority returns why the remaining voters would be too few, or "". With two voters both are needed, so waiting
// would not help.
func (c StopCase) noMajority() string {
	_, voters := c.Picture.Voters()
	remain, _ := c.Picture.Voters(c.Self.Peer)
	if voters >= 3 && 2*remain <= voters {
		return fmt.Sprintf("%d of %d voters would remain, which is not a majority", remain, voters)
	}
	return ""
}

// givenUp describes what a stop loses if its hold runs out of time.
func (c StopCase) givenUp() string {
	shards, voters := c.lastCopy(), c.noMajority()
	switch {
	case shards != "" && voters != "":
		return "although " + shards + ", and " + voters
	case shards != "" || voters != "":
		return "although " + shards + voters
	case !c.Picture.Joined(c.Self.Peer):
		return "although the server has not been observed together with its peers"
	default:
		return "although it still waits; each of its shards has an Active replica on another peer"
	}
}
