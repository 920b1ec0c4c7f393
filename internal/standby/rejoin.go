package standby

import (
	"context"
	"errors"
	"fmt"

	"github.com/qdrant-shepherd/shepherd/internal/logfield"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

// Rejoin hands collections of this cluster to the follower, which overwrites them. Without names, these are all that the
// primary has too and that are not being copied. It says what it discards, and changes nothing unless that is confirmed.
func (f *Follower) Rejoin(ctx context.Context, names []string, confirmed bool, say func(string)) error {
	r := &rejoiner{Follower: f}
	if !confirmed {
		// A preview changes nothing, so it need not interrupt a cycle.
		return r.plan(ctx, names, say)
	}
	return f.command(ctx, func(ctx context.Context) error {
		if err := r.plan(ctx, names, say); err != nil {
			return err
		}
		return retry(ctx, "the collections", say, r.discardPending)
	})
}

// rejoiner is one run of a rejoin.
type rejoiner struct {
	*Follower
	primary observation
	// pending are the collections that are still to be discarded, and only is as in the plan.
	pending []string
	only    map[string][]shardName
}

func (r *rejoiner) plan(ctx context.Context, named []string, say func(string)) error {
	standby, err := observe(ctx, r.Standby)
	if err != nil {
		return fmt.Errorf("observing this cluster: %w", err)
	}
	r.primary, err = observe(ctx, r.Primary)
	if err != nil {
		return fmt.Errorf("observing the primary: %w", err)
	}
	if err := mayPair(standby, r.primary, r.Versions); err != nil {
		return err
	}
	if err := requireFeature(ctx, standby, r.primary); err != nil {
		return err
	}
	plan, err := planRejoin(standby, r.primary, named, r.board.halted)
	if err != nil {
		return err
	}
	for _, line := range plan.lines {
		say(line)
	}
	r.pending, r.only = plan.discard, plan.only
	return nil
}

// discardPending continues where an earlier call has failed.
func (r *rejoiner) discardPending(ctx context.Context) error {
	standby, err := observe(ctx, r.Standby)
	if err != nil {
		return err
	}
	if standby.phase != Following {
		if !standby.refusesWrites {
			return errors.New("tend has not reported yet that the old proxy pods of this cluster have ended")
		}
		if err := copyTerm(ctx, standby, r.primary); err != nil {
			return err
		}
		if err := r.setPhase(ctx, standby, Following); err != nil {
			return err
		}
	}
	for len(r.pending) > 0 {
		name := r.pending[0]
		// A request that fails may have had its effect.
		r.forget(name)
		if err := r.discard(ctx, standby, name); err != nil {
			return err
		}
		r.Log.InfoContext(ctx, "discarding the standby's version of collection "+name, logfield.Collection(name))
		r.pending = r.pending[1:]
	}
	return nil
}

// discard marks a collection as a copy without records, or deletes it if it cannot become one.
func (r *rejoiner) discard(ctx context.Context, standby observation, name string) error {
	if len(r.only[name]) > 0 {
		records := object{}
		for _, s := range r.only[name] {
			records[marks.RecordKey(s.id)] = nil
		}
		return standby.storeMetadata(ctx, name, records)
	}
	if !canBecomeCopy(name, standby, r.primary) {
		return standby.Leader.DeleteCollection(ctx, name)
	}
	mark := markFor(r.primary.config(name))
	if earlier, found := marks.FollowedOf(standby.config(name)); found {
		mark.Limits = earlier.Limits
	}
	metadata := withoutMarks(standby.config(name))
	metadata[marks.Follow] = encode(mark)
	return standby.storeMetadata(ctx, name, metadata)
}
