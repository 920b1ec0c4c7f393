package proxyqueue

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"strconv"
)

// This file is a model of three servers behind two proxies, in virtual milliseconds. It is no measurement of Qdrant.

// stream is a kind of client.
type stream struct {
	number int
	key    string
	// Calls arrive at random at a rate a second, or all at once, or from loaders. Each of those sends one after another, and waits a
	// second after a refusal.
	rate          float64
	once, loaders int
	// from and until are seconds. patience is 5 s by default.
	from, until, patience int
	// cost is the time for which a call occupies one of the three servers. latency occupies none.
	cost, latency int
	bytes         int
	// pod is 1 or 2, or 0 for both.
	pod int
	// A wrong key is another one for each call, and gets its error after a second.
	wrong bool
	// hanging is the share of the calls that a server never answers.
	hanging float64
}

// call is one request of a stream.
type call struct {
	stream            *stream
	id, key           string
	pod               *queue
	began, ended      int
	sent, done        bool
	answered, refused bool
	then              func(*call)
}

type model struct {
	random *rand.Rand
	now    int
	agenda map[int][]func()
	pods   [2]*queue
	// free has the time at which each server has finished its work.
	free  [3]int
	calls []*call
	// last has the latest call of each key that a pod has admitted, and overtaken is true if an earlier one followed it.
	last      map[[2]any]int
	overtaken bool
}

// scene is what happens for some seconds.
type scene struct {
	seconds int
	kind    string
	streams []stream
	// stall is for how many seconds the servers do nothing, from the tenth on.
	stall int
}

func (s scene) run(seed uint64) *model {
	kind := cmp.Or(s.kind, "writes")
	m := &model{random: rand.New(rand.NewPCG(seed, 0)), agenda: map[int][]func(){}, pods: [2]*queue{newQueue(kind), newQueue(kind)}, last: map[[2]any]int{}}
	m.at(10_000, func() {
		for i := range m.free {
			m.free[i] = max(m.free[i], m.now) + 1000*s.stall
		}
	})
	for i, each := range s.streams {
		each.number, each.until, each.patience = i, cmp.Or(each.until, s.seconds), cmp.Or(each.patience, 5)
		m.at(1000*each.from, func() { m.start(&each) })
	}
	for ; m.now < 1000*(s.seconds+5); m.now++ {
		for i, pod := range m.pods {
			if (m.now+37*i)%100 == 0 {
				m.apply(pod.advance())
			}
		}
		for i := 0; i < len(m.agenda[m.now]); i++ {
			m.agenda[m.now][i]()
		}
		delete(m.agenda, m.now)
	}
	return m
}

func (m *model) at(time int, event func()) { m.agenda[time] = append(m.agenda[time], event) }

func (m *model) start(s *stream) {
	for range s.once {
		m.send(s, nil)
	}
	for range s.loaders {
		m.load(s)
	}
	for at := float64(m.now); s.rate > 0 && at < float64(1000*s.until); at += 1000 * m.random.ExpFloat64() / s.rate {
		m.at(int(at), func() { m.send(s, nil) })
	}
}

func (m *model) load(s *stream) {
	if m.now >= 1000*s.until {
		return
	}
	m.send(s, func(c *call) {
		pause := 1
		if !c.answered {
			pause = 1000 + m.random.IntN(250)
		}
		m.at(m.now+pause, func() { m.load(s) })
	})
}

func (m *model) send(s *stream, then func(*call)) {
	c := &call{stream: s, id: strconv.Itoa(len(m.calls)), pod: m.pods[cmp.Or(s.pod, 1+m.random.IntN(2))-1], began: m.now, then: then}
	m.calls = append(m.calls, c)
	m.at(m.now+1000*s.patience, func() {
		switch {
		case !m.finish(c):
		case c.sent:
			m.apply(c.pod.end(c.id, Left, s.bytes))
		case s.bytes < 10_000: // a large body hides the client's leaving until the request is admitted
			m.apply(c.pod.end(c.id, Unsent, s.bytes))
		}
	})
	c.key = s.key
	if s.wrong {
		c.key = c.id
	}
	m.apply(c.pod.arrive(c.id, c.key))
}

// finish reports whether the client was still waiting.
func (m *model) finish(c *call) bool {
	if c.done {
		return false
	}
	c.done, c.ended = true, m.now
	if c.then != nil {
		m.at(m.now, func() { c.then(c) })
	}
	return true
}

func (m *model) apply(decisions []decision) {
	var calls []*call
	for _, d := range decisions {
		i, _ := strconv.Atoi(d.id)
		c := m.calls[i]
		if d.admitted {
			line := [2]any{c.pod, c.key}
			m.overtaken, m.last[line] = m.overtaken || i < m.last[line], i
			calls = append(calls, c)
		} else {
			c.refused = m.finish(c)
		}
	}
	for _, c := range calls {
		m.serve(c)
	}
}

// serve works on a request to its end, whether its client waits or not.
func (m *model) serve(c *call) {
	s := c.stream
	end, outcome := m.now+1000, Failed
	switch {
	case c.done:
		end, outcome = m.now+5, Unsent
	case m.random.Float64() < s.hanging:
		c.sent = true
		return
	case !s.wrong:
		first := slices.Index(m.free[:], slices.Min(m.free[:]))
		m.free[first] = max(m.free[first], m.now) + s.cost/2 + m.random.IntN(s.cost+1)
		end, outcome = m.free[first]+s.latency+1, Answered
	}
	c.sent = true
	m.at(end, func() {
		if waited := m.finish(c); waited || outcome == Unsent {
			c.answered = outcome == Answered
			m.apply(c.pod.end(c.id, outcome, s.bytes))
		}
	})
}
