package standby

import (
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// A baseline is a manifest of the files that the standby has, so that the source need not send them. The server only
// tests whether a file is newer than in the baseline, and versions count the WAL of one replica. So a baseline that
// comes from the history of another replica would silently leave wrong points.

// sealed reports whether the points of a segment are only ever deleted: an update moves them to another segment.
func sealed(s clusterapi.Segment) bool {
	_, is := s.Files["id_tracker.mappings"]
	return is
}

// continues reports whether the source's replica has the history from which all replicas of the standby were copied.
func continues(rec record, copies replicas, from source) bool {
	// Replacing a replica takes the consensus, and so changes the commit.
	sameReplica := rec.Source == from.peer && rec.Commit == from.commit
	reliable := !rec.Altered && !rec.Faulty
	allCurrent := len(copies.without(rec.Is.Signature)) == 0
	if !sameReplica || !reliable || !allCurrent {
		return false
	}
	// A version that has gone back shows that the source was restored from a snapshot.
	for id, copied := range copies.first() {
		current, exists := from.manifest[id]
		if exists && current.Version < copied.Version {
			return false
		}
	}
	return true
}

// baselineFor returns the baseline for the next snapshot. A faulty copy has none, because any of its files may be wrong.
func baselineFor(copies replicas, incremental, faulty bool) clusterapi.Manifest {
	switch {
	case incremental:
		return incrementalBaseline(copies.first())
	case faulty:
		return clusterapi.Manifest{}
	default:
		return immutableBaseline(copies, copies.peers())
	}
}

// incrementalBaseline is for a source that continues. Of a sealed segment, the source then sends the lists of deleted
// ids, and not the payload.
func incrementalBaseline(copied clusterapi.Manifest) clusterapi.Manifest {
	// The server answers 304 without waiting for running writes. A segment that no replica has prevents that answer.
	baseline := clusterapi.Manifest{"none": {ID: "none", Files: map[string]*uint64{}}}
	for id, segment := range copied {
		// A signature ignores segments of version 0, so other replicas with the same signature may lack this one.
		if segment.Version == 0 {
			continue
		}
		segment.Files = maps.Clone(segment.Files)
		for name, version := range segment.Files {
			if version != nil && sealed(segment) {
				segment.Files[name] = new(uint64(math.MaxInt64))
			}
		}
		baseline[id] = segment
	}
	return baseline
}

// immutableBaseline is right for any source. It has the files of sealed segments that none of the peers has changed
// since they were built.
func immutableBaseline(copies replicas, peers []clusterapi.PeerID) clusterapi.Manifest {
	baseline := clusterapi.Manifest{}
	for id, segment := range copies.manifests[peers[0]] {
		if !sealed(segment) {
			continue
		}
		built := builtAt(segment)
		segment.Files = maps.Clone(segment.Files)
		maps.DeleteFunc(segment.Files, func(name string, _ *uint64) bool {
			changed := slices.ContainsFunc(peers, func(peer clusterapi.PeerID) bool {
				version := copies.manifests[peer][id].Files[name]
				return version == nil || *version != built
			})
			return changed || strings.HasPrefix(name, "payload_index/")
		})
		baseline[id] = segment
	}
	return baseline
}

// builtAt returns the version of the oldest file of a segment.
func builtAt(segment clusterapi.Segment) uint64 {
	built := uint64(math.MaxUint64)
	for _, version := range segment.Files {
		if version != nil {
			built = min(built, *version)
		}
	}
	return built
}

// sharesSegment reports whether two manifests have a segment in common.
func sharesSegment(one, other clusterapi.Manifest) bool {
	for id := range one {
		if _, shared := other[id]; shared {
			return true
		}
	}
	return false
}
