// Package indexing reports large collections whose searches compare every vector, because most of the vectors stay
// without a graph. It also reports red collections, and peers that index a collection differently from the others. It
// changes nothing.
package indexing

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
)

// largeKiB is the size from which every profile builds a graph: 20,000 vectors of 768 dimensions. A search that compares
// them all takes about 10 ms.
const largeKiB = 20_000 * 768 * 4 / 1024

// collection merges the reports of all peers about one collection.
type collection struct {
	// first is the report of the first peer, which is the leader if it answers.
	first  clusterapi.IndexReport
	shards map[clusterapi.ShardID]shard
	// peersBySettings lists the peers by their settings, as describe words them.
	peersBySettings map[string][]string
	// redOn has the peer of each replica whose status is red.
	redOn []string
}

type shard struct {
	key string
	// vectors counts by name, in the replica that has the most.
	vectors map[string]int
}

func newCollection(first clusterapi.IndexReport) *collection {
	return &collection{first: first, shards: map[clusterapi.ShardID]shard{}, peersBySettings: map[string][]string{}}
}

func (c *collection) add(peer string, report clusterapi.IndexReport) {
	settings := describe(report.Config.IndexSettings)
	c.peersBySettings[settings] = append(c.peersBySettings[settings], peer)
	for _, reported := range report.Shards {
		if reported.Local.Status == "red" {
			c.redOn = append(c.redOn, peer)
		}
		s, known := c.shards[reported.ID]
		if !known {
			s = shard{key: fmt.Sprintf("%#v", reported.Key), vectors: map[string]int{}}
			c.shards[reported.ID] = s
		}
		for name, count := range reported.Local.ByName {
			s.vectors[name] = max(s.vectors[name], count)
		}
	}
}

func describe(s clusterapi.IndexSettings) string {
	method := "no"
	if len(s.Quantization) > 0 {
		method = strings.Join(slices.Sorted(maps.Keys(s.Quantization)), " ")
	}
	threshold := "null"
	if s.Optimizers.IndexingThreshold != nil {
		threshold = strconv.Itoa(*s.Optimizers.IndexingThreshold)
	}
	return fmt.Sprintf("m %d, ef_construct %d, full_scan_threshold %d, indexing_threshold %s and %s quantization",
		s.HNSW.M, s.HNSW.EFConstruct, s.HNSW.FullScanThreshold, threshold, method)
}

// size is how much of a collection needs a graph.
type size struct {
	// dense counts the vectors that need one, and shards the shards of the largest shard key.
	dense, shards int
	// sparse vectors have an index of their own, which the server counts together with the graphs.
	sparse int
	// withoutLinks is true if the collection's m is 0, and no vector has a graph with an m of its own.
	withoutLinks bool
}

// size leaves out small shard keys, because a search in one of them does not touch the others. A collection without
// shard keys has one key.
func (c *collection) size() size {
	type key struct{ vectors, bytes, shards int }
	var whole size
	widths := c.widths()
	keys := map[string]key{}
	for _, s := range c.shards {
		k := keys[s.key]
		k.shards++
		for name, count := range s.vectors {
			if _, sparse := c.first.Config.Params.SparseVectors[name]; sparse {
				whole.sparse += count
			}
			if widths[name] > 0 {
				k.vectors += count
				k.bytes += count * widths[name]
			}
		}
		keys[s.key] = k
	}
	for _, k := range keys {
		if k.bytes >= largeKiB*1024 {
			whole.dense += k.vectors
			whole.shards = max(whole.shards, k.shards)
			whole.withoutLinks = !c.hasLinks()
		}
	}
	return whole
}

func (c *collection) hasLinks() bool {
	vectors := collectionconfig.ByName(c.first.Config.Params.Vectors)
	for name := range vectors {
		if collectionconfig.Number(vectors.Child(name).Child("hnsw_config")["m"]) > 0 {
			return true
		}
	}
	return c.first.Config.HNSW.M > 0
}

// widths returns the bytes of each dense vector that is meant to have a graph.
func (c *collection) widths() map[string]int {
	vectors := collectionconfig.ByName(c.first.Config.Params.Vectors)
	widths := map[string]int{}
	for name := range vectors {
		params := vectors.Child(name)
		if !wantsGraph(c.first.Config.IndexSettings, params.Child("hnsw_config")) {
			continue
		}
		dimensions := collectionconfig.Number(params["size"])
		switch params["datatype"] {
		case "uint8":
			widths[name] = dimensions
		case "float16":
			widths[name] = 2 * dimensions
		default:
			widths[name] = 4 * dimensions
		}
	}
	return widths
}

// wantsGraph is false for the two layouts that have no graph on purpose: a vector with its own m of 0, which only
// reranks, and a collection for tenants, which has a graph for each value of a payload index instead.
func wantsGraph(settings clusterapi.IndexSettings, own clusterapi.Object) bool {
	if own["m"] != nil {
		return collectionconfig.Number(own["m"]) > 0
	}
	hasPayloadGraphs := settings.HNSW.PayloadM > 0 || collectionconfig.Number(own["payload_m"]) > 0
	return settings.HNSW.M > 0 || !hasPayloadGraphs
}
