package plan

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

func TestMadeAdd(t *testing.T) {
	t.Parallel()
	shard := ShardName{"a", 0}
	type chain = map[clusterapi.PeerID]clusterapi.PeerID
	for _, test := range []struct {
		name    string
		made    chain
		move    Move
		want    chain
		changed bool
	}{
		{name: "the first copy", move: Move{Kind: ReplicateShard, To: 2, Instead: 1}, want: chain{2: 1}, changed: true},
		{name: "the same copy again", made: chain{2: 1}, move: Move{Kind: ReplicateShard, To: 2, Instead: 1}, want: chain{2: 1}},
		{name: "a copy of the copy", made: chain{2: 1}, move: Move{Kind: MoveShard, To: 3, Instead: 2}, want: chain{2: 1, 3: 2}, changed: true},
		{name: "a drop", made: chain{2: 1}, move: Move{Kind: DropReplica, From: 2}, want: chain{2: 1}},
		{name: "a copy that replaces none, elsewhere", made: chain{2: 1}, move: Move{Kind: ReplicateShard, To: 3}, want: chain{2: 1}},
		{name: "a copy that replaces none, where one was that did", made: chain{2: 1}, move: Move{Kind: MoveShard, To: 2}, changed: true},
		{name: "a copy back where the replaced one was", made: chain{2: 1}, move: Move{Kind: MoveShard, To: 1, Instead: 2}, want: chain{1: 2}, changed: true},
		{name: "in the middle of a chain, which stays joined", made: chain{2: 1, 3: 2}, move: Move{Kind: ReplicateShard, To: 2}, want: chain{3: 1}, changed: true},
		{name: "where a copy was that two replaced", made: chain{2: 1, 3: 1}, move: Move{Kind: ReplicateShard, To: 1}, want: chain{3: 2}, changed: true},
		{name: "a copy that was given up", move: Move{Kind: Abandon, To: 2, Instead: 1}, want: chain{2: 1}, changed: true},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			made, want := PendingReplacements{}, PendingReplacements{}
			if test.made != nil {
				made[shard] = test.made
			}
			if test.want != nil {
				want[shard] = test.want
			}
			test.move.Shard = shard
			assert.Equal(t, test.changed, made.Add(test.move))
			assert.Equal(t, want, made)
		})
	}
}
