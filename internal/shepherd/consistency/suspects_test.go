package consistency

import (
	"io"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/features"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// pictureOfThree is picture with a third replica, which is Active.
func pictureOfThree(text string) topology.ClusterState {
	p := picture(text)
	third := p.Members[0]
	third.ID = 3
	p.Members, p.At = append(p.Members, third), time.Unix(100, 0).UTC()
	shard := &p.Collections[0].Shards[0]
	shard.Replicas = append(shard.Replicas, topology.Replica{Peer: 3, State: clusterapi.Active})
	return p
}

// afterAnEqualCopy has seen the server recover the second replica by a snapshot.
func afterAnEqualCopy(picture func(string) topology.ClusterState) State {
	whole := picture("Active Active")
	s := State{}.observe(picture("Active Recovery snapshot"), true).observe(whole, true)
	return Parse(s.conclude(whole, s.Transfers[0].job(whole), result{}, true).String()).observe(whole, true)
}

func TestTheOtherReplicasAreComparedAfterAWholeCopy(t *testing.T) {
	t.Parallel()
	assert.Empty(t, afterAnEqualCopy(picture).String(), "there are no others")

	p, s := pictureOfThree("Active Active"), afterAnEqualCopy(pictureOfThree)
	assert.Empty(t, s.Pending(), "nothing waits for it")
	assert.Empty(t, s.jobsOf(recoveries, Observation{Cluster: p}))
	assert.Empty(t, s.jobsOf(suspects, Observation{Cluster: p, Copying: true}))
	jobs := s.jobsOf(suspects, Observation{Cluster: p})
	require.Len(t, jobs, 1)
	assert.Equal(t, []clusterapi.PeerID{1, 2, 3}, jobs[0].peers)
	assert.False(t, s.obsolete(p, jobs[0]))
	assert.True(t, s.obsolete(p, jobOf(p, words)), "a walk that began before")

	assert.Equal(t, State{Differences: []Difference{{Shard: words, Points: 21}}}.String(), s.conclude(p, jobs[0], result{points: 21}, true).String())
	assert.Empty(t, s.conclude(p, jobs[0], result{}, true).String())
	assert.Empty(t, s.conclude(p, jobs[0], result{err: features.ErrFailed}, true).String())
	assert.Equal(t, s.String(), s.conclude(p, jobs[0], result{err: io.EOF}, true).String())
}

func TestAMoveDoesNotWaitForTheOtherReplicas(t *testing.T) {
	t.Parallel()
	p := pictureOfThree("Active Active")
	s := State{}.Begin(p, plan.Move{Kind: plan.MoveShard, Shard: words, From: 1, To: 2, Method: clusterapi.Snapshot, Why: plan.WhyDrain}).observe(p, true)
	s = s.conclude(p, s.Transfers[0].job(p), result{}, true)
	assert.Len(t, s.Suspects, 1)
	moves := plan.Make(p, plan.Goal{Leaving: map[clusterapi.PeerID]bool{1: true}, Received: s.Received(), Differing: s.Differing()}).Now()
	require.Len(t, moves, 1)
	assert.Equal(t, plan.DropReplica, moves[0].Kind)
}
