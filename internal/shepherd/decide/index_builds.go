package decide

import (
	"maps"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

const (
	// buildWait bounds the wait for an index build, because steady writes can keep the optimizers at work for ever.
	buildWait = 30 * time.Minute
	// buildPause is how long the optimizers must rest until their next run counts as another build.
	buildPause = time.Minute
	// buildBytes is the size below which a shard is indexed again in less time than a wait is worth.
	buildBytes = 16 << 20
)

// indexBuilds has the shards whose optimizers are at work, or have just been.
type indexBuilds map[plan.ShardName]indexBuild

type indexBuild struct{ since, last time.Time }

// observe records a cluster state, and returns the shards to wait for.
func (builds indexBuilds) observe(p topology.ClusterState) map[plan.ShardName]bool {
	maps.DeleteFunc(builds, func(_ plan.ShardName, b indexBuild) bool { return p.At.Sub(b.last) > buildPause })
	waiting := map[plan.ShardName]bool{}
	for _, c := range p.Collections {
		for _, s := range c.Shards {
			if !slices.ContainsFunc(s.Replicas, buildsIndex) {
				continue
			}
			name := plan.ShardName{Collection: c.Name, Shard: s.ID}
			build, known := builds[name]
			if !known {
				build.since = p.At
			}
			build.last = p.At
			builds[name] = build
			waiting[name] = p.At.Sub(build.since) < buildWait
		}
	}
	return waiting
}

func buildsIndex(r topology.Replica) bool { return r.Optimizing && r.Bytes >= buildBytes }
