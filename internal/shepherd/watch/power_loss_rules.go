package watch

import (
	"fmt"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// This file decides which of its own replicas a pod gets marked Dead after a power loss, which has cost the last writes that
// its server acknowledged. Qdrant marks a replica Dead only when a write to it fails, so that of an idle shard would return
// Active without them. A Dead one is overwritten from another, so nothing is marked if this volume may have the only copy.

// uncleanStarts has the last unclean start of each ordinal that had one. The times are only compared for equality, because
// they come from different clocks.
type uncleanStarts map[int]time.Time

// powerLoss is what a pod knows before its server starts.
type powerLoss struct {
	// picture is what the other peers report.
	picture topology.ClusterState
	own     clusterapi.PeerID
	// before is as of the pod's last start after a graceful stop, or nil if that is unknown. now is what the claims say.
	before, now uncleanStarts
	// reported has the ordinals whose claims tell of the present start of their pods.
	reported map[int]bool
	paused   bool
	room     plan.Room
	// hasClocks reports whether the own replica has any. A replica without them is recovered by a whole copy.
	hasClocks func(plan.ShardName) bool
}

// mark is a replica of this pod, and the peer by which it is marked Dead.
type mark struct {
	shard plan.ShardName
	by    clusterapi.PeerID
}

// marks returns the replicas to mark Dead, or why none is.
func (l powerLoss) marks() (marks []mark, whyNone string) {
	if why := l.whyNoMarks(); why != "" {
		return nil, why
	}
	for _, collection := range l.picture.Collections {
		for _, shard := range collection.Shards {
			name := plan.ShardName{Collection: collection.Name, Shard: shard.ID}
			twin, found := intactTwin(l.picture, shard, l.own)
			if found && l.othersHaveAllWrites(collection, shard) && l.hasClocks(name) {
				marks = append(marks, mark{name, twin.Peer})
			}
		}
	}
	return marks, ""
}

func (l powerLoss) whyNoMarks() string {
	quorum, whyNoQuorum := l.picture.Quorum()
	switch {
	case l.paused:
		return "shepherd is paused"
	case !quorum:
		return "the other peers are no majority: " + whyNoQuorum
	case l.before == nil:
		return "it has been the last survivor, or has no record of the other pods' power losses"
	}
	for _, m := range l.picture.Members {
		switch last := l.now[m.Ordinal]; {
		case m.ID == l.own && m.Answers:
			return "its server runs already"
		case m.ID == l.own:
		case !last.IsZero() && !last.Equal(l.before[m.Ordinal]):
			return fmt.Sprintf("%s has lost its power too", l.picture.Name(m.ID))
		case m.Answers && !l.reported[m.Ordinal]:
			return fmt.Sprintf("it is unknown whether %s has lost its power too", l.picture.Name(m.ID))
		case exceeds(l.room, m.Quota):
			return "its volume is over the quota, where Qdrant recovers nothing"
		}
	}
	return ""
}

// exceeds takes the quota of another peer, because the own server cannot be asked.
func exceeds(room plan.Room, quota *clusterapi.Quota) bool {
	if quota == nil || !quota.Limits.Enabled || quota.Limits.Disk == 0 {
		return false
	}
	return !room.Known || 100*(room.Size-room.Free) >= int64(quota.Limits.Disk)*room.Size
}

func (l powerLoss) othersHaveAllWrites(collection topology.Collection, shard topology.Shard) bool {
	own, _ := shard.On(l.own)
	settled := shard.Agreed && !collection.Resharding
	// With a factor of 1, this replica may be the only one that has a write.
	if own.State != clusterapi.Active || !settled || collection.WriteConsistencyFactor < 2 {
		return false
	}
	staying := 0
	for _, r := range shard.Replicas {
		switch {
		case r.Peer == l.own || r.State != clusterapi.Active:
		case !l.picture.Live(r.Peer):
			return false
		default:
			staying++
		}
	}
	// The server checks the factor only if a replica fails in that write, so it would take writes with fewer.
	return staying >= collection.WriteConsistencyFactor
}
