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

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// record logs something that happened and has an Event written.
func (l *loop) record(ctx context.Context, level slog.Level, reason, text string) {
	l.options.Log.Log(ctx, level, text, "reason", reason)
	if l.options.Events != nil && !l.options.DryRun {
		l.outbox.put(event{level >= slog.LevelWarn, reason, text})
	}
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

// key tells notes apart.
func (n Note) key() string { return n.Reason + ": " + cmp.Or(n.Subject, n.Text) }

func (n Note) level() slog.Level {
	if n.Warning {
		return slog.LevelWarn
	}
	return slog.LevelInfo
}

// recordNotes records a note once after it was seen several times, and logs its end. Of the notes with one reason it
// records the first few, and one line that there are more.
func (l *loop) recordNotes(ctx context.Context, d Decision) {
	var keys, reasons []string
	current := map[string]Note{}
	byReason := map[string][]Note{}
	for _, n := range d.Notes {
		if _, twice := current[n.key()]; twice {
			continue
		}
		current[n.key()] = n
		keys = append(keys, n.key())
		if byReason[n.Reason] == nil {
			reasons = append(reasons, n.Reason)
		}
		byReason[n.Reason] = append(byReason[n.Reason], n)
	}
	confirmed := l.notes.Observe(keys...)
	l.forgetNotes(ctx, current)
	for _, reason := range reasons {
		told, untold := 0, []Note(nil)
		for _, n := range byReason[reason] {
			if last, said := l.reported[n.key()]; said {
				told++
				if last.text != n.Text && time.Since(last.at) >= reportAgain {
					l.reportNote(ctx, n)
				}
			} else if confirmed[n.key()] {
				untold = append(untold, n)
			}
		}
		for _, n := range untold[:min(len(untold), max(0, notesReported-told))] {
			l.reportNote(ctx, n)
		}
		if more := told + len(untold) - notesReported; more > 0 {
			l.reportMore(ctx, reason, more, untold[len(untold)-1].level())
		} else {
			delete(l.once.said, "more/"+reason)
		}
	}
}

func (l *loop) reportNote(ctx context.Context, n Note) {
	l.reported[n.key()] = reportedNote{n.Text, time.Now()}
	l.record(ctx, n.level(), n.Reason, n.Text)
}

// reportMore records once that there are more notes of a reason than are reported one by one.
func (l *loop) reportMore(ctx context.Context, reason string, more int, level slog.Level) {
	if _, said := l.once.said["more/"+reason]; said {
		return
	}
	l.once.said["more/"+reason] = reason
	l.record(ctx, level, reason, fmt.Sprintf("and %d more like these; shepherd status has them all", more))
}

// forgetNotes logs which recorded notes are over.
func (l *loop) forgetNotes(ctx context.Context, current map[string]Note) {
	for _, key := range slices.Sorted(maps.Keys(l.reported)) {
		if _, still := current[key]; !still {
			l.options.Log.InfoContext(ctx, "resolved: "+l.reported[key].text)
			delete(l.reported, key)
		}
	}
}

func (l *loop) reportHeld(ctx context.Context, d Decision) {
	if d.Held == "" {
		l.once.over(ctx, "held", "changes resume")
		return
	}
	l.once.say(ctx, "held", slog.LevelWarn, "nothing is changed: "+d.Held)
}

// recordSilent counts each observation at which a server does not answer, and logs it once. The text of the error may change
// between observations, for example by a port number, so only a refused key is logged differently.
func (l *loop) recordSilent(ctx context.Context, p topology.ClusterState) {
	var silent []string
	for _, s := range p.Silent {
		l.metrics.failures.WithLabelValues(targetQdrant).Inc()
		text, level := "a server does not answer", slog.LevelInfo
		if s.Cause == topology.RefusedKey {
			text, level = "a server refuses the API key", slog.LevelWarn
		}
		silent = append(silent, s.Pod)
		l.once.say(ctx, "silent/"+s.Pod, level, text, "pod", s.Pod, "error", s.Err)
	}
	for _, pod := range l.once.subjects("silent/") {
		if !slices.Contains(silent, pod) {
			l.once.over(ctx, "silent/"+pod, "the server answers again or is no longer expected", "pod", pod)
		}
	}
}

// plannedReported is the number of planned changes in one line of the log.
const plannedReported = 100

// recordPlan logs the changes that would be made if they were allowed.
func (l *loop) recordPlan(ctx context.Context, d Decision) {
	lines := make([]string, 0, len(d.Plan.Moves)+len(d.Tasks))
	for _, m := range d.Plan.Moves {
		lines = append(lines, fmt.Sprintf("%s (%s, %d bytes)", m.String(), m.Why, m.Bytes))
	}
	for _, task := range d.Tasks {
		lines = append(lines, task.Text)
	}
	if len(lines) == 0 {
		l.once.over(ctx, "plan", "no changes planned")
		return
	}
	if more := len(lines) - plannedReported; more > 0 {
		lines = append(lines[:plannedReported], fmt.Sprintf("and %d more", more))
	}
	text := strings.Join(lines, "\n")
	if l.once.said["plan"] != text {
		l.once.said["plan"] = text
		l.options.Log.InfoContext(ctx, "planned changes", "moves", lines)
	}
}
