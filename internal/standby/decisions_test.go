package standby

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

func segments(version uint64) clusterapi.Manifest {
	return clusterapi.Manifest{"s": {ID: "s", Version: version, Files: map[string]*uint64{
		"id_tracker.mappings": new(uint64(5)), "id_tracker.deleted": nil, "payload": new(version), "payload_index/a": new(uint64(5)),
	}}}
}

func holding(manifests ...clusterapi.Manifest) replicas {
	r := replicas{manifests: map[clusterapi.PeerID]clusterapi.Manifest{}}
	for i, m := range manifests {
		r.manifests[clusterapi.PeerID(i+1)] = m
	}
	return r
}

// stored reads the fixture of the format v1, whose record has segments(7) and before it segments(6).
func stored(t *testing.T) (config object) {
	t.Helper()
	text, err := os.ReadFile("testdata/copy-v1.json")
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(text, &config))
	return config
}

func TestStoredMarksOpen(t *testing.T) {
	t.Parallel()
	config := stored(t)
	assert.JSONEq(t, fmt.Sprint(config.Child("metadata")["shepherd-follow-v1-0"]), encode(marks.RecordOf(config, 0)))
	require.NoError(t, conflict(config, object{"uuid": "u"}))
	require.True(t, marks.IsFollowed(config))
	assert.JSONEq(t, `{"optimizer_config": {"max_optimization_threads": 2}, "metadata": {"owner": "search"}}`, encode(marks.Unfollow(config)))
}

func TestWhatTheReplicasHave(t *testing.T) {
	t.Parallel()
	rec, away := marks.RecordOf(stored(t), 0), holding(segments(5))
	away.absent = []clusterapi.PeerID{2}
	for name, c := range map[string]struct {
		replicas
		point RecoveryPoint
		halts bool
	}{
		"one has applied":        {holding(segments(6), segments(7)), rec.Is.RecoveryPoint, false},
		"none has applied":       {holding(segments(5), segments(6)), rec.Was.RecoveryPoint, false},
		"written":                {holding(segments(8), segments(8)), RecoveryPoint{}, true},
		"the current is away":    {away, RecoveryPoint{}, false},
		"the current is damaged": {holding(nil, segments(5)), RecoveryPoint{}, false},
	} {
		_, has, _ := c.newest(rec)
		assert.Equal(t, c.point, has.RecoveryPoint, name)
		assert.Equal(t, c.halts, c.written(rec), name)
	}
}

func TestKeysGetThePrimarysIDs(t *testing.T) {
	t.Parallel()
	// apply does what the server does.
	apply := func(keys []shardKey, step keyStep) []shardKey {
		if i := slices.IndexFunc(keys, func(k shardKey) bool { return k.key == step.key }); i >= 0 {
			require.True(t, step.deletes)
			return slices.Delete(keys, i, i+1)
		}
		next := clusterapi.ShardID(1)
		if len(keys) > 0 {
			next = keys[len(keys)-1].end
		}
		return append(keys, shardKey{step.key, next, next + step.end - step.first})
	}
	random := rand.New(rand.NewPCG(1, 2))
	var primary, copied []shardKey
	for range 500 {
		for range random.IntN(6) {
			primary = apply(primary, keyStep{shardKey{strconv.Itoa(random.IntN(4)), 0, clusterapi.ShardID(1 + random.IntN(3))}, true})
		}
		interrupted := keySteps(copied, primary)
		for _, step := range interrupted[:random.IntN(len(interrupted)+1)] {
			copied = apply(copied, step)
		}
		for _, step := range keySteps(copied, primary) {
			copied = apply(copied, step)
		}
		require.True(t, slices.Equal(primary, copied), "%v, %v", primary, copied)
		require.Empty(t, keySteps(copied, primary))
	}
}
