//go:build linux

package faults

import (
	"context"
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

// The init containers leave one replica of each shard Active, and empty the others. No pod has an Active replica of every shard.
func TestTheSidecarsRecoverRestoredVolumes(t *testing.T) {
	r := startRelease(t, setup{production: true, withoutTend: true})
	r.create("docs", 6, 3, 2)
	writer := r.write("docs", weak, 100, r.pods...)
	r.awaitWrites(writer)
	r.awaitWrites(writer)
	writer.Stop()

	set := r.awaitOneCommit()
	for _, p := range r.pods {
		p.loseNode()
	}
	for _, p := range r.pods {
		require.NoError(t, r.kube().AnnotateClaim(t.Context(), p.ordinal, map[string]*string{protocol.AnnotationRestored: new(set.String())}))
		p.start()
	}
	for _, p := range r.pods {
		p.awaitReady()
	}
	r.judgeSettled(writer)
	assert.True(t, r.copiedWholeShard())
}

// awaitOneCommit describes the volumes as a set of snapshots of them would.
func (r *release) awaitOneCommit() (set protocol.Restored) {
	poll.Eventually(r.t, "the same commit on all peers", func(ctx context.Context) error {
		set = protocol.Restored{ID: "restore", Set: "set"}
		for _, p := range r.pods {
			view, err := p.Cluster(ctx)
			if err != nil {
				return err
			}
			if view.Raft.PendingOperations > 0 || p.ordinal > 0 && view.Raft.Commit != set.Commit {
				return fmt.Errorf("%s has %+v", p.name, view.Raft)
			}
			set.Term, set.Commit, set.Peers = view.Raft.Term, view.Raft.Commit, append(set.Peers, p.id)
		}
		return nil
	})
	return set
}
