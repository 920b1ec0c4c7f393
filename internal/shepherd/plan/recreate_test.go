package plan

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

func TestRecreate(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		name, collection string
		want             []string
	}{
		{"an Active twin", "a/2: 1y,2", []string{"repair a/0: copy 2>1"}},
		{"a shard key", "a/1: k@1y,2", []string{"repair a/0: copy 2>1"}},
		{"two of three", "a/3: 1y,2y,3", []string{"repair a/0: copy 3>1", "repair a/0: copy 1>2"}},
		{"the only replica", "a/1: 1y", nil},
		{"both are damaged", "a/2: 1y,2y", nil},
		{"the twin is Dead", "a/2: 1y,2d", nil},
		{"the twin is not reported", "a/2: 1y,2u", nil},
		{"the twin does not answer", "a/2: 1y,5", nil},
		{"peers disagree", "a/2: 1y,2~", nil},
		{"the server recovers it", "a/2: 2,1y+1", nil},
		{"the goal does not allow it", "a/2: 1,3y", nil},
		{"the peer is full", "a/2: 1,4y", nil},
	} {
		p := drawn(t, "1 2 3 4 5-", test.collection)
		goal := Goal{Strategy: None, Recreate: peers(1, 2, 4), Full: peers(4)}
		assert.ElementsMatch(t, test.want, lines(Make(p, goal).Moves), test.name)
	}
}

func TestRecreateNeedsRoomBesideThePreservedFiles(t *testing.T) {
	t.Parallel()
	p := drawn(t, "1 2", "a/2: 1y,2")
	p.Find("a", 0).Replicas[1].Bytes = 30 << 30
	goal := Goal{Strategy: None, Recreate: peers(1), Room: map[clusterapi.PeerID]Room{1: {Known: true, Free: 30 << 30}}}
	plan := Make(p, goal)
	assert.Empty(t, plan.Moves)
	require.Len(t, plan.Blocked, 1)
	assert.Contains(t, plan.Blocked[0].Reason, "storage/.shepherd/damaged/a/0/segments")

	goal.Room[1] = Room{Known: true, Free: 40 << 30}
	assert.Len(t, Make(p, goal).Moves, 1)
}
