package start_test

import (
	"fmt"
	"maps"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

// TestARealClone: Given copies of the volumes of three real servers, between which points were written; When a second cluster
// starts on them beside the first, and a fourth peer joins it; Then its replicas are equal, it knows only its own addresses, and the
// first cluster has not changed.
func TestARealClone(t *testing.T) {
	production, clone := newRealCluster(t, 3), newRealCluster(t, 4)
	production.upAll(t, production.pods...)
	first := production.pods[0]
	// The smallest log of a shard, because its files are copied in full.
	first.call(t, http.MethodPut, "/collections/c?timeout=120", `{"vectors":{"size":1,"distance":"Dot"},"shard_number":3,"replication_factor":2,"wal_config":{"wal_capacity_mb":1},"optimizers_config":{"default_segment_number":1}}`)
	write := func(round int) {
		var points []string
		for id := range 30 {
			points = append(points, fmt.Sprintf(`{"id":%d,"vector":[%d]}`, 100*round+id, round))
		}
		first.call(t, http.MethodPut, "/collections/c/points?wait=true", `{"points":[`+strings.Join(points, ",")+`]}`)
	}
	write(0)
	before := production.sameView(t)
	mark := protocol.Restored{ID: "r", Set: "s", Term: before.Raft.Term, Commit: before.Raft.Commit}
	for ordinal, p := range production.pods {
		// The server may flush meanwhile, and rename a file.
		require.EventuallyWithT(t, func(ct *assert.CollectT) {
			assert.NoError(ct, os.RemoveAll(clone.pods[ordinal].storage()))
			assert.NoError(ct, os.CopyFS(clone.pods[ordinal].storage(), os.DirFS(p.storage())))
		}, startTimeout, 100*time.Millisecond)
		write(ordinal + 1)
		mark.Peers = append(mark.Peers, production.api.claim(ordinal).Peer)
	}
	for ordinal, peer := range mark.Peers {
		clone.api.annotate(ordinal, protocol.AnnotationPeer, peer.String())
		clone.api.annotate(ordinal, protocol.AnnotationRestored, mark.String())
	}

	for _, p := range clone.pods[:3] {
		require.NoError(t, clone.up(t.Context(), p))
		assert.Nil(t, clone.api.claim(p.ordinal).Restored, "the mark is removed")
	}
	clone.await(t, 3)
	clone.upAll(t, clone.pods[3])
	for ordinal, peer := range clone.sameView(t).Peers {
		assert.NotContains(t, fmt.Sprint(before.Peers), peer.URI, "peer %d", ordinal)
	}
	for _, p := range clone.pods {
		log, err := os.ReadFile(p.dir + "/qdrant.log")
		require.NoError(t, err)
		for _, peer := range before.Peers {
			assert.NotContains(t, string(log), peer.URI, "%s has never heard of the first cluster", p.name)
		}
	}

	all := map[uint64]bool{}
	for shard := range clusterapi.ShardID(3) {
		var copies []map[uint64]bool
		for _, p := range clone.pods {
			view, err := p.client().CollectionCluster(t.Context(), "c")
			require.NoError(t, err)
			for _, replica := range view.Replicas {
				if !replica.Local || replica.Shard != shard {
					continue
				}
				page, err := p.client().ScrollReplica(t.Context(), "c", shard, clusterapi.ScrollRequest{Limit: 1000})
				require.NoError(t, err)
				ids := map[uint64]bool{}
				for _, point := range page.Points {
					ids[point.ID.Num] = true
				}
				copies = append(copies, ids)
			}
		}
		require.Len(t, copies, 2)
		assert.Equal(t, copies[0], copies[1], "the replicas of shard %d", shard)
		maps.Copy(all, copies[0])
	}
	for id := range uint64(30) {
		assert.True(t, all[id], "point %d was written before the first copy", id)
	}
	after := production.sameView(t)
	assert.Equal(t, before.Peers, after.Peers)
	assert.Equal(t, before.Raft.Commit, after.Raft.Commit)

	for _, p := range clone.pods {
		p.kill()
	}
	clone.upAll(t, clone.pods...)
}

// sameView waits until all replicas of the collection c are Active and all servers have applied the same entries.
func (c *realCluster) sameView(t *testing.T) (first clusterapi.Cluster) {
	t.Helper()
	require.EventuallyWithT(t, func(ct *assert.CollectT) {
		for _, p := range c.pods {
			shards, err := p.client().CollectionCluster(t.Context(), "c")
			require.NoError(ct, err)
			assert.NoError(ct, shards.ActiveOn(2))
			view, err := p.client().Cluster(t.Context())
			require.NoError(ct, err)
			if p.ordinal == 0 {
				first = view
			}
			assert.Equal(ct, first.Peers, view.Peers)
			assert.Equal(ct, []uint64{first.Raft.Term, first.Raft.Commit, 0}, []uint64{view.Raft.Term, view.Raft.Commit, uint64(view.Raft.PendingOperations)})
		}
	}, startTimeout, 200*time.Millisecond)
	return first
}
