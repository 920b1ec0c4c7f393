package marks

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
)

// RecordVersion is that of a Record which the follower writes.
const RecordVersion = 2

// Record is what the metadata of a copy says of one shard. Times are by the follower's clock.
//
// The follower of the first version finds none of its fields here but Halt, so it copies the shard whole, or stays halted.
type Record struct {
	// Version is 0 until the first whole copy has reached all replicas. PartialRecord may hold until then.
	Version int `json:"version,omitempty"`
	PartialRecord

	// Writes is the recovery point: the shard has every change that the primary acknowledged before. It is zero if unknown.
	Writes time.Time `json:"writes,omitzero"`
	// Logs has a position in the WAL of some of the primary's replicas. The entries after it name every point in which the copy
	// may differ from that replica, if all replicas are equal. Peer is the replica that is being followed.
	Logs map[clusterapi.PeerID]clusterapi.LogPosition `json:"logs,omitempty"`
	Peer clusterapi.PeerID                            `json:"peer,omitempty"`
	// Within is how many ids of the entry at the position of Peer are copied. An update by a filter can name millions.
	Within uint64 `json:"within,omitempty"`
	// Started is when the server of Peer had started. Seen is the latest end of its WAL, up to which the copy may have
	// writes.
	Started time.Time              `json:"started,omitzero"`
	Seen    clusterapi.LogPosition `json:"seen,omitzero"`

	// Uncompared is true from a change of Peer or Started until all points are compared with that replica. That goes on at
	// NextCompared. Suspect is true if the copy is known or likely to differ from it, so that Writes stays meanwhile.
	Uncompared   bool                `json:"uncompared,omitempty"`
	NextCompared *clusterapi.PointID `json:"nextCompared,omitempty"`
	Suspect      bool                `json:"suspect,omitempty"`

	// Replacing has the standby's replicas in the order in which a whole copy replaces them, until it has reached all.
	// Copied is when the last one had.
	Replacing []clusterapi.PeerID `json:"replacing,omitempty"`
	Copied    time.Time           `json:"copied,omitzero"`
	// LacksDeletes is true while a whole copy may have brought points back that the primary had deleted, even before Writes.
	// Cleaned is when that last ended.
	LacksDeletes bool      `json:"lacksDeletes,omitempty"`
	Cleaned      time.Time `json:"cleaned,omitzero"`
	// Transferred is true while a transfer on the primary may have deleted points after Writes, which its WAL does not name.
	Transferred bool `json:"transferred,omitempty"`
	// Hidden is true from when the primary has prevent_unoptimized until it has indexed the points that this hides.
	Hidden bool `json:"hidden,omitempty"`

	// NextID and NextPoint are where the audits of the ids and of whole points go on.
	NextID    *clusterapi.PointID `json:"nextId,omitempty"`
	NextPoint *clusterapi.PointID `json:"nextPoint,omitempty"`

	// Halt says why the shard is not copied until a rejoin. It outlasts its cause.
	Halt string `json:"halt,omitempty"`
}

// RecordOf returns the record of a shard in the configuration of a copy. It is zero before the first copy.
func RecordOf(config clusterapi.Object, id clusterapi.ShardID) (r Record) {
	text, _ := collectionconfig.Metadata(config)[RecordKey(id)].(string)
	if json.Unmarshal([]byte(text), &r) != nil || r.Version > RecordVersion {
		return Record{Halt: r.Halt} // it promises nothing
	}
	return r
}

// IsPartial reports whether PartialRecord holds.
func (r Record) IsPartial() bool { return r.Version == 0 && r.Source != 0 }

// Progress has later recovery points than the records, which are stored only for shards that change. It covers all shards
// whose Record has a time.
type Progress struct {
	// Writes holds for the shards that are not in Older, whose keys are COLLECTION/SHARD.
	Writes time.Time            `json:"writes"`
	Older  map[string]time.Time `json:"older,omitempty"`
}

// ProgressOf reads a value of ProgressKey.
func ProgressOf(text string) (p Progress) {
	if json.Unmarshal([]byte(text), &p) != nil {
		return Progress{}
	}
	return p
}

// RecoveryPoint returns the latest one that is known of a shard.
func (p Progress) RecoveryPoint(collection string, id clusterapi.ShardID, r Record) time.Time {
	later, isOlder := p.Older[fmt.Sprintf("%s/%d", collection, id)]
	if !isOlder {
		later = p.Writes
	}
	if r.Version == 0 || r.Writes.IsZero() || later.Before(r.Writes) {
		return r.Writes
	}
	return later
}

// Digest identifies a value by its JSON. Digests are stored, so their calculation never changes.
func Digest(value any) string {
	text, _ := json.Marshal(value) // all came from JSON
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:12])
}
