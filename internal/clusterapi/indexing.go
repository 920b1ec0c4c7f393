package clusterapi

import "context"

// IndexSettings are the settings of a collection that shape its graphs and segments, and that a server takes from its
// own configuration when it creates the collection.
type IndexSettings struct {
	HNSW struct {
		M                 int `json:"m"`
		PayloadM          int `json:"payload_m"`
		EFConstruct       int `json:"ef_construct"`
		FullScanThreshold int `json:"full_scan_threshold"`
	} `json:"hnsw_config"`
	Optimizers struct {
		IndexingThreshold *int `json:"indexing_threshold"`
		// MaxOptimizationThreads is a number, "auto" or null.
		MaxOptimizationThreads any `json:"max_optimization_threads"`
	} `json:"optimizer_config"`
	// Quantization has the method as its only key; it is empty without quantization.
	Quantization Object `json:"quantization_config"`
}

// IndexReport is what one peer knows about the vectors of a collection.
type IndexReport struct {
	Name   string `json:"id"`
	Config struct {
		IndexSettings `json:",inline"`
		Params        struct {
			Vectors       Object `json:"vectors"`
			SparseVectors Object `json:"sparse_vectors"`
		} `json:"params"`
	} `json:"config"`
	Shards []ShardVectors `json:"shards"`
}

// ShardVectors counts the vectors of a shard.
type ShardVectors struct {
	ID ShardID `json:"id"`
	// Key is a string, a number, or nil without custom sharding.
	Key any `json:"key"`
	// Local is empty unless the answering peer has a replica. The unnamed vector has the name "".
	Local struct {
		ByName map[string]int `json:"num_vectors_by_name"`
		// Status is as in ReplicaStatus.
		Status string `json:"status"`
	} `json:"local"`
}

// EachIndexReport calls a function for each collection.
func (c *Client) EachIndexReport(ctx context.Context, each func(IndexReport)) error {
	return eachCollection(ctx, c, "counting the vectors of the collections", each)
}
