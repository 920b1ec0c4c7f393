package proxychecks

import (
	"archive/tar"
	"bytes"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

func TestWhichShardsAnArchiveLacks(t *testing.T) {
	t.Parallel()
	var file bytes.Buffer
	archive := tar.NewWriter(&file)
	for _, name := range []string{"2/replica_state.json", "./0/segments/a.tar", "0/shard_config.json", "10/shard_config.json", "config.json"} {
		require.NoError(t, archive.WriteHeader(&tar.Header{Name: name}))
	}
	require.NoError(t, archive.Close())
	missing, whole := shardsWithoutData(bytes.NewReader(file.Bytes()))
	assert.True(t, whole)
	assert.Equal(t, []clusterapi.ShardID{2, 10}, missing)

	missing, whole = shardsWithoutData(bytes.NewReader(file.Bytes()[:700]))
	assert.False(t, whole)
	assert.Empty(t, missing)
}

func TestWhichShardsARecoveryHasLeftOut(t *testing.T) {
	t.Parallel()
	const remote = -1
	for name, c := range map[string]struct {
		points []int
		want   []clusterapi.ShardID
	}{
		"all":                      {[]int{300, 300, 300}, nil},
		"an empty collection":      {[]int{0, 0, 0}, nil},
		"empty by chance":          {[]int{20, 0, 20}, nil},
		"too many points for that": {[]int{300, 0, 0}, []clusterapi.ShardID{1, 2}},
		"no replica":               {[]int{1, remote, 0}, []clusterapi.ShardID{1}},
	} {
		view := clusterapi.CollectionCluster{ShardCount: len(c.points)}
		for shard, points := range c.points {
			id := clusterapi.ShardID(shard)
			view.Replicas = append(view.Replicas, clusterapi.Replica{Shard: id, Local: points != remote, Points: points}, clusterapi.Replica{Shard: id})
		}
		assert.Equal(t, c.want, unrestored(view), name)
	}
}
