package standby

import (
	"maps"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// This file decides when a copy has to be compared with its source, and how far that has come.
//
// A log names only what is written to its replica. It does not say in which points that replica has differed from
// another one all along, nor what a restart has lost or replayed. So a copy is known to equal only the replica from
// which it was copied whole or with which it was compared, and only until that one restarts. Whatever makes differing
// replicas equal either reaches the log of that replica, or takes the follower to another one.

// sourceSince returns the time since which only the entries of its log have changed a replica. It is zero for a red
// one, whose server repeats the writes that have failed without another entry.
func sourceSince(started time.Time, status string) time.Time {
	if status == "red" {
		return time.Time{}
	}
	return started
}

// hasSource reports whether a record is about a replica as it is since some time.
func hasSource(r record, peer peerID, since time.Time) bool {
	return r.Peer == peer && r.Started.Equal(since)
}

// changeSource makes a record follow another replica, or the same after a restart. states has all replicas.
func changeSource(r *record, peer peerID, since time.Time, states map[peerID]clusterapi.ReplicaState) {
	former, stays := states[r.Peer]
	_, continues := r.Logs[r.Peer]
	overwritten := former != clusterapi.Dead && (former != clusterapi.Active || !continues)
	r.Suspect = r.Suspect || stays && overwritten
	r.Peer, r.Started, r.Seen, r.Within = peer, since, position{}, 0
	r.Uncompared, r.NextCompared = true, nil
}

// pass is what only this process knows of a comparison.
//
// A page is disputed if the copy differs from its source, but equals another Active replica. Nobody knows yet which is
// right, so the copy stays, and so does the place in the record. The pass goes on to the end, and then returns to that
// page until the replicas are equal.
type pass struct {
	disputed bool
	// ahead is where it reads on after a disputed page, and passed is true once it has reached the end in that way.
	ahead  *clusterapi.PointID
	passed bool
	// restsIn is the serial of the observation in which it has last returned to the disputed page.
	restsIn uint64
	// hasMost is true once the source has shown most points of the copy.
	hasMost bool
}

// turnPage notes the result of a page in an observation. next is nil after the last page.
func (p *pass) turnPage(r *record, next *clusterapi.PointID, disputed bool, serial uint64) {
	p.disputed = disputed || p.ahead != nil
	switch {
	case !p.disputed:
		r.NextCompared, r.Uncompared = next, next != nil
		r.Suspect = r.Suspect && r.Uncompared
	case p.passed || next == nil:
		p.ahead, p.passed, p.restsIn = nil, true, serial
		r.Suspect = false
	default:
		p.ahead = next
	}
}

// differingDigests returns the points that differ below the lower end of two pages, and that end.
func differingDigests(one, other clusterapi.DigestPage) (differing []clusterapi.PointID, next *clusterapi.PointID) {
	next = lowerEnd(one.Next, other.Next)
	unmatched := map[clusterapi.PointID]uint64{}
	for _, point := range slices.Concat(one.Points, other.Points) {
		switch first, found := unmatched[point.ID]; {
		case next != nil && point.ID.Compare(*next) >= 0:
		case found && first == point.Digest:
			delete(unmatched, point.ID)
		default:
			unmatched[point.ID] = point.Digest
		}
	}
	return slices.SortedFunc(maps.Keys(unmatched), clusterapi.PointID.Compare), next
}

// lowerEnd returns the id below which two pages are both complete. nil is the end of the shard.
func lowerEnd(one, other *clusterapi.PointID) *clusterapi.PointID {
	if one == nil || other != nil && other.Compare(*one) < 0 {
		return other
	}
	return one
}
