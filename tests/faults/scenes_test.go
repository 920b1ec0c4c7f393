//go:build linux

package faults

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/tests/internal/ledger"
)

// requestsASecond is the rate of a scene's writes, and that of its searches.
const requestsASecond = 20

// scene is a fault under clients that give each request five seconds, and never retry. It runs with shepherd and without.
type scene struct {
	setup
	// By default, there is one collection of three shards with three replicas, of which a write needs two.
	collections, shards, replicas int
	shardKey                      bool
	query                         string
	// via has the ordinals of the pods that the clients use, by default 0 and 1. Pod 0 leads at first.
	via []int
	// fault causes it, and ends it.
	fault func(*play)
}

// play is one run of a scene.
type play struct {
	*release
	ledgers []*ledger.Ledger
	// began is the time from which requests count.
	began time.Time
}

// service sends each request to the next of its pods that is neither deleted nor fenced.
type service struct {
	pods []*pod
	turn atomic.Int64
}

func (s *service) RoundTrip(request *http.Request) (*http.Response, error) {
	serving := slices.DeleteFunc(slices.Clone(s.pods), func(p *pod) bool { return p.deleted.Load() || p.fenced() })
	if len(serving) == 0 {
		serving = s.pods
	}
	p := serving[int(s.turn.Add(1))%len(serving)]
	request = request.Clone(request.Context())
	request.URL.Host, request.Host = p.host()+":6333", ""
	return p.release.http.Transport.RoundTrip(request)
}

func (r *release) begin(s scene) *play {
	r.lead(r.pods[0])
	entrance := &service{pods: r.pods[:2]}
	if s.via != nil {
		entrance.pods = nil
		for _, ordinal := range s.via {
			entrance.pods = append(entrance.pods, r.pods[ordinal])
		}
	}
	client := ledger.REST{URLs: []string{r.pods[0].URL()}, APIKey: apiKey, Client: &http.Client{Transport: entrance}, Query: s.query}
	if s.shardKey {
		client.ShardKey = "tenant"
	}
	collections := cmp.Or(s.collections, 1)
	for i := range collections {
		r.createFor(s, fmt.Sprint("docs-", i))
	}
	r.awaitActive(0)
	p, rate := &play{release: r}, requestsASecond/float64(collections)
	for _, name := range r.collections {
		p.ledgers = append(p.ledgers, r.runLedger(ledger.Config{Collection: name, Stream: client, StreamWrites: rate, StreamSearches: rate, Settle: 5 * time.Second}))
	}
	r.awaitWrites(p.ledgers...)
	p.began = time.Now()
	return p
}

func (r *release) createFor(s scene, name string) {
	shards, replicas := cmp.Or(s.shards, 3), cmp.Or(s.replicas, 3)
	request := clusterapi.Object{
		"vectors": clusterapi.Object{"size": 16, "distance": "Dot", "on_disk": true}, "shard_number": shards,
		"replication_factor": replicas, "write_consistency_factor": min(2, replicas),
	}
	if s.shardKey {
		request["sharding_method"] = "custom"
	}
	require.NoError(r.t, r.pods[0].CreateCollection(r.t.Context(), name, request))
	if s.shardKey {
		require.NoError(r.t, r.pods[0].CreateShardKey(r.t.Context(), name, []byte(`"tenant"`), shards, replicas))
	}
	r.collections = append(r.collections, name)
}

// outcome is what the clients of a scene have got.
type outcome struct {
	writes, searches ledger.StreamFigures
	// lost counts the acknowledged writes that no replica has, and unrecorded those of them outside the spans of the sidecars.
	lost, unrecorded int
	// differing counts those that only some replicas have.
	differing, fences int
}

// end waits until the cluster has healed, and judges the writes.
func (p *play) end() (o outcome) {
	p.awaitActive(0)
	p.awaitWrites(p.ledgers...)
	for _, l := range p.ledgers {
		l.Stop()
	}
	p.awaitActive(time.Second)
	for _, l := range p.ledgers {
		writes, searches := l.StreamBetween(p.began, time.Now())
		o.writes, o.searches = sum(o.writes, writes), sum(o.searches, searches)
		verdict := p.judge(l)
		assert.Empty(p.t, slices.Concat(verdict.Phantoms, verdict.Problems))
		o.differing += len(verdict.Disagreements)
		for _, write := range l.LostWrites(verdict) {
			o.lost++
			if !slices.ContainsFunc(p.pods, func(pod *pod) bool { return covers(pod.record(), write) }) {
				o.unrecorded++
			}
		}
	}
	for _, pod := range p.pods {
		o.fences += pod.fences()
	}
	p.t.Logf("%d writes and %d searches have failed, the longest search took %s; %d writes are lost, and %d points differ; %d fences",
		o.writes.Failed, o.searches.Failed, o.searches.Longest.Round(time.Millisecond), o.lost, o.differing, o.fences)
	return o
}

func sum(a, b ledger.StreamFigures) ledger.StreamFigures {
	return ledger.StreamFigures{Succeeded: a.Succeeded + b.Succeeded, Failed: a.Failed + b.Failed, Longest: max(a.Longest, b.Longest)}
}

// endUnharmed requires that nobody was fenced, and that all replicas have all writes.
func (p *play) endUnharmed() outcome {
	o := p.end()
	assert.Zero(p.t, o.lost+o.differing)
	assert.Zero(p.t, o.fences)
	return o
}

func (r *release) besides(some ...*pod) []*pod {
	return slices.DeleteFunc(slices.Clone(r.pods), func(p *pod) bool { return slices.Contains(some, p) })
}
