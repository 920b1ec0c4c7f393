package standby

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/clusterstub"
)

// unavailable is the reason of the requests that a test lets fail.
const unavailable = "503"

func TestACycleRecordsAndThenOverwrites(t *testing.T) {
	t.Parallel()
	play(t, "without a change", func(s *scene) {
		require.NoError(s.t, s.Cycle(s.t.Context()))
		s.requireNone("")
	})
	play(t, "after a write", func(s *scene) {
		s.write()
		require.NoError(s.t, s.Cycle(s.t.Context()))
		changes := s.to.Changes("")
		require.Len(s.t, changes, 4)
		assert.Equal(s.t, "PATCH /collections/c", changes[0].Line)
		assert.Len(s.t, s.to.Changes(overwrites), 3)
		assert.Len(s.t, s.copied().Replica(13).IDs, 5)
		assert.Empty(s.t, s.from.Changes(""), "the follower only reads the primary")
	})
	play(t, "a defined copy needs no description", func(s *scene) {
		s.write()
		s.from.Fail("^GET /collections/c ", 0)
		require.NoError(s.t, s.Cycle(s.t.Context()))
		assert.Len(s.t, s.to.Changes(overwrites), 3)
	})
	play(t, "deletes of most points", func(s *scene) {
		fill(s.original(), 8, 1)
		require.NoError(s.t, s.Cycle(s.t.Context()))
		assert.Len(s.t, s.copied().Replica(13).IDs, 1)
	})
	play(t, "a replacement that has half of the points", func(s *scene) {
		s.replace(2, 1, 2)
		require.NoError(s.t, s.Cycle(s.t.Context()))
		assert.Len(s.t, s.copied().Replica(13).IDs, 2)
	})
	play(t, "the marks of a copy that was brought back to the primary", func(s *scene) {
		back := s.from.Add("back")
		back.Config.Child("optimizer_config")["max_optimization_threads"] = 0
		back.Metadata()[marks.Follow] = encode(marks.Followed{UUID: "earlier", Threads: 2})
		back.Metadata()[marks.RecordKey(0)] = encode(record{Halt: "of another cluster"})
		s.catchUp()
		mark, _ := marks.FollowedOf(s.to.Collections["back"].Config)
		assert.EqualValues(s.t, 2, mark.Threads)
		assert.Len(s.t, s.to.Collections["back"].Replica(13).IDs, 4)
	})
	play(t, "a snapshot without news is not applied", func(s *scene) {
		s.original().Replica(1).Queued = 1
		require.NoError(s.t, s.Cycle(s.t.Context()))
		s.requireNone("")
	})
}

// A backup of the standby has only the stored times.
func TestTheRecordOfAnIdleShardIsRefreshed(t *testing.T) {
	t.Parallel()
	play(t, "after some intervals", func(s *scene) {
		first := s.stored().Is
		require.False(s.t, first.Received.Before(first.Writes))
		time.Sleep(refreshCycles * s.Interval)
		require.NoError(s.t, s.Cycle(s.t.Context()))
		assert.WithinDuration(s.t, time.Now(), s.stored().Is.Deletes, 0)
		assert.Equal(s.t, first.Received, s.stored().Is.Received, "it has no later write")
		s.requireNone(overwrites)
	})
	play(t, "when its deletes have caught up", func(s *scene) {
		s.write()
		s.original().Replica(1).Status = "yellow"
		s.catchUp()
		require.True(s.t, s.stored().Is.LacksDeletes())
		s.original().Replica(1).Status = "green"
		s.catchUp()
		assert.False(s.t, s.stored().Is.LacksDeletes())
	})
	play(t, "not after another follower's promotion", func(s *scene) {
		time.Sleep(refreshCycles * s.Interval)
		s.from.On("/manifest", func() { s.to.Metadata[phaseKey] = "Promoted" })
		require.NoError(s.t, s.Cycle(s.t.Context()))
		s.requireNone("")
	})
}

// duringTheCopy changes something after the follower has decided to copy, and before the snapshot is applied.
func (s *scene) duringTheCopy(change func()) { s.from.On("partial/create", change) }

// whileTheConsensusMoves is duringTheCopy for a change that takes the primary's consensus. The copy is not incremental,
// so that the new commit alone does not stop it.
func (s *scene) whileTheConsensusMoves(change func()) {
	s.from.Commit++
	s.duringTheCopy(func() {
		s.from.Commit++
		change()
	})
}

func failDuringTheCopy(s *scene, cluster *clusterstub.Cluster, pattern string) {
	s.duringTheCopy(func() { cluster.Fail(pattern, 0) })
}

var cycleRefusals = map[string]refusal{
	"promoting":        {"was interrupted", func(s *scene) { s.to.Metadata[phaseKey] = "Promoting" }},
	"promoted":         {"was promoted", func(s *scene) { s.to.Metadata[phaseKey] = "Promoted" }},
	"never followed":   {"collections of its own", func(s *scene) { delete(s.to.Metadata, phaseKey) }},
	"its own source":   {"the same peers", func(s *scene) { s.Primary = s.Standby }},
	"two standbys":     {"the source is a standby", func(s *scene) { s.from.Metadata[phaseKey] = "Following" }},
	"untested version": {"standby.serverVersions", func(s *scene) { s.Versions = []string{"1.0.0"} }},
	"a newer primary":  {"the standby first", func(s *scene) { s.from.Version = "1.20.0" }},
	"a failed primary": {"on the primary: the feature standby", func(s *scene) { failCheck(s.from) }},
	"a failed standby": {"on the standby: the feature standby", func(s *scene) { failCheck(s.to) }},
	"no copy":          {"has not created it", func(s *scene) { delete(s.copied().Metadata(), marks.Follow) }},
	"created again":    {"created again", func(s *scene) { s.original().Config["uuid"] = "second" }},
	"more shards":      {"its shards or its unnamed vector", func(s *scene) { s.original().Config.Child("params")["shard_number"] = 2 }},
	"being restored":   {"restore or resharding", func(s *scene) { s.original().Metadata()[marks.Restore] = "{}" }},
	"being resharded":  {"restore or resharding", func(s *scene) { s.original().Resharding = true }},
	"halted earlier":   {"an old reason", func(s *scene) { s.changeRecord(func(r *record) { r.Halt = "an old reason" }) }},
	"a transfer":       {"transfer within", func(s *scene) { s.copied().Shards[0].Transfers = []clusterapi.Transfer{{From: 11, To: 12}} }},
	"written":          {"somebody has written", func(s *scene) { fill(s.copied(), 99, 1) }},
	"the last copy":    {"less than half", func(s *scene) { fill(s.original(), 3, 1) }},
	"the last copy, after more writes than it had requests": {"less than half", func(s *scene) { s.replace(99, 4, 11) }},
	"the last copy, after as many new points":               {"less than half", func(s *scene) { s.replace(99, 11, 12, 13, 14, 15) }},
	"the last copy, lost during the stream": {"less than half", func(s *scene) {
		s.whileTheConsensusMoves(func() { fill(s.original(), 99, 11) })
	}},
	"the last copy, beside a full replica": {"less than half", func(s *scene) {
		s.from.Commit++
		s.original().Replica(1).IDs = []int{1}
	}},
	"the copy's ids are unknown":   {unavailable, func(s *scene) { s.from.Commit++; s.to.Fail("/scroll", 0) }},
	"the source's ids are unknown": {unavailable, func(s *scene) { s.from.Commit++; s.from.Fail("has_id", 0) }},
	"the source is out":            {"waiting up to", func(s *scene) { s.original().Replica(1).State = clusterapi.Dead }},
	"no source": {"no Active replica", func(s *scene) {
		s.original().Replica(1).State = clusterapi.Dead
		s.original().Replica(2).State = clusterapi.Partial
	}},
	"no target": {"no peer of the standby", func(s *scene) {
		for _, replica := range s.copied().Shards[0].Replicas {
			replica.State = clusterapi.Dead
		}
	}},
	"an old observation": {"changed on the primary during", func(s *scene) {
		s.pauseUntil = time.Now().Add(time.Minute)
		s.from.On("^GET /collections/c ", func() { s.original().Config["uuid"] = "second" })
	}},
	"an old index stays": {unavailable, func(s *scene) {
		s.original().Indexes = object{"new": "bool"}
		s.copied().Indexes = object{"old": "bool"}
		s.to.Fail("^DELETE", 0)
	}},
	"a new vector without a description": {unavailable, func(s *scene) {
		s.original().Config.Child("params")["sparse_vectors"] = map[string]any{"s": map[string]any{}}
		s.from.Fail("^GET /collections/c ", 0)
	}},
	"no schema yet, and no description": {unavailable, func(s *scene) {
		s.copied().Metadata()[marks.Follow] = encode(markFor(s.original().Config))
		s.from.Fail("^GET /collections/c ", 0)
	}},
	"a broken snapshot": {"incomplete snapshot", func(s *scene) {
		s.from.Before = func(r clusterstub.Request) int {
			if r.Matches("partial/create") {
				return http.StatusOK
			}
			return 0
		}
	}},

	"promoted meanwhile": {"the standby changed", func(s *scene) { s.duringTheCopy(func() { s.to.Metadata[phaseKey] = "Promoted" }) }},
	"written meanwhile":  {"the standby changed", func(s *scene) { s.duringTheCopy(func() { fill(s.copied(), 99) }) }},
	"a transfer meanwhile": {"the standby changed", func(s *scene) {
		s.duringTheCopy(func() { s.copied().Shards[0].Transfers = []clusterapi.Transfer{{From: 11, To: 12}} })
	}},
	"the source dies meanwhile": {"waiting up to", func(s *scene) {
		s.whileTheConsensusMoves(func() { s.original().Replica(1).State = clusterapi.Dead })
	}},
	"created again meanwhile": {"changed on the primary during", func(s *scene) {
		s.whileTheConsensusMoves(func() { s.original().Config["uuid"] = "second" })
	}},
	"created again before the next shard": {"changed on the primary during", func(s *scene) {
		s.addShard()
		s.whileTheConsensusMoves(func() { s.original().Config["uuid"] = "second" })
	}},
	"a standby meanwhile": {"the source is a standby", func(s *scene) {
		s.whileTheConsensusMoves(func() { s.from.Metadata[phaseKey] = "Following" })
	}},
	"unobservable meanwhile": {unavailable, func(s *scene) { s.whileTheConsensusMoves(func() { s.from.Fail("/telemetry", 0) }) }},
	"no majority meanwhile":  {"no majority", func(s *scene) { s.duringTheCopy(func() { s.from.Away[2] = true }) }},
	"no phase meanwhile":     {unavailable, func(s *scene) { failDuringTheCopy(s, s.to, phaseKey) }},
	"no replicas meanwhile":  {unavailable, func(s *scene) { failDuringTheCopy(s, s.to, "/collections/c/cluster") }},

	"the standby's phase is unknown":    {unavailable, func(s *scene) { s.to.Fail(phaseKey, 0) }},
	"the standby's replicas are":        {unavailable, func(s *scene) { s.to.Fail("/collections/c/cluster", 0) }},
	"the standby's manifests are":       {unavailable, func(s *scene) { s.to.Fail("/manifest", 0) }},
	"the primary's phase is unknown":    {unavailable, func(s *scene) { s.from.Fail(phaseKey, 0) }},
	"the primary's gate is unknown":     {unavailable, func(s *scene) { s.from.Fail(gateKey, 0) }},
	"the primary's version is unknown":  {unavailable, func(s *scene) { s.from.Fail("^GET / ", 0) }},
	"the primary's collections are":     {unavailable, func(s *scene) { s.from.Fail("/telemetry", 0) }},
	"the primary's aliases are unknown": {unavailable, func(s *scene) { s.from.Fail("/aliases", 0) }},
	"the primary has no majority":       {"no majority", func(s *scene) { s.from.Away[2] = true }},
	"the source has no manifest":        {unavailable, func(s *scene) { s.from.Fail("/manifest", 0) }},
	"the source sends no snapshot":      {unavailable, func(s *scene) { s.from.Fail("partial/create", 0) }},
	"the record cannot be stored":       {unavailable, func(s *scene) { s.to.Fail("^PATCH", 0) }},
}

func TestACycleDestroysNothing(t *testing.T) {
	t.Parallel()
	for name, c := range cycleRefusals {
		play(t, name, func(s *scene) {
			s.write()
			c.arrange(s)
			assert.ErrorContains(s.t, s.Cycle(s.t.Context()), c.why)
			s.requireNone(destroys)
		})
	}
}

func TestAHaltOutlastsItsCauseAndStopsTheCollection(t *testing.T) {
	t.Parallel()
	play(t, "", func(s *scene) {
		s.addShard()
		fill(s.original(), 3, 1)
		require.Error(s.t, s.Cycle(s.t.Context()))
		s.write()
		assert.ErrorContains(s.t, s.Cycle(s.t.Context()), "less than half")
		s.requireNone(destroys)
	})
}

func TestOneBadSnapshotCannotRuinAllReplicas(t *testing.T) {
	t.Parallel()
	play(t, "", func(s *scene) {
		s.write()
		s.to.Before = func(r clusterstub.Request) int {
			if r.Peer == 11 && r.Matches(overwrites) {
				return http.StatusInternalServerError
			}
			return 0
		}
		assert.ErrorContains(s.t, s.Cycle(s.t.Context()), "has not applied the snapshot")
		s.requireNone(overwrites)
	})
}

func TestABaselineIsIncrementalOnlyWhileTheHistoryContinues(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		before, meanwhile uint64
		want              []bool
	}{
		"no change of the consensus": {0, 0, []bool{true}},
		"a change before":            {1, 0, []bool{false}},
		"a change during the copy":   {0, 1, []bool{true, false}},
	} {
		play(t, name, func(s *scene) {
			s.write()
			s.from.Commit += c.before
			var incremental []bool
			s.from.Before = func(r clusterstub.Request) int {
				if r.Matches("partial/create") {
					incremental = append(incremental, r.Matches(`"none"`))
					s.from.Commit += c.meanwhile
				}
				return 0
			}
			require.NoError(s.t, s.Cycle(s.t.Context()))
			assert.Equal(s.t, c.want, incremental)
			assert.Len(s.t, s.to.Changes(overwrites), 3)
		})
	}
}

func TestADifferenceThatLastsIsCopiedAgain(t *testing.T) {
	t.Parallel()
	play(t, "", func(s *scene) {
		for _, replica := range s.copied().Shards[0].Replicas {
			replica.IDs = []int{1, 2, 3}
		}
		for range faultyAfter {
			assert.False(s.t, s.stored().Faulty)
			require.NoError(s.t, s.Cycle(s.t.Context()))
		}
		require.True(s.t, s.stored().Faulty)
		s.requireNone(overwrites)
		require.NoError(s.t, s.Cycle(s.t.Context()))
		assert.Len(s.t, s.copied().Replica(12).IDs, 4)
		assert.False(s.t, s.stored().Faulty)
	})
}

func TestOnlyRevokedTokensAreDeleted(t *testing.T) {
	t.Parallel()
	const tokens = marks.TokenCollection
	recreate := func(s *scene, name string) { s.from.Collections[name].Config["uuid"] = "second" }
	for name, c := range map[string]struct {
		arrange func(*scene)
		deleted bool
	}{
		"nothing has changed":       {func(*scene) {}, false},
		"another is deleted":        {func(s *scene) { delete(s.from.Collections, "c") }, false},
		"another is created again":  {func(s *scene) { recreate(s, "c") }, false},
		"the tokens are deleted":    {func(s *scene) { delete(s.from.Collections, tokens) }, true},
		"they are created again":    {func(s *scene) { recreate(s, tokens) }, true},
		"the primary is empty":      {func(s *scene) { clear(s.from.Collections) }, false},
		"they are the standby's":    {func(s *scene) { clear(s.to.Collections[tokens].Metadata()) }, false},
		"the primary is new":        {func(s *scene) { recreate(s, tokens); recreate(s, "c") }, false},
		"no new one can be created": {func(s *scene) { recreate(s, tokens); s.to.Away[13] = true }, false},
		"only the standby has them": {func(s *scene) { delete(s.from.Collections, tokens); s.to.Add(tokens) }, false},
	} {
		play(t, name, func(s *scene) {
			s.from.Add(tokens)
			s.catchUp()
			c.arrange(s)
			_ = s.Cycle(s.t.Context()) // other tests look at the reasons
			s.requireNone("^DELETE /collections/c")
			assert.Equal(s.t, c.deleted, len(s.to.Changes("^DELETE")) > 0)
		})
	}
}

func TestAliasesFollowOnlyCopiedCollections(t *testing.T) {
	t.Parallel()
	play(t, "", func(s *scene) {
		s.from.Add("halted")
		s.to.Add("halted")
		s.from.Aliases = map[string]string{"same": "c", "new": "c", "early": "halted"}
		s.to.Aliases = map[string]string{"same": "c", "old": "c", "own": "halted", "early": "c"}
		require.Error(s.t, s.Cycle(s.t.Context()))
		assert.Len(s.t, s.to.Changes("aliases"), 2)
		assert.Len(s.t, s.to.Changes(`delete_alias.*"old"`), 1)
		assert.Len(s.t, s.to.Changes(`create_alias.*"new"`), 1)
	})
}

// A planned promotion relies on a cycle that returns nil.
func TestAnAliasThatFailsFailsTheCycle(t *testing.T) {
	t.Parallel()
	for name, onPrimary := range map[string]map[string]string{
		"before a deletion": {},
		"before a creation": {"second": "c", "new": "c"},
	} {
		play(t, name, func(s *scene) {
			s.from.Aliases = onPrimary
			s.to.Aliases = map[string]string{"first": "c", "second": "c"}
			s.to.Before = func(r clusterstub.Request) int {
				if !r.Matches("delete_alias") {
					return 0
				}
				s.to.Before = nil
				return http.StatusServiceUnavailable
			}
			assert.ErrorContains(s.t, s.Cycle(s.t.Context()), unavailable)
			assert.Len(s.t, s.to.Changes("aliases"), 1)
		})
	}
}

func TestADefinitionStopsAtAStepThatFails(t *testing.T) {
	t.Parallel()
	play(t, "the old tokens stay", func(s *scene) {
		tokens := s.from.Add(marks.TokenCollection)
		s.catchUp()
		tokens.Config["uuid"] = "second"
		s.to.Fail("^DELETE", 0)
		assert.ErrorContains(s.t, s.Cycle(s.t.Context()), unavailable)
		s.requireNone("")
	})
	play(t, "the new copy cannot be observed", func(s *scene) {
		s.from.Add("d")
		s.to.Fail("/telemetry", 3)
		assert.ErrorContains(s.t, s.Cycle(s.t.Context()), unavailable)
		assert.Len(s.t, s.to.Changes("/collections"), 1)
	})
	assert.ErrorIs(t, mayDefine("deleted", observation{}), errRedefined)
}

func TestShardKeys(t *testing.T) {
	t.Parallel()
	keyed := func(c *clusterstub.Cluster, key string) {
		c.Collections["c"].Shards = []*clusterstub.Shard{c.NewShard(1, key)}
	}
	play(t, "equal keys stay", func(s *scene) {
		keyed(s.from, "a")
		keyed(s.to, "a")
		require.NoError(s.t, s.Cycle(s.t.Context()))
		s.requireNone("shards/delete")
	})
	play(t, "no points reach the shards of another key", func(s *scene) {
		keyed(s.from, "a")
		keyed(s.to, "b")
		assert.ErrorContains(s.t, s.Cycle(s.t.Context()), "other ids than on the primary")
		assert.Len(s.t, s.to.Changes(`shards/delete.*"b"`), 1)
		assert.Len(s.t, s.to.Changes(`^PUT /collections/c/shards .*"a"`), 1)
		s.requireNone(overwrites)
	})
	play(t, "the key of a halted shard stays", func(s *scene) {
		keyed(s.from, "a")
		keyed(s.to, "b")
		s.copied().Metadata()[marks.RecordKey(1)] = encode(record{Halt: "the last copy"})
		assert.ErrorContains(s.t, s.Cycle(s.t.Context()), "the last copy")
		s.requireNone("")
	})
	play(t, "a new key waits for all peers", func(s *scene) {
		keyed(s.from, "a")
		s.to.Away[13] = true
		assert.ErrorContains(s.t, s.Cycle(s.t.Context()), "wait for all peers")
		s.requireNone("/shards")
	})
	play(t, "a key stays as long as its records do", func(s *scene) {
		keyed(s.to, "b")
		s.to.Fail("^PATCH", 0)
		assert.ErrorContains(s.t, s.Cycle(s.t.Context()), unavailable)
		s.requireNone(destroys)
	})
}

func TestIndexesAreDeletedOnlyAfterTheReplicasAreEqual(t *testing.T) {
	t.Parallel()
	arrange := func(s *scene) {
		s.original().Indexes = object{"kept": "bool", "new": "bool"}
		s.copied().Indexes = object{"kept": "bool", "old": "bool"}
		s.copied().Replica(12).Version = 1
	}
	play(t, "the change", func(s *scene) {
		arrange(s)
		require.NoError(s.t, s.Cycle(s.t.Context()))
		changes := s.to.Changes("")
		assert.True(s.t, changes[0].Peer == 12 && changes[0].Matches(overwrites), changes[0].Line)
		assert.True(s.t, changes[1].Matches("altered"), changes[1].Line)
		assert.Equal(s.t, "DELETE /collections/c/index/old", changes[2].Line)
		assert.Len(s.t, s.to.Changes("/index"), 2)
	})
	play(t, "a shard without a record has no newest replica", func(s *scene) {
		arrange(s)
		delete(s.copied().Metadata(), marks.RecordKey(0))
		require.NoError(s.t, s.Cycle(s.t.Context()))
		s.requireNone("altered")
	})
	for name, hinder := range map[string]func(*scene){
		"written":                   func(s *scene) { fill(s.copied(), 99) },
		"a replica stays behind":    func(s *scene) { s.to.Fail(overwrites, 0) },
		"the records are not saved": func(s *scene) { s.to.Fail("^PATCH", 0) },
		"the primary does not say":  func(s *scene) { s.from.Fail("^GET /collections/c ", 0) },
		"the standby does not say":  func(s *scene) { s.to.Fail("^GET /collections/c ", 0) },
	} {
		play(t, name, func(s *scene) {
			arrange(s)
			hinder(s)
			_ = s.Cycle(s.t.Context()) // the shards are copied even if the primary does not describe the collection
			s.requireNone("/index")
		})
	}
}

// A backup of the standby has the time of the other copies, and must not pass for complete.
func TestCollectionsWithoutACopyAreStored(t *testing.T) {
	t.Parallel()
	const key = "shepherd-standby-uncopied-v1"
	play(t, "until the primary deletes it", func(s *scene) {
		waiting := s.from.Add("tenant")
		waiting.Metadata()[marks.Restore] = "{}"
		s.write()
		require.ErrorContains(s.t, s.Cycle(s.t.Context()), "waiting for the end of its restore")
		assert.Contains(s.t, s.to.Changes("")[0].Line, key, "it comes before a recovery point advances")
		assert.JSONEq(s.t, `["tenant"]`, s.to.Metadata[key])

		delete(s.from.Collections, "tenant")
		s.catchUp()
		assert.JSONEq(s.t, `[]`, s.to.Metadata[key])
	})
	play(t, "no copy advances without that list", func(s *scene) {
		s.from.Add("tenant")
		s.write()
		s.to.Fail("^PUT .*"+key, 0)
		require.ErrorContains(s.t, s.Cycle(s.t.Context()), unavailable)
		s.requireNone("^PATCH")
	})
}
