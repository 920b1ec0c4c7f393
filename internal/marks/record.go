package marks

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
)

// RecoveryPoint says how current a standby's copy is. It has every write that the primary acknowledged before Writes,
// and every delete before Deletes. Both are by the follower's clock, and zero if unknown.
type RecoveryPoint struct {
	Writes  time.Time `json:"writes,omitzero"`
	Deletes time.Time `json:"deletes,omitzero"`
}

// LacksDeletes reports whether the copy may have points that the primary had deleted by the time of its writes.
func (p RecoveryPoint) LacksDeletes() bool { return p.Deletes.Before(p.Writes) }

// Revision is a state of a shard.
type Revision struct {
	Signature string `json:"signature"`
	RecoveryPoint
	// Received is when its snapshot had arrived, so it has no later write. Earlier releases have not recorded it.
	Received time.Time `json:"received,omitzero"`
}

// Record is what the metadata of a copy says of one shard. It is written before the replicas change, so each replica
// has Is or Was, unless it was away.
type Record struct {
	// Source is the primary's peer whose replica Is came from, and Commit the primary's raft commit at that time.
	Source clusterapi.PeerID `json:"source"`
	Commit uint64            `json:"commit"`
	Is     Revision          `json:"is"`
	Was    Revision          `json:"was"`
	// Altered is true if the replicas have the points of Is, but a change of the schema may have changed their
	// signatures.
	Altered bool `json:"altered,omitempty"`
	// Faulty is true from a failed spot check until the shard is copied whole.
	Faulty bool `json:"faulty,omitempty"`
	// Halt says why the shard is not copied until a rejoin. It outlasts its cause.
	Halt string `json:"halt,omitempty"`
}

// RecordOf returns the record of a shard in the configuration of a copy. It is zero before the first copy.
func RecordOf(config clusterapi.Object, id clusterapi.ShardID) (r Record) {
	text, _ := collectionconfig.Metadata(config)[RecordKey(id)].(string)
	_ = json.Unmarshal([]byte(text), &r) // an unreadable record promises nothing
	return r
}

// Newest returns the replica with the latest points, or 0 if none is loaded. known is false if the record explains no
// replica.
func (r Record) Newest(
	manifests map[clusterapi.PeerID]clusterapi.Manifest,
) (peer clusterapi.PeerID, has Revision, known bool) {
	if r.Faulty {
		r.Is.RecoveryPoint = RecoveryPoint{}
		r.Was.RecoveryPoint = RecoveryPoint{}
	}
	notLoaded := func(peer clusterapi.PeerID) bool { return len(manifests[peer]) == 0 }
	loaded := slices.DeleteFunc(slices.Sorted(maps.Keys(manifests)), notLoaded)
	if len(loaded) == 0 {
		return 0, Revision{}, false
	}
	for _, recorded := range []Revision{r.Is, r.Was} {
		for _, peer := range loaded {
			if Signature(manifests[peer]) == recorded.Signature {
				return peer, recorded, true
			}
		}
	}
	peer = loaded[len(loaded)-1]
	if r.Altered {
		has = r.Is
	}
	has.Signature = Signature(manifests[peer])
	neverCopied := r == Record{}
	return peer, has, r.Altered || neverCopied
}

// Signature identifies the points of a replica. It is empty if the replica could not be loaded. It ignores segments of
// version 0, which were never written to, and which the server adds by itself.
func Signature(m clusterapi.Manifest) string {
	if len(m) == 0 {
		return ""
	}
	versions := map[string]uint64{}
	for id, segment := range m {
		if segment.Version > 0 {
			versions[id] = segment.Version
		}
	}
	return Digest(versions)
}

// Digest identifies a value by its JSON. Digests are stored, so their calculation never changes.
func Digest(value any) string {
	text, _ := json.Marshal(value) // all came from JSON
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:12])
}
