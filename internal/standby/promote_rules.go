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
	// Rehearse is Force, and leaves the term alone, so that the primary goes on taking writes.
	Rehearse bool `json:"rehearse"`
	// Ignore has shards, as COLLECTION/SHARD, that are promoted without a usable replica, or with points that may be deleted.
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
func (p Promotion) isPlanned(phase Phase) bool { return phase == Following && !p.Force && !p.Rehearse }

// raisesTerm is false for the plain repeat of an interrupted promotion, which may have been a rehearsal.
func (p Promotion) raisesTerm(phase Phase) bool {
	return !p.Rehearse && (p.Force || phase == Following)
}

// promised says which of the primary's writes the standby has after the last cycle. Of some shards, only the ids of the
// primary's replicas were compared.
func (p Promotion) promised(byIDs []string) string {
	switch {
	case p.AllowDifferingReplicas:
		return "those that the log of one replica of each shard has named"
	case len(byIDs) > 0:
		return "all that its sources there have. The replicas of " + someOf(byIDs) + " were compared only by their ids"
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

// replicasToKeep returns those of the loaded replicas that have the same points, after a whole copy that has not reached all.
// The last in its order has the old points or the new ones, and any other only if that one is lost.
func replicasToKeep(replacing, loaded []peerID) []peerID {
	for _, peer := range slices.Backward(replacing) {
		if slices.Contains(loaded, peer) {
			return []peerID{peer}
		}
	}
	return nil
}

var (
	errLacksDeletes = errors.New("its last whole copy may have brought deleted points back, which only the primary can tell")
	errNoneCurrent  = errors.New("no replica that answers is current: bring the other peers back")
)

// releaseUpdate returns the update that turns a copy into an ordinary collection. It makes the server recreate the optimizers
// only if they are off, so it undoes no write.
func releaseUpdate(copied details) object {
	metadata := withoutMarks(copied.Config)
	if copied.Name == marks.TokenCollection {
		metadata[marks.Adopt] = true
	}
	mark, _ := marks.FollowedOf(copied.Config)
	update := object{}
	if collectionconfig.OptimizersOff(copied.Config) {
		update = collectionconfig.ThreadsUpdate(mark.Threads)
	}
	return collectionconfig.WithMetadata(collectionconfig.WithLimits(update, mark.Limits), metadata)
}

// losses says what a promotion from a recovery point may lose.
func losses(point, now time.Time) string {
	if point.IsZero() {
		return "a shard has no copy of a known time, so any of its points may be missing, or deleted on the primary"
	}
	return fmt.Sprintf("writes and deletes since %s (%s ago) may be lost", point.Format(time.RFC3339), age(point, now))
}

// uncopiedNotes returns a sentence for each collection that was not being copied when a promotion began in a phase,
// or that lacks settings.
func uncopiedNotes(before Status, phase Phase, promoted map[string]time.Time) []string {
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
