package command

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/qdrant/go-client/qdrant"

	"github.com/qdrant-shepherd/shepherd/client/internal/vectorconfig"
	"github.com/qdrant-shepherd/shepherd/client/vector"
)

// warnings returns what the user should know about a collection.
func warnings(info *qdrant.CollectionInfo, status vector.CollectionStatus) (list []string) {
	warn := func(format string, args ...any) { list = append(list, fmt.Sprintf(format, args...)) }
	switch info.GetStatus() {
	case qdrant.CollectionStatus_Red:
		warn("a part is broken: %s", status.Optimizer)
	case qdrant.CollectionStatus_Grey:
		warn("optimizations wait for the next write")
	case qdrant.CollectionStatus_Yellow:
		warn("it is being optimized: this slows searches down, and %s vectors are not indexed yet", count(int64(unindexed(info))))
	}
	if off := indexingOff(info); off != "" {
		warn("indexing is switched off: %s", off)
	} else if info.GetPointsCount() > 0 && info.GetIndexedVectorsCount() == 0 && info.GetStatus() == qdrant.CollectionStatus_Green {
		warn("%s", noGraph(info))
	}
	if length := info.GetUpdateQueue().GetLength(); length > 0 {
		warn("%s updates are acknowledged and not applied yet", count(int64(length)))
	}
	if deferred := info.GetUpdateQueue().GetDeferredPoints(); deferred > 0 {
		warn("%s points are not found by searches until they are indexed (prevent_unoptimized)", count(int64(deferred)))
	}
	for _, field := range emptyIndexes(info) {
		warn("the payload index of %s has no points: none has that field, or its values are of another type", field)
	}
	list = append(list, replicaWarnings(info, status)...)
	for _, w := range info.GetWarnings() {
		warn("the server says: %s", w.GetMessage())
	}
	return list
}

// emptyIndexes returns the fields of the payload indexes without points, in a collection that has some.
func emptyIndexes(info *qdrant.CollectionInfo) (fields []string) {
	for field, index := range info.GetPayloadSchema() {
		if info.GetPointsCount() > 0 && index.GetPoints() == 0 {
			fields = append(fields, field)
		}
	}
	slices.Sort(fields)
	return fields
}

// indexingOff returns the setting that switches indexing off, or "" if indexing is on.
func indexingOff(info *qdrant.CollectionInfo) string {
	optimizers := info.GetConfig().GetOptimizerConfig()
	var why []string
	threads := optimizers.GetMaxOptimizationThreads()
	if _, isNumber := threads.GetVariant().(*qdrant.MaxOptimizationThreads_Value); isNumber && threads.GetValue() == 0 {
		text := "max_optimization_threads is 0"
		if since := vector.DeferredSince(info); !since.IsZero() {
			text += fmt.Sprintf(" since a load delayed it at %s; opening the collection or loading again restores it, two minutes after that load was last seen", since.Format(time.RFC3339))
		}
		why = append(why, text)
	}
	if optimizers.IndexingThreshold != nil && optimizers.GetIndexingThreshold() == 0 {
		why = append(why, "indexing_threshold is 0")
	}
	vectors := vectorconfig.Dense(info)
	graphs := slices.ContainsFunc(slices.Collect(maps.Values(vectors)), func(params *qdrant.VectorParams) bool {
		graph := graphOf(info.GetConfig(), params)
		return graph.GetM() > 0 || graph.GetPayloadM() > 0
	})
	if len(vectors) > 0 && !graphs {
		why = append(why, "m is 0")
	}
	return strings.Join(why, ", ")
}

const tenantAdvice = "the collection has a graph for each tenant and none for all points, so name a tenant with --filter"

// hasTenantGraphs reports whether a vector has Qdrant's layout for tenants, in which only filtered searches use a
// graph.
func hasTenantGraphs(info *qdrant.CollectionInfo, vectorName string) bool {
	graph := graphOf(info.GetConfig(), vectorconfig.Dense(info)[vectorName])
	return graph.GetM() == 0 && graph.GetPayloadM() > 0
}

// noGraph is about a collection that has points, no index, and nothing left to do.
func noGraph(info *qdrant.CollectionInfo) string {
	var most uint64
	for _, params := range vectorconfig.Dense(info) {
		most = max(most, info.GetPointsCount()*uint64(float64(params.GetSize())*widthOf(params.GetDatatype()))/max(1, info.GetSegmentsCount()))
	}
	threshold := info.GetConfig().GetOptimizerConfig().GetIndexingThreshold()
	return fmt.Sprintf("no graph: segments of about %s are below the indexing threshold of %s KiB, and a search compares all vectors",
		size(most), count(int64(threshold)))
}

func replicaWarnings(info *qdrant.CollectionInfo, status vector.CollectionStatus) (list []string) {
	if status.ShardsHidden {
		return []string{"the replicas are not checked: this token may not see them, one with the access r or rw may"}
	}
	factor := int(info.GetConfig().GetParams().GetReplicationFactor())
	consistency := int(info.GetConfig().GetParams().GetWriteConsistencyFactor())
	for _, shard := range status.Shards {
		if replicas := len(shard.Replicas); replicas >= 2 && replicas <= consistency {
			list = append(list, fmt.Sprintf("shard %d needs all its %d replicas for each write, so writes fail while one of their servers restarts: "+
				"add a replica, or lower write_consistency_factor", shard.ID, replicas))
		}
		active := 0
		for _, replica := range shard.Replicas {
			if replica.State == qdrant.ReplicaState_Active.String() {
				active++
				continue
			}
			list = append(list, fmt.Sprintf("shard %d: the replica on peer %d is %s", shard.ID, replica.Peer, strings.ToLower(replica.State)))
		}
		switch {
		case active == 0:
			list = append(list, fmt.Sprintf("shard %d has no active replica: searches fail", shard.ID))
		case len(shard.Replicas) < factor:
			list = append(list, fmt.Sprintf("shard %d has %d of %d replicas", shard.ID, len(shard.Replicas), factor))
		}
	}
	for _, t := range status.Transfers {
		list = append(list, fmt.Sprintf("shard %d is being transferred from peer %d to peer %d", t.Shard, t.From, t.To))
	}
	return list
}

// indexable returns the number of vectors if each point has all of them, to compare with the server's number of
// indexed vectors.
func indexable(info *qdrant.CollectionInfo) uint64 {
	names := len(vectorconfig.Dense(info)) + len(info.GetConfig().GetParams().GetSparseVectorsConfig().GetMap())
	return info.GetPointsCount() * uint64(max(1, names))
}

func unindexed(info *qdrant.CollectionInfo) uint64 {
	return indexable(info) - min(indexable(info), info.GetIndexedVectorsCount())
}

// size is a number of bytes as people read it.
func size(bytes uint64) string {
	x := float64(bytes)
	units := []string{"B", "KiB", "MiB", "GiB", "TiB"}
	for x >= 1024 && len(units) > 1 {
		x, units = x/1024, units[1:]
	}
	if x == float64(int64(x)) {
		return fmt.Sprintf("%d %s", int64(x), units[0])
	}
	return fmt.Sprintf("%.1f %s", x, units[0])
}
