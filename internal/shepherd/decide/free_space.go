package decide

import (
	"maps"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// spaceHistory knows how much has arrived on the volume of each peer since its pod last wrote the free space. A pod measures
// once a minute, and in a minute many shards can arrive.
type spaceHistory map[clusterapi.PeerID]measured

// measured is the free space that the claim names, and the size of the peer's replicas when it first did.
type measured struct{ free, held int64 }

// arrived returns the bytes that have arrived on each peer since then, less those that have left. It is called at every
// observation. A process that has just started knows of none: until the next measurement, only the reserve protects the volume.
func (v spaceHistory) arrived(f Snapshot, p topology.ClusterState) map[clusterapi.PeerID]int64 {
	held := map[clusterapi.PeerID]int64{}
	for _, c := range p.Collections {
		for _, s := range c.Shards {
			for _, r := range s.Replicas {
				held[r.Peer] += max(0, r.Bytes)
			}
		}
	}
	maps.DeleteFunc(v, func(id clusterapi.PeerID, _ measured) bool { return !knownByAny(p, id) })
	arrived := map[clusterapi.PeerID]int64{}
	for _, m := range p.Members {
		claim, found := f.claim(m.Ordinal)
		if !found || m.ReportedAt.IsZero() {
			continue // the sizes of its replicas are unknown
		}
		if before, known := v[m.ID]; !known || before.free != claim.Free {
			v[m.ID] = measured{claim.Free, held[m.ID]}
		}
		arrived[m.ID] = held[m.ID] - v[m.ID].held
	}
	return arrived
}

// room returns the free space on the volumes of the peers, as their pods have measured it, without what has arrived
// since, and without what a quota keeps free.
func room(f Snapshot, p topology.ClusterState, h History) map[clusterapi.PeerID]plan.Room {
	room := map[clusterapi.PeerID]plan.Room{}
	for _, m := range p.Members {
		if claim, found := f.claim(m.Ordinal); found && claim.Size > 0 && claim.Peer == m.ID {
			arrived, freed := max(0, h.Arrived[m.ID]), max(0, -h.Arrived[m.ID])
			room[m.ID] = belowQuota(m, plan.Room{Known: true, Free: max(0, claim.Free-arrived), Size: claim.Size, Freed: freed})
		}
	}
	return room
}
