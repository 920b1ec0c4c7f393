package tend

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/act"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/decide"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// reporter writes tend's log, Events and metrics.
type reporter struct {
	log     *slog.Logger
	metrics *metrics
	outbox  *outbox
	// said is the last text of each subject: a log that repeats every observation hides what is new.
	said      map[subject]string
	notes     act.Confirm[string]
	reported  map[string]reportedNote // by keyOf
	drains    map[clusterapi.PeerID]*drain
	rebalance *rebalance
	emptied   bool
}

func newReporter(o Options) (*reporter, error) {
	m, err := newMetrics(o.Registerer)
	if err != nil {
		return nil, err
	}
	if o.DryRun {
		o.Events = nil
	}
	return &reporter{
		log: o.Log, metrics: m, outbox: &outbox{events: o.Events, waiting: make(chan event, eventsWaiting), lost: m.eventsLost, log: o.Log},
		said: map[subject]string{}, notes: act.Confirm[string]{Needed: o.Confirm}, reported: map[string]reportedNote{}, drains: map[clusterapi.PeerID]*drain{},
	}, nil
}

// say logs the text unless it is the last text that was logged for the subject.
func (r *reporter) say(ctx context.Context, s subject, level slog.Level, text string, attributes ...any) {
	if r.said[s] != text {
		r.said[s] = text
		r.log.Log(ctx, level, text, attributes...)
	}
}

// over forgets the last text of a subject, and logs text if there was one.
func (r *reporter) over(ctx context.Context, s subject, text string, attributes ...any) {
	if _, said := r.said[s]; said {
		delete(r.said, s)
		r.log.InfoContext(ctx, text, attributes...)
	}
}

// record logs something that happened and has an Event written.
func (r *reporter) record(ctx context.Context, level slog.Level, reason, text string) {
	r.log.Log(ctx, level, text, "reason", reason, logfield.In(text))
	if r.outbox.events != nil {
		r.outbox.put(event{level >= slog.LevelWarn, reason, text})
	}
}

// recordEmptiedState reports it once, even if the state cannot be written again. The text is "" for a state that is not empty.
func (r *reporter) recordEmptiedState(ctx context.Context, text string) {
	if text != "" && !r.emptied {
		r.record(ctx, slog.LevelWarn, decide.StateEmptied, text)
	}
	r.emptied = text != ""
}

// notesReported is the number of notes of one reason that are reported one by one. One cause, such as a full peer, can
// block every shard of a cluster; after the first few, operators need their number, which the metric has too.
const notesReported = 10

// reportAgain is how long a note whose text has changed waits until it is reported again. A number in it may change at
// every observation.
const reportAgain = 10 * time.Minute

// reportedNote is a note as it was last reported.
type reportedNote struct {
	text string
	at   time.Time
}

// keyOf tells notes apart.
func keyOf(n decide.Note) string { return n.Reason + ": " + cmp.Or(n.Subject, n.Text) }

func levelOf(n decide.Note) slog.Level {
	if n.Warning {
		return slog.LevelWarn
	}
	return slog.LevelInfo
}

// recordNotes records a note once after it was seen several times, and logs its end. Of the notes with one reason it
// records the first few, and one line that there are more.
func (r *reporter) recordNotes(ctx context.Context, d decide.Decision) {
	var keys, reasons []string
	current := map[string]decide.Note{}
	byReason := map[string][]decide.Note{}
	for _, n := range d.Notes {
		if _, twice := current[keyOf(n)]; twice {
			continue
		}
		current[keyOf(n)] = n
		keys = append(keys, keyOf(n))
		if byReason[n.Reason] == nil {
			reasons = append(reasons, n.Reason)
		}
		byReason[n.Reason] = append(byReason[n.Reason], n)
	}
	confirmed := r.notes.Observe(keys...)
	r.forgetNotes(ctx, current)
	for _, reason := range reasons {
		reported, unreported := 0, []decide.Note(nil)
		for _, n := range byReason[reason] {
			if last, said := r.reported[keyOf(n)]; said {
				reported++
				if last.text != n.Text && time.Since(last.at) >= reportAgain {
					r.reportNote(ctx, n)
				}
			} else if confirmed[keyOf(n)] {
				unreported = append(unreported, n)
			}
		}
		for _, n := range unreported[:min(len(unreported), max(0, notesReported-reported))] {
			r.reportNote(ctx, n)
		}
		if more := reported + len(unreported) - notesReported; more > 0 {
			r.reportMore(ctx, reason, more, levelOf(unreported[len(unreported)-1]))
		} else {
			delete(r.said, subject{aboutNotes, reason})
		}
	}
}

func (r *reporter) reportNote(ctx context.Context, n decide.Note) {
	r.reported[keyOf(n)] = reportedNote{n.Text, time.Now()}
	r.record(ctx, levelOf(n), n.Reason, n.Text)
}

// reportMore records once that there are more notes of a reason than are reported one by one.
func (r *reporter) reportMore(ctx context.Context, reason string, more int, level slog.Level) {
	if _, said := r.said[subject{aboutNotes, reason}]; said {
		return
	}
	r.said[subject{aboutNotes, reason}] = reason
	r.record(ctx, level, reason, fmt.Sprintf("and %d more like these; see shepherd status", more))
}

// forgetNotes logs which recorded notes are over.
func (r *reporter) forgetNotes(ctx context.Context, current map[string]decide.Note) {
	for _, key := range slices.Sorted(maps.Keys(r.reported)) {
		if _, still := current[key]; !still {
			r.log.InfoContext(ctx, "resolved: "+r.reported[key].text, logfield.In(r.reported[key].text))
			delete(r.reported, key)
		}
	}
}

func (r *reporter) reportHeld(ctx context.Context, d decide.Decision) {
	if d.Held == "" {
		r.over(ctx, subject{aboutLoop, "held"}, "changes resume")
		return
	}
	r.say(ctx, subject{aboutLoop, "held"}, slog.LevelWarn, "nothing is changed: "+d.Held)
}

// recordSilent counts each observation at which a server does not answer, and logs it once. The text of the error may change
// between observations, for example by a port number, so only a refused key is logged differently.
func (r *reporter) recordSilent(ctx context.Context, p topology.ClusterState) {
	var silent []string
	for _, s := range p.Silent {
		r.metrics.failures.WithLabelValues(targetQdrant).Inc()
		text, level := "a server does not answer", slog.LevelInfo
		if s.Cause == topology.RefusedKey {
			text, level = "a server refuses the API key", slog.LevelWarn
		}
		silent = append(silent, s.Pod)
		r.say(ctx, subject{aboutServer, s.Pod}, level, text, "pod", s.Pod, "error", s.Err)
	}
	for s := range r.said {
		if s.kind == aboutServer && !slices.Contains(silent, s.name) {
			r.over(ctx, s, "the server answers again or is no longer expected", "pod", s.name)
		}
	}
}

// plannedReported is the number of planned changes in one line of the log.
const plannedReported = 100

// recordPlan logs the changes that would be made if they were allowed.
func (r *reporter) recordPlan(ctx context.Context, d decide.Decision) {
	lines := make([]string, 0, len(d.Plan.Moves)+len(d.Tasks))
	for _, m := range d.Plan.Moves {
		lines = append(lines, fmt.Sprintf("%s (%s, %d bytes)", m.String(), m.Why, m.Bytes))
	}
	for _, task := range d.Tasks {
		lines = append(lines, task.String())
	}
	if len(lines) == 0 {
		r.over(ctx, subject{aboutLoop, "plan"}, "no changes planned")
		return
	}
	if more := len(lines) - plannedReported; more > 0 {
		lines = append(lines[:plannedReported], fmt.Sprintf("and %d more", more))
	}
	text := strings.Join(lines, "\n")
	if r.said[subject{aboutLoop, "plan"}] != text {
		r.said[subject{aboutLoop, "plan"}] = text
		r.log.InfoContext(ctx, "planned changes", "moves", lines)
	}
}
