package collections

import (
	"cmp"
	"errors"
	"fmt"
	"maps"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/declaration"
)

// This file decides what happens to a declared collection that is missing, and to a declared alias.

// mayCreate returns an error unless a missing collection is to be created. One that has existed is not, because an empty
// collection would hide the loss from applications.
func mayCreate(want declaration.Collection, hasExisted bool) error {
	if hasExisted {
		return errors.New("the collection has vanished, and is not created again; " +
			"restore it, declare the one that has replaced it, or create it empty with shepherd apply")
	}
	if !collectionconfig.DeclaresVectors(want.Config) {
		return errors.New("the collection does not exist, and config.vectors is missing; " +
			"declare its size and distance, or {} for no vectors")
	}
	return want.CheckSettings()
}

// withWriteConsistency completes the configuration of a new collection. The server's default fits only the server's
// replication factor: two of two replicas refuse writes in every restart, and one of three loses them in a partition. An
// existing collection is compared with its declaration alone, and so keeps its factor.
func withWriteConsistency(declared clusterapi.Object, chosen int) clusterapi.Object {
	replicas := collectionconfig.Number(declared["replication_factor"])
	if declared["write_consistency_factor"] != nil || replicas == 0 && chosen == 0 {
		return declared
	}
	derived := 1
	if replicas >= 3 {
		derived = 2
	}
	config := maps.Clone(declared)
	config["write_consistency_factor"] = cmp.Or(chosen, derived)
	return config
}

// aliasFacts are all that the decision about an alias depends on.
type aliasFacts struct {
	name string
	want declaration.Alias
	// current is the collection that the alias points to; "" if there is no such alias.
	current string
	// wasAsDeclared is true if the alias has pointed to the declared collection before, or was adopted.
	wasAsDeclared bool
	// hasExisted is true if the cluster has a trace of the alias.
	hasExisted   bool
	targetExists bool
	// recreate is true if an operator has asked for the alias although it has existed.
	recreate bool
}

// mustPoint reports whether the alias is pointed to its declared collection now.
func (f aliasFacts) mustPoint() (bool, error) {
	exists := f.current != ""
	switch {
	case f.current == f.want.Collection, exists && f.want.Movable:
		return false, nil
	case exists && f.wasAsDeclared:
		// A restore may have moved it off a damaged collection.
		return false, fmt.Errorf("it was moved to %s; declare that collection or movable: true, "+
			"or move it back with shepherd apply", f.current)
	case !f.targetExists:
		return false, fmt.Errorf("collection %s does not exist; declare or create it", f.want.Collection)
	case f.isGone() && !f.recreate:
		// An alias is deleted with its collection, which may have been a newer one than the declared.
		return false, fmt.Errorf("it has existed and is gone, and %s may be outdated; restore the collection that it "+
			"pointed to, or create it with vector promote or shepherd apply --recreate-alias %s", f.want.Collection, f.name)
	}
	return true, nil
}

func (f aliasFacts) isGone() bool { return f.current == "" && (f.wasAsDeclared || f.hasExisted) }
