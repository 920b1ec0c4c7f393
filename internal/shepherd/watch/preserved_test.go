package watch

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

func TestDispensable(t *testing.T) {
	t.Parallel()
	with := func(states ...clusterapi.ReplicaState) *fixture { return newFixture(3).shard(0, states...) }
	for _, test := range []struct {
		name      string
		cluster   *fixture
		directory string
		want      bool
	}{
		{"loaded", with(active, active), "c/0", true},
		{"moved", with("", active), "c/0", true},
		{"deleted", with(active), "gone/0", true},
		{"not loaded", with(active, active).dummy(0, 0), "c/0", false},
		{"being recreated", with(clusterapi.Partial, active), "c/0", false},
		{"emptied for a damaged source", with(dead, active).dummy(1, 0), "c/0", false},
		{"dropped, and the other is damaged", with("", active).dummy(1, 0), "c/0", false},
		{"the server is down", with(active, active).down(0), "c/0", false},
		{"the server does not report", with(active, active).change(0, unreported), "c/0", false},
		{"a peer does not report", with(active).change(1, unreported), "gone/0", false},
		{"no quorum", with(active).down(1, 2), "gone/0", false},
		{"the script is still linking", with(active), "c/0.new", false},
	} {
		state := topology.Draw(began, test.cluster.views)
		assert.Equal(t, test.want, dispensable(state, id(0), test.directory), test.name)
	}
}
