package optimizations

import (
	"maps"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

const (
	// skew is how far the clocks of tend and of a server may differ.
	skew = time.Second
	// aftermath is how long after a consensus operation a server may still be recreating optimizers, which it does in
	// the background. An optimization that has begun by then is followed to its end.
	aftermath = 30 * time.Second
	// The pause between two readings of a server's logs grows with its replicas, as their cost does.
	leastPause      = 5 * time.Second
	pausePerReplica = 50 * time.Millisecond
)

// Observation is the state of a server at some moment between two times.
type Observation struct {
	State           clusterapi.State
	Asked, Answered time.Time
}

// Logs are the recent optimizations of a server's replicas.
type Logs = map[clusterapi.ShardName][]clusterapi.Optimization

// signs change when a server gives up an optimization. It counts that as a failure, unless it has recreated the
// optimizers and their counters, which takes a consensus operation.
type signs struct {
	started         int64
	commit, pending uint64
	failed          int
}

// server is what follows from the observations of one pod.
type server struct {
	// asked and answered are those of the last observation.
	asked, answered time.Time
	replicas        map[clusterapi.ShardName]*replica
	signs           signs
	// changed is when the signs last changed. It is zero once the logs have shown all that came of it.
	changed time.Time
	// notBefore is the earliest time of the next reading.
	notBefore time.Time
	// judged is the end of the last optimization that judge has returned.
	judged time.Time
}

func (s *server) observe(o Observation) {
	if o.Asked.Before(s.answered) {
		return // two requests have overlapped, so this state may be the older one
	}
	s.asked, s.answered = o.Asked, o.Answered
	s.observeReplicas(o)
	now := signs{o.State.Started.UnixNano(), o.State.Commit, o.State.Pending, o.State.FailedOptimizations}
	if now == s.signs {
		return
	}
	// A reading at once would be too early to judge what it finds.
	if first := o.Answered.Add(leastPause); s.changed.IsZero() && first.After(s.notBefore) {
		s.notBefore = first
	}
	s.signs, s.changed = now, o.Answered
}

func (s *server) observeReplicas(o Observation) {
	if s.replicas == nil {
		s.replicas = map[clusterapi.ShardName]*replica{}
	}
	for _, c := range o.State.Collections {
		for _, r := range c.Replicas {
			if !r.Local {
				continue
			}
			name := clusterapi.ShardName{Collection: c.Name, Shard: r.Shard}
			known := s.replicas[name]
			if known == nil || known.collection != c.UUID {
				known = &replica{collection: c.UUID}
				s.replicas[name] = known
			}
			known.observe(r.Applied, o)
		}
	}
	maps.DeleteFunc(s.replicas, func(_ clusterapi.ShardName, r *replica) bool { return r.latest.until.Before(o.Asked) })
}

// due reports whether to read the logs. A server that has stopped answering is not asked.
func (s *server) due() bool { return !s.changed.IsZero() && !s.answered.Before(s.notBefore) }

func (s *server) pause(now time.Time) {
	s.notBefore = now.Add(leastPause + time.Duration(len(s.replicas))*pausePerReplica)
}

// judge returns the new optimizations that were given up, in logs that were read after an observation. It leaves those
// that have ended since that observation to the next reading: their op_num afterwards is unknown, and a replica that
// comes earlier in the answer may have ended another one before them.
func (s *server) judge(logs Logs, observed time.Time) (found []finding) {
	known, last := observed.Add(-skew), s.judged
	settled := known.After(s.changed.Add(aftermath))
	for name, log := range logs {
		if marks.IsScratch(name.Collection) {
			continue
		}
		for _, o := range log {
			switch {
			case o.End.IsZero():
				settled = settled && o.Start.After(s.changed.Add(aftermath))
			case !o.GivenUp() || !o.End.After(last):
			case o.End.After(known):
				settled = false
			default:
				found = append(found, finding{name.Collection, o.Start, o.End, s.replicas[name].idleDuring(o)})
			}
		}
	}
	for _, f := range found {
		if f.end.After(s.judged) {
			s.judged = f.end
		}
	}
	if settled {
		s.changed = time.Time{}
	}
	return found
}

// replica has the last times in which a replica is known to have applied no write.
type replica struct {
	// collection is the UUID of its collection.
	collection string
	applied    uint64
	// earlier outlasts the writes that begin between the end of an optimization and the reading of the logs.
	earlier, latest idle
}

// idle lasts from the first observation of an op_num to the last. With a single one, it ends before it begins.
type idle struct{ from, until time.Time }

func (r *replica) observe(applied uint64, o Observation) {
	if applied != 0 && applied == r.applied {
		r.latest.until = o.Asked
		return
	}
	if r.latest.until.After(r.latest.from) {
		r.earlier = r.latest
	}
	r.applied, r.latest = applied, idle{o.Answered, o.Asked}
}

// idleDuring reports whether the op_num was the same before and after an optimization. A nil replica was not observed.
func (r *replica) idleDuring(o clusterapi.Optimization) bool {
	return r != nil && (r.earlier.contains(o) || r.latest.contains(o))
}

func (i idle) contains(o clusterapi.Optimization) bool {
	return !i.from.After(o.Start.Add(-skew)) && !i.until.Before(o.End.Add(skew))
}
