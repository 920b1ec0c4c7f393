package clusterapi

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"regexp"
	"strconv"
)

// configsLevel is the lowest level of the telemetry with the configurations. It locks no shard, and asks no other peer.
const configsLevel = 2

// WriteConsistencyFactors returns that of each collection.
func (c *Client) WriteConsistencyFactors(ctx context.Context) (map[string]int, error) {
	type collection struct {
		ID     string `json:"id"`
		Config struct {
			Params struct {
				Factor int `json:"write_consistency_factor"`
			} `json:"params"`
		} `json:"config"`
	}
	factors := map[string]int{}
	err := eachCollectionAt(ctx, c, "reading the write consistency factors", configsLevel, func(one collection) {
		factors[one.ID] = one.Config.Params.Factor
	})
	return factors, err
}

// ReadTwoReplicas retrieves one id from two replicas of each shard, or of each shard of some shard keys. The id need not exist.
// The first shard that fails ends the read.
func (c *Client) ReadTwoReplicas(ctx context.Context, collection string, shardKeys []json.RawMessage) error {
	request := Object{"ids": []int{0}, "with_payload": false, "shard_key": shardKeys}
	path := collectionPath(collection, "points") + "?consistency=2"
	_, err := c.call(ctx, "reading two replicas of collection "+collection, http.MethodPost, path, request)
	return err
}

// tooFewReplicas matches the refusal in lib/collection/src/shards/replica_set/execute_read_operation.rs.
var tooFewReplicas = regexp.MustCompile(`replica set for shard ([0-9]+) on peer [0-9]+ does not have enough active replicas`)

// ShardWithTooFewReplicas returns the shard for which the server has refused a read without asking any replica. It does not count
// the replicas that it has given up, although it lists them as Active until the consensus marks them Dead.
func ShardWithTooFewReplicas(err error) (ShardID, bool) {
	answer, is := errors.AsType[*Error](err)
	if !is {
		return 0, false
	}
	found := tooFewReplicas.FindStringSubmatch(answer.Message)
	if found == nil {
		return 0, false
	}
	id, err := strconv.ParseUint(found[1], 10, 32)
	return ShardID(id), err == nil
}
