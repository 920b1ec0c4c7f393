package standby

import (
	"maps"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

// replicas are those of one shard of the standby.
type replicas struct {
	// manifests are of the Active replicas that answer. That of a replica which could not be loaded is empty.
	manifests map[clusterapi.PeerID]clusterapi.Manifest
	// absent are the Active replicas that do not answer, and inactive those in any other state.
	absent, inactive []clusterapi.PeerID
	transfers        []clusterapi.Transfer
}

// peers returns those with an Active replica that answers, in order.
func (r replicas) peers() []clusterapi.PeerID { return slices.Sorted(maps.Keys(r.manifests)) }

func (r replicas) first() clusterapi.Manifest { return r.manifests[r.peers()[0]] }

// has reports whether a peer's replica is loaded and has a signature.
func (r replicas) has(peer clusterapi.PeerID, wanted string) bool {
	return wanted != "" && marks.Signature(r.manifests[peer]) == wanted
}

// without returns the peers whose replicas have another signature, in order.
func (r replicas) without(wanted string) []clusterapi.PeerID {
	return slices.DeleteFunc(r.peers(), func(peer clusterapi.PeerID) bool { return r.has(peer, wanted) })
}

// loaded returns the peers that could load their replicas, in order.
func (r replicas) loaded() []clusterapi.PeerID {
	return slices.DeleteFunc(r.peers(), func(peer clusterapi.PeerID) bool { return len(r.manifests[peer]) == 0 })
}

func (r replicas) equal(other replicas) bool {
	sameSignature := func(a, b clusterapi.Manifest) bool { return marks.Signature(a) == marks.Signature(b) }
	return len(r.transfers) == len(other.transfers) && maps.EqualFunc(r.manifests, other.manifests, sameSignature)
}

// newest returns the replica with the latest points, or 0 if none is loaded. known is false if the record explains no
// replica.
func (r replicas) newest(rec record) (peer clusterapi.PeerID, has revision, known bool) {
	return rec.Newest(r.manifests)
}

// written reports whether somebody else has written to the shard. A write reaches all Active replicas, so one that is
// away or not loaded may still have what the record says.
func (r replicas) written(rec record) bool {
	_, _, known := r.newest(rec)
	allSeen := len(r.absent) == 0 && len(r.loaded()) == len(r.manifests)
	return !known && allSeen
}

// behind returns the peers whose replicas are to be overwritten with the newest one.
func (r replicas) behind(rec record) []clusterapi.PeerID {
	newest, has, _ := r.newest(rec)
	if newest == 0 {
		return nil
	}
	// The replicas of a faulty copy may differ although their signatures are equal.
	if rec.Faulty {
		return slices.DeleteFunc(r.peers(), func(peer clusterapi.PeerID) bool { return peer == newest })
	}
	return r.without(has.Signature)
}
