package clusterapi

import "context"

// ShardName names a shard across collections.
type ShardName struct {
	Collection string
	Shard      ShardID
}

// ReplicaWork is how far a replica is with its writes and optimizations.
type ReplicaWork struct {
	Queue UpdateQueue
	// Cancelled is the UUID of the last optimization that was cancelled or has failed, or "". The server remembers a
	// cancelled one for 16 optimizations, and until it restarts.
	Cancelled string
}

// ReplicaWork returns that of all replicas of this peer.
func (c *Client) ReplicaWork(ctx context.Context) (map[ShardName]ReplicaWork, error) {
	type shards struct {
		ID     string `json:"id"`
		Shards []struct {
			ID    ShardID        `json:"id"`
			Local *ReplicaStatus `json:"local"`
		} `json:"shards"`
	}
	all := map[ShardName]ReplicaWork{}
	err := eachCollectionAt(ctx, c, "reading the queues and optimizations of the replicas", optimizationsLevel, func(one shards) {
		for _, s := range one.Shards {
			if s.Local == nil {
				continue
			}
			all[ShardName{one.ID, s.ID}] = ReplicaWork{Queue: s.Local.Queue, Cancelled: s.Local.Optimizations.lastGivenUp}
		}
	})
	return all, err
}

// HasApplied reports whether it is certain that the entries before an index of the WAL are applied. After a restart, the
// server does not tell until the next write.
func (q UpdateQueue) HasApplied(end uint64) bool {
	return end == 0 || q.Applied != nil && *q.Applied > 0 && *q.Applied+1 >= end
}
