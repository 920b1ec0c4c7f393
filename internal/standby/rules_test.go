package standby

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/clusterstub"
)

func TestTheStepForAShard(t *testing.T) {
	t.Parallel()
	at := func(index uint64) position { return position{Index: index} }
	away := func(f *shardFacts) { delete(f.ends, 1) }
	unknown := func(f *shardFacts) { away(f); delete(f.record.Logs, 2) }
	moved := func(f *shardFacts) { unknown(f); delete(f.states, 1) }
	whole, waits := step{kind: copiesWhole}, step{}
	for name, c := range map[string]struct {
		change func(*shardFacts)
		want   step
	}{
		"it continues":            {func(*shardFacts) {}, step{follows, 1}},
		"its replica is away":     {away, step{follows, 2}},
		"no other is known":       {unknown, whole},
		"and the copy is large":   {func(f *shardFacts) { unknown(f); f.patient = true }, waits},
		"and it will not return":  {func(f *shardFacts) { moved(f); f.patient = true }, whole},
		"the only one has moved":  {func(f *shardFacts) { moved(f); f.justSent = true }, step{followsReceiver, 2}},
		"the sender stays":        {func(f *shardFacts) { unknown(f); f.justSent = true }, whole},
		"no replica is Active":    {func(f *shardFacts) { f.ends = nil }, waits},
		"never copied":            {func(f *shardFacts) { f.record = record{} }, whole},
		"half replaced":           {func(f *shardFacts) { f.record.Replacing = []peerID{11} }, whole},
		"it lacks deletes":        {func(f *shardFacts) { f.record.LacksDeletes = true }, step{follows, 1}},
		"and they are hidden":     {func(f *shardFacts) { f.record.LacksDeletes, f.showsDeletes = true, false }, whole},
		"turbo4 has changed":      {func(f *shardFacts) { f.followable = false }, whole},
		"turbo4 is idle":          {func(f *shardFacts) { f.followable, f.ends[1] = false, at(5) }, step{unchanged, 1}},
		"turbo4 is idle on other": {func(f *shardFacts) { away(f); f.followable, f.ends[2] = false, at(3) }, step{unchanged, 2}},
		"turbo4 is repaired":      {func(f *shardFacts) { f.followable, f.ends[2] = false, at(3) }, whole},
		"turbo4 is dropped":       {func(f *shardFacts) { away(f); delete(f.states, 1); f.followable, f.ends[2] = false, at(3) }, whole},
		"turbo4 is promoted":      {func(f *shardFacts) { away(f); f.followable, f.final, f.ends[2] = false, true, at(3) }, whole},
		"turbo4 is uncompared":    {func(f *shardFacts) { f.followable, f.record.Uncompared, f.ends[1] = false, true, at(5) }, whole},
		"turbo4 lacks deletes":    {func(f *shardFacts) { f.followable, f.record.LacksDeletes = false, true }, step{cleans, 1}},
	} {
		facts := shardFacts{
			record: record{Version: marks.RecordVersion, Peer: 1, Logs: ends{1: at(5), 2: at(3)}},
			ends:   ends{1: at(9), 2: at(9)}, states: map[peerID]clusterapi.ReplicaState{1: clusterapi.Active, 2: clusterapi.Active},
			followable: true, showsDeletes: true,
		}
		c.change(&facts)
		got, err := planShard(facts)
		assert.Equal(t, c.want, got, name)
		assert.Equal(t, c.want == waits, err != nil, name)
	}
}

func TestHowMuchOfALogIsApplied(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		version uint64
		queue   clusterapi.UpdateQueue
		want    applied
	}{
		"all":                    {0, clusterapi.UpdateQueue{Applied: new(uint64(9))}, applied{until: 10}},
		"the last has failed":    {8, clusterapi.UpdateQueue{Applied: new(uint64(8))}, applied{until: 9, lastInDoubt: true}},
		"after a restart":        {3, clusterapi.UpdateQueue{}, applied{until: 9, lastInDoubt: true}},
		"some are queued":        {3, clusterapi.UpdateQueue{Length: 4, Applied: new(uint64(4))}, applied{until: 5}},
		"queued after a restart": {3, clusterapi.UpdateQueue{Length: 4}, applied{until: 4}},
		"the first is queued":    {0, clusterapi.UpdateQueue{Length: 9, Applied: new(uint64(0))}, applied{}},
	} {
		assert.Equal(t, c.want, appliedByQueue(position{Index: 10}, c.version, c.queue), name)
	}
}

func TestWhenTheStandbyMayHaveTheLastCopy(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		record
		want bool
	}{
		"it was copied":             {record{Copied: time.Unix(1, 0)}, true},
		"by an earlier release":     {record{Source: 1}, true},
		"after a rejoin":            {record{}, false},
		"its first copy is not all": {record{Replacing: []peerID{1}}, false},
	} {
		assert.Equal(t, c.want, mayBeLastCopy("c", c.record), name)
		assert.False(t, mayBeLastCopy(marks.TokenCollection, c.record), "%s: revocations must arrive", name)
	}
}

func TestTheProgressIsNeverLaterThanAShard(t *testing.T) {
	t.Parallel()
	points := map[shardName]time.Time{{"c", 0}: time.Unix(100, 0), {"c", 1}: time.Unix(98, 0), {"d", 0}: time.Unix(50, 0), {"e", 0}: {}}
	progress := marks.ProgressOf(encode(progressOf(points)))
	for s, want := range map[shardName]int64{{"c", 0}: 98, {"c", 1}: 98, {"d", 0}: 50, {"e", 0}: 10} {
		stored := record{Version: marks.RecordVersion, Writes: time.Unix(10, 0)}
		assert.Equal(t, want, progress.RecoveryPoint(s.collection, s.id, stored).Unix(), s)
	}
}

func TestEndsAreThinnedAndKeepTheirFirstTime(t *testing.T) {
	t.Parallel()
	var history []seenEnd
	for second := range int64(3600) {
		history = withEnd(history, seenEnd{position{Index: uint64(min(second, 3000))}, time.Unix(second, 0)})
	}
	assert.Equal(t, seenEnd{position{Index: 3000}, time.Unix(3000, 0)}, history[len(history)-1])
	assert.Len(t, history, mostEnds)
	assert.Less(t, history[0].Index, uint64(3000-400))
}

func TestWhetherShardsStillFitTheirCopy(t *testing.T) {
	t.Parallel()
	describe := func(change func(*details)) details {
		d := details{Config: clusterstub.New(1).Add("c").Config, Shards: []clusterapi.ShardDetails{{ID: 1, Key: []byte("7")}}}
		change(&d)
		return d
	}
	for name, c := range map[string]struct {
		change func(*details)
		fits   bool
	}{
		"a new key":      {func(d *details) { d.Shards = append(d.Shards, clusterapi.ShardDetails{ID: 2, Key: []byte("8")}) }, true},
		"a deleted key":  {func(d *details) { d.Shards = nil }, false},
		"created again":  {func(d *details) { d.Config["uuid"] = "second" }, false},
		"resharding":     {func(d *details) { d.Resharding = []object{{}} }, false},
		"more shards":    {func(d *details) { d.Config.Child("params")["shard_number"] = 2 }, false},
		"hidden points":  {func(d *details) { d.Config.Child("optimizer_config")["prevent_unoptimized"] = true }, false},
		"another vector": {func(d *details) { d.Config.Child("params")["sparse_vectors"] = map[string]any{"s": nil} }, false},
	} {
		assert.Equal(t, c.fits, compatible(describe(func(*details) {}), describe(c.change), 1), name)
	}
	withAnother := describe(func(d *details) { d.Shards = append(d.Shards, clusterapi.ShardDetails{ID: 2, Key: []byte("8")}) })
	assert.True(t, compatible(withAnother, describe(func(*details) {}), 1), "another tenant's key is deleted")
}
