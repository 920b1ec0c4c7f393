package clusterstub

import (
	"encoding/json"
	"net/http"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// This file answers for the sidecars.

// Log is the WAL of a replica, whose last entry has the version of the replica as its index.
type Log struct {
	// History stands for the CRC of its positions.
	History uint32
	// Page is what any entries name.
	Page clusterapi.LogPage
}

func (r *Replica) end() clusterapi.LogPosition {
	return clusterapi.LogPosition{Index: r.Version + uint64(r.Queued) + 1, CRC: r.History}
}

func (c *Cluster) logEnds(peer clusterapi.PeerID) clusterapi.LogEnds {
	ends := clusterapi.LogEnds{All: true}
	for name, collection := range c.Collections {
		for _, shard := range collection.Shards {
			if replica := shard.Replicas[peer]; replica != nil {
				ends.Replicas = append(ends.Replicas, clusterapi.LogEnd{Collection: name, Shard: shard.ID, End: new(replica.end())})
			}
		}
	}
	return ends
}

func (c *Cluster) answerLogIDs(w http.ResponseWriter, request Request) {
	var r clusterapi.LogRange
	_ = json.Unmarshal([]byte(request.Body), &r)
	page := clusterapi.LogPage{Cut: "the replica was replaced"}
	if collection := c.Collections[r.Collection]; collection != nil {
		for _, shard := range collection.Shards {
			if replica := shard.Replicas[request.Peer]; replica != nil && shard.ID == r.Shard && replica.continues(r.After) {
				page = replica.pageOf(r)
			}
		}
	}
	_ = json.NewEncoder(w).Encode(page)
}

func (r *Replica) continues(after *clusterapi.LogPosition) bool {
	return after != nil && after.CRC == r.History && after.Index <= r.end().Index
}

func (r *Replica) pageOf(entries clusterapi.LogRange) (page clusterapi.LogPage) {
	end := clusterapi.LogPosition{Index: max(entries.After.Index, min(entries.Until, r.end().Index)), CRC: r.History}
	if end != *entries.After {
		page = r.Page
	}
	page.End, page.Last = &end, true
	return page
}
