package standby

import (
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// A claim is the manifest of the files that the source need not send. The server only tests whether a file is newer than claimed,
// and versions count the WAL of one replica. So a claim that comes from another history would silently leave wrong points.

// sealed reports whether the points of a segment are only ever deleted: an update moves them to another segment.
func sealed(s clusterapi.Segment) bool {
	_, is := s.Files["id_tracker.mappings"]
	return is
}

// continues reports whether the source's replica has the history from which all replicas were copied. Replacing a replica
// takes the consensus, and so changes the commit.
func continues(rec record, mine replicas, source clusterapi.PeerID, commit uint64, theirs clusterapi.Manifest) bool {
	if rec.Source != source || rec.Commit != commit || rec.Altered || rec.Faulty || len(mine.without(rec.Is.Signature)) > 0 {
		return false
	}
	for id, segment := range mine.manifests[mine.peers()[0]] {
		if now, there := theirs[id]; there && now.Version < segment.Version {
			return false
		}
	}
	return true
}

// incrementalClaim is for a source that continues. Of a sealed segment, the lists of deleted ids are sent, and the payload is not.
func incrementalClaim(mine clusterapi.Manifest) clusterapi.Manifest {
	// With a segment that no replica has, the server never answers 304, which it does without waiting for running writes.
	claim := clusterapi.Manifest{"none": {ID: "none", Files: map[string]*uint64{}}}
	for id, segment := range mine {
		if segment.Version == 0 { // other replicas of the same signature may lack it
			continue
		}
		segment.Files = maps.Clone(segment.Files)
		for name, version := range segment.Files {
			if version != nil && sealed(segment) {
				segment.Files[name] = new(uint64(math.MaxInt64))
			}
		}
		claim[id] = segment
	}
	return claim
}

// immutableClaim is right for any source. It has the files of sealed segments that none of the peers has changed since they were built.
func immutableClaim(mine replicas, peers []clusterapi.PeerID) clusterapi.Manifest {
	claim := clusterapi.Manifest{}
	for id, segment := range mine.manifests[peers[0]] {
		if !sealed(segment) {
			continue
		}
		built := uint64(math.MaxUint64)
		for _, version := range segment.Files {
			if version != nil {
				built = min(built, *version)
			}
		}
		segment.Files = maps.Clone(segment.Files)
		maps.DeleteFunc(segment.Files, func(name string, _ *uint64) bool {
			return strings.HasPrefix(name, "payload_index/") || slices.ContainsFunc(peers, func(peer clusterapi.PeerID) bool {
				version := mine.manifests[peer][id].Files[name]
				return version == nil || *version != built
			})
		})
		claim[id] = segment
	}
	return claim
}

func lastVersion(m clusterapi.Manifest) (last uint64) {
	for _, segment := range m {
		last = max(last, segment.Version)
	}
	return last
}
