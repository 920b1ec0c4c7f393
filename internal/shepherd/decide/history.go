package decide

import (
	"cmp"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// History is what the leader has learned from earlier observations. The zero value is that of a process that has just started.
type History struct {
	// Avoid are the targets to which a transfer failed a short while ago.
	Avoid map[plan.ShardName]map[clusterapi.PeerID]bool
	// Arrived are the bytes that each peer has received since its free space was measured; negative if more have left.
	Arrived map[clusterapi.PeerID]int64
	// Relieve are the peers that have been over their quotas for long, Filled those that were a short while ago.
	Relieve, Filled map[clusterapi.PeerID]bool
	// Indexing are the shards whose index builds are waited for.
	Indexing map[plan.ShardName]bool
	// Copying is true while a backup, a restore or a volume snapshot runs.
	Copying bool
	// Restoring is true while a restore runs.
	Restoring bool
	// Speed is how many bytes of a shard a transfer moves in a second; 0 until a large one has finished.
	Speed   float64
	Lagging []LaggingPeer

	desired  desiredReplicas
	stranded Stranded
	space    spaceHistory
	quotas   quotaHistory
	builds   indexBuilds
}

// Observe adds an observation to the history. It returns the snapshot with the values that outlast one observation.
func (h *History) Observe(f Snapshot, p topology.ClusterState, now time.Time) Snapshot {
	if h.space == nil {
		h.space, h.quotas = spaceHistory{}, quotaHistory{}
		h.builds = indexBuilds{}
	}
	h.stranded = f.Stranded.after(h.stranded, now)
	f.Stranded, f.DesiredReplicas = h.stranded, h.desired.last(f.DesiredReplicas, now)
	h.Arrived = h.space.arrived(f, p)
	h.Indexing = h.builds.observe(p)
	h.quotas.observe(p)
	h.Relieve, h.Filled = h.quotas.forLong(p.At)
	return f
}

// Transferred adds a finished transfer to the moving average of the speed.
func (h *History) Transferred(bytes int64, seconds float64) {
	if bytes >= largeShard && seconds > 0 {
		h.Speed = (3*cmp.Or(h.Speed, AssumedSpeed) + float64(bytes)/seconds) / 4
	}
}
