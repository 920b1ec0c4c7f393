//go:build linux

package faults

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

const second = time.Second

func hang(frozen time.Duration) scene {
	return scene{fault: func(p *play) {
		p.hangAndDie(frozen)
		p.endure(15 * second)
	}}
}

func secondDeath(source bool) scene {
	return scene{fault: func(p *play) {
		dead := p.dieInARecovery(source)
		p.lasting(70*second, dead.start)
	}}
}

// partitioned has clients on both sides.
func partitioned(how cut, query string) scene {
	return scene{via: allThree, query: query, fault: func(p *play) { p.lasting(30*second, p.cutOff(p.pods[2], how)) }}
}

func loseLastNode(p *play) {
	p.pods[2].loseNode()
	p.lasting(20*second, p.pods[2].start)
}

func restartAll(p *play) {
	p.pods[2].delete()
	p.pods[0].load("docs-0", 16, 600, 15)
	for _, one := range p.pods[:2] {
		one.killServer()
	}
	for _, one := range p.pods[:2] {
		one.startServer()
	}
	p.pods[2].start()
	p.pods[2].awaitReady()
}

// move is what a user asks of Qdrant, from the first peer with a replica to the one without.
func move(p *play) {
	p.pods[0].load("docs-0", 16, 20, 1000)
	listed, err := p.pods[0].CollectionCluster(p.t.Context(), "docs-0")
	require.NoError(p.t, err)
	free := slices.IndexFunc(p.pods, func(one *pod) bool {
		return !slices.ContainsFunc(listed.Replicas, func(r clusterapi.Replica) bool { return r.Peer == one.id })
	})
	require.NoError(p.t, p.pods[0].MoveShard(p.t.Context(), "docs-0", 0, listed.Replicas[0].Peer, p.pods[free].id, clusterapi.StreamRecords))
	p.endure(10 * second)
}

var scenes = map[string]scene{
	"rollout":       {via: allThree, fault: func(p *play) { rollOut(p.release) }},
	"killed_leader": {via: []int{1, 2}, fault: func(p *play) { p.killLeader() }},
	"dead_node":     {collections: 10, fault: loseLastNode},
	"dead_leader":   {via: []int{1, 2}, fault: func(p *play) { loseNode(p.release) }},
	"two_of_five": {setup: setup{peers: 5}, shards: 10, fault: func(p *play) {
		p.pods[3].loseNode()
		p.pods[4].loseNode()
		p.lasting(25*second, func() { p.pods[3].start(); p.pods[4].start() })
	}},
	"freeze":            {collections: 10, fault: func(p *play) { p.lasting(30*second, freeze(p.pods[2])) }},
	"short_pauses":      {fault: func(p *play) { p.pauseRepeatedly(p.pods[2]) }},
	"two_frozen":        {via: []int{2}, fault: func(p *play) { p.lasting(25*second, freeze(p.pods[:2]...)) }},
	"two_frozen_medium": {via: []int{2}, query: medium, fault: func(p *play) { p.lasting(25*second, freeze(p.pods[:2]...)) }},
	"throttled":         {via: allThree, fault: func(p *play) { p.throttle(30 * second) }},
	"hang_1s":           hang(second),
	"hang_10s":          hang(10 * second),
	"hang_40s":          hang(40 * second),
	"all_cut_off":       {via: allThree, fault: func(p *play) { p.lasting(7*second, p.cutAll()) }},
	"dropped":           partitioned(dropped, weak),
	"refused":           partitioned(refused, weak),
	"refused_medium":    partitioned(refused, medium),
	"lossy":             partitioned(lossy(60), weak),
	"one_way": {fault: func(p *play) {
		p.pods[2].dropFromPeers("tcp dport { 6333, 6335, 6338 }")
		p.lasting(30*second, p.healNetwork)
	}},
	"flapping_node": {fault: func(p *play) {
		for range 5 {
			p.lasting(4*second, p.cutOff(p.pods[2], dropped))
			p.endure(4 * second)
		}
	}},
	"second_death_source": secondDeath(true),
	"second_death_other":  secondDeath(false),
	"slow_disk":           {setup: setup{disk: true}, fault: func(p *play) { p.lasting(30*second, p.pods[2].slowDisk()) }},
	"silent_api": {fault: func(p *play) {
		p.silentAPI.Store(true)
		p.pods[2].loseNode()
		p.endure(20 * second)
		p.silentAPI.Store(false)
		p.pods[2].start()
	}},
	"wrong_key": {fault: func(p *play) {
		p.pods[1].put("keys/api-key", "wrong")
		p.endure(15 * second)
		loseLastNode(p)
		p.pods[1].put("keys/api-key", apiKey)
	}},
	"shard_keys":  {shardKey: true, fault: loseLastNode},
	"one_replica": {replicas: 1, via: allThree, fault: func(p *play) { rollOut(p.release) }},
	"move":        {setup: setup{peers: 4}, shards: 1, fault: move},
	"restart_all": {via: allThree, fault: restartAll},
}

// BenchmarkBesidePlain runs each scene with the default installation, and with Qdrant's own settings. The metric "worse" marks
// those in which the former loses more writes, or fails more requests by over a tenth and over a second's worth.
func BenchmarkBesidePlain(b *testing.B) {
	for _, name := range slices.Sorted(maps.Keys(scenes)) {
		var plain *outcome
		b.Run(name+"/plain", func(b *testing.B) { plain = new(measure(b, scenes[name], true)) })
		b.Run(name+"/default", func(b *testing.B) {
			ours := measure(b, scenes[name], false)
			b.ReportMetric(float64(ours.fences), "fences")
			if plain != nil && ours.worseThan(*plain) {
				b.ReportMetric(1, "worse")
			}
		})
	}
}

func measure(b *testing.B, s scene, plain bool) outcome {
	s.plain = plain
	p := startRelease(b, s.setup).begin(s)
	s.fault(p)
	o := p.end()
	b.ReportMetric(float64(o.writes.Failed)/requestsASecond, "s-writes-fail")
	b.ReportMetric(float64(o.searches.Failed)/requestsASecond, "s-searches-fail")
	b.ReportMetric(o.searches.Longest.Seconds(), "s-longest-search")
	b.ReportMetric(float64(o.lost), "lost")
	b.ReportMetric(float64(o.differing), "differing")
	return o
}

func (o outcome) worseThan(other outcome) bool {
	more := func(ours, theirs int) bool { return ours > theirs+max(requestsASecond, theirs/10) }
	return o.lost > other.lost || more(o.writes.Failed, other.writes.Failed) || more(o.searches.Failed, other.searches.Failed)
}
