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

// duringTheCopy makes the follower copy the shard whole, and changes something before the snapshot is applied.
func (s *scene) duringTheCopy(change func()) {
	s.outrun()
	s.from.On("/snapshot ", change)
}

// duringTheRead changes something after the follower has checked its source, and before that shows its points.
func (s *scene) duringTheRead(change func()) { s.from.On("/scroll", change) }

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
	"a newer primary":  {"the standby first", func(s *scene) { s.to.Version = "1.20.4" }},
	"a newer primary in the list": {"the standby first", func(s *scene) {
		s.to.Version, s.Versions = "1.20.4", []string{"1.20.4", clusterstub.Version}
	}},
	"a primary two versions behind": {"one minor version at a time", func(s *scene) { s.from.Version = "1.19.2" }},
	"a primary of 1.18":             {"not supported", func(s *scene) { s.from.Version, s.to.Version = "1.18.3", "1.19.2" }},
	"a failed primary":              {"on the primary: the feature standby", func(s *scene) { failCheck(s.from) }},
	"a failed standby":              {"on the standby: the feature standby", func(s *scene) { failCheck(s.to) }},
	"no copy":                       {"has not created it", func(s *scene) { delete(s.copied().Metadata(), marks.Follow) }},
	"created again":                 {"created again", func(s *scene) { s.original().Config["uuid"] = "second" }},
	"more shards":                   {"its shards or its unnamed vector", func(s *scene) { s.original().Config.Child("params")["shard_number"] = 2 }},
	"being restored":                {"restore or resharding", func(s *scene) { s.original().Metadata()[marks.Restore] = "{}" }},
	"being resharded":               {"restore or resharding", func(s *scene) { s.original().Resharding = true }},
	"halted earlier":                {"an old reason", func(s *scene) { s.changeRecord(func(r *record) { r.Halt = "an old reason" }) }},
	"a transfer": {"transfer within", func(s *scene) {
		s.outrun()
		s.copied().Shards[0].Transfers = []clusterapi.Transfer{{From: 11, To: 12}}
	}},
	"a replica of the standby is away":                      {"waits for the replica on the standby's peer 13", func(s *scene) { s.outrun(); s.to.Away[13] = true }},
	"the last copy":                                         {"less than half", func(s *scene) { fill(s.original(), 3, 1) }},
	"the last copy, after more writes than it had requests": {"less than half", func(s *scene) { s.replace(99, 4, 11) }},
	"the last copy, after as many new points":               {"less than half", func(s *scene) { s.replace(99, 11, 12, 13, 14, 15) }},
	"the last copy, lost during the stream":                 {"less than half", func(s *scene) { s.duringTheCopy(func() { s.replace(99, 11) }) }},
	"the last copy, emptied during the read":                {"less than half", func(s *scene) { s.duringTheRead(func() { s.replace(1) }) }},
	"the last copy, emptied by a transfer": {"less than half", func(s *scene) {
		fill(s.original(), 8, 4)
		s.original().Replica(1).Page.Transferred = true
	}},
	"the source is recovered during the read": {"no longer Active", func(s *scene) {
		s.duringTheRead(func() { s.original().Replica(1).State, s.original().Replica(1).IDs = clusterapi.Recovery, nil })
	}},
	"points are hidden during the read": {"changed on the primary during", func(s *scene) {
		s.duringTheRead(func() { s.original().Config.Child("optimizer_config")["prevent_unoptimized"] = true })
	}},
	"promoted during the read":     {"was promoted during", func(s *scene) { s.duringTheRead(func() { s.to.Metadata[phaseKey] = "Promoted" }) }},
	"the copy's ids are unknown":   {unavailable, func(s *scene) { s.outrun(); s.to.Fail("/scroll", 0) }},
	"the source's ids are unknown": {unavailable, func(s *scene) { s.from.Fail("has_id", 0) }},
	"the primary is not upgraded": {"upgrade the primary's release first", func(s *scene) {
		s.from.Before = func(r clusterstub.Request) int {
			return map[bool]int{true: http.StatusForbidden}[r.Matches("/changes/")]
		}
	}},
	"no source": {"no Active replica", func(s *scene) {
		s.original().Replica(1).State = clusterapi.Dead
		s.original().Replica(2).State = clusterapi.Partial
	}},
	"no target": {"no peer of the standby", func(s *scene) {
		for _, replica := range s.copied().Shards[0].Replicas {
			replica.State = clusterapi.Dead
		}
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
		s.outrun()
		s.from.Before = func(r clusterstub.Request) int {
			if r.Matches("/snapshot ") {
				return http.StatusOK
			}
			return 0
		}
	}},

	"promoted meanwhile": {"was promoted during", func(s *scene) { s.duringTheCopy(func() { s.to.Metadata[phaseKey] = "Promoted" }) }},
	"a transfer meanwhile": {"replicas changed", func(s *scene) {
		s.duringTheCopy(func() { s.copied().Shards[0].Transfers = []clusterapi.Transfer{{From: 11, To: 12}} })
	}},
	"the source dies meanwhile": {"no longer Active", func(s *scene) { s.duringTheCopy(func() { s.original().Replica(1).State = clusterapi.Dead }) }},
	"created again meanwhile":   {"changed on the primary during", func(s *scene) { s.duringTheCopy(func() { s.original().Config["uuid"] = "second" }) }},
	"a standby meanwhile":       {"the source is a standby", func(s *scene) { s.duringTheCopy(func() { s.from.Metadata[phaseKey] = "Following" }) }},
	"unobservable meanwhile":    {unavailable, func(s *scene) { failDuringTheCopy(s, s.from, "/telemetry") }},
	"no majority meanwhile":     {"no majority", func(s *scene) { s.duringTheCopy(func() { s.from.Away[2] = true }) }},
	"no phase meanwhile":        {unavailable, func(s *scene) { failDuringTheCopy(s, s.to, phaseKey) }},
	"no replicas meanwhile":     {unavailable, func(s *scene) { failDuringTheCopy(s, s.to, "/collections/c/cluster") }},

	"the standby's phase is unknown":    {unavailable, func(s *scene) { s.to.Fail(phaseKey, 0) }},
	"the standby's replicas are":        {unavailable, func(s *scene) { s.outrun(); s.to.Fail("/collections/c/cluster", 0) }},
	"the primary's phase is unknown":    {unavailable, func(s *scene) { s.from.Fail(phaseKey, 0) }},
	"the primary's gate is unknown":     {unavailable, func(s *scene) { s.from.Fail(gateKey, 0) }},
	"the primary's version is unknown":  {unavailable, func(s *scene) { s.from.Fail("^GET / ", 0) }},
	"the primary's collections are":     {unavailable, func(s *scene) { s.from.Fail("/telemetry", 0) }},
	"the primary's aliases are unknown": {unavailable, func(s *scene) { s.from.Fail("/aliases", 0) }},
	"the primary has no majority":       {"no majority", func(s *scene) { s.from.Away[2] = true }},
	"the source has no manifest":        {unavailable, func(s *scene) { s.from.Fail("/manifest", 0) }},
	"the source sends no snapshot":      {unavailable, func(s *scene) { s.outrun(); s.from.Fail("/snapshot ", 0) }},
	"the record cannot be stored":       {unavailable, func(s *scene) { s.outrun(); s.to.Fail("^PATCH", 0) }},
	"no sidecar answers":                {"no sidecar", func(s *scene) { s.from.Fail("/changes/", 0) }},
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

func TestAHaltOutlastsItsCauseAndStopsOnlyItsShard(t *testing.T) {
	t.Parallel()
	play(t, "", func(s *scene) {
		fill(s.original(), 3, 1)
		require.Error(s.t, s.Cycle(s.t.Context()))
		s.addShard()
		s.write()
		s.restart()
		assert.ErrorContains(s.t, s.Cycle(s.t.Context()), "less than half")
		s.requireNone("shards/0/|^DELETE|" + writes)
		assert.Len(s.t, s.to.Changes("shards/1/"+overwrites), 3)

		s.closeGate()
		require.ErrorContains(s.t, s.promote(Promotion{}), "less than half")
		s.to.ForgetChanges()
		require.NoError(s.t, s.Rejoin(s.patiently(), []string{"c"}, true, s.say))
		require.NoError(s.t, s.Cycle(s.t.Context()))
		assert.Len(s.t, s.to.Changes(overwrites), 3)
		assert.Len(s.t, s.to.Changes("shards/0/"+overwrites), 3, "a rejoin discards only that shard")
	})
}

func TestOneBadSnapshotCannotRuinAllReplicas(t *testing.T) {
	t.Parallel()
	play(t, "", func(s *scene) {
		s.outrun()
		s.to.Before = func(r clusterstub.Request) int {
			if r.Peer == 11 && r.Matches(overwrites) {
				return http.StatusInternalServerError
			}
			return 0
		}
		assert.ErrorContains(s.t, s.Cycle(s.t.Context()), "500")
		s.requireNone(overwrites)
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
		assert.Len(s.t, s.to.Changes("/collections/d"), 1)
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
	play(t, "and the others go on, without a later age", func(s *scene) {
		keyed(s.from, "a")
		keyed(s.to, "a")
		s.catchUp()
		s.original().Shards = append(s.original().Shards, s.from.NewShard(2, "b"))
		s.to.Away[13] = true
		s.write()
		time.Sleep(time.Minute)
		assert.ErrorContains(s.t, s.Cycle(s.t.Context()), `the shard key "b" has no copy yet`)
		s.requireCopied(2, 3, 4, 5)
		assert.GreaterOrEqual(s.t, s.age(), time.Minute)
	})
	play(t, "a key stays as long as its records do", func(s *scene) {
		keyed(s.to, "b")
		s.to.Fail("^PATCH", 0)
		assert.ErrorContains(s.t, s.Cycle(s.t.Context()), unavailable)
		s.requireNone(destroys)
	})
}

// recreates matches the requests after which the server recreates its optimizers.
const recreates = `^PATCH .*("params"|hnsw_config|optimizers_config)|/vectors/`

func TestAChangeOfTheDefinitionWaitsOnlyForAnOldServer(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(object){
		"a setting": func(config object) { config.Child("hnsw_config")["m"] = 32 },
		"a vector":  func(config object) { config.Child("params")["sparse_vectors"] = map[string]any{"s": map[string]any{}} },
	} {
		play(t, name, func(s *scene) {
			change(s.original().Config)
			s.write()
			s.optimizing(s.copied(), "yellow")
			s.to.Away[13] = true
			require.NoError(s.t, s.Cycle(s.t.Context()))
			assert.True(s.t, s.to.Changes(recreates + "|" + writes)[0].Matches(recreates))
			s.requireCopied(2, 3, 4, 5)
		})
	}
	play(t, "a vector waits for 1.19.1", func(s *scene) {
		s.from.Version, s.to.Version = "1.19.0", "1.19.0"
		s.original().Config.Child("params")["sparse_vectors"] = map[string]any{"s": map[string]any{}}
		s.write()
		require.ErrorIs(s.t, s.Cycle(s.t.Context()), clusterapi.ErrOldPeer)
		s.requireNone(recreates + "|" + writes)
	})
	for name, change := range map[string]func(*clusterstub.Collection){
		"metadata":    func(c *clusterstub.Collection) { c.Metadata()["owner"] = "search" },
		"strict mode": func(c *clusterstub.Collection) { c.Config["strict_mode_config"] = map[string]any{"enabled": true} },
	} {
		play(t, name+" waits for 1.19.1", func(s *scene) {
			change(s.original())
			s.write()
			s.from.Version, s.to.Version = "1.19.0", "1.19.0"
			require.ErrorIs(s.t, s.Cycle(s.t.Context()), clusterapi.ErrOldPeer)
			s.requireNone("^PATCH")
			s.to.Version = "1.20.4"
			time.Sleep(time.Minute)
			require.NoError(s.t, s.Cycle(s.t.Context()))
			assert.NotEmpty(s.t, s.to.Changes(`owner|"enabled":true`))
			s.requireNone(recreates)
			s.requireCopied(2, 3, 4, 5)
		})
	}
	play(t, "an index, a whole copy and a failover do not wait", func(s *scene) {
		s.from.Version, s.to.Version = "1.19.0", "1.19.0"
		s.original().Indexes = object{"new": "bool"}
		s.outrun()
		s.catchUp()
		s.requireCopied(2, 3, 4, 5)
		require.NoError(s.t, s.promote(Promotion{Force: true}))
		s.requirePromoted()
	})
	play(t, "a setting waits for 1.19.1, and the points go on", func(s *scene) {
		s.original().Config.Child("hnsw_config")["m"] = 32
		s.write()
		s.from.Version, s.to.Version = "1.19.0", "1.19.0"
		require.NoError(s.t, s.Cycle(s.t.Context()))
		s.requireNone(recreates)
		s.requireCopied(2, 3, 4, 5)
		s.to.Version = "1.20.4"
		time.Sleep(time.Minute)
		require.NoError(s.t, s.Cycle(s.t.Context()))
		assert.Len(s.t, s.to.Changes(recreates), 1)
	})
}

func TestARebuildOfThePrimaryTakesNoneOfTheStandbyBack(t *testing.T) {
	t.Parallel()
	const takesBack = `"full_scan_threshold":10\b`
	play(t, "", func(s *scene) {
		s.copied().Config.Child("hnsw_config")["full_scan_threshold"] = 11
		s.copied().Replica(13).Threshold = 10
		s.original().Config.Child("optimizer_config")["deleted_threshold"] = 0.3
		s.write()
		require.NoError(s.t, s.Cycle(s.t.Context()))
		s.requireNone(takesBack)
		assert.Len(s.t, s.to.Changes(`"deleted_threshold":0.3`), 1, "the other settings do not wait")
		s.requireCopied(2, 3, 4, 5)

		s.copied().Replica(13).Threshold = 11
		s.to.Away[12] = true
		time.Sleep(segmentsEvery)
		require.NoError(s.t, s.Cycle(s.t.Context()))
		s.requireNone(takesBack)

		s.to.Away[12] = false
		require.NoError(s.t, s.Cycle(s.t.Context()))
		assert.Len(s.t, s.to.Changes(takesBack), 1)
	})
}

func TestOnlyTheIndexesThatDifferAreChanged(t *testing.T) {
	t.Parallel()
	play(t, "", func(s *scene) {
		s.original().Indexes = object{"kept": "bool", "new": "bool"}
		s.copied().Indexes = object{"kept": "bool", "old": "bool"}
		require.NoError(s.t, s.Cycle(s.t.Context()))
		require.Len(s.t, s.to.Changes("/index"), 2)
		assert.Equal(s.t, "DELETE /collections/c/index/old", s.to.Changes("/index")[0].Line)
	})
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
		s.requireNone("^PATCH|" + writes)
	})
}
