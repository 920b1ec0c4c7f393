//go:build linux

package faults

import (
	"fmt"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/backup/store/storetest"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/tests/internal/ledger"
)

// awaitFlush waits until all pods have stored the clocks of a collection's only shard.
func (r *release) awaitFlush(collection string) {
	for _, p := range r.pods {
		poll.EventuallyTrue(r.t, "a flush on "+p.name, func() bool {
			text, _ := os.ReadFile(p.path("storage/collections/" + collection + "/0/newest_clocks.json"))
			return strings.Contains(string(text), "current_tick")
		})
	}
}

// losePower ends a pod whose volume lacks the last writes that were acknowledged. The server syncs its consensus, but not the
// write-ahead log of a shard for a write that does not wait.
func (r *release) losePower(p *pod) *ledger.Ledger {
	r.create("docs", 1, 3, 2)
	writer := r.write("docs", "wait=false", 100, r.pods[0])
	r.awaitFlush("docs")
	shard, writtenOut := p.path("storage/collections/docs/0"), p.path("written-out")
	p.signal(p.server, syscall.SIGSTOP)
	run(r.t, "", "cp", "--archive", shard, writtenOut)
	p.signal(p.server, syscall.SIGCONT)
	r.awaitWrites(writer)
	r.awaitWrites(writer)
	writer.Stop()
	r.judge(writer).RequireNoLostWrites(r.t)

	p.loseNode()
	p.reboot()
	require.NoError(r.t, os.RemoveAll(shard))
	run(r.t, "", "cp", "--archive", writtenOut, shard)
	return writer
}

// copiedWholeShard reports whether a server has sent a snapshot, or has given up a delta.
func (r *release) copiedWholeShard() bool {
	return slices.ContainsFunc(r.pods, func(p *pod) bool {
		log := p.log("qdrant")
		return strings.Contains(log, "/shards/0/snapshot") || strings.Contains(log, "Failed to do shard diff transfer")
	})
}

// marked counts the replicas that the sidecars have got marked Dead.
func (r *release) marked() (n int) {
	for _, p := range r.pods {
		n += strings.Count(p.log("shepherd"), deactivated)
	}
	return n
}

// TestAPowerLossCostsNoWrite has a node that is back at once, before any peer has missed it.
func TestAPowerLossCostsNoWrite(t *testing.T) {
	r := startRelease(t, setup{})
	lost := r.pods[2]
	writer := r.losePower(lost)
	lost.start()
	lost.awaitReady()
	r.awaitActive(0)
	verdict := r.judge(writer)
	verdict.RequireNoLostWrites(t)
	assert.Empty(t, verdict.Disagreements)
	assert.False(t, r.copiedWholeShard())
}

// blackOut takes the power of all nodes, of which only the last has written out the last 50 writes, and starts the others.
func (r *release) blackOut() (late *pod) {
	r.create("docs", 1, 3, 2)
	early, late := r.pods[:2], r.pods[2]
	require.NoError(r.t, late.upsert(0))
	r.awaitFlush("docs")
	const shard = "storage/collections/docs/0"
	for _, p := range early {
		p.signal(p.server, syscall.SIGSTOP)
		run(r.t, "", "cp", "--archive", p.path(shard), p.path("written-out"))
		p.signal(p.server, syscall.SIGCONT)
	}
	for id := range 50 {
		require.NoError(r.t, early[0].upsert(1+id))
	}
	for _, p := range r.pods {
		p.loseNode()
		p.reboot()
	}
	for _, p := range early {
		require.NoError(r.t, os.RemoveAll(p.path(shard)))
		run(r.t, "", "cp", "--archive", p.path("written-out"), p.path(shard))
		p.start()
	}
	r.awaitLeaderBeside(late)
	return late
}

func TestABlackoutErasesNoOnlyCopy(t *testing.T) {
	for name, age := range map[string]func(*release){
		"a node is 25 seconds late": func(*release) {},
		"a node is a day late": func(r *release) {
			for _, p := range r.pods[:2] {
				earlier := p.claim().UncleanStart.Add(-24 * time.Hour).Format(time.RFC3339)
				require.NoError(r.t, r.kube().AnnotateClaim(r.t.Context(), p.ordinal, map[string]*string{protocol.AnnotationUncleanStart: &earlier}))
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := startRelease(t, setup{essential: name == "a node is 25 seconds late"})
			late := r.blackOut()
			r.endure(25 * time.Second)
			age(r)
			late.start()
			late.awaitReady()
			r.awaitActive(0)
			count, err := late.CountReplica(t.Context(), "docs", 0, true)
			require.NoError(t, err)
			require.EqualValues(t, 51, count)
			r.awaitStatus("the replicas of shard docs/0 differ")
		})
	}
}

// createIdle makes collections of three shards that have been written to.
func (r *release) createIdle(collections int) {
	var points []clusterapi.Object
	for id := range 24 {
		points = append(points, clusterapi.Object{"id": id, "vector": make([]float32, 16)})
	}
	for i := range collections {
		name := fmt.Sprint("idle-", i)
		require.NoError(r.t, r.pods[0].CreateCollection(r.t.Context(), name, clusterapi.Object{"vectors": clusterapi.Object{"size": 16, "distance": "Dot"}}))
		require.NoError(r.t, r.pods[0].Upsert(r.t.Context(), name, points...))
		r.collections = append(r.collections, name)
	}
	r.awaitActive(0)
	r.awaitFlush(r.collections[len(r.collections)-1])
}

// manySmallCollections need cold vectors: with cached ones, each start reads 32 MiB for each shard.
var manySmallCollections = setup{values: "collection: {vectorsMemory: cold}"}

// cutOffUntilLost keeps a pod from its peers for longer than a short interruption.
func (r *release) cutOffUntilLost(p *pod) {
	others := slices.Delete(slices.Clone(r.pods), p.ordinal, p.ordinal+1)
	p.filter(dropped.towards(others...)...)
	r.awaitDiversion(p, true, others...)
	r.endure(20 * time.Second)
	p.filter()
	p.awaitReady()
}

func TestAPartitionLeavesIdleReplicasActive(t *testing.T) {
	r := startRelease(t, manySmallCollections)
	r.createIdle(100)
	before, err := r.pods[0].Cluster(t.Context())
	require.NoError(t, err)
	r.cutOffUntilLost(r.pods[2])
	r.awaitActive(0)
	after, err := r.pods[0].Cluster(t.Context())
	require.NoError(t, err)
	assert.Less(t, after.Raft.Commit-before.Raft.Commit, uint64(100), "each recovery takes several entries of the consensus")
	assert.Zero(t, r.marked())
}

// TestAFullVolumeKeepsItsReplicas: Qdrant would not recover a Dead one there, and deletes would no longer make room.
func TestAFullVolumeKeepsItsReplicas(t *testing.T) {
	r := startRelease(t, setup{})
	r.createIdle(1)
	full := r.pods[2]
	run(t, "", "fallocate", "--length", "1G", full.path("storage/ballast")) // so that the rest has room for a delete
	full.fillVolume()
	r.awaitStatus("PeerFull")
	r.cutOffUntilLost(full)
	require.True(t, r.isActiveOn(full, "idle-0"), "after a partition")
	full.loseNode()
	full.reboot()
	full.start()
	full.awaitReady()
	require.True(t, r.isActiveOn(full, "idle-0"), "after a power loss")
	assert.Contains(t, full.log("shepherd"), "its volume is over the quota")
}

func TestAGracefulStopBeforeARebootIsNotCompared(t *testing.T) {
	r := startRelease(t, setup{})
	p := r.pods[2]
	p.delete()
	p.reboot()
	p.start()
	p.awaitReady()
	assert.Zero(t, p.claim().UncleanStart)
}

// startStore returns the flags for a bucket in memory.
func (r *release) startStore() []string {
	bucket := httptest.NewServer(storetest.New(r.t))
	r.t.Cleanup(bucket.Close)
	credentials := r.t.TempDir()
	for _, file := range []string{"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"} {
		require.NoError(r.t, os.WriteFile(filepath.Join(credentials, file), []byte("faults"), 0o600))
	}
	return []string{"--endpoint", bucket.URL, "--bucket=bucket", "--region=r", "--path-style", "--credentials", credentials}
}

// restoreAs copies a collection through a backup.
func (r *release) restoreAs(collection, name string) {
	store := r.startStore()
	r.command(append([]string{"backup", "--encrypt=false"}, store...)...)
	r.command(append([]string{"restore", "--collections", collection, "--as", name}, store...)...)
	r.collections = append(r.collections, name)
	r.awaitActive(0)
}

func (r *release) isActiveOn(p *pod, collection string) bool {
	listed, err := r.pods[0].CollectionCluster(r.t.Context(), collection)
	require.NoError(r.t, err)
	return slices.ContainsFunc(listed.Replicas, func(r clusterapi.Replica) bool { return r.Peer == p.id && r.State == clusterapi.Active })
}

func TestWhichIdleReplicasAreMarkedDead(t *testing.T) {
	r := startRelease(t, setup{})
	lost := r.pods[2]
	for name, factor := range map[string]int{"factor-1": 1, "factor-3": 3, "written": 2} {
		r.create(name, 1, 3, factor)
		require.NoError(t, r.pods[0].Upsert(t.Context(), name, clusterapi.Object{"id": 1, "vector": make([]float32, 16)}))
	}
	r.restoreAs("written", "restored")
	r.create("never-written", 1, 3, 2)
	for _, name := range []string{"factor-1", "factor-3", "written"} {
		r.awaitFlush(name)
	}
	for _, p := range r.pods {
		require.NoError(t, os.Truncate(p.path("qdrant.log"), 0))
	}

	lost.loseNode()
	lost.reboot()
	lost.start()
	lost.awaitReady()
	r.awaitActive(0)
	assert.Equal(t, 2, r.marked())
	// A restored collection has the clocks of the backup.
	for _, name := range []string{"written", "restored"} {
		assert.Regexp(t, deactivated+".*"+name+"/0", lost.log("shepherd"))
	}
	assert.False(t, r.copiedWholeShard())
}
