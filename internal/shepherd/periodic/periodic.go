// Package periodic runs a feature of the leader at an interval, and reports its problems in the log, as Events, in
// `shepherd status` and as a metric.
package periodic

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/qdrant-shepherd/shepherd/internal/logfield"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

// Store is the state ConfigMap.
type Store interface {
	UpdateState(ctx context.Context, change func(data map[string]string)) error
}

// Reconciler is one feature.
type Reconciler interface {
	// Reconcile returns a problem for each object that needs an operator, and an error for what may pass by itself.
	Reconcile(ctx context.Context) (problems []error, err error)
}

// Notice is a problem that needs no operator yet. It shows in the status, and is no Event.
type Notice string

func (n Notice) Error() string { return string(n) }

// Service runs a Reconciler.
type Service struct {
	Reconciler Reconciler
	// Name is the feature's label and key, Reason that of its notes and Events.
	Name, Reason string
	// Interval is the time between two reconciliations.
	Interval time.Duration
	// Unused is true if nothing is declared. The service then only cleans up after earlier declarations, and reports nothing.
	Unused bool
	Store  Store
	Event  func(ctx context.Context, warning bool, reason, message string) error
	// Registerer gets the number of unmet declarations. It is nil for a feature that carries out none.
	Registerer prometheus.Registerer
	Log        *slog.Logger
}

const (
	firstRetry = 2 * time.Second
	lastRetry  = 30 * time.Second
	// mostNotes keeps the ConfigMap small.
	mostNotes = 50
)

// Run reconciles until the context ends.
func (s Service) Run(ctx context.Context) error {
	open := promauto.With(s.Registerer).NewGauge(prometheus.GaugeOpts{
		Name: "shepherd_declarations_unmet", Help: "Declarations in the values that shepherd could not carry out.", ConstLabels: prometheus.Labels{"feature": s.Name},
	})
	var reported []protocol.Note
	for retry := firstRetry; ; {
		problems, err := s.Reconciler.Reconcile(ctx)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		notes := s.notes(problems, err)
		open.Set(float64(len(notes)))
		notes = notes[:min(len(notes), mostNotes)]
		err, reported = cmp.Or(s.report(ctx, notes, reported), err), notes
		wait := s.Interval
		switch {
		case err != nil:
			wait, retry = min(retry, wait), min(2*retry, lastRetry)
		case s.Unused:
			return nil
		default:
			retry = firstRetry
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(wait):
		}
	}
}

func (s Service) notes(problems []error, err error) (notes []protocol.Note) {
	for _, problem := range problems {
		_, isNotice := errors.AsType[Notice](problem)
		notes = append(notes, protocol.Note{Reason: s.Reason, Text: problem.Error(), Warning: !isNotice})
	}
	if err != nil && !s.Unused {
		notes = append(notes, protocol.Note{Reason: s.Reason, Text: "waiting: " + err.Error()})
	}
	return notes
}

func (s Service) report(ctx context.Context, notes, before []protocol.Note) error {
	for _, n := range notes {
		switch {
		case slices.Contains(before, n):
		case n.Warning:
			s.Log.WarnContext(ctx, n.Text, "reason", n.Reason, logfield.In(n.Text), "error", n.Text)
			_ = s.Event(ctx, true, n.Reason, n.Text) // the log has it
		default:
			s.Log.InfoContext(ctx, n.Text, "reason", n.Reason, logfield.In(n.Text))
		}
	}
	return s.Store.UpdateState(ctx, func(data map[string]string) { protocol.SetList(data, protocol.KeyNotesPrefix+s.Name, notes) })
}
