package plan

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// In each case, peer 2 has received shard a/0 from peer 1, and differs from it.
func TestWhenAStaleReplicaIsOverwritten(t *testing.T) {
	t.Parallel()
	repair, nothing := []string{"repair a/0: copy 1>2"}, []string{}
	for _, test := range []struct {
		name, peers, shards string
		leaving             []clusterapi.PeerID
		why                 string
		want                []string
	}{
		{name: "the cluster is whole", peers: "1 2 3", shards: "a/2: 1,2 1,3 2,3", want: repair},
		{name: "another peer restarts", peers: "1 2 3-", shards: "a/2: 1,2 1,3 2,3", want: nothing},
		{name: "the receiver of a move does not wait", peers: "1 2 3-", shards: "a/2: 1,2,3", why: WhyBalance, want: repair},
		{name: "its source does not answer", peers: "1- 2 3", shards: "a/2: 1,2 1,3 2,3", want: nothing},
		{name: "its source is Dead", peers: "1 2 3", shards: "a/2: 1d,2 1,3 2,3", want: nothing},
		{
			name: "it replaces the replica of a leaving peer that has died", peers: "1 2 3-", shards: "a/2: 1,2,3d",
			leaving: []clusterapi.PeerID{3}, want: repair,
		},
		{
			name: "no write has failed on that peer yet", peers: "1 2 3-", shards: "a/2: 1,2,3",
			leaving: []clusterapi.PeerID{3}, want: repair,
		},
		{
			name: "the drain has left another shard with fewer replicas than peers", peers: "1 2 3", shards: "a/3: 1,2,3 1,2",
			leaving: []clusterapi.PeerID{3}, want: repair,
		},
		{name: "a peer that stays has a Dead replica", peers: "1 2 3-", shards: "a/3: 1,2,3d", want: nothing},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			p := drawn(t, test.peers, test.shards)
			goal := goalOf(p, test.leaving...)
			goal.Received = []Received{{Shard: ShardName{"a", 0}, From: 1, To: 2, Why: test.why, Stage: Stale}}
			assert.Equal(t, test.want, lines(Make(p, goal).Moves))
		})
	}
}
