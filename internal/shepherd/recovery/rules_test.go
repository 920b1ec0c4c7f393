package recovery

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

func TestWhichReplicasAreRecovered(t *testing.T) {
	t.Parallel()
	type states = []clusterapi.ReplicaState
	type transfers = []clusterapi.Transfer
	const active, dead = clusterapi.Active, clusterapi.Dead
	for name, c := range map[string]struct {
		// states are those of shard 0 on the peers 1, 2 and 3. The first is the own.
		states    states
		transfers transfers
		sources   []clusterapi.PeerID
	}{
		"Dead":                        {states: states{dead, active, active}, sources: []clusterapi.PeerID{2, 3}},
		"Active":                      {states: states{active, active, dead}},
		"suspended":                   {states: states{clusterapi.ManualRecovery, active, active}},
		"waits for a person's copy":   {states: states{clusterapi.Partial, active, active}},
		"no source":                   {states: states{dead, dead, clusterapi.Partial}},
		"a listener is no source":     {states: states{dead, clusterapi.Listener, clusterapi.ReshardingScaleDown}, sources: []clusterapi.PeerID{3}},
		"a source sends this shard":   {states: states{dead, active, active}, transfers: transfers{{From: 2, To: 4}}, sources: []clusterapi.PeerID{3}},
		"a source sends another":      {states: states{dead, active}, transfers: transfers{{Shard: 1, From: 2, To: 4}}, sources: []clusterapi.PeerID{2}},
		"the peer receives any shard": {states: states{dead, active, active}, transfers: transfers{{Shard: 1, From: 2, To: 1}}},
	} {
		var replicas []clusterapi.Replica
		for i, state := range c.states {
			replicas = append(replicas, clusterapi.Replica{Peer: clusterapi.PeerID(i + 1), State: state})
		}
		var wanted []deadReplica
		if c.sources != nil {
			wanted = []deadReplica{{sources: c.sources}}
		}
		assert.Equal(t, wanted, recoverable(1, replicas, c.transfers), name)
	}
}

func TestTheBacklogByTheClocks(t *testing.T) {
	t.Parallel()
	a, b := clock{peer: 2}, clock{peer: 3}
	for name, c := range map[string]struct {
		own, source clocks
		gap         gap
	}{
		"equal":                {clocks{a: 5}, clocks{a: 5}, gap{behind, 0}},
		"behind":               {clocks{a: 5}, clocks{a: 105, b: 20}, gap{behind, 120}},
		"an empty replica":     {nil, clocks{a: 500}, gap{empty, 0}},
		"ahead":                {clocks{a: 6, b: 1}, clocks{a: 5, b: 900}, gap{diverged, 0}},
		"a clock of its own":   {clocks{a: 1}, clocks{b: 900}, gap{diverged, 0}},
		"an unreadable source": {clocks{a: 1}, nil, gap{diverged, 0}},
	} {
		assert.Equal(t, c.gap, c.own.gapTo(c.source), name)
	}
}

func TestAFailingReplicaHoldsNoOtherBack(t *testing.T) {
	t.Parallel()
	now := time.Now()
	var failing attempt
	for range 100 {
		failing.backOff(now)
	}
	dead := []deadReplica{{shard: 0, key: "a", attempt: failing}, {shard: 1, key: "b"}, {shard: 2, key: "c"}, {shard: 3, key: "b"}}
	assert.Equal(t, []deadReplica{dead[1], dead[3]}, dueAt(now.Add(time.Hour), dead), "one shard key at a time")
	assert.Empty(t, dueAt(now, dead[:1]))
	assert.Equal(t, dead[:1], dueAt(now.Add(longestBackoff), dead[:1]))
	assert.Len(t, dueAt(now, make([]deadReplica, 100)), mostTogether)
}

func TestDeltasGoTogetherAndWholeCopiesAlone(t *testing.T) {
	t.Parallel()
	delta, whole, ahead := transfer{gap: gap{kind: behind}}, transfer{gap: gap{kind: empty}}, transfer{gap: gap{kind: diverged}}
	failed := delta
	failed.started = true
	assert.Equal(t, []transfer{ahead}, together([]transfer{delta, ahead, ahead}))
	assert.Equal(t, []transfer{failed}, together([]transfer{failed, failed}))
	assert.Equal(t, []transfer{delta, delta}, together([]transfer{whole, delta, delta}))
	assert.Equal(t, []transfer{whole}, together([]transfer{whole, whole}))
	assert.Empty(t, together(nil))
}

func TestWhenAPadIsForbidden(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		change func(*padFacts)
		reason string
	}{
		"the defaults":            {change: func(*padFacts) {}},
		"another patch":           {change: func(f *padFacts) { f.versions = []string{"1.19.0", "1.19.7"} }},
		"small requests":          {change: func(f *padFacts) { f.maxRequest = 1 << 20 }},
		"many small segments":     {change: func(f *padFacts) { f.segmentBytes, f.retained = 1<<20, 8 }},
		"an older version":        {func(f *padFacts) { f.versions = []string{"1.19.0", "1.18.3"} }, "only Qdrant 1.19"},
		"a newer version":         {func(f *padFacts) { f.versions = []string{"1.20.0"} }, "only Qdrant 1.19"},
		"a long log for backups":  {change: func(f *padFacts) { f.backedUp, f.retained = true, 8 }},
		"a short log for backups": {func(f *padFacts) { f.backedUp = true }, "the next backup"},
		"a replica in doubt":      {func(f *padFacts) { f.doubtful = 1 }, "could hide"},
		"many shards":             {func(f *padFacts) { f.shards = 17 }, "17 shards"},
		"a long queue":            {func(f *padFacts) { f.queue = 5000 }, "update queues"},
		"a few small segments":    {func(f *padFacts) { f.segmentBytes = 8 << 20 }, "out of the WAL"},
	} {
		facts := padFacts{versions: []string{"1.19.0"}, shards: 3, segmentBytes: 32 << 20, retained: 1, maxRequest: 32 << 20}
		c.change(&facts)
		if c.reason == "" {
			assert.NoError(t, facts.forbid(), name)
		} else {
			assert.ErrorContains(t, facts.forbid(), c.reason, name)
		}
	}
}

func TestAReplicaWhoseClocksWereNotComparedIsInDoubt(t *testing.T) {
	t.Parallel()
	replicas := []clusterapi.Replica{
		{Shard: 0, Peer: 1, State: clusterapi.Dead}, {Shard: 1, Peer: 1, State: clusterapi.Dead},
		{Shard: 2, Peer: 1, State: clusterapi.Active}, {Shard: 2, Peer: 2, State: clusterapi.Dead},
	}
	compared := func(shard clusterapi.ShardID, kind gapKind) transfer {
		return transfer{deadReplica: deadReplica{shard: shard}, gap: gap{kind: kind}}
	}
	assert.Zero(t, doubtful(1, replicas, []transfer{compared(0, behind), compared(1, empty)}))
	assert.Equal(t, 1, doubtful(1, replicas, []transfer{compared(0, behind), compared(1, diverged)}))
	assert.Equal(t, 1, doubtful(1, replicas, []transfer{compared(0, behind)}))
}
