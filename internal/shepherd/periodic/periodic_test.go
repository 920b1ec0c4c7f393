package periodic

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

// scripted fails first, then has a problem twice, and then none. It records the ConfigMap after each time.
type scripted struct {
	data   map[string]string
	stored []string
}

func (s *scripted) Reconcile(context.Context) ([]error, error) {
	switch len(s.stored) {
	case 0:
		return nil, errors.New("no peer answers")
	case 1, 2:
		return []error{errors.New("wrong")}, nil
	}
	return nil, nil
}

func (s *scripted) UpdateState(_ context.Context, change func(map[string]string)) error {
	change(s.data)
	s.stored = append(s.stored, s.data["notes.v1.tokens"])
	return nil
}

func TestProblemsAreReportedOnceAndCleared(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Hour+time.Minute)
		defer cancel()
		feature, events := &scripted{data: map[string]string{}}, 0
		err := Service{
			Reconciler: feature, Store: feature, Name: "tokens", Reason: "Tokens", Interval: time.Hour, Log: slog.New(slog.DiscardHandler),
			Event: func(context.Context, bool, string, string) error { events++; return nil },
		}.Run(ctx)
		assert.ErrorIs(t, err, context.DeadlineExceeded)
		const wrong = `[{"reason":"Tokens","text":"wrong","warning":true}]`
		assert.Equal(t, []string{`[{"reason":"Tokens","text":"waiting: no peer answers","warning":false}]`, wrong, wrong, ""}, feature.stored)
		assert.Equal(t, []protocol.Note{{Reason: "Tokens", Text: "wrong", Warning: true}}, protocol.FeatureNotes(map[string]string{"notes.v1.tokens": wrong}))
		assert.Equal(t, 1, events)
	})
}
