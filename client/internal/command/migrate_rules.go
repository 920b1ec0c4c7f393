package command

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/qdrant/go-client/qdrant"

	"github.com/qdrant-shepherd/shepherd/client/internal/vectorconfig"
	"github.com/qdrant-shepherd/shepherd/client/vector"
)

// migrationRecord is stored in the metadata of a copy, before it gets its first point.
type migrationRecord struct {
	// Address and Peers identify the source. An address such as localhost:6334 can lead to another server tomorrow.
	Address string   `json:"address"`
	Peers   []string `json:"peers,omitempty"`
	// Collection makes the record mean nothing after a restore under another name.
	Collection string `json:"collection"`
	// Finished is set after the first pass. From then on, applications may write to the copy.
	Finished bool `json:"finished"`
}

// copyState is what the destination has of a collection.
type copyState string

const (
	newCopy        copyState = "new"
	unfinishedCopy copyState = "unfinished"
	finishedCopy   copyState = "finished"
	// foreignCollection has the same name, but was not created from this source.
	foreignCollection copyState = "foreign"
	// emptyCollection is a foreign one without points, which this run makes a copy.
	emptyCollection copyState = "empty"
)

func (s copyState) needsCopy() bool { return s != finishedCopy && s != foreignCollection }

// stateOf judges an existing collection by its record, which may be nil.
func stateOf(stored *migrationRecord, source migrationRecord) copyState {
	if stored == nil || stored.Address != source.Address || stored.Collection != source.Collection {
		return foreignCollection
	}
	switch {
	case len(stored.Peers)+len(source.Peers) > 0 && !shareAPeer(stored.Peers, source.Peers):
		return foreignCollection
	case stored.Finished:
		return finishedCopy
	}
	return unfinishedCopy
}

func shareAPeer(a, b []string) bool {
	return slices.ContainsFunc(a, func(peer string) bool { return slices.Contains(b, peer) })
}

// consent holds the flags that allow a migration to overwrite and delete.
type consent struct{ yes, deleteSurplus, intoExisting bool }

// stateOf also accepts another address of the source, if a peer shows that it is the same one.
func (c consent) stateOf(stored *migrationRecord, source migrationRecord) copyState {
	if c.intoExisting && stored != nil && shareAPeer(stored.Peers, source.Peers) {
		source.Address = stored.Address
	}
	return stateOf(stored, source)
}

func (c consent) mayAdopt(state copyState) bool {
	return state == foreignCollection && c.intoExisting && c.yes
}

// allows refuses a whole plan if one of its changes needs a flag. Even a missing point does: applications may have
// deleted it after the switch.
func (c consent) allows(plan migrationReport) error {
	afterFirstPass := slices.ContainsFunc(plan.Collections, func(p collectionPlan) bool { return p.State == finishedCopy })
	for _, p := range plan.Collections {
		mayBeDropped := afterFirstPass && p.State == newCopy && !p.named
		changesExisting := !p.State.needsCopy() && p.differs()
		switch {
		case changesExisting && p.State == foreignCollection && !c.intoExisting:
			return fmt.Errorf("nothing was changed: collection %s of the destination was not created from this server under this address; "+
				"check that --target is the source and --to the destination, and then name only other collections, or write into it with --into-existing --yes", p.Collection)
		case mayBeDropped && !c.yes:
			return fmt.Errorf("nothing was changed: the destination has finished copies, but no collection %s, which may have been "+
				"dropped after the switch; to copy it, name it or add --yes", p.Collection)
		case (changesExisting || p.movesAlias) && !c.yes:
			return fmt.Errorf("nothing was changed: collection %s differs; --yes makes the destination follow the source, "+
				"which undoes what applications have written to the destination", p.Collection)
		}
	}
	return nil
}

// keepsSurplus returns why the surplus points of a collection must stay, or "".
func (c consent) keepsSurplus(p collectionPlan) string {
	switch {
	case p.State != finishedCopy:
		return "the collection was not created from this source; delete the surplus points yourself"
	case !p.Compared || p.Doubt != "":
		return "the source was not read whole"
	case !c.deleteSurplus:
		return "--delete is not set"
	}
	return ""
}

// chooseCollections returns the named collections, or all but shepherd's own.
func chooseCollections(named, available []string) ([]string, error) {
	available = slices.DeleteFunc(slices.Clone(available), belongsToShepherd)
	if len(available) == 0 {
		return nil, errors.New("the source has no collection that its key may read: check --target and the key")
	}
	for _, name := range named {
		if !slices.Contains(available, name) {
			return nil, fmt.Errorf("the source has no collection %s to migrate: --plan without names lists them", name)
		}
	}
	if len(named) == 0 {
		named = available
	}
	return slices.Compact(slices.Sorted(slices.Values(named))), nil
}

// unfinishedIn returns what is still filling a collection, or "".
func unfinishedIn(info *qdrant.CollectionInfo) string {
	switch {
	case info.GetConfig().GetMetadata()[restoreMark] != nil:
		return "a restore into the source has not finished"
	case !vector.DeferredSince(info).IsZero():
		return "a load into the source has not finished"
	}
	return ""
}

// doubtOf returns why reads may not show all points of a collection, or "".
func doubtOf(info *qdrant.CollectionInfo) string {
	doubt, queue := unfinishedIn(info), info.GetUpdateQueue()
	if doubt == "" && queue.GetLength()+queue.GetDeferredPoints() > 0 {
		return "the source has writes that its reads do not show yet"
	}
	return doubt
}

// vectorLayout describes what two collections must have in common to hold the same points.
func vectorLayout(info *qdrant.CollectionInfo) string {
	var parts []string
	for name, params := range vectorconfig.Dense(info) {
		kind := "vector"
		if params.GetMultivectorConfig() != nil {
			kind = "multi-vector"
		}
		parts = append(parts, fmt.Sprintf("the %s %q of %s as %s", kind, name, spaceOf(params), vectorconfig.DatatypeName(params)))
	}
	for name, params := range vectorconfig.Sparse(info) {
		parts = append(parts, fmt.Sprintf("the sparse vector %q with the modifier %s", name, strings.ToLower(params.GetModifier().String())))
	}
	if hasShardKeys(info) {
		parts = append(parts, "shard keys")
	}
	slices.Sort(parts)
	return strings.Join(parts, ", ")
}
