package standby

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

// This file decides whether a promotion may proceed, and what it tells the operator.

// Promotion says what an operator accepts to lose.
type Promotion struct {
	// Force does without the primary.
	Force bool `json:"force"`
	// Ignore has shards, as COLLECTION/SHARD, whose replicas are left as they are.
	Ignore []string `json:"ignore"`
	// Each of these overrides one kind of objection to a planned promotion.
	AllowDifferingReplicas     bool `json:"allowDifferingReplicas"`
	AllowDifferingDeclarations bool `json:"allowDifferingDeclarations"`
	KeepDeletedCollections     bool `json:"keepDeletedCollections"`
}

func mayPromote(phase Phase) error {
	if !phase.hasCopies() {
		return errors.New("this cluster follows no primary, or is promoted already: standby.role=primary lets it take writes")
	}
	return nil
}

// isPlanned reports whether the promotion first copies the primary's last writes. One that continues after an
// interruption cannot, because some of its collections are no copies any more.
func (p Promotion) isPlanned(phase Phase) bool { return phase == Following && !p.Force }

// promised says which of the primary's writes the standby has after the last cycle.
func (p Promotion) promised() string {
	if p.AllowDifferingReplicas {
		return "those of one replica of each shard"
	}
	return "all of them"
}

// mayCatchUp returns an error while a last cycle could not make the standby complete.
func mayCatchUp(primary observation) error {
	if !primary.refusesWrites {
		return errors.New("the primary takes writes until it has standby.role=standby and its old proxy pods have ended")
	}
	return nil
}

func (p Promotion) ignores(s shardName) bool {
	return slices.Contains(p.Ignore, s.argument())
}

// checkNotRecovering returns an error while the points of a replica may still change.
func checkNotRecovering(standby observation, s shardName) error {
	for peer := range standby.views {
		if standby.shard(peer, s).Partial.Recovering {
			return fmt.Errorf("peer %s is applying a snapshot", peer)
		}
	}
	return nil
}

// checkCurrent returns an error if a promotion would drop a replica that may have newer points than those that stay.
func (p Promotion) checkCurrent(copies replicas, rec record) error {
	peer, has, known := copies.newest(rec)
	noneLoaded := peer == 0
	currentMayBeAway := !known && len(copies.absent) > 0
	oneCycleBehind := known && has.Signature != rec.Is.Signature && has.Signature == rec.Was.Signature
	losesAcknowledged := oneCycleBehind && !p.Force
	if noneLoaded || currentMayBeAway || losesAcknowledged {
		return errors.New("no replica that answers is current: bring the other peers back")
	}
	return nil
}

// releaseUpdate returns the update that turns a copy into an ordinary collection.
func releaseUpdate(copied details) object {
	metadata := withoutMarks(copied.Config)
	if copied.Name == marks.TokenCollection {
		metadata[marks.Adopt] = true
	}
	mark, _ := marks.FollowedOf(copied.Config)
	return collectionconfig.WithMetadata(collectionconfig.ThreadsUpdate(mark.Threads), metadata)
}

// losses says what a promotion from a recovery point may lose.
func losses(p RecoveryPoint, now time.Time) string {
	since := func(t time.Time) string { return fmt.Sprintf("since %s (%s ago)", t.Format(time.RFC3339), age(t, now)) }
	switch {
	case p.Writes.IsZero():
		return "a shard has no copy of a known time, so any of its points may be missing"
	case p.Deletes.IsZero():
		return "writes " + since(p.Writes) + " may be lost, and deletes since the primary began to optimize"
	}
	return "writes " + since(p.Writes) + " may be lost, and deletes " + since(p.Deletes)
}

// uncopiedNotes returns a sentence for each collection that was not being copied when a promotion began in a phase,
// or that lacks settings.
func uncopiedNotes(before Status, phase Phase, promoted map[string]RecoveryPoint) []string {
	var notes []string
	for _, c := range before.Collections {
		_, isPromoted := promoted[c.Name]
		// After an interruption, the earlier attempt may have promoted it.
		neverCopied := !isPromoted && phase == Following
		if c.Halted || neverCopied {
			// The remedy of a halt is for a standby, which this cluster no longer is.
			why, _, _ := strings.Cut(c.Problem, byRejoin)
			notes = append(notes, c.Name+" was not being copied: "+cmp.Or(why, "it is new"))
		}
	}
	return append(notes, before.droppedNotes()...)
}
