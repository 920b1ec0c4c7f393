package bench

import (
	"context"
	"fmt"

	"github.com/qdrant-shepherd/shepherd/client/vector"
	"github.com/qdrant-shepherd/shepherd/client/vector/tune"
	"github.com/qdrant-shepherd/shepherd/internal/stat"
)

// Tuned is the rate of searches with the parameters that `vector tune` finds for a recall.
type Tuned struct {
	Target float64             `json:"target"`
	Params vector.SearchParams `json:"params"`
	Promise
}

func (s *session) tuner(ctx context.Context) (*tune.Tuner, error) {
	return tune.New(ctx, s.db, prefix+mainCollection, tune.Options{Queries: s.data.queries.Vectors, Limit: recallAt})
}

// tuned reports the recall against the neighbours computed here, and not that which the tuner measured.
func (s *session) tuned(ctx context.Context, c *words, profile Profile) error {
	tuner, err := s.tuner(ctx)
	if err != nil {
		return err
	}
	part := s.report.profile(profile.Name)
	for _, target := range []float64{annRecall, 0.99} {
		trial, err := tuner.Find(ctx, target)
		if err != nil {
			return err
		}
		found, err := s.searches(ctx, c, s.data.queries.Len(), func(int) []vector.Option { return []vector.Option{trial.Params} })
		if err != nil {
			return err
		}
		p := Promise{Name: fmt.Sprintf("%s at a recall of %g", promiseSearches, target), Rate: 500, LimitMs: 10, PerCall: 1, Recall: recallOf(found, s.data.truth)}
		if err := s.climb(ctx, &p, func(ctx context.Context, rate float64) (step, error) {
			done, _, err := s.tryRate(ctx, p, rate, s.query(c, trial.Params))
			return done, err
		}); err != nil {
			return err
		}
		part.Tuned = append(part.Tuned, Tuned{target, trial.Params, p})
		s.say("%s: %s: recall@10 %.3f, %.0f a second within %.0f ms", profile.Name, trial.Params, p.Recall, p.HoldsAt, p.LimitMs)
	}
	return nil
}

func (t Tuned) bar(profile Profile) Bar {
	b := t.Promise.bar(profile.Name, t.Params)
	// The rate is a target only at the lower recall.
	if b.Asked = t.Target == annRecall; t.Recall < t.Target {
		b.Verdict = stat.Fail
	}
	return b
}
