package consistency

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
)

func TestStoredSearchReplicas(t *testing.T) {
	t.Parallel()
	const stored = `{"searchReplicas":[{"shard":{"collection":"a","id":1},"peer":7}]}`
	state := Parse(stored).Resumed()
	assert.Equal(t, plan.SearchReplicas{{Shard: plan.ShardName{Collection: "a", Shard: 1}, Peer: 7}}, state.SearchReplicas)
	assert.JSONEq(t, stored, state.String())
}
