package standby

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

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

func TestWhichKeysWaitForAHaltedShard(t *testing.T) {
	t.Parallel()
	type keys = []shardKey
	old, held := shardKey{"old", 1, 2}, shardKey{"held", 3, 5}
	for name, c := range map[string]struct {
		onPrimary     keys
		mayCreate     bool
		want, waiting keys
	}{
		"it has the same ids":  {keys{old, held}, true, keys{old, held}, nil},
		"it is dropped":        {keys{old}, true, keys{old, held}, nil},
		"another is dropped":   {keys{held}, true, keys{held}, nil},
		"a later one is new":   {keys{old, held, {"new", 5, 6}}, true, keys{old, held, {"new", 5, 6}}, nil},
		"and a peer is away":   {keys{old, held, {"new", 5, 6}}, false, keys{old, held}, keys{{"new", 5, 6}}},
		"another has its id":   {keys{old, {"new", 4, 6}, {"next", 6, 7}}, true, keys{old, held, {"next", 6, 7}}, keys{{"new", 4, 6}}},
		"another has a lower":  {keys{old, {"new", 2, 3}}, true, keys{old, held}, keys{{"new", 2, 3}}},
		"it has got other ids": {keys{old, {"held", 7, 8}}, true, keys{old, held}, keys{{"held", 7, 8}}},
	} {
		want, waiting := reachableKeys(keys{old, held}, c.onPrimary, keys{held}, c.mayCreate)
		require.Equal(t, c.want, want, name)
		require.Equal(t, c.waiting, waiting, name)
		require.NotContains(t, keySteps(keys{old, held}, want), keyStep{held, true}, name)
	}
}
