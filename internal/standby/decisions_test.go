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
