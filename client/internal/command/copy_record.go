package command

import (
	"fmt"

	"github.com/qdrant/go-client/qdrant"

	"github.com/qdrant-shepherd/shepherd/client/internal/metadata"
)

// copyRecord is stored in the metadata of a copy within a cluster, by the request that creates it.
type copyRecord struct {
	Source string `json:"source"`
	// Collection makes the record mean nothing after a restore under another name.
	Collection string `json:"collection"`
	// Shards is the value of --shards, which also counts for the shard keys that the source gets later.
	Shards int `json:"shards,omitempty"`
	// Pass identifies the last pass that has changed the copy.
	Pass string `json:"pass"`
	// IDs is the idSum of the points that this pass has left. It is "" until the pass has ended.
	IDs string `json:"ids,omitempty"`
	// Shared is set while the copy may have points that came from elsewhere.
	Shared bool `json:"shared,omitempty"`
}

// verifiedMark says that a copy has passed vector verify with so many points.
type verifiedMark struct {
	Points uint64 `json:"points"`
}

// copyMarks is what a cluster knows about a copy. The marks have keys of their own, so that no pass overwrites them.
type copyMarks struct {
	// record is nil for a collection that vector copy has not made.
	record   *copyRecord
	verified *verifiedMark
	// promoted outlasts a rollback, unlike the aliases that point to the copy.
	promoted bool
	aliases  []string
}

// marksOf reads the description of a collection, whose name is no alias.
func marksOf(name string, info *qdrant.CollectionInfo, aliases map[string]string) (m copyMarks, err error) {
	if m.record, err = metadata.Read[copyRecord](info, metadata.Copy); err != nil {
		return copyMarks{}, fmt.Errorf("collection %s: %w", name, err)
	}
	if m.record == nil || m.record.Collection != name {
		return copyMarks{}, nil
	}
	m.verified, _ = metadata.Read[verifiedMark](info, metadata.CopyVerified) // what cannot be read is verified again
	m.promoted = info.GetConfig().GetMetadata()[metadata.CopyPromoted].GetStructValue() != nil
	m.aliases = aliasesOf(name, aliases)
	return m, nil
}

// hasServed reports whether applications may have written to the copy through an alias.
func (m copyMarks) hasServed() bool { return m.promoted || len(m.aliases) > 0 }

// passRefusal is an error that another run would meet too.
type passRefusal string

func (r passRefusal) Error() string { return string(r) }

// refusesPass returns why a pass with that record must not change the copy. previous is the pass before it, which a peer
// that lags may still show.
func (m copyMarks) refusesPass(own copyRecord, previous string) error {
	const undoes = ", so a pass would undo what applications have written to it; copy to a new collection"
	name := "collection " + own.Collection
	switch {
	case m.record == nil || m.record.Source != own.Source:
		return passRefusal(name + " was replaced meanwhile, and is no copy of " + own.Source)
	case len(m.aliases) > 0:
		return passRefusal("alias " + m.aliases[0] + " points to " + name + undoes)
	case m.promoted:
		return passRefusal("an alias has pointed to " + name + undoes)
	case m.record.Pass != own.Pass && m.record.Pass != previous:
		return passRefusal("another pass has changed " + name + " meanwhile; run one at a time")
	}
	return nil
}

// isVerified lets a verification hold until the source has twice the points, so that one of a partial copy does not count.
func (m copyMarks) isVerified(sourcePoints uint64) bool {
	return m.verified != nil && sourcePoints <= 2*m.verified.Points
}

// mustEqualSource reports whether the move of an alias from inUse, which may be "", needs a copy that equals its source.
// One that has served is ahead of its source, which matters only to the applications that still use that.
func (m copyMarks) mustEqualSource(inUse string) bool {
	return m.record != nil && (inUse == m.record.Source || !m.hasServed())
}

// sharedWith reports whether others have added or deleted points, given those that a pass finds in the copy.
func (r copyRecord) sharedWith(found idSum) bool {
	return r.Shared || r.IDs != "" && r.IDs != found.String()
}

// passFacts decide what a pass may change after its comparison.
type passFacts struct {
	tally
	inCopy int64
	// unfinished is unfinishedIn of the source.
	unfinished string
	shared     bool
	// overwrite and forced are --overwrite and --delete.
	overwrite, forced bool
}

// refusal protects a copy that applications use by its name, of which no alias tells.
func (f passFacts) refusal() error {
	consented := f.overwrite || f.forced
	if !f.shared || f.total() == 0 || consented {
		return nil
	}
	return passRefusal("nothing was changed: others have added or deleted points in it, and a pass would undo their writes; " +
		"--overwrite writes the points of the source all the same, and --delete also deletes the others")
}

// keptBecause returns why the points that the source lacks must stay, or "".
func (f passFacts) keptBecause() string {
	const remedy = "; if the copy is to equal the source, add --delete"
	switch {
	case f.Surplus == 0:
		return ""
	case f.unfinished != "":
		return f.unfinished
	case f.forced:
		return ""
	case f.shared:
		return "others have added or deleted points in the copy, so these may be theirs" + remedy
	case 2*f.Surplus > f.inCopy:
		return "they are more than half of the copy, so the source may have lost them" + remedy
	}
	return ""
}
