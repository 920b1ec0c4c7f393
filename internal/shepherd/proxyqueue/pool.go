package proxyqueue

import (
	"cmp"
	"slices"
)

// request is one that waits, or that nginx has sent and not finished.
type request struct {
	id   string
	line *line
	// number is its position in the order of arrival.
	number int
	// since is the tick of its arrival, and later that of its admission.
	since                       int
	sent, holdsPlace, abandoned bool
}

// line has the requests of one key.
type line struct {
	key     string
	pool    *pool
	waiting []*request
	// places counts the requests that hold one, and open all.
	places, open int
	// fastest is the time of its fastest answer in ticks, or nil.
	fastest *int
}

// latency returns the ticks that the line's requests take without any queue. Once clients are leaving, it no longer counts.
func (l *line) latency() int {
	if l.fastest == nil || l.pool.pressure.leaving {
		return 0
	}
	return min(*l.fastest, slowest)
}

func (l *line) noteAnswer(ticks int) {
	if l.fastest == nil || ticks < *l.fastest {
		l.fastest = &ticks
	}
}

// pool has the places of one key, or those that the proven keys share.
type pool struct {
	shared        bool
	lines         map[string]*line
	taken, earned int
	// expiring has the earned places by the tick at which they end, in a ring.
	expiring [2 * slowest]int
	second   second
	pressure pressure
}

func newPool(shared bool) *pool { return &pool{shared: shared, lines: map[string]*line{}} }

func (p *pool) earn(places, until int) {
	p.earned += places
	p.expiring[until%len(p.expiring)] += places
}

// next returns the request that gets a free place: the oldest one of the key with the fewest places.
func (p *pool) next() (chosen *request) {
	for _, l := range p.lines {
		if len(l.waiting) == 0 {
			continue
		}
		if chosen == nil || cmp.Or(l.places-chosen.line.places, l.waiting[0].number-chosen.number) < 0 {
			chosen = l.waiting[0]
		}
	}
	return chosen
}

func (p *pool) mayGo(r *request, now int) bool {
	return hasPlace(p.earned, p.taken, r.line.places) || !p.shared && now-r.since >= unprovenWait
}

func (p *pool) admit(now int) (admitted []decision) {
	for r := p.next(); r != nil && p.mayGo(r, now); r = p.next() {
		r.stopWaiting()
		r.since, r.sent, r.holdsPlace = now, true, true
		r.line.places++
		p.taken++
		admitted = append(admitted, decision{id: r.id, admitted: true, proven: p.shared})
	}
	return admitted
}

// overdue returns the requests that an overload refuses, in their order of arrival.
func (p *pool) overdue(now int) (requests []*request) {
	if !p.pressure.overloaded() {
		return nil
	}
	for _, l := range p.lines {
		older, _ := slices.BinarySearchFunc(l.waiting, now-longestWait, func(r *request, since int) int { return r.since - since })
		requests = append(requests, l.waiting[:older]...)
	}
	slices.SortFunc(requests, func(a, b *request) int { return a.number - b.number })
	return requests
}

func (p *pool) advance(now int) {
	p.earned -= p.expiring[now%len(p.expiring)]
	p.expiring[now%len(p.expiring)] = 0
	if now%perSecond != 0 {
		return
	}
	for _, l := range p.lines {
		p.second.waiting += len(l.waiting)
	}
	p.pressure, p.second = p.pressure.after(p.second), second{}
}

func (r *request) stopWaiting() {
	i := slices.Index(r.line.waiting, r)
	r.line.waiting = slices.Delete(r.line.waiting, i, i+1)
}

func (r *request) freePlace() {
	if r.holdsPlace {
		r.holdsPlace = false
		r.line.places--
		r.line.pool.taken--
	}
}
