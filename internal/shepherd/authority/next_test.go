package authority

import (
	"crypto/x509"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/certs"
)

const (
	day  = 24 * time.Hour
	host = "q-0.q-headless.search.svc.cluster.local"
)

var settings = Settings{Names: []string{"*.q-headless.search.svc.cluster.local", "q"}, Lifetime: 90 * day, RenewBefore: 30 * day}

// trusting is a process that has read the Secret of the servers: a server, or a client.
type trusting struct {
	chain, trusted []*x509.Certificate
	read           time.Time
}

// accepts reports whether a process accepts a server, or another server as a client.
func (p trusting) accepts(t require.TestingT, other trusting, now time.Time) {
	roots, between := x509.NewCertPool(), x509.NewCertPool()
	for _, a := range p.trusted {
		roots.AddCert(a)
	}
	for _, c := range other.chain[1:] {
		between.AddCert(c)
	}
	_, err := other.chain[0].Verify(x509.VerifyOptions{Roots: roots, Intermediates: between, DNSName: host, CurrentTime: now})
	require.NoError(t, err)
	require.Contains(t, other.chain[0].ExtKeyUsage, x509.ExtKeyUsageClientAuth)
}

// different leaves one of those that have read the same.
func different(list []trusting) []trusting {
	var kept []trusting
	for _, p := range list {
		same := func(k trusting) bool { return k.chain[0].Equal(p.chain[0]) }
		if !slices.ContainsFunc(kept, same) {
			kept = append(kept, p)
		}
	}
	return kept
}

// history is a cluster whose certificates change while servers restart and clients come and go.
type history struct {
	now time.Time
	// authority and servers are the Secrets; before is what new pods may still get of the latter.
	authority, servers, before map[string][]byte
	peers, clients             []trusting
	hurried                    bool // a person ended the trust in an authority early
	accepted                   map[[2]*x509.Certificate]time.Time
}

// accepts checks each pair once at a time.
func (h *history) accepts(t require.TestingT, p, other trusting) {
	pair := [2]*x509.Certificate{p.trusted[0], other.chain[0]}
	if !h.accepted[pair].Equal(h.now) {
		p.accepts(t, other, h.now)
		h.accepted[pair] = h.now
	}
}

func (h *history) read(t require.TestingT, entries map[string][]byte) trusting {
	chain, err := certs.Parse(entries[entryCertificate])
	require.NoError(t, err)
	trusted, err := certs.Parse(entries[entryAuthorities])
	require.NoError(t, err)
	return trusting{chain: chain, trusted: trusted, read: h.now}
}

func (h *history) present(t require.TestingT) Present {
	a, err := Parse(h.authority)
	require.NoError(t, err)
	now := h.read(t, h.servers)
	used := func(p trusting) bool { return p.chain[0].Equal(now.chain[0]) }
	return Present{Authority: a, Chain: now.chain, Trusted: now.trusted, InUse: !slices.ContainsFunc(h.peers, func(p trusting) bool { return !used(p) })}
}

// take changes one Secret: an interruption can follow.
func (h *history) take(t require.TestingT, step Step, a Authority) {
	var err error
	switch step {
	case Issue:
		h.before = h.servers
		h.servers, err = a.Issue(settings.Names, settings.Lifetime, h.now)
	case Succeed:
		a, err = a.Successor(h.now)
		require.NoError(t, err)
		h.authority, err = a.Entries()
	case Forget:
		h.hurried = h.hurried || a.Forget
		h.authority, err = a.Alone().Entries()
	}
	require.NoError(t, err)
}

// TestLaws: Given any history of renewals, new authorities, restarts in any order, late files and interruptions; Then all servers
// accept each other at any time, clients that read the authorities within a week accept all servers, and no certificate outlives its
// authority.
func TestLaws(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		h := &history{now: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), accepted: map[[2]*x509.Certificate]time.Time{}}
		a, err := New("search/q", h.now)
		require.NoError(t, err)
		h.authority, err = a.Entries()
		require.NoError(t, err)
		h.take(t, Issue, a)
		h.before = h.servers
		for range 3 {
			h.peers = append(h.peers, h.read(t, h.servers))
		}
		t.Repeat(map[string]func(*rapid.T){
			"time passes": func(t *rapid.T) {
				// Years, sometimes: the authority ends too.
				h.now = h.now.Add(time.Duration(rapid.IntRange(1, 20*24).Draw(t, "hours")) * time.Hour)
				for range 3 { // tend looks each minute, and its restarts take less than a week
					p := h.present(t)
					step, _ := settings.Next(p, h.now)
					h.take(t, step, p.Authority)
				}
				for i, p := range h.peers {
					if p.chain[0].NotAfter.Sub(h.now) < 21*day {
						h.peers[i] = h.read(t, h.servers)
					}
				}
			},
			"tend looks": func(t *rapid.T) {
				p := h.present(t)
				step, _ := settings.Next(p, h.now)
				h.take(t, step, p.Authority)
			},
			"a person wants another authority": func(t *rapid.T) {
				p := h.present(t)
				p.Authority.Forget = p.Authority.Forget || rapid.Bool().Draw(t, "forget")
				h.take(t, Succeed, p.Authority)
			},
			"a server restarts": func(t *rapid.T) {
				entries := h.servers
				if rapid.Bool().Draw(t, "with late files") && h.read(t, h.before).chain[0].NotAfter.Sub(h.now) > 21*day {
					entries = h.before
				}
				h.peers[rapid.IntRange(0, 2).Draw(t, "server")] = h.read(t, entries)
				if h.present(t).InUse { // a round of restarts takes longer than a kubelet lags behind
					h.before = h.servers
				}
			},
			"a client starts": func(t *rapid.T) { h.clients = append(h.clients, h.read(t, h.servers)) },
			"": func(t *rapid.T) {
				peers := different(h.peers)
				for _, p := range peers {
					for _, other := range peers {
						h.accepts(t, p, other)
					}
					assert.LessOrEqual(t, p.chain[0].NotAfter.Sub(p.chain[0].NotBefore), settings.Lifetime+backdated)
				}
				h.clients = slices.DeleteFunc(h.clients, func(c trusting) bool { return h.hurried || h.now.Sub(c.read) >= trustFormer })
				h.hurried = false
				for _, c := range different(h.clients) {
					for _, p := range peers {
						h.accepts(t, c, p)
					}
				}
			},
		})
	})
}

// TestNext: each reason has its step, and nothing changes without one.
func TestNext(t *testing.T) {
	t.Parallel()
	start := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	first, err := New("search/q", start)
	require.NoError(t, err)
	second, err := first.Successor(start.Add(day))
	require.NoError(t, err)
	with := func(a Authority, issuedAt time.Time) Present {
		entries, err := a.Issue(settings.Names, settings.Lifetime, issuedAt)
		require.NoError(t, err)
		read := (&history{}).read(t, entries)
		return Present{Authority: a, Chain: read.chain, Trusted: read.trusted, InUse: true}
	}
	renamed := settings
	renamed.Names = []string{"other"}
	hurried := with(second, start.Add(day))
	hurried.Authority.Forget = true
	waiting := with(second, start.Add(day))
	waiting.InUse = false
	foreign := with(first, start)
	foreign.Authority = second
	forgotten := with(second, start.Add(day))
	forgotten.Authority = second.Alone()
	for name, test := range map[string]struct {
		present  Present
		settings Settings
		after    time.Duration
		want     Step
	}{
		"fresh":                           {present: with(first, start), want: Keep},
		"no certificate":                  {present: Present{Authority: first}, want: Issue},
		"it expires soon":                 {present: with(first, start), after: 61 * day, want: Issue},
		"not yet":                         {present: with(first, start), after: 59 * day, want: Keep},
		"other names":                     {present: with(first, start), settings: renamed, want: Issue},
		"the authority ends within years": {present: with(first, start.Add(9*365*day)), after: 9*365*day + 200*day, want: Succeed},
		"another authority signed it":     {present: foreign, after: day, want: Issue},
		"the former has a week":           {present: with(second, start.Add(day)), after: 7 * day, want: Keep},
		"the week is over":                {present: with(second, start.Add(day)), after: 8 * day, want: Forget},
		"a server has the old one":        {present: waiting, after: 30 * day, want: Keep},
		"a person is in a hurry":          {present: hurried, after: day, want: Forget},
		"the former is forgotten":         {present: forgotten, after: 9 * day, want: Issue},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := test.settings
			if s.Names == nil {
				s = settings
			}
			step, why := s.Next(test.present, start.Add(test.after))
			assert.Equal(t, test.want, step, why)
			assert.Equal(t, step == Keep, why == "")
		})
	}
}

// TestParseRefuses: a Secret that a person has changed is an error, and not the reason for another authority.
func TestParseRefuses(t *testing.T) {
	t.Parallel()
	a, err := New("search/q", time.Now())
	require.NoError(t, err)
	good, err := a.Entries()
	require.NoError(t, err)
	other, err := New("search/q", time.Now())
	require.NoError(t, err)
	foreign, err := other.Entries()
	require.NoError(t, err)
	_, err = Parse(good)
	require.NoError(t, err)
	for name, change := range map[string]func(map[string][]byte){
		"no certificate": func(e map[string][]byte) { delete(e, entryCertificate) },
		"no key":         func(e map[string][]byte) { delete(e, entryKey) },
		"another key":    func(e map[string][]byte) { e[entryKey] = foreign[entryKey] },
		"half a key": func(e map[string][]byte) {
			e[entryKey] = []byte("-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n")
		},
		"broken former": func(e map[string][]byte) {
			e[entryFormer] = []byte("-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n")
		},
	} {
		changed := maps.Clone(good)
		change(changed)
		_, err := Parse(changed)
		require.ErrorContains(t, err, "entry ", name)
	}
}
