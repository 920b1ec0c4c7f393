package watch

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/logfield"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/start"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// sayAgain is how often a hold is logged again while it lasts.
const sayAgain = 30 * time.Second

// stop is one stop of the server: from the first request to hold it until another process of the server runs.
type stop struct {
	began  time.Time
	told   asked // the latest answers of the API server
	fenced bool
	// wereOnly is StopCase.WereOnly.
	wereOnly map[plan.ShardName]bool
	// crashLoops is StopCase.CrashLoops.
	crashLoops []string
	// permitted is true if the pod holds the stop permit, which it last took at renewed.
	permitted bool
	renewed   time.Time
	// The times since which the API server does not answer, denies access, and cannot give the permit, and since which
	// the server refuses the key; zero if that is not so.
	apiAway, denied, noPermit, keyAway time.Time

	picture  topology.ClusterState // as of the last time that all peers were asked for their shards
	looked   time.Time
	said     StopVerdict
	saidAt   time.Time
	written  string            // what StopFile has
	reported protocol.HeldStop // what the claim has

	// allowed is the verdict that lets the server stop, once there is one, and process is the server's process then.
	allowed   StopVerdict
	allowedAt time.Time
	process   time.Time
}

// over reports whether the stop has ended: another process of the server runs, or nothing has ended the one that was
// allowed to stop. A pod that ends does not come back.
func (s *stop) over(seen snapshot, progress Progress) bool {
	if !s.allowed.Release || s.told.ends() {
		return false
	}
	return !progress.Process.Equal(s.process) || seen.self.Answers && time.Since(s.allowedAt) >= StopTime
}

// holdHook is hold for the kubelet's hook.
func (w *watcher) holdHook(ctx context.Context) (StopVerdict, error) {
	w.hooks.Add(1)
	defer w.hooks.Add(-1)
	return w.hold(ctx)
}

// holdSignal is hold for process 1 of the server, which has received SIGTERM. The kubelet sends it after the hook. If
// the hook still waits, the kubelet's time is over, which nothing else shows: a node that shuts down and an eviction
// have deadlines of their own. The kubelet kills the server two seconds later (its minimumGracePeriodInSeconds); the
// server stops in less than one (measured with 1.18.3).
func (w *watcher) holdSignal(ctx context.Context) (StopVerdict, error) {
	if w.hooks.Load() == 0 {
		return w.hold(ctx)
	}
	v := release(GraceEnds, "the kubelet no longer waits for the end of the hold, and kills the server in two seconds")
	w.options.Log.Warn("letting the server stop: "+v.Why, "reason", string(v.Reason))
	return v, nil
}

// hold returns when the server may stop or the context ends.
func (w *watcher) hold(ctx context.Context) (StopVerdict, error) {
	// One hold at a time: the hook and process 1 both ask.
	select {
	case w.holding <- struct{}{}:
	case <-ctx.Done():
		return StopVerdict{}, ctx.Err()
	}
	defer func() { <-w.holding }()
	switch {
	case w.stop == nil:
		w.stop = &stop{began: time.Now()}
	case w.stop.over(w.seen()):
		w.stop = &stop{began: time.Now(), permitted: w.stop.permitted, renewed: w.stop.renewed}
	case w.stop.allowed.Release:
		return w.stop.allowed, nil
	}
	s := w.stop
	w.held.Store(true)
	defer w.held.Store(false)
	defer w.metrics.endHold()
	for {
		c, v := w.once(ctx, s)
		switch {
		case ctx.Err() != nil:
			w.abandon(ctx, s)
			return v, ctx.Err()
		case v.Release:
			w.handOver(ctx, c, v)
			w.allow(ctx, s, c, v)
			return v, nil
		}
		select {
		case <-ctx.Done():
		case <-time.After(w.pause(s, v)):
		}
	}
}

// allow records that the server may stop. The pod keeps the permit until it is ready again.
func (w *watcher) allow(ctx context.Context, s *stop, c StopCase, v StopVerdict) {
	_, progress := w.seen()
	s.allowed, s.allowedAt, s.process = v, time.Now(), progress.Process
	w.metrics.released.WithLabelValues(string(v.Reason)).Inc()
	w.tellServer(s, s.allowedAt, v.Reason)
	if v.Reason != NotDeleted {
		w.countStop(ctx, c.Claim, v.Reason)
	}
}

// abandon ends a hold whose answer nobody waits for any more. If the pod ends, a restarted kubelet calls the hook
// again, and the time that has passed counts.
func (w *watcher) abandon(ctx context.Context, s *stop) {
	w.options.Log.Warn("the hook's request ended before the server was allowed to stop", "held", time.Since(s.began).Round(time.Second).String())
	w.leave(ctx, s)
	switch {
	case s.told.ends():
		w.stop = &stop{began: s.began, told: s.told, wereOnly: s.wereOnly}
	// A fence ends the request of process 1, which then reads from StopFile that the pod may have to be drained.
	case s.said.Reason == ForKubernetes:
		w.stop = nil
	default:
		w.forgetStop()
	}
}

// once looks, and takes the permit if nothing else is missing.
func (w *watcher) once(ctx context.Context, s *stop) (StopCase, StopVerdict) {
	// The permit could expire during a long minimum hold, and two pods would stop.
	w.renew(ctx, s)
	// The holder of the permit may stop on what it sees, and no other pod does.
	c := w.gather(ctx, s, s.permitted || w.reportsDue(s.looked, s.began))
	v := MayStop(c)
	switch {
	case ctx.Err() != nil:
	// Try also before a stop without the permit: it may be available, or another pod may hold it.
	case v.NeedPermit, v.Unpermitted:
		taken, why, err := w.take(ctx, s)
		switch {
		case taken:
			// Another pod may have stopped since, so what was seen before the permit does not count.
			c = w.gather(ctx, s, true)
			v = MayStop(c)
		case err == nil || v.NeedPermit:
			v = hold(ForPermit, "%s", why)
		default:
			c = w.gather(ctx, s, true)
			v = MayStop(c)
		}
	case v.Reason != ForMinHold:
		s.noPermit = time.Time{} // it is not known whether it is available now
	}
	// A pod that cannot use the permit must leave it to others.
	if s.permitted && !v.Release && v.Reason != ForMinHold {
		w.leave(ctx, s)
	}
	if ctx.Err() != nil {
		return c, v
	}
	w.say(s, c, v)
	if !v.Release {
		w.tellServer(s, s.began.Add(c.lastMoment()), v.Reason)
		w.reportHold(ctx, s, c, v)
	}
	return c, v
}

// reportAfter spares the API server the holds of an ordinary rollout.
const reportAfter = 15 * time.Second

// reportHold writes on the claim what a stop waits for, where tend and people read it.
func (w *watcher) reportHold(ctx context.Context, s *stop, c StopCase, v StopVerdict) {
	known := string(v.Reason) == s.reported.Reason && time.Since(s.reported.At) < sayAgain
	if known || c.Held < reportAfter && v.Reason != ForCopies || v.Reason == ForMinHold || c.APIAway > 0 || c.PermitAway > 0 {
		return
	}
	longest := c.lastMoment()
	if slices.Contains([]Reason{ForShards, ForVoters, ForTrial, ForCrashLoop, ForCopies}, v.Reason) {
		longest = c.waiver()
	}
	var beginBy time.Time
	if v.Reason == ForCopies {
		beginBy = s.began.Add(c.copyDeadline())
	}
	s.reported = protocol.HeldStop{Pod: c.OwnPod.UID, Reason: string(v.Reason), Why: v.Why, At: time.Now(), Until: s.began.Add(longest), BeginBy: beginBy}
	if !w.tell(ctx, protocol.AnnotationHeldStop, s.reported.String()) && v.Reason == ForCopies {
		s.reported = protocol.HeldStop{} // it is a request, so it is repeated at once
	}
}

// countStop records the stop on the volume and then on its claim, as start records starts: from then on an earlier
// copy of the volume counts as old. Otherwise only copies from before the last start would be detected. The claim also
// has a forced stop, because the metrics of the pod end with it, and tend exports it from there.
func (w *watcher) countStop(ctx context.Context, claim kube.Claim, reason Reason) {
	annotations := map[string]*string{}
	counted, err := start.Count(w.options.Storage, claim.Starts)
	if err == nil {
		number := strconv.Itoa(counted)
		annotations[protocol.AnnotationStarts] = &number
	}
	if claim.HeldStop.Reason != "" {
		annotations[protocol.AnnotationHeldStop] = nil
	}
	if reason == MaxWait || reason == GraceEnds {
		forced := protocol.ForcedStop{Reason: string(reason), At: time.Now()}.String()
		annotations[protocol.AnnotationForcedStop] = &forced
	}
	if len(annotations) > 0 && claim.Name != "" {
		ctx, cancel := context.WithTimeout(ctx, apiTimeout)
		defer cancel()
		err = errors.Join(err, w.options.Kubernetes.AnnotateClaim(ctx, w.ordinal, annotations))
	}
	if err != nil {
		w.options.Log.Warn("could not record the stop: "+err.Error(), logfield.Error(err))
	}
}

// gather asks the API server and, if reports is set, all peers for their shards. Otherwise it uses their last answers,
// or asks for their lists alone if there are none: that is enough to wait, and to take the permit before more is asked.
func (w *watcher) gather(ctx context.Context, s *stop, reports bool) StopCase {
	a, err := w.lookAtKubernetes(ctx)
	switch {
	case err == nil:
		s.told = a
	case a.set.UID != "":
		s.told.set = a.set // it was read before another read failed
	}
	switch {
	case reports:
		s.looked, s.picture = time.Now(), w.lookAtAll(ctx)
	case s.looked.IsZero() && time.Since(s.picture.At) >= w.listsEvery():
		s.picture = w.lookAtLists(ctx)
	}
	if err == nil {
		s.crashLoops = noteCrashLoops(s.crashLoops, s.told.set, w.lookAtSilentPods(ctx, s))
	}
	seen, _ := w.seen()
	now := time.Now()
	fenced, _ := w.fence.Fenced()
	s.fenced = s.fenced || fenced
	if s.wereOnly == nil {
		s.wereOnly = map[plan.ShardName]bool{}
	}
	noteOnlyReplicas(s.wereOnly, s.picture, seen.self.Peer)
	return StopCase{
		Fenced: s.fenced, WereOnly: s.wereOnly, CrashLoops: s.crashLoops,
		Held:    now.Sub(s.began),
		Limits:  w.options.limits(),
		Pod:     w.options.Pod,
		Ordinal: w.ordinal, Self: seen.self, Picture: s.picture, Permitted: s.permitted,
		APIAway: start.Lasted(&s.apiAway, err != nil, now), Denied: start.Lasted(&s.denied, kube.IsDenied(err), now),
		KeyRefused:  start.Lasted(&s.keyAway, seen.self.Cause == topology.RefusedKey, now),
		PermitAway:  start.Lasted(&s.noPermit, !s.noPermit.IsZero(), now),
		StatefulSet: s.told.set, OwnPod: s.told.pod, Claim: s.told.claim, Replaced: s.told.replaced, ListsOnly: s.looked.IsZero(),
	}
}

// take tries to take the permit, and returns why it could not.
func (w *watcher) take(ctx context.Context, s *stop) (taken bool, why string, err error) {
	taken, holder, err := w.options.Permit.Take(ctx, w.options.Pod, w.options.PermitFor)
	w.complain("kubernetes", err)
	start.Lasted(&s.noPermit, err != nil, time.Now())
	switch {
	case err != nil:
		s.permitted = s.permitted && time.Since(s.renewed) < w.options.PermitFor
		return false, "waiting for the stop permit, which is not available: " + err.Error(), err
	case !taken:
		s.permitted = false
		return false, "waiting for the stop permit, which " + holder + " holds", nil
	}
	s.permitted, s.renewed = true, time.Now()
	return true, "", nil
}

// renew renews the permit while the pod holds it, and notices its loss.
func (w *watcher) renew(ctx context.Context, s *stop) {
	if s.permitted && time.Since(s.renewed) >= w.options.renewEvery() {
		_, _, _ = w.take(ctx, s)
	}
}

// followStop renews the permit while the server of this pod stops, so that it lasts from the end of the server on. It
// forgets a stop that is over.
func (w *watcher) followStop(ctx context.Context) {
	select {
	case w.holding <- struct{}{}:
		defer func() { <-w.holding }()
	default:
		return
	}
	seen, progress := w.seen()
	switch {
	case w.stop == nil:
		w.keepPermit(ctx, seen.self)
	case w.stop.over(seen, progress):
		w.forgetStop()
		w.tasks.returned = false // the permit goes back when the pod is ready
	case !seen.self.Down():
		w.renew(ctx, w.stop)
	}
}

// keepPermit renews the permit that the pod before this one took, while the server loads its collections. After the
// longest wait only the permit keeps another pod from stopping meanwhile. A server that has ended may never load them.
func (w *watcher) keepPermit(ctx context.Context, self Self) {
	if self.Peer != 0 || self.Single || time.Since(w.kept) < w.options.renewEvery() {
		return
	}
	w.kept = time.Now()
	holder, err := w.options.Permit.Holder(ctx)
	if err == nil && holder == w.options.Pod {
		var pod kube.Pod
		if pod, err = w.options.Kubernetes.Pod(ctx, w.options.Pod); err == nil && pod.Restarts == 0 && !pod.Crashing {
			_, _, err = w.options.Permit.Take(ctx, w.options.Pod, w.options.PermitFor)
		}
	}
	w.complain("kubernetes", err)
}

// leave gives the permit back if the pod holds it, also after the hook's request has ended.
func (w *watcher) leave(ctx context.Context, s *stop) {
	if !s.permitted {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), apiTimeout)
	defer cancel()
	err := w.options.Permit.Release(ctx, w.options.Pod)
	w.complain("kubernetes", err)
	s.permitted = err != nil
}

// pause returns the time until the next look; it is not longer than the rest of the minimum hold.
func (w *watcher) pause(s *stop, v StopVerdict) time.Duration {
	if v.Reason == ForMinHold {
		return max(time.Millisecond, min(w.options.PeersInterval, w.options.MinHold-time.Since(s.began)))
	}
	return w.options.PeersInterval
}

// say logs what a stop waits for when that changes, and repeats it from time to time. The metrics always show it.
func (w *watcher) say(s *stop, c StopCase, v StopVerdict) {
	held := c.Held.Round(time.Second).String()
	if v.Release {
		w.options.Log.Info("letting the server stop: "+v.Why, "reason", string(v.Reason), "held", held)
		return
	}
	defer w.metrics.setHeld(c.Held, v.Reason)
	if v == s.said && time.Since(s.saidAt) < sayAgain {
		return
	}
	w.options.Log.Info("holding the stop of the server: "+v.Why, "reason", string(v.Reason), "held", held)
	s.said, s.saidAt = v, time.Now()
}
