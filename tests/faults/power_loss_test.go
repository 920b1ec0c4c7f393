//go:build linux

package faults

import (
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

func TestAPowerLossCostsNoWrite(t *testing.T) {
	r := startRelease(t, setup{})
	lost := r.pods[2]
	writer := r.losePower(lost)
	r.awaitDead(lost, "docs")
	lost.start()
	r.awaitActive(0)
	r.judge(writer).RequireNoLostWrites(t)
	assert.False(t, r.copiedWholeShard())
	assert.Contains(t, r.pods[0].log("shepherd"), deactivated)
	assert.NotContains(t, r.pods[1].log("shepherd"), deactivated)
}

func TestAQuickRebootIsCompared(t *testing.T) {
	r := startRelease(t, setup{})
	writer := r.losePower(r.pods[2])
	r.pods[2].start()
	r.awaitActive(0)
	require.NotEmpty(t, r.judge(writer).Disagreements)
	r.awaitStatus("the replicas of shard docs/0 differ")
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
	// The sidecar takes them in the order of their names.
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
	r.awaitDead(lost, "written")
	for _, name := range []string{"factor-1", "factor-3", "never-written"} {
		assert.True(t, r.isActiveOn(lost, name), name)
	}
	assert.False(t, r.isActiveOn(lost, "restored"), "it has the clocks of the backup")
	lost.start()
	r.awaitActive(0)
	assert.False(t, r.copiedWholeShard())
}

// TestASlowRolloutMarksNoReplica has a pod that waits for a node, while its old address is silent.
func TestASlowRolloutMarksNoReplica(t *testing.T) {
	r := startRelease(t, setup{})
	r.create("docs", 1, 3, 2)
	require.NoError(t, r.pods[0].upsert(1))
	r.awaitFlush("docs")
	p := r.pods[2]
	p.delete()
	r.awaitDiversion(p, true, r.pods[:2]...)
	r.endure(20 * time.Second)
	assert.True(t, r.isActiveOn(p, "docs"))
}
