package plan

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

var searched = ShardName{Collection: "a"}

// searchGoalOf wants search replicas, and has recorded those of shard a/0 on some peers.
func searchGoalOf(p topology.ClusterState, recorded ...clusterapi.PeerID) Goal {
	goal := goalOf(p)
	goal.Search = SearchGoal{Wanted: true, MayAdd: true, Memory: 1 << 20}
	for _, id := range recorded {
		goal.Search.Replicas = append(goal.Search.Replicas, SearchReplica{searched, id})
	}
	return goal
}

func forSearch(moves []Move) []string {
	return lines(slices.DeleteFunc(moves, func(m Move) bool { return m.Why != WhySearch }))
}

func TestWhichCollectionsGetSearchReplicas(t *testing.T) {
	t.Parallel()
	p := drawn(t, "1 2 3 4", "a/2: 1,2")
	require.Equal(t, []string{"search a/0: copy 1>3", "search a/0: copy 2>4"}, lines(Make(p, searchGoalOf(p)).Moves))

	for name, change := range map[string]func(*topology.Collection, *Goal){
		"the minimum of pods":   func(_ *topology.Collection, g *Goal) { g.Search.Wanted = false },
		"a backup or a rollout": func(_ *topology.Collection, g *Goal) { g.Search.MayAdd = false },
		"write consistency":     func(c *topology.Collection, _ *Goal) { c.WriteConsistencyFactor = 2 },
		"one replica":           func(c *topology.Collection, _ *Goal) { c.ReplicationFactor = 1 },
		"shard keys":            func(c *topology.Collection, _ *Goal) { c.Keyed = true },
		"an exception":          func(_ *topology.Collection, g *Goal) { g.Search.Except = []string{"a"} },
		"untouched":             func(_ *topology.Collection, g *Goal) { g.Untouched = map[string]bool{"a": true} },
		"little memory":         func(_ *topology.Collection, g *Goal) { g.Search.Memory = 150 },
		"a full peer":           func(_ *topology.Collection, g *Goal) { g.Full = peers(1) },
		"an index build":        func(_ *topology.Collection, g *Goal) { g.Indexing = map[ShardName]bool{searched: true} },
		"replicas that differ":  func(_ *topology.Collection, g *Goal) { g.Differing = map[ShardName]bool{searched: true} },
		"little disk on one peer": func(_ *topology.Collection, g *Goal) {
			g.Room = map[clusterapi.PeerID]Room{4: {Known: true, Free: 250, Size: 1000}}
		},
	} {
		changed, goal := clone(p), searchGoalOf(p)
		change(&changed.Collections[0], &goal)
		assert.Empty(t, forSearch(Make(changed, goal).Moves), name)
	}
}

func TestWhichSearchReplicasAreDropped(t *testing.T) {
	t.Parallel()
	unwanted := func(g *Goal) { g.Search.Wanted = false }
	leaves := func(g *Goal) { g.Leaving, g.Running = peers(4), peers(4) }
	uncompared := func(from, to clusterapi.PeerID) func(*Goal) {
		return func(g *Goal) {
			g.Search.Wanted = false
			g.Search.Uncompared = []Received{{Shard: searched, From: from, To: to, Stage: Comparing}}
		}
	}
	// Peer 3 has the search replica.
	for name, c := range map[string]struct {
		replicas string
		change   func(*Goal)
		dropped  bool
	}{
		"still wanted, with dropSurplus":  {"1,2,3,4", func(g *Goal) { g.DropSurplus = true }, false},
		"memory between the bounds":       {"1,2,3,4", func(g *Goal) { g.Search.Memory = 150 }, false},
		"memory has run short":            {"1,2,3,4", func(g *Goal) { g.Search.Memory = 110 }, true},
		"unwanted, beside that of a user": {"1,2,3,4", unwanted, true},
		"in place of a declared one":      {"1,3", unwanted, false},
		"a declared one is Dead":          {"1,2d,3", unwanted, false},
		"a declared one is away":          {"1,5,3", unwanted, false},
		"a declared one is not compared":  {"1,2,3", uncompared(0, 2), false},
		"the source of a comparison":      {"1,2,3,4", uncompared(3, 4), false},
		"the source of a transfer":        {"3,1,2,4p+4", unwanted, false},
		"not compared itself":             {"1,2,3", uncompared(1, 3), true},
		"recovered, and not compared":     {"1,2,3", uncompared(0, 3), false},
		"a failed transfer":               {"1,2,3d", func(g *Goal) { g.Avoid = map[ShardName]map[clusterapi.PeerID]bool{searched: peers(3)} }, true},
		"peers disagree":                  {"1,2,3~", unwanted, false},
		"being copied":                    {"1,2,3p+3", func(*Goal) {}, false},
		"being copied during a drain":     {"1,2,3p+3", leaves, true},
		"Dead during a drain":             {"1,2,3d", leaves, true},
		"needed by the drain":             {"1,4,3p+3", leaves, false},
		"replicas differ": {"1,2,3", func(g *Goal) {
			unwanted(g)
			g.Differing = map[ShardName]bool{searched: true}
		}, false},
	} {
		members := "1 2 3 4"
		if c.replicas == "1,5,3" {
			members += " 5-"
		}
		p := drawn(t, members, "a/2: "+c.replicas)
		goal := searchGoalOf(p, 3)
		c.change(&goal)
		want := []string{}
		if c.dropped {
			want = []string{"search a/0: drop 3"}
		}
		assert.Equal(t, want, lines(Make(p, goal).Moves), name)
	}
}

func TestSearchReplicasComeAndGoWithThePods(t *testing.T) {
	t.Parallel()
	p := drawn(t, "1 2 3 4 5 6", "a/2: 1,2 2,3 1,3")
	grown, p := Ahead(p, searchGoalOf(p))
	for _, m := range p.Members {
		assert.Len(t, p.Replicas(m.ID), 3, m.Pod)
	}
	goal := goalOf(p, 4, 5, 6)
	for _, m := range grown.Moves {
		goal.Search.Replicas = goal.Search.Replicas.After(m)
	}
	shrunk, p := Ahead(p, goal)
	assert.Equal(t, drawn(t, "1 2 3", "a/2: 1,2 2,3 1,3").Collections, p.Collections)
	for _, m := range shrunk.Moves {
		assert.Zero(t, m.To, "nothing is copied: %s", m)
	}
}

func TestAddedPodsShareWhatIsNotMultiplied(t *testing.T) {
	t.Parallel()
	var small []string
	for i := range 200 {
		small = append(small, fmt.Sprintf("c%03d/2: 1,2", i))
	}
	for name, c := range map[string]struct {
		collections []string
		memory      int64
		each        int
	}{
		"many small collections": {small, 1 << 30, 100},
		"too large for one pod":  {[]string{"a/2: 1,2 1,2 1,2 1,2"}, 400, 2},
	} {
		p := drawn(t, "1 2 3 4", c.collections...)
		goal := searchGoalOf(p)
		goal.Search.Memory = c.memory
		_, p = Ahead(p, goal)
		for _, m := range p.Members {
			assert.Len(t, p.Replicas(m.ID), c.each, name)
		}
	}
}

func TestOnlyBalancingWaitsForAnIndexBuild(t *testing.T) {
	t.Parallel()
	p := drawn(t, "1 2 3", "a/1: 1 1")
	goal := goalOf(p)
	require.NotEmpty(t, Make(p, goal).Moves)
	goal.Indexing = map[ShardName]bool{{"a", 0}: true, {"a", 1}: true}
	assert.Empty(t, Make(p, goal).Moves)
	goal.Leaving = peers(1)
	assert.Len(t, Make(p, goal).Now(), 2)
}

func TestANewPodGetsACollectionBetweenTheBounds(t *testing.T) {
	t.Parallel()
	p := drawn(t, "1 2 3 4", "a/2: 1,2,3")
	goal := searchGoalOf(p, 3)
	goal.Search.Memory = 150
	assert.Equal(t, []string{"search a/0: copy 1>4"}, lines(Make(p, goal).Moves))
}

func TestASearchReplicaRelievesAFullPeer(t *testing.T) {
	t.Parallel()
	p := drawn(t, "1 2 3 4", "a/2: 1d,2,3")
	goal := searchGoalOf(p, 3)
	goal.Full, goal.Relieve = peers(1), peers(1)
	assert.Equal(t, []string{"repair a/0: drop 1"}, lines(Make(p, goal).Moves))
}
