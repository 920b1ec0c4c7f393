package marks

import (
	"maps"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// This file reads the first version of a Record, whose follower sent partial snapshots. The replicas of such a shard can have
// different states although they are all Active, until the shard is copied whole or promoted.

// PartialRecord was written before the replicas changed, so each replica has Is or Was, unless it was away.
type PartialRecord struct {
	// Source is the primary's peer whose replica Is came from, and Commit the primary's raft commit at that time.
	Source clusterapi.PeerID `json:"source,omitempty"`
	Commit uint64            `json:"commit,omitempty"`
	Is     Revision          `json:"is,omitzero"`
	Was    Revision          `json:"was,omitzero"`
	// Altered is true if the replicas have the points of Is, but a change of the schema may have changed their signatures.
	Altered bool `json:"altered,omitempty"`
	// Faulty is true if an audit has failed.
	Faulty bool `json:"faulty,omitempty"`
}

// Revision is a state of a shard. It has every write that the primary acknowledged before Writes, and every delete before
// Deletes, which is no later. Both are zero if unknown.
type Revision struct {
	Signature string    `json:"signature"`
	Writes    time.Time `json:"writes,omitzero"`
	Deletes   time.Time `json:"deletes,omitzero"`
	// Received is when its snapshot had arrived.
	Received time.Time `json:"received,omitzero"`
}

// Newest returns the loaded replicas with the latest points in order, and what they have. known is false if the record
// explains no replica.
func (r PartialRecord) Newest(
	manifests map[clusterapi.PeerID]clusterapi.Manifest,
) (peers []clusterapi.PeerID, has Revision, known bool) {
	notLoaded := func(peer clusterapi.PeerID) bool { return len(manifests[peer]) == 0 }
	loaded := slices.DeleteFunc(slices.Sorted(maps.Keys(manifests)), notLoaded)
	if len(loaded) == 0 {
		return nil, Revision{}, false
	}
	having := func(wanted string) []clusterapi.PeerID {
		return slices.DeleteFunc(slices.Clone(loaded), func(peer clusterapi.PeerID) bool { return Signature(manifests[peer]) != wanted })
	}
	for _, recorded := range []Revision{r.Is, r.Was} {
		switch peers := having(recorded.Signature); {
		case len(peers) > 0 && r.Faulty: // they may differ although their signatures are equal
			return peers[:1], Revision{}, true
		case len(peers) > 0:
			return peers, recorded, true
		}
	}
	if r.Altered && !r.Faulty {
		has = r.Is
	}
	return having(Signature(manifests[loaded[len(loaded)-1]])), has, r.Altered
}

// Signature identifies the points of a replica whose optimizers are off. It ignores segments of version 0, which were never
// written to, and which the server adds by itself.
func Signature(m clusterapi.Manifest) string {
	versions := map[string]uint64{}
	for id, segment := range m {
		if segment.Version > 0 {
			versions[id] = segment.Version
		}
	}
	return Digest(versions)
}
