package searchtuning

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"reflect"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/declaration"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/periodic"
)

// leastPoints spares the servers the descriptions of many small collections. A filter in a smaller replica is a short scan.
const leastPoints = 1000

// Interval is the default of Tuner.Interval.
const Interval = 10 * time.Second

// Tuner is a periodic.Reconciler.
type Tuner struct {
	Scope
	Changer
	// Interval is the time between two reconciliations.
	Interval   time.Duration
	Declared   declaration.Section[declaration.Collection]
	Event      func(ctx context.Context, warning bool, reason, message string) error
	Registerer prometheus.Registerer
	Log        *slog.Logger

	unlinked, missing *prometheus.GaugeVec
	// known is nil until the records are read.
	known    map[string]*collection
	begun    bool
	problems []error

	listed      []unindexed
	period      int
	periodBegan time.Time
	// advised has the labels of the series of missing.
	advised map[[3]string]bool
}

// collection is what the tuner knows about one.
type collection struct {
	name string
	record
	// stored is the record as the cluster has it.
	stored string

	activity  activity
	described clusterapi.Description
	// lookedAt has the signs of a change at the last two looks. One look is too few, because a description can lag.
	lookedAt [2]string
	// looked is the time of the last one, and lookedApplied the writes until then.
	looked        time.Time
	lookedApplied string
	// reindexed is true if the indexes have changed in this reconciliation.
	reindexed bool
	// changedFrom is the configuration before a change that has not shown yet.
	changedFrom clusterapi.Object

	measured, woken time.Time
	// unmeasured is why the last measurement has failed.
	unmeasured error
}

// round is one reconciliation.
type round struct {
	*Tuner
	survey
	fanOuts int
	// rebuilding names the one collection that is being rebuilt.
	rebuilding string
	notes      []error
}

// Reconcile repeats its last result while nothing may be changed. tend reports the reason.
func (t *Tuner) Reconcile(ctx context.Context) ([]error, error) {
	s, err := takeSurvey(ctx, t.Peers)
	if err != nil {
		t.Log.DebugContext(ctx, "postponing the tuning of searches", logfield.Error(err))
		return t.problems, nil
	}
	if err := t.load(ctx, s.First()); err != nil {
		return nil, err
	}
	r := &round{Tuner: t, survey: s}
	err = r.observe(ctx)
	if t.begun {
		err = errors.Join(err, r.readLists(ctx))
		r.advise()
		r.act(ctx)
	}
	t.problems = r.notes
	if err := errors.Join(err, r.store(ctx)); err != nil {
		return t.problems, err
	}
	return t.problems, r.begin(ctx)
}

// observe brings the records up to date.
func (r *round) observe(ctx context.Context) (failed error) {
	answered := time.Now()
	for name, a := range r.collections {
		if r.known[name] == nil {
			r.known[name] = &collection{name: name}
		}
		c := r.known[name]
		c.activity, c.reindexed = a, false
		if r.covers(name) && c.isWatched() && c.mayHaveChanged(r.commit) {
			err := r.look(ctx, c)
			if err == nil {
				c.lookedAt, c.looked, c.lookedApplied = [2]string{c.signs(r.commit), c.lookedAt[0]}, answered, a.applied
			}
			failed = errors.Join(failed, err)
		}
	}
	return failed
}

func (c *collection) isWatched() bool { return c.UUID != "" || c.activity.largest >= leastPoints }

// mayHaveChanged also takes writes for a sign, because a description shows an index only once a replica has built it.
func (c *collection) mayHaveChanged(commit uint64) bool {
	signs := c.signs(commit)
	return c.lookedAt != [2]string{signs, signs} || c.lookedApplied != c.activity.applied && time.Since(c.looked) > time.Minute
}

// signs change with all that a record depends on: a new index or setting is a commit, and a first graph follows writes.
func (c *collection) signs(commit uint64) string {
	if len(c.Graphs) > 0 {
		return fmt.Sprint(commit)
	}
	return fmt.Sprint(commit, c.activity.optimizing, c.activity.applied)
}

func (r *round) look(ctx context.Context, c *collection) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	described, err := r.First().Describe(ctx, c.name)
	if err != nil {
		return err
	}
	graphs, err := graphsOf(ctx, r.First(), c.name, described)
	if err != nil {
		return err
	}
	c.described = described
	if !reflect.DeepEqual(described.Config, c.changedFrom) {
		c.changedFrom = nil
	}
	if !c.isWatched() {
		return nil
	}
	now := sight{c.activity.uuid, graphs, linkedTypes(described.Indexes()), c.activity.optimizing}
	if c.UUID != now.uuid || !maps.Equal(c.Indexes, now.indexes) {
		c.measured, c.reindexed = time.Time{}, true
	}
	c.record = c.after(now, time.Now())
	if !r.begun {
		c.record = c.linked()
	}
	return nil
}

// sendOnce does not repeat a change that the servers have ignored, because each interrupts the optimizers.
func (r *round) sendOnce(ctx context.Context, c *collection, request clusterapi.Object) error {
	if c.changedFrom != nil {
		return errors.New("the servers do not show the last change")
	}
	err := r.update(ctx, c.name, request)
	if err == nil {
		c.changedFrom = c.described.Config
	}
	return err
}

func (r *round) act(ctx context.Context) {
	var covered []*collection
	for _, name := range slices.Sorted(maps.Keys(r.collections)) {
		if r.covers(name) {
			covered = append(covered, r.known[name])
		}
	}
	for _, c := range covered {
		if c.Rebuilding {
			r.follow(ctx, c)
		}
	}
	for _, c := range covered {
		if c.described.Config != nil {
			r.link(ctx, c)
		}
	}
	// Last, because only so many notes are shown.
	for _, c := range covered {
		r.limitFanOut(ctx, c)
	}
}

func (r *round) warn(format string, args ...any) {
	r.notes = append(r.notes, fmt.Errorf(format, args...))
}

func (r *round) notice(format string, args ...any) {
	r.notes = append(r.notes, periodic.Notice(fmt.Sprintf(format, args...)))
}

func (r *round) report(ctx context.Context, reason, format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	r.Log.InfoContext(ctx, text, "reason", reason, logfield.In(text))
	_ = r.Event(ctx, false, reason, text) // the log has it
}
