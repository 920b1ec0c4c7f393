package catalog

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

func TestListOfIDs(t *testing.T) {
	t.Parallel()
	stored, err := os.ReadFile("testdata/live" + IDList)
	require.NoError(t, err)
	live := []clusterapi.PointID{{}, {Num: 7}, {Num: 1<<64 - 1}, {UUID: "0a000000-0000-4000-8000-000000000000"}}
	var written strings.Builder
	require.NoError(t, WriteIDs(&written, live))
	assert.Equal(t, string(stored), written.String())

	list := NewIDReader(strings.NewReader(string(stored)))
	for _, id := range []clusterapi.PointID{live[0], {Num: 1}, live[1], live[3], {UUID: "f0000000-0000-4000-8000-000000000000"}} {
		has, err := list.has(id)
		require.NoError(t, err)
		assert.Equal(t, slices.Contains(live, id), has, id)
	}
	_, err = NewIDReader(strings.NewReader("2\n1\n")).has(live[1])
	assert.ErrorContains(t, err, "not in order")
}
