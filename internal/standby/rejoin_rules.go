package standby

import (
	"errors"
	"fmt"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

// This file decides which collections a rejoin discards, and when.

// rejoinPlan is what a rejoin does.
type rejoinPlan struct {
	// discard has the collections whose points on this cluster are lost.
	discard []string
	// only has the halted shards of those whose other shards stay.
	only map[string][]shardName
	// lines tell the operator.
	lines []string
}

// planRejoin discards the named collections. Without names, it discards those that the primary has too and that are not
// being copied. Of a copy with halted shards, it discards only those. isHalted reports the follower's status of a
// collection.
func planRejoin(standby, primary observation, named []string, isHalted func(string) bool) (rejoinPlan, error) {
	if err := mayRejoin(standby, primary, named); err != nil {
		return rejoinPlan{}, err
	}
	plan := rejoinPlan{only: map[string][]shardName{}}
	for _, name := range slices.DeleteFunc(standby.names(), marks.IsScratch) {
		chosen := slices.Contains(named, name)
		if len(named) > 0 && !chosen {
			continue
		}
		if shards := haltedShards(name, standby, primary); len(shards) > 0 {
			plan.discard, plan.only[name] = append(plan.discard, name), shards
			plan.lines = append(plan.lines, rejoinShards(shards, standby, primary)...)
			continue
		}
		discard, line := rejoinCollection(name, standby, primary, chosen, isHalted)
		if discard {
			plan.discard = append(plan.discard, name)
		}
		if line != "" {
			plan.lines = append(plan.lines, line)
		}
	}
	if len(plan.discard) == 0 {
		plan.lines = append(plan.lines, "Nothing is discarded.")
	}
	return plan, nil
}

func mayRejoin(standby, primary observation, named []string) error {
	if primary.refusesWrites && standby.phase != Following {
		return errors.New("the source has standby.role=standby too: " +
			"first give standby.role=primary to the cluster whose points are to stay")
	}
	for _, name := range named {
		if !standby.has(name) {
			return fmt.Errorf("this cluster has no collection %s: see shepherd standby status", name)
		}
	}
	return nil
}

// haltedShards returns those of a copy that is still one of the primary's collection.
func haltedShards(name string, standby, primary observation) []shardName {
	if !primary.has(name) || conflict(standby.config(name), primary.config(name)) != nil {
		return nil
	}
	return slices.DeleteFunc(shardsOf(standby.collections[name]), func(s shardName) bool {
		return marks.RecordOf(standby.config(name), s.id).Halt == ""
	})
}

func rejoinShards(shards []shardName, standby, primary observation) (lines []string) {
	for _, s := range shards {
		fate := "DELETED; the primary does not have its shard key"
		if primary.hasShard(s, shardIn(standby.collections, s).Key) {
			fate = fmt.Sprintf("REPLACED by the primary's %d; writes that only this cluster has are lost", primary.pointsOf(s))
		}
		lines = append(lines, fmt.Sprintf("%s: about %d points are %s", s, standby.pointsOf(s), fate))
	}
	return lines
}

func rejoinCollection(
	name string, standby, primary observation, chosen bool, isHalted func(string) bool,
) (discard bool, line string) {
	if !primary.has(name) {
		// Tokens that the primary has revoked must not work here, so their collection goes without being named.
		if !chosen && name != marks.TokenCollection {
			return false, name + ": stays, although the primary does not have it; name it to delete it"
		}
		return true, fmt.Sprintf("%s: is DELETED with about %d points; the primary does not have it", name, standby.points(name))
	}
	isCopy := conflict(standby.config(name), primary.config(name)) == nil
	if !chosen && isCopy && !isHalted(name) {
		return false, ""
	}
	return true, fmt.Sprintf("%s: about %d points are REPLACED by the primary's %d; writes that only this cluster has are lost",
		name, standby.points(name), primary.points(name))
}

// canBecomeCopy reports whether a collection can keep its points, which then serve reads until each shard is copied.
func canBecomeCopy(name string, standby, primary observation) bool {
	return primary.has(name) && collectionconfig.SameShape(standby.config(name), primary.config(name))
}
