//go:build linux

package faults

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// awaitActiveOn waits until a pod's own replicas are.
func (r *release) awaitActiveOn(p *pod, collection string) {
	poll.EventuallyTrue(r.t, "Active replicas on "+p.name, func() bool {
		ctx, cancel := context.WithTimeout(r.t.Context(), 5*time.Second)
		defer cancel()
		listed, err := p.CollectionCluster(ctx, collection)
		return err == nil && !slices.ContainsFunc(listed.Replicas, func(r clusterapi.Replica) bool { return r.Local && r.State != clusterapi.Active })
	})
}

func TestASecondNodeDiesInARecovery(t *testing.T) {
	for name, source := range map[string]bool{"the source": true, "the other one": false} {
		t.Run(name, func(t *testing.T) {
			r := startRelease(t, setup{})
			p := r.begin(scene{})
			dead := p.dieInARecovery(source)
			r.awaitActiveOn(r.pods[2], "docs-0")
			const patienceWithASlowPeer = 2 * time.Minute
			assert.Less(t, time.Since(p.began), patienceWithASlowPeer)
			r.awaitWrites(p.ledgers...)
			dead.start()
			dead.awaitReady()
			p.endUnharmed()
		})
	}
}
