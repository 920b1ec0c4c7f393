package standby

import (
	"archive/tar"
	"bytes"
	"io"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/clusterstub"
)

func TestThePlanForAShard(t *testing.T) {
	t.Parallel()
	earlier, now := time.Unix(100, 0), time.Unix(200, 0)
	type outcome struct {
		streams, incremental bool
		deletes              time.Time
	}
	incremental, whole := outcome{streams: true, incremental: true, deletes: now}, outcome{streams: true, deletes: now}
	for name, c := range map[string]struct {
		change func(*shardFacts)
		want   outcome
	}{
		"nothing new":         {func(*shardFacts) {}, outcome{incremental: true, deletes: now}},
		"a write":             {func(f *shardFacts) { f.source.manifest = segments(8) }, incremental},
		"a queued write":      {func(f *shardFacts) { f.source.queued = true }, incremental},
		"before a promotion":  {func(f *shardFacts) { f.final = true }, incremental},
		"another source":      {func(f *shardFacts) { f.source.peer = 2 }, whole},
		"another commit":      {func(f *shardFacts) { f.source.commit++ }, whole},
		"a restored source":   {func(f *shardFacts) { f.source.manifest = segments(6) }, whole},
		"a replica is behind": {func(f *shardFacts) { f.copies = holding(segments(7), segments(6)) }, whole},
		"an altered schema":   {func(f *shardFacts) { f.record.Altered = true }, whole},
		"a faulty copy":       {func(f *shardFacts) { f.record.Faulty = true }, whole},
		"after a rejoin":      {func(f *shardFacts) { f.record = record{} }, whole},
		"optimizing":          {func(f *shardFacts) { f.source.optimizing = true }, outcome{incremental: true, deletes: earlier}},
		"another optimizing":  {func(f *shardFacts) { f.source.optimizing, f.source.peer = true, 2 }, outcome{streams: true}},
	} {
		is := revision{Signature: marks.Signature(segments(7)), RecoveryPoint: RecoveryPoint{Writes: earlier, Deletes: earlier}}
		facts := shardFacts{
			record: record{Source: 1, Commit: 5, Is: is}, copies: holding(segments(7), segments(7)),
			source: source{peer: 1, commit: 5, manifest: segments(7), at: now},
		}
		c.change(&facts)
		plan := planShard(facts)
		assert.Equal(t, c.want, outcome{plan.stream, plan.incremental, plan.next.Is.Deletes}, name)
	}
}

func TestWhenTheStandbyMayHaveTheLastCopy(t *testing.T) {
	t.Parallel()
	unrelated := clusterapi.Manifest{"other": {ID: "other", Version: 99}}
	nothing := func(*shardFacts) {}
	for name, c := range map[string]struct {
		change func(*shardFacts)
		sent   clusterapi.Manifest
		want   bool
	}{
		"the history continues":     {nothing, segments(8), false},
		"a version has gone back":   {nothing, segments(6), true},
		"no segment in common":      {nothing, unrelated, true},
		"another commit":            {func(f *shardFacts) { f.source.commit++ }, segments(99), true},
		"another commit, no change": {func(f *shardFacts) { f.source.commit++ }, segments(7), false},
		"another source":            {func(f *shardFacts) { f.source.peer++ }, segments(99), true},
		"after a rejoin":            {func(f *shardFacts) { f.record = record{} }, unrelated, false},
		"no copy is loaded":         {func(f *shardFacts) { f.copies = holding(nil) }, unrelated, false},
	} {
		facts := shardFacts{
			record: record{Source: 1, Commit: 5, Is: revision{Signature: marks.Signature(segments(7))}},
			copies: holding(segments(7)), source: source{peer: 1, commit: 5, manifest: segments(7)},
		}
		c.change(&facts)
		assert.Equal(t, c.want, facts.mayBeLastCopy("c", c.sent), name)
		assert.False(t, facts.mayBeLastCopy(marks.TokenCollection, c.sent), "%s: revocations must arrive", name)
	}
}

func TestWhetherTheReplicasAreCurrentEnoughToPromote(t *testing.T) {
	t.Parallel()
	rec := record{Is: revision{Signature: marks.Signature(segments(7))}, Was: revision{Signature: marks.Signature(segments(6))}}
	withOneAway := func(r replicas) replicas {
		r.absent = []clusterapi.PeerID{9}
		return r
	}
	for name, c := range map[string]struct {
		copies          replicas
		planned, forced bool
	}{
		"current":                  {holding(segments(6), segments(7)), true, true},
		"current, and one is away": {withOneAway(holding(segments(7))), true, true},
		"one cycle behind":         {holding(segments(6)), false, true},
		"written":                  {holding(segments(9)), true, true},
		"unknown, and one is away": {withOneAway(holding(segments(5))), false, false},
		"not loaded":               {holding(nil), false, false},
	} {
		assert.Equal(t, c.planned, Promotion{}.checkCurrent(c.copies, rec) == nil, name)
		assert.Equal(t, c.forced, Promotion{Force: true}.checkCurrent(c.copies, rec) == nil, name)
	}
	rec.Was = rec.Is
	assert.NoError(t, Promotion{}.checkCurrent(holding(segments(7)), rec), "the last copy has changed nothing")
}

func TestBaselines(t *testing.T) {
	t.Parallel()
	files := func(m clusterapi.Manifest) string { return encode(m["s"].Files) }
	copies := holding(segments(5), segments(7))
	assert.JSONEq(t, `{"id_tracker.mappings": 5}`, files(baselineFor(copies, false, false)))
	assert.JSONEq(t, `{}`, files(baselineFor(holding(segments(5), nil), false, false)))
	assert.Empty(t, baselineFor(copies, false, true), "a faulty copy")
	assert.JSONEq(t, `{"id_tracker.mappings": 9223372036854775807, "id_tracker.deleted": null,
		"payload": 9223372036854775807, "payload_index/a": 9223372036854775807}`, files(baselineFor(copies, true, false)))

	appendable := holding(clusterapi.Manifest{"s": {Version: 3, Files: map[string]*uint64{"payload": new(uint64(3))}}, "new": {}})
	assert.Empty(t, baselineFor(appendable, false, false))
	assert.JSONEq(t, `{"payload": 3}`, files(baselineFor(appendable, true, false)))
	assert.NotContains(t, baselineFor(appendable, true, false), "new")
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
		"another vector": {func(d *details) { d.Config.Child("params")["sparse_vectors"] = map[string]any{"s": nil} }, false},
	} {
		assert.Equal(t, c.fits, compatible(describe(func(*details) {}), describe(c.change)), name)
	}
}

func TestASnapshotNeedsManifests(t *testing.T) {
	t.Parallel()
	var snapshot bytes.Buffer
	entries := tar.NewWriter(&snapshot)
	for _, name := range []string{"segments/s", "wal/log", "shard_config.json"} {
		require.NoError(t, entries.WriteHeader(&tar.Header{Name: name}))
	}
	require.NoError(t, entries.Close())
	_, err := copySnapshot(io.Discard, &snapshot)
	assert.ErrorContains(t, err, "no segment manifests")
}
