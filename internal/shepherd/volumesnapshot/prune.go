package volumesnapshot

import (
	"context"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/backup/retention"
)

// PruneOptions configure Prune.
type PruneOptions struct {
	Policy retention.Policy
	// AcceptShrink is the ID of a set that rightly has much less data than those before it.
	AcceptShrink string
	DryRun       bool
}

// Prune deletes the sets that have expired, and those that a killed Job has left unfinished. It returns how many complete sets
// stay, and the IDs of the deleted ones. In doubt it deletes nothing, and returns a *retention.Doubt.
func (c Client) Prune(ctx context.Context, o PruneOptions) (kept int, deleted []string, err error) {
	sets, err := c.List(ctx)
	if err != nil {
		return 0, nil, &retention.Doubt{Rule: "listing", Text: err.Error()}
	}
	if o.AcceptShrink != "" {
		set, err := sets.find(o.AcceptShrink)
		if err != nil {
			return 0, nil, err
		}
		set.accepted = true
		if !o.DryRun {
			if err := c.mark(ctx, *set, nil, map[string]string{annotationAccepted: "true"}); err != nil {
				return 0, nil, err
			}
		}
	}
	doomed, err := sets.expired(o.Policy, time.Now())
	if err != nil {
		return 0, nil, err
	}
	for _, set := range sets {
		if !slices.Contains(doomed, set.ID) {
			if set.Complete {
				kept++
			}
			continue
		}
		if !o.DryRun {
			if err := c.delete(ctx, set); err != nil {
				return kept, deleted, err
			}
		}
		deleted = append(deleted, set.ID)
	}
	return kept, deleted, nil
}

// expired returns the IDs of the sets to delete. Their ages are by the clock of the API server, which retention compares with
// this machine's. An unfinished set goes once a later one is complete: until then, a Job may still work on it.
func (l Sets) expired(policy retention.Policy, now time.Time) ([]string, error) {
	var complete []retention.Backup
	var unfinished, abandoned []string
	var skew time.Duration
	for _, s := range l {
		if !s.Complete {
			if !s.unknown {
				unfinished = append(unfinished, s.ID)
			}
			continue
		}
		complete = append(complete, retention.Backup{ID: s.ID, At: s.Created, Points: s.Points, Problem: s.Problem, Accepted: s.accepted, Unknown: s.unknown})
		if !s.unknown {
			abandoned, skew = slices.Clone(unfinished), s.Started.Sub(s.Created)
		}
	}
	expired, err := policy.Expired(complete, now, skew)
	if err != nil {
		return nil, err
	}
	return append(expired, abandoned...), nil
}
