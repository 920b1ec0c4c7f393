package start

import (
	"fmt"
	"strings"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

// condition tests one part of a situation.
type condition func(Situation) bool

// row is one line of the table.
type row struct {
	name string
	when []condition
	then protocol.Verdict
	// confirm requires several observations: the decision cannot be undone, and it depends on peers that do not
	// answer or on a minority of them. The first connections of a new pod can fail because its network rules are not
	// in place yet.
	confirm bool
	// why returns what was found and what a person can do.
	why func(Situation) string
}

// table holds the decisions: the first row whose conditions hold applies. Each row lists all its conditions, even
// those that follow from the rows above, so that you can read it alone.
var table = []row{
	{
		name: "a person holds the volume", when: []condition{held}, then: protocol.WaitHold,
		why: func(s Situation) string {
			return fmt.Sprintf("claim %s has the annotation %s, so the volume is mounted and no server starts; remove the annotation to go on", s.claimName(), protocol.AnnotationHold)
		},
	},
	{
		name: "the volume can't be read", when: []condition{corrupt}, then: protocol.WaitUnreadable,
		why: func(s Situation) string {
			return s.Corrupt + ": repair or restore the volume, or empty it if other peers have all its shards"
		},
	},
	{
		name: "the API key is empty", when: []condition{keyless}, then: protocol.WaitKey,
		why: func(s Situation) string {
			return "there is no API key (" + s.Keyless + "), and without one Qdrant accepts every request: write a key into the Secret of auth.existingSecret"
		},
	},
	{
		name: "the version of the server", when: []condition{wrongServer}, then: protocol.WaitVersion,
		why: func(s Situation) string { return s.WrongVersion },
	},
	{
		name: "a restored volume that does not fit", when: []condition{reached, restored, doesNotFit}, then: protocol.WaitRestore,
		why: mismatch,
	},
	{
		name: "a restored volume", when: []condition{reached, restored}, then: protocol.Restore,
		why: func(s Situation) string {
			return fmt.Sprintf("the volume comes from the volume snapshots %s: giving its peers the addresses of this release", s.Claim.Restored.Set)
		},
	},
	{
		name: "own state of another release", when: []condition{state, elsewhere, or(reached, awayForLong)}, then: protocol.WaitClone,
		why: func(s Situation) string {
			return fmt.Sprintf("the volume belongs to the peer at %s, and its server would join that cluster: create the claims with shepherd volume-snapshots restore, or use the volume in the namespace and under the name that it had",
				s.Volume.State.URI)
		},
	},
	{
		name: "own state with another scheme", when: []condition{state, otherScheme}, then: protocol.WaitScheme,
		why: func(s Situation) string {
			return fmt.Sprintf("the peers know this one as %s and could not reach it at %s, because TLS between peers cannot change: set tls.mode and tls.p2p back, and move the data to a new release", s.Volume.State.URI, s.URI)
		},
	},
	{
		name: "own state, and the API server has been away for long", when: []condition{state, awayForLong, not(older), not(foreign), not(restored)}, then: protocol.Start, confirm: true,
		why: func(s Situation) string {
			return fmt.Sprintf("peer %s starts on an unchecked volume, because the API server does not answer", s.Volume.State.Peer)
		},
	},
	{
		name: "the own claim can't be read", when: []condition{garbled}, then: protocol.WaitUnreadable,
		why: func(s Situation) string {
			return s.APIWhy + ": correct the annotation; it names the peer that the volume belongs to, and the server does not start without it"
		},
	},
	{
		name: "the API server refuses", when: []condition{denied}, then: protocol.WaitKubernetes,
		why: func(s Situation) string {
			return "the API server denies this pod access (" + s.APIWhy + "), so the volume cannot be checked: bind the chart's role to its service account"
		},
	},
	{
		name: "the API server is away", when: []condition{not(reached)}, then: protocol.WaitKubernetes,
		why: func(s Situation) string {
			switch {
			case older(s), foreign(s), restored(s):
				return "the API server does not answer, and the volume does not match its claim as it was last read: the volume may be an old copy, so it is not started"
			case s.Volume.State.Exists:
				return "the API server does not answer, so the volume cannot be checked: waiting for it for a limited time"
			}
			return "the volume has no peer, and the API server does not answer, so it is unknown whether it should have one: waiting for it"
		},
	},
	{
		name: "the claim of a peer that is replaced", when: []condition{retired, not(listed)}, then: protocol.WaitRetired,
		why: func(s Situation) string {
			return fmt.Sprintf("peer %s is being replaced, so no new peer starts on claim %s: waiting until shepherd has deleted the claim and this pod", s.Claim.Retired, s.claimName())
		},
	},
	{
		name: "own state, removed by a live majority", when: []condition{state, marked, removed}, then: protocol.SetAside, confirm: true,
		why: func(s Situation) string {
			return fmt.Sprintf("peer %s, whose state is on the volume, was removed from the cluster: setting its state aside, then joining as a new peer", s.Volume.State.Peer)
		},
	},
	{
		name: "own state on an unmarked claim, others are marked", when: []condition{state, not(marked), othersMarked}, then: protocol.WaitOldVolume,
		why: func(s Situation) string {
			return fmt.Sprintf("the volume has the state of peer %s, but the claim does not record that peer: the volume may be an old copy with stale data; if it is the right volume, annotate claim %s with %s=%s",
				s.Volume.State.Peer, s.claimName(), protocol.AnnotationPeer, s.Volume.State.Peer)
		},
	},
	{
		name: "own state, older than the claim knows", when: []condition{state, older}, then: protocol.WaitOldVolume,
		why: func(s Situation) string {
			return fmt.Sprintf("the volume records %d starts, but claim %s records %d: the volume is an old copy with stale data; restore the latest volume, or empty this one if other peers have all its shards, or, if it is the right volume, set %s=%d on the claim",
				s.Volume.Starts, s.claimName(), s.Claim.Starts, protocol.AnnotationStarts, s.Volume.Starts)
		},
	},
	{
		name: "own state of another peer than the claim knows", when: []condition{state, foreign}, then: protocol.WaitOldVolume,
		why: func(s Situation) string {
			return fmt.Sprintf("the volume has the state of peer %s, but claim %s belongs to peer %s: restore that peer's volume or, if this is the right volume, annotate the claim with %s=%s",
				s.Volume.State.Peer, s.claimName(), s.Claim.Peer, protocol.AnnotationPeer, s.Volume.State.Peer)
		},
	},
	{
		name: "own state, given up for a survivor", when: []condition{state, givenUp}, then: protocol.WaitSurvivor,
		why: func(s Situation) string {
			if !s.GivenUpFor.Survived {
				return fmt.Sprintf("peer %s, whose state is on the volume, is given up so that the peer of claim %s can become the only voter: waiting for the restart of that peer; to bring this one back instead, remove the annotation %s of that claim",
					s.Volume.State.Peer, s.GivenUpFor.Name, protocol.AnnotationSurvivor)
			}
			return fmt.Sprintf("peer %s, whose state is on the volume, was given up when the peer of claim %s became the only voter: waiting until it is removed from the cluster; its state is set aside then",
				s.Volume.State.Peer, s.GivenUpFor.Name)
		},
	},
	{
		name: "own state, and a person makes it the only voter", when: []condition{state, survivor}, then: protocol.Reinit, confirm: true,
		why: func(s Situation) string {
			return fmt.Sprintf("peer %s becomes the only voter, because a person gave up the peers %s", s.Volume.State.Peer, s.Claim.Survivor.Lost)
		},
	},
	{
		name: "own state, drained, and nobody lists it", when: []condition{state, drained, not(listed)}, then: protocol.WaitPeers,
		why: func(s Situation) string {
			return fmt.Sprintf("peer %s, whose state is on the volume, was drained and removed: waiting for a majority of the peers to answer before joining again", s.Volume.State.Peer)
		},
	},
	{
		name: "own state, and live peers list it", when: []condition{state, listed}, then: protocol.Start,
		why: func(s Situation) string {
			return fmt.Sprintf("peer %s starts with its own state; its cluster is up", s.Volume.State.Peer)
		},
	},
	{
		name: "own state", when: []condition{state}, then: protocol.Start, confirm: true,
		why: func(s Situation) string {
			return fmt.Sprintf("peer %s starts with its own state; no other peer that lists it was found", s.Volume.State.Peer)
		},
	},
	{
		name: "collections from outside a cluster", when: []condition{not(state), unclustered}, then: protocol.WaitUnclustered,
		why: func(Situation) string {
			return "the volume has collections but belongs to no cluster, and in cluster mode Qdrant can erase them later: " +
				"go back to cluster.enabled=false and restore a backup into a new release (docs/operations/cluster-mode.md), " +
				"or accept that with cluster.allowUnclusteredData=true"
		},
	},
	{
		name: "no state, live peers count on shards that were here", when: []condition{not(state), live, holderWithShards}, then: protocol.WaitLostVolume,
		why: func(s Situation) string {
			return fmt.Sprintf("the volume is empty, and the cluster expects %d shard replicas of peer %s on it: restore the volume, or let shepherd replace the peer (recovery.replaceLostVolumes; shepherd accept-loss for shards with no other copy)",
				s.HolderShards, s.Holder)
		},
	},
	{
		name: "no state, live peers", when: []condition{not(state), live, joinable}, then: protocol.Join,
		why: func(s Situation) string { return "joining the cluster through " + s.Live },
	},
	{
		name: "no state, peers that can't be joined", when: []condition{not(state), answered}, then: protocol.WaitPeers,
		why: func(s Situation) string {
			if s.WhyNot != "" {
				return "other peers answer, but this pod cannot join them now: " + s.WhyNot
			}
			return "other peers answer, but this pod cannot join them now: they do not belong to one cluster"
		},
	},
	{
		name: "a founding that was cut short", when: []condition{not(state), not(answered), cutShort, not(othersMarked), first}, then: protocol.Found, confirm: true,
		why: func(Situation) string {
			return "founding the cluster again: the previous attempt was interrupted"
		},
	},
	{
		name: "no state on a marked claim, nobody answers", when: []condition{not(state), not(answered), marked}, then: protocol.WaitEmptied,
		why: func(s Situation) string {
			return fmt.Sprintf("the volume is empty, but claim %s records %s, and no peer answers: restore the volume, or start the other peers (if a majority is lost for good, see docs/operations/lost-majority.md and shepherd recover-majority), or delete every data claim to start with an empty cluster",
				s.claimName(), peerText(s))
		},
	},
	{
		name: "no state, other claims are marked, nobody answers", when: []condition{not(state), not(answered), othersMarked}, then: protocol.WaitPeers,
		why: func(Situation) string {
			return "other claims belong to a cluster, and none of its peers answers: waiting for them instead of founding a second cluster"
		},
	},
	{
		name: "no cluster, first ordinal", when: []condition{not(state), not(answered), not(marked), not(othersMarked), first}, then: protocol.Found, confirm: true,
		why: func(Situation) string { return "founding a cluster: no claim belongs to one, and no peer answers" },
	},
	{
		name: "no cluster, other ordinal", when: []condition{not(state), not(answered), not(othersMarked), not(first)}, then: protocol.WaitFirst,
		why: func(Situation) string { return "waiting for ordinal 0 to found the cluster" },
	},
}

func not(c condition) condition   { return func(s Situation) bool { return !c(s) } }
func or(a, b condition) condition { return func(s Situation) bool { return a(s) || b(s) } }

func held(s Situation) bool             { return s.Claim.Held }
func corrupt(s Situation) bool          { return s.Corrupt != "" }
func keyless(s Situation) bool          { return s.Keyless != "" }
func wrongServer(s Situation) bool      { return s.WrongVersion != "" }
func reached(s Situation) bool          { return s.API == Reached }
func awayForLong(s Situation) bool      { return s.API == AwayForLong }
func denied(s Situation) bool           { return s.API == Denied }
func garbled(s Situation) bool          { return s.API == Garbled }
func first(s Situation) bool            { return s.Ordinal == 0 }
func state(s Situation) bool            { return s.Volume.State.Exists }
func marked(s Situation) bool           { return s.Claim.Marked() && !cutShort(s) }
func othersMarked(s Situation) bool     { return s.OthersMarked }
func removed(s Situation) bool          { return s.Removed }
func listed(s Situation) bool           { return s.Listed }
func older(s Situation) bool            { return s.Volume.Starts < s.Claim.Starts }
func drained(s Situation) bool          { return s.Claim.Drained != 0 && s.Claim.Drained == s.Volume.State.Peer }
func retired(s Situation) bool          { return s.Claim.Retired != 0 }
func answered(s Situation) bool         { return s.Answers > 0 }
func live(s Situation) bool             { return s.Live != "" }
func joinable(s Situation) bool         { return s.Quorum || s.JoinOver }
func holderWithShards(s Situation) bool { return s.Holder != 0 && s.HolderShards > 0 }

// unclustered reports whether the volume has collections that no consensus has created. A marked claim whose volume has
// lost its state is a lost volume instead.
func unclustered(s Situation) bool {
	if !s.Volume.LeftoverCollections || s.AllowUnclusteredData {
		return false
	}
	return s.Volume.Beginner || !marked(s)
}

// givenUp reports whether the peer on the volume must not come back. A majority that has come back makes a decision
// obsolete that was not carried out.
func givenUp(s Situation) bool {
	return s.GivenUpFor.Name != "" && (s.GivenUpFor.Survived || !s.Listed || !s.Quorum)
}

// survivor reports whether the peer on the volume has yet to become the only voter. A majority that has come back, and a
// decision that was carried out on this volume, do not count.
func survivor(s Situation) bool {
	wanted := s.Claim.Survivor
	return wanted.Peer != 0 && wanted.Peer == s.Volume.State.Peer && wanted.Peer == s.Claim.Peer && wanted.Asked != s.Volume.Survived && !s.Quorum
}

func foreign(s Situation) bool {
	return s.Claim.Marked() && s.Claim.Peer != protocol.Founding && s.Claim.Peer != s.Volume.State.Peer
}

func otherScheme(s Situation) bool {
	stored := s.Volume.State.URI
	return stored != "" && strings.HasPrefix(stored, "https:") != strings.HasPrefix(s.URI, "https:")
}

// cutShort reports whether a founding was announced and then interrupted. The note on the volume proves that it is
// the same volume and was not emptied, and without a state no cluster was formed on it.
func cutShort(s Situation) bool {
	return s.Claim.Peer == protocol.Founding && s.Volume.Founding && !s.Volume.State.Exists
}

func peerText(s Situation) string {
	if s.Claim.Peer == protocol.Founding {
		return "a new peer"
	}
	return "peer " + s.Claim.Peer.String()
}

// Decide returns the decision of the first row of the table whose conditions hold.
func Decide(s Situation) protocol.StartDecision {
	for _, r := range table {
		if r.fits(s) {
			return r.decision(s)
		}
	}
	// The rows cover every combination of conditions; a test checks that.
	return protocol.StartDecision{Verdict: protocol.WaitPeers, Why: "no rule fits"}
}

func (r row) fits(s Situation) bool {
	for _, condition := range r.when {
		if !condition(s) {
			return false
		}
	}
	return true
}

func (r row) decision(s Situation) protocol.StartDecision {
	d := protocol.StartDecision{Verdict: r.then, Confirm: r.confirm, Why: r.why(s)}
	switch r.then {
	case protocol.WaitLostVolume:
		d.Peer = s.Holder
	default:
		d.Peer = s.Volume.State.Peer
	}
	switch r.then {
	case protocol.Found:
		d.URI = s.URI
	case protocol.Join:
		d.URI, d.Bootstrap = s.URI, s.Live
	case protocol.Reinit:
		d.URI, d.Asked = s.URI, s.Claim.Survivor.Asked
		if s.Volume.State.URI != "" {
			d.URI = s.Volume.State.URI
		}
	case protocol.Start:
		// A majority must agree on an address that differs from the stored one; without a majority the server would
		// not start.
		d.URI, d.Bootstrap = s.URI, s.Fallback
		if s.Live != "" {
			d.Bootstrap = s.Live
		}
		if s.Volume.State.URI != "" && (!s.Listed || !s.Quorum) {
			d.URI = s.Volume.State.URI
		}
	}
	return d
}
