package tend

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/client/qdranttest"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
)

func TestFailedTargets(t *testing.T) {
	t.Parallel()
	m := plan.Move{Kind: plan.MoveShard, Shard: plan.ShardName{Collection: "c"}, From: 1, To: 2}
	avoided := map[plan.ShardName]map[clusterapi.PeerID]bool{m.Shard: {2: true}}
	nobody := map[plan.ShardName]map[clusterapi.PeerID]bool{}
	now := time.Unix(0, 0)
	at := func(seconds int) time.Time { return now.Add(time.Duration(seconds) * time.Second) }

	f := newFailedTargets(10*time.Second, 30*time.Second)
	assert.Equal(t, nobody, f.avoid(now))
	f.ended(m, false, now)
	assert.Equal(t, avoided, f.avoid(at(9)))
	assert.Equal(t, nobody, f.avoid(at(10)))
	f.ended(m, false, at(10))
	assert.Equal(t, avoided, f.avoid(at(29)), "twice as long")
	assert.Equal(t, nobody, f.avoid(at(30)))
	f.ended(m, false, at(30))
	assert.Equal(t, avoided, f.avoid(at(59)))
	assert.Equal(t, nobody, f.avoid(at(60)), "no longer than the most")
	assert.Equal(t, nobody, f.avoid(at(90)))
	assert.Empty(t, f.entries, "forgotten in the end")

	f.ended(m, false, now)
	f.ended(m, true, at(1))
	assert.Equal(t, nobody, f.avoid(at(2)))
	f.ended(plan.Move{Kind: plan.DropReplica, Shard: m.Shard, From: 1}, false, now)
	assert.Equal(t, nobody, f.avoid(now), "a drop has no target")
}

func TestATargetThatFailedIsNotChosenAgain(t *testing.T) {
	t.Parallel()
	inBubble(t, "another peer receives the shard", func(t *testing.T) {
		w := newFixture(t, 4, qdranttest.Options{TransferSteps: 10})
		w.cluster.Place("c", 0, 3)
		w.cluster.FailTransfers(1)
		options := w.options()
		options.MaxBackoff = time.Second // longer than the drop of the failed copy takes
		w.run(options)
		w.scale(3)
		w.eventually("drained", func() bool { return w.claim(3).Drained != 0 })
		var bodies []string
		for _, change := range w.cluster.Changes() {
			if strings.Contains(change.Body, "replicate_shard") {
				bodies = append(bodies, change.Body)
			}
		}
		assert.Len(t, bodies, 2)
		assert.Contains(t, bodies[0], `"to_peer_id":1001`)
		assert.Contains(t, bodies[1], `"to_peer_id":1002`)
	})
}
