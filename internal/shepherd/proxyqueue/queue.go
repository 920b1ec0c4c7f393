// Package proxyqueue decides when nginx may send a request to the servers. It sees no body, no answer and no key.
//
// The servers get about as much work as they finish in a second. The other requests wait here, where a client that leaves costs
// nothing. None is refused until the arrivals have outrun the answers for eight seconds, and clients are leaving. A burst ends, a stall
// ends, and a bulk loader sends no faster than it is answered, so none of them does that. The usual limiters take a rising latency
// for an overload, and refuse all three.
package proxyqueue

import (
	"maps"
	"slices"

	"k8s.io/utils/lru"
)

const (
	// forgetAfter is nginx' timeout for an answer. A request is older only if its line of the log was lost.
	forgetAfter = 300 * perSecond
	// provenKeys is how many keys with a success the queue remembers.
	provenKeys = 20_000
)

// Outcome is how a request has ended.
type Outcome int

// The outcomes.
const (
	// Answered is a success.
	Answered Outcome = iota
	// Failed is an error.
	Failed
	// Left means that the client has given up, while a server may work on.
	Left
	// Unsent means that it has given up before nginx sent the request.
	Unsent
)

// decision ends the wait of a request.
type decision struct {
	id       string
	admitted bool
	// proven is whether the request's key has had a success.
	proven bool
}

// queue has the requests of one kind. It has no clock and no effects: each event returns the decisions that follow from it.
type queue struct {
	depth, now, arrivals int
	requests             map[string]*request
	// nginx cannot tell a wrong key. So only the proven keys, which have had a success, share a pool, and each other has its own.
	proven *lru.Cache
	shared *pool
	own    map[string]*pool
}

func newQueue(kind string) *queue {
	return &queue{depth: depths[kind], requests: map[string]*request{}, proven: lru.New(provenKeys), shared: newPool(true), own: map[string]*pool{}}
}

func (q *queue) arrive(id, key string) []decision {
	l := q.lineOf(key)
	q.arrivals++
	q.requests[id] = &request{id: id, line: l, number: q.arrivals, since: q.now}
	l.waiting = append(l.waiting, q.requests[id])
	l.open++
	l.pool.second.arrived++
	return l.pool.admit(q.now)
}

func (q *queue) lineOf(key string) *line {
	p := q.shared
	if _, proven := q.proven.Get(key); !proven && p.lines[key] == nil {
		if q.own[key] == nil {
			q.own[key] = newPool(false)
		}
		p = q.own[key]
	}
	if p.lines[key] == nil {
		p.lines[key] = &line{key: key, pool: p}
	}
	return p.lines[key]
}

// end ignores a request that the queue does not know. bytes is its size.
func (q *queue) end(id string, outcome Outcome, bytes int) []decision {
	r := q.requests[id]
	if r == nil || r.abandoned {
		return nil
	}
	if outcome == Answered {
		q.prove(r.line)
		r.line.noteAnswer(q.now - r.since)
	}
	p := r.line.pool
	switch outcome {
	case Answered:
		p.second.answered++
	case Failed:
		p.second.arrived--
	case Left, Unsent:
		p.second.left++
	}
	if r.sent {
		places, ticks := earnings(outcome, q.depth, bytes, q.now-r.since, r.line.latency())
		p.earn(places, q.now+ticks)
	}
	r.abandoned = outcome == Left && r.holdsPlace // the server works on
	if !r.abandoned {
		q.forget(r)
	}
	return p.admit(q.now)
}

// prove moves a line to the shared pool.
func (q *queue) prove(l *line) {
	q.proven.Add(l.key, nil)
	if l.pool != q.shared {
		delete(q.own, l.key)
		l.pool, q.shared.lines[l.key] = q.shared, l
		q.shared.taken += l.places
	}
}

func (q *queue) forget(r *request) {
	l := r.line
	if !r.sent {
		r.stopWaiting()
	}
	r.freePlace()
	delete(q.requests, r.id)
	l.open--
	if l.open == 0 {
		delete(l.pool.lines, l.key)
		delete(q.own, l.key)
	}
}

// advance lets a tick pass.
func (q *queue) advance() (decisions []decision) {
	q.now++
	for _, r := range q.requests {
		switch age := q.now - r.since; {
		case !r.sent || age < leaseOf(r.line.latency()):
		case r.abandoned || age > forgetAfter:
			q.forget(r)
		default:
			r.freePlace()
		}
	}
	for _, p := range append(slices.Collect(maps.Values(q.own)), q.shared) {
		p.advance(q.now)
		for _, r := range p.overdue(q.now) {
			p.second.refused++
			q.forget(r)
			decisions = append(decisions, decision{id: r.id})
		}
		decisions = append(decisions, p.admit(q.now)...)
	}
	return decisions
}
