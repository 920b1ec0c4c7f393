package standby

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
	"github.com/qdrant-shepherd/shepherd/internal/serverversion"
)

// This file decides whether a cycle may begin, and what it does to whole collections and to aliases.

// temporary reports whether shepherd creates a collection only for a moment.
func temporary(name string) bool {
	return name == clusterapi.TemplateCollection || strings.HasPrefix(name, marks.SmokePrefix)
}

// mayFollow returns an error if a cycle could overwrite points that this cluster has taken as a primary.
func mayFollow(standby observation) error {
	switch {
	case standby.phase == Promoting:
		return errors.New("a promotion was interrupted: repeat shepherd standby promote")
	case standby.phase == Promoted:
		return errors.New("this cluster was promoted: set standby.role=primary, or follow again with shepherd standby rejoin")
	case standby.phase != Following && len(standby.lasting()) > 0:
		return errors.New("this cluster has collections of its own: " +
			"once the other cluster is the primary, run shepherd standby rejoin")
	}
	return nil
}

var errOwnSource = errors.New("the source has the same peers as this cluster: set standby.source to the other region")

// mayPair returns an error unless one cluster can be a copy of the other.
func mayPair(standby, primary observation, allowedVersions []string) error {
	for id := range primary.Peers {
		if standby.Peers[id] != nil {
			return errOwnSource
		}
	}
	if primary.phase.hasCopies() {
		return errors.New("the source is a standby: promote it, or correct standby.source")
	}
	for _, version := range slices.Concat(standby.versions, primary.versions) {
		if len(allowedVersions) > 0 && !slices.Contains(allowedVersions, version) {
			return fmt.Errorf("a server has Qdrant %s: use one of standby.serverVersions, %v, or empty that list",
				version, allowedVersions)
		}
	}
	return checkReadable(standby.versions, primary.versions)
}

// checkReadable returns an error unless the standby can read the primary's files. Qdrant promises that for the same
// minor version and the one before.
func checkReadable(onStandby, onPrimary []string) error {
	for _, writer := range onPrimary {
		from := serverversion.Parse(writer)
		if from.Old() {
			return fmt.Errorf("the primary has Qdrant %s, which is not supported: upgrade it", writer)
		}
		for _, reader := range onStandby {
			if to := serverversion.Parse(reader); to.Compare(from) < 0 || to.Apart(from) {
				return fmt.Errorf("the standby has Qdrant %s, which cannot read the snapshots of %s: "+
					"upgrade Qdrant one minor version at a time, the standby first", reader, writer)
			}
		}
	}
	return nil
}

// sameShards reports whether two observations of the primary have the same collections and shards.
func sameShards(before, now observation) bool {
	return before.serial == now.serial || slices.Equal(before.lastingShards(), now.lastingShards()) && slices.Equal(before.lasting(), now.lasting())
}

// conflict says why a collection of the standby must not be overwritten with that of the primary, or returns nil.
func conflict(onStandby, onPrimary object) error {
	mark, followed := marks.FollowedOf(onStandby)
	switch {
	case !followed:
		return halt("the follower has not created it")
	case mark.UUID != collectionconfig.UUID(onPrimary):
		return halt("it was deleted and created again on the primary")
	case !collectionconfig.SameShape(onStandby, onPrimary):
		return halt("its shards or its unnamed vector have changed on the primary")
	}
	return nil
}

// revokesTokens reports whether the deletion of a collection on the primary is the revocation of all tokens, which the
// standby must follow. If none of the copied collections is left on the primary, it was installed anew instead, and
// applications must keep their access to the copies.
func revokesTokens(name string, standby, primary observation) bool {
	if name != marks.TokenCollection {
		return false
	}
	return slices.ContainsFunc(standby.followed(), func(copied details) bool {
		return conflict(copied.Config, primary.config(copied.Name)) == nil
	})
}

// deletesCopy reports whether the follower deletes a collection of the standby that the primary has deleted or created
// again.
func deletesCopy(name string, standby, primary observation) bool {
	return marks.IsFollowed(standby.config(name)) && revokesTokens(name, standby, primary)
}

// aliasChanges returns the aliases to delete on the standby, and those to set. It leaves alone what concerns a collection
// that was not copied.
func aliasChanges(onStandby, onPrimary map[string]string, copied map[string]bool) (obsolete []string, set map[string]string) {
	for alias, collection := range onStandby {
		if onPrimary[alias] == "" && copied[collection] {
			obsolete = append(obsolete, alias)
		}
	}
	set = map[string]string{}
	for alias, collection := range onPrimary {
		if copied[collection] && onStandby[alias] != collection {
			set[alias] = collection
		}
	}
	return obsolete, set
}
