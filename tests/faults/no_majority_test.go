//go:build linux

package faults

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

var allThree = []int{0, 1, 2}

func TestNoServerIsFencedWhileNobodyHasAMajority(t *testing.T) {
	for name, d := range map[string]time.Duration{"for seven seconds": 7 * time.Second, "for a minute": time.Minute} {
		t.Run(name, func(t *testing.T) {
			r := startRelease(t, setup{})
			p := r.begin(scene{via: allThree})
			r.lasting(d, r.cutAll())
			assert.Zero(t, p.endUnharmed().searches.Failed)
		})
	}
}

func TestServersThatWouldEachWriteAloneAreFenced(t *testing.T) {
	r := startRelease(t, setup{})
	p := r.begin(scene{via: allThree})
	r.create("needs-one", 1, 3, 1)
	writer := r.write("needs-one", weak, 20, r.pods...)
	r.awaitWrites(writer)
	heal := r.cutAll()
	poll.EventuallyTrue(t, "three fences", func() bool { return !slices.ContainsFunc(r.pods, func(p *pod) bool { return p.fences() == 0 }) })
	writer.Stop()
	heal()
	assert.Zero(t, p.end().lost)
	assert.Empty(t, r.judge(writer).Lost)
}

// The claims of the two still say that they are isolated, but they no longer renew that.
func TestTwoPeersReuniteWithoutTheAPIServer(t *testing.T) {
	r := startRelease(t, setup{})
	p, left := r.begin(scene{via: allThree}), r.pods[2]
	r.cutAll()
	r.endure(15 * time.Second)
	assert.Zero(t, left.fences())
	for _, reunited := range r.pods[:2] {
		reunited.filter(append(dropped.towards(left), "ip daddr "+r.network.address(1)+" tcp dport "+r.apiPort()+" drop")...)
	}
	poll.EventuallyTrue(t, "the fence of the third", left.fenced)
	r.awaitWrites(p.ledgers...)
	r.healNetwork()
	o := p.end()
	assert.Zero(t, o.lost+o.differing)
	assert.Equal(t, 1, o.fences)
}

// They can thaw, and overwrite it.
func TestALoneWriterBesideFrozenServersIsFenced(t *testing.T) {
	r := startRelease(t, setup{production: true})
	p := r.begin(scene{via: []int{2}, query: medium})
	thaw := freeze(r.pods[:2]...)
	poll.EventuallyTrue(t, "the fence", r.pods[2].fenced)
	thaw()
	assert.Zero(t, p.end().unrecorded)
}

// The leader of the survivors has no CPU time just when they report the lost replicas.
func TestTheSurvivorsOfTwoDeathsAreSpared(t *testing.T) {
	r := startRelease(t, setup{peers: 5})
	p := r.begin(scene{via: []int{1, 2}, shards: 10, query: medium})
	dead := r.pods[3:]
	for _, one := range dead {
		one.loseNode()
	}
	for _, one := range dead {
		r.awaitDiversion(one, true, r.pods[:3]...)
	}
	for range 8 {
		r.lasting(1800*time.Millisecond, freeze(r.pods[0]))
		r.endure(100 * time.Millisecond)
	}
	for _, one := range dead {
		one.start()
	}
	o := p.end()
	assert.Zero(t, o.fences)
	assert.Zero(t, o.lost)
}
