package sequences

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/marks"
	"github.com/qdrant-shepherd/shepherd/internal/standby"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

func (w *world) follower() *standby.Follower { return w.standby.following(w.primary) }

func (w *world) say(text string) { w.note("%s", text) }

// setRole does what an upgrade with standby.role does.
func (w *world) setRole(r *region, isStandby bool) {
	r.isStandby = isStandby
	r.follower = nil
	if !isStandby {
		require.NoError(w.t, standby.Open(w.t.Context(), r.cluster))
	}
	w.tend(r)
}

// cycle lets the follower work until each collection is copied or halted.
func (w *world) cycle() bool {
	w.copied = nil
	began := time.Now()
	var status standby.Status
	eventually(w.t, "the copies", func(ctx context.Context) error {
		err := w.follower().Cycle(ctx)
		status = w.follower().Status()
		if status.Phase != standby.Following {
			return nil
		}
		return pendingCopy(status, began, err)
	})
	w.note("%s", status.Text())
	w.standby.settle()
	halted := slices.ContainsFunc(status.Collections, func(c standby.CollectionStatus) bool { return c.Halted })
	if status.Phase != standby.Following || halted || len(w.onlyOnStandby()) > 0 {
		return false
	}
	w.copied = new(w.clone())
	w.checkAliases(w.standby)
	for signed := range w.revoked {
		require.Zero(w.t, w.rightsOf(w.standby, signed), "the rights of a revoked token in %s", w.standby.name)
	}
	return true
}

// pendingCopy returns an error while a collection that is not halted lacks changes from before a time.
func pendingCopy(status standby.Status, since time.Time, cycleErr error) error {
	if status.Problem != "" {
		return errors.New(status.Problem)
	}
	for _, c := range status.Collections {
		if !c.Halted && c.Deletes.Before(since) {
			return errors.Join(fmt.Errorf("%s is not copied yet", c.Name), cycleErr)
		}
	}
	return nil
}

func (w *world) onlyOnStandby() []string {
	return slices.DeleteFunc(w.collectionsOf(w.standby), func(name string) bool { return w.collections[name] != nil })
}

// rejoin follows the runbook for an old primary and for halts. At times the operator overlooks what stays.
func (w *world) rejoin() bool {
	w.cycle() // a halt shows only in a cycle
	ctx, cancel := context.WithTimeout(w.t.Context(), timeouts.ShardsActive)
	defer cancel()
	require.NoError(w.t, w.follower().Rejoin(ctx, nil, true, w.say))
	w.standby.settle()
	stale := w.onlyOnStandby()
	if len(stale) > 0 && w.oneIn(4) {
		return w.cycle()
	}
	if len(stale) > 0 {
		require.NoError(w.t, w.follower().Rejoin(ctx, stale, true, w.say))
		w.standby.settle()
	}
	require.True(w.t, w.cycle(), "the follower has not resumed after the rejoin")
	return true
}

func (w *world) promoteStandby(p standby.Promotion) error {
	ctx, cancel := context.WithTimeout(w.t.Context(), timeouts.ShardsActive)
	defer cancel()
	_, err := w.follower().Promote(ctx, p, w.say)
	require.NoError(w.t, ctx.Err(), "promote has neither succeeded nor refused: %v", err)
	w.standby.settle()
	return err
}

// switchOver changes nothing in the model, not even the tokens that the applications hold.
func (w *world) switchOver() bool {
	if w.oneIn(2) {
		w.alignValues()
		w.rejoin()
	}
	w.setRole(w.primary, true)
	if err := w.promoteStandby(standby.Promotion{}); err != nil {
		w.note("%v", err)
		w.setRole(w.primary, false)
		w.cycle()
		return false
	}
	w.primary, w.standby = w.standby, w.primary
	w.copied = nil
	w.setRole(w.primary, false)
	return true
}

// failOver gives the new primary the values in force, as the runbook says, or leaves it its own.
func (w *world) failOver() bool {
	if w.copied == nil && !w.rejoin() {
		return false
	}
	w.failOverWith(oneOf(w, w.values, w.standby.values))
	return true
}

// failOverWith loses what the last cycle has not copied.
func (w *world) failOverWith(v values) {
	w.primary.Close()
	require.NoError(w.t, w.promoteStandby(standby.Promotion{Force: true}))
	w.primary, w.standby = w.standby, w.primary
	w.contents = *w.copied
	w.copied = nil
	w.replayIsDue(declaredAliases...)
	w.note("%s gets the values %+v", w.primary.name, v)
	w.values = v
	w.primary.setValues(v)
	w.setRole(w.primary, false)
	w.redeliverTokens()
	w.standby.restart()
	w.setRole(w.standby, true)
}

// collectionsOf returns the collections of the applications, in order.
func (w *world) collectionsOf(r *region) []string {
	names, err := r.api.Collections(w.t.Context())
	require.NoError(w.t, err)
	slices.Sort(names)
	return slices.DeleteFunc(names, func(name string) bool { return name == marks.TokenCollection })
}
