package start

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/logfield"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

// ArgumentsFile is the file in the shared directory with the server's arguments, one per line. OnceFile has those of the
// first start of the server in this pod, if they differ: a container that restarts must not repeat them.
const (
	ArgumentsFile = "arguments"
	OnceFile      = "arguments-once"
)

// sayAgain is how often a wait is logged again while it lasts.
const sayAgain = time.Minute

// runner holds what one start remembers between looks.
type runner struct {
	options Options
	ordinal int
	now     func() time.Time

	own        []kube.Claim // the own claim, if there is one
	others     others       // the claims of other ordinals
	apiAway    time.Time    // since when the API server does not answer
	markAway   time.Time    // since when it answers and lets nobody write
	noQuorum   time.Time    // since when peers answer, but no majority
	same       int          // looks in a row that led to the last decision
	changed    time.Time    // when a look last found something new
	last       protocol.StartDecision
	said       time.Time
	complaint  string
	complained time.Time
	verdict    string // the annotation that is on the claim for all that is known
	starts     int    // this start's number, once it is on the volume
}

// Run decides how the server starts, waits while it must not start, and returns when the server's arguments are
// written.
func Run(ctx context.Context, options Options) error {
	o := options.withDefaults()
	// The files of an earlier start in the same pod must not be read as this one's.
	for _, name := range []string{ArgumentsFile, OnceFile} {
		if err := os.Remove(filepath.Join(o.Shared, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("removing the arguments of an earlier start: %w", err)
		}
	}
	if o.Single {
		o.Log.Info("starting without cluster mode")
		return writeArguments(o.Shared, protocol.StartDecision{}, "")
	}
	ordinal := o.Names.Ordinal(o.Pod)
	if ordinal < 0 {
		return fmt.Errorf("reading the ordinal of pod %s: the pod does not belong to StatefulSet %s", o.Pod, o.Names.StatefulSet)
	}
	r := &runner{options: o, ordinal: ordinal, now: time.Now}
	for {
		d, started := r.once(ctx)
		if started {
			return r.finish(d)
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("deciding how to start: %w; last verdict: %s", ctx.Err(), r.last.Annotation())
		case <-time.After(r.pause(d)):
		}
	}
}

// finish writes the server's arguments. Last comes the note that a decision is carried out: a start that ends before it
// decides again, and no server has run.
func (r *runner) finish(d protocol.StartDecision) error {
	if err := writeArguments(r.options.Shared, d, r.fallback()); err != nil || d.Verdict != protocol.Reinit {
		return err
	}
	return writeSurvived(r.options.Storage, d.Asked)
}

// pause returns the time until the next look. While a wait lasts, looks become rarer, down to one in ten intervals:
// pods may wait for days, and each look puts load on the API server and on all peers.
func (r *runner) pause(d protocol.StartDecision) time.Duration {
	interval := r.options.Interval
	if !d.Verdict.Waits() && r.same <= r.options.Confirm {
		return interval
	}
	return min(max(interval, r.now().Sub(r.changed)/10), 10*interval)
}

// once looks, decides and acts. It returns the decision and whether the server may start now.
func (r *runner) once(ctx context.Context) (protocol.StartDecision, bool) {
	situation, facts, asked := r.assess(ctx)
	if ctx.Err() != nil {
		return protocol.StartDecision{}, false
	}
	d := Decide(situation)
	r.count(d)
	r.say(d, facts)
	if d.Verdict.Waits() {
		r.leaveVerdict(ctx, d, situation)
		return d, false
	}
	// Without other pods to ask, more looks find nothing new.
	if d.Confirm && asked > 0 && r.same < r.options.Confirm {
		return d, false
	}
	if err := r.prepare(ctx, d, situation); err != nil {
		r.complain(d, err)
		if u, is := errors.AsType[*unwritable](err); is {
			r.leaveVerdict(ctx, protocol.StartDecision{Verdict: protocol.WaitUnwritable, Peer: situation.Volume.State.Peer, Why: u.why()}, situation)
		}
		return d, false
	}
	return d, !d.Verdict.Prepares()
}

// assess looks. Before a wait ends, it looks again with the current claims of the other ordinals.
func (r *runner) assess(ctx context.Context) (Situation, Facts, int) {
	began := r.now()
	facts, asked := r.look(ctx, r.last.Verdict != "" && !r.last.Verdict.Waits())
	situation := Assess(facts)
	if !Decide(situation).Verdict.Waits() && facts.API == nil && r.others.at.Before(began) {
		facts, asked = r.look(ctx, true)
		situation = Assess(facts)
	}
	return situation, facts, asked
}

func (r *runner) count(d protocol.StartDecision) {
	if d.Annotation() != r.last.Annotation() || r.changed.IsZero() {
		r.changed = r.now()
	}
	if d.Verdict != r.last.Verdict || d.Peer != r.last.Peer {
		r.same = 0
	}
	r.same++
}

// say logs a decision when it changes, and a wait once a minute.
func (r *runner) say(d protocol.StartDecision, f Facts) {
	if d.Annotation() == r.last.Annotation() && r.now().Sub(r.said) < sayAgain {
		return
	}
	log := r.options.Log.With("verdict", string(d.Verdict))
	if f.API != nil {
		log = log.With("kubernetes", f.API.Error())
	}
	if err := errors.Join(f.Unreadable...); err != nil {
		log = log.With("unreadable", err.Error())
	}
	if d.Verdict.Waits() || f.API != nil {
		log.Warn(d.Why, logfield.In(d.Why))
	} else {
		log.Info(d.Why, logfield.In(d.Why))
	}
	r.last, r.said = d, r.now()
}

// complain logs an error when it changes, and once a minute.
func (r *runner) complain(d protocol.StartDecision, err error) {
	if err.Error() == r.complaint && r.now().Sub(r.complained) < sayAgain {
		return
	}
	r.options.Log.Error("preparing the start", "verdict", string(d.Verdict), "error", err.Error())
	r.complaint, r.complained = err.Error(), r.now()
}

// leaveVerdict writes a verdict that waits to the claim, where tend and people see it. If that fails, the next look
// tries again.
func (r *runner) leaveVerdict(ctx context.Context, d protocol.StartDecision, s Situation) {
	text := d.Annotation()
	if s.API != Reached && s.API != Garbled || text == s.Claim.Verdict && s.Claim.VerdictPod == r.options.PodUID || text == r.verdict {
		return
	}
	if err := r.annotate(ctx, map[string]*string{protocol.AnnotationVerdict: &text, protocol.AnnotationVerdictPod: &r.options.PodUID}); err != nil {
		r.complain(d, err)
		return
	}
	r.verdict = text
}

// prepare makes the pod ready for the server: first the volume, then its number of starts, then the claim.
func (r *runner) prepare(ctx context.Context, d protocol.StartDecision, s Situation) error {
	if err := r.prepareVolume(d, s); err != nil {
		return &unwritable{err}
	}
	if d.Verdict.Prepares() {
		return nil
	}
	if err := expire(r.options.Log, r.options.Storage, r.now(), r.options.SetAsideKeep); err != nil {
		r.options.Log.Warn(err.Error(), logfield.Error(err)) // the server can start all the same
	}
	if r.starts == 0 {
		starts, err := Count(r.options.Storage, s.Claim.Starts)
		switch {
		case err == nil:
			r.starts = starts
		case d.Verdict == protocol.Start && isFull(err):
			// A server may run on a full volume, and then data can be deleted.
			r.options.Log.Warn("starting although the start could not be counted: the volume is full", "error", err.Error())
			r.starts = s.Volume.Starts
		default:
			return &unwritable{err}
		}
	}
	if s.API != Reached {
		return nil
	}
	err := r.annotate(ctx, marks(d, s, r.starts, r.options.PodUID))
	refused := Lasted(&r.markAway, err != nil, r.now())
	if err != nil && d.Verdict == protocol.Start && refused >= r.options.APIWait {
		r.options.Log.Warn("starting although the claim could not be annotated", "error", err.Error())
		return nil
	}
	return err
}

// prepareVolume moves away what the server must not find on the volume.
func (r *runner) prepareVolume(d protocol.StartDecision, s Situation) error {
	storage, v := r.options.Storage, s.Volume
	switch {
	case d.Verdict == protocol.SetAside:
		return r.setAside(s)
	case d.Verdict == protocol.Restore:
		return restore(storage, *s.Claim.Restored, func(ordinal int) string { return r.options.URI(r.options.Names.Pod(ordinal)) })
	// A founder continues an interrupted founding. After an interrupted join, the leftover state would make it wait
	// for a leader.
	case d.Verdict == protocol.Found && v.LeftoverPeer != 0 && !v.Beginner, d.Verdict == protocol.Join && v.leftover():
		to, err := setAside(storage, r.now(), v.LeftoverPeer)
		if err != nil {
			return err
		}
		r.options.Log.Warn("set aside the data on the volume: it belongs to no peer of the cluster", "directory", to)
	}
	if d.Verdict == protocol.Found {
		return writeFounding(storage)
	}
	return removeFounding(storage)
}

func (r *runner) setAside(s Situation) error {
	to, err := setAside(r.options.Storage, r.now(), s.Volume.State.Peer)
	if err != nil {
		return err
	}
	r.options.Log.Info("set aside the state of a peer that was removed", "peer", s.Volume.State.Peer.String(), "directory", to)
	return makeRoom(r.options.Log, r.options.Storage, to, drained(s))
}

// marks returns the annotations for the claim of a server that starts.
func marks(d protocol.StartDecision, s Situation, starts int, pod string) map[string]*string {
	number, verdict := strconv.Itoa(starts), d.Annotation()
	founding, peer := protocol.PeerText(protocol.Founding), protocol.PeerText(s.Volume.State.Peer)
	annotations := map[string]*string{protocol.AnnotationStarts: &number, protocol.AnnotationVerdict: &verdict, protocol.AnnotationVerdictPod: &pod}
	if s.Claim.Restored != nil {
		annotations[protocol.AnnotationRestored] = nil
	}
	if d.Verdict == protocol.Reinit {
		asked := strconv.FormatInt(d.Asked, 10)
		annotations[protocol.AnnotationSurvived] = &asked
	}
	switch {
	// The new peer has no id yet. Its claim is marked before the peer runs, so that no state is ever found on an
	// unmarked claim. The drained mark of an earlier peer does not apply to it.
	case d.Verdict == protocol.Found, d.Verdict == protocol.Join:
		annotations[protocol.AnnotationPeer] = &founding
		annotations[protocol.AnnotationDrained] = nil
	case s.Claim.Peer == protocol.Founding:
		annotations[protocol.AnnotationPeer] = &peer
	}
	return annotations
}

func (r *runner) annotate(ctx context.Context, annotations map[string]*string) error {
	return r.options.Kubernetes.AnnotateClaim(ctx, r.ordinal, annotations)
}

// writeArguments writes the server's arguments, one per line, for the start script. A server that becomes the only voter
// does so at its first start, without a peer to bootstrap from: with one it would delete its state.
func writeArguments(shared string, d protocol.StartDecision, fallback string) error {
	if d.Verdict == protocol.Reinit {
		if err := writeLines(filepath.Join(shared, OnceFile), "--reinit", "--uri", d.URI); err != nil {
			return err
		}
		d.Bootstrap = fallback
	}
	var arguments []string
	if d.URI != "" {
		arguments = append(arguments, "--uri", d.URI)
	}
	if d.Bootstrap != "" {
		arguments = append(arguments, "--bootstrap", d.Bootstrap)
	}
	return writeLines(filepath.Join(shared, ArgumentsFile), arguments...)
}

func writeLines(path string, lines ...string) error {
	text := ""
	if len(lines) > 0 {
		text = strings.Join(lines, "\n") + "\n"
	}
	if err := writeFile(path, text); err != nil {
		return fmt.Errorf("writing the server's arguments: %w", err)
	}
	return nil
}
