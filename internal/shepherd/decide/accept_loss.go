package decide

import (
	"fmt"
	"strings"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// ShardLoss is what giving up a shard loses.
type ShardLoss struct {
	name plan.ShardName
	Text string
	// unloaded is true if a peer could not load its copy, whose files are still on its volume.
	unloaded bool
}

// AssessLoss returns what giving up the shard loses. It returns an error if there is nothing to give up, or if the
// cluster cannot tell.
func AssessLoss(p topology.ClusterState, name plan.ShardName) (ShardLoss, error) {
	l := ShardLoss{name: name}
	if ok, why := p.Quorum(); !ok {
		return l, fmt.Errorf("looking at shard %s: %s; a majority of the peers must answer before you can give up a shard", name, why)
	}
	shard, known := p.Shard(name.Collection, name.Shard)
	if !known {
		return l, fmt.Errorf("looking at shard %s: no peer knows it", name)
	}
	if p.WholeWithout(shard) {
		return l, fmt.Errorf("looking at shard %s: a peer that answers has an Active copy, so nothing is lost", name)
	}
	var copies []string
	for _, r := range shard.Replicas {
		copies = append(copies, p.Name(r.Peer)+", which "+describeCopy(p, r))
		l.unloaded = l.unloaded || r.State == topology.Dummy
	}
	if len(copies) == 0 {
		return l, fmt.Errorf("looking at shard %s: no peer has a replica of it, so it cannot be created again; delete or restore the whole collection", name)
	}
	l.Text = name.String() + ": its copies are on " + strings.Join(copies, "; and on ")
	return l, nil
}

// describeCopy says what is known of a copy.
func describeCopy(p topology.ClusterState, r topology.Replica) string {
	member, _ := p.Member(r.Peer)
	switch {
	case !member.Answers:
		return "does not answer"
	case r.State == topology.Unknown:
		return "answers, but does not report its shards: this copy may be good, and is waited for"
	case r.State == topology.Dummy:
		return "could not load it: its files are still on the volume, and will be replaced"
	case r.Points < 0:
		return fmt.Sprintf("answers and has an unknown number of points in state %s", r.State)
	default:
		return fmt.Sprintf("answers and has %d points in state %s", r.Points, r.State)
	}
}

// AcceptLosses adds the losses to the data of the ConfigMap.
func AcceptLosses(data map[string]string, losses []ShardLoss) {
	for _, loss := range losses {
		shard := []plan.ShardName{loss.name}
		data[protocol.KeyAcceptLoss] = addLosses(data[protocol.KeyAcceptLoss], shard)
		if loss.unloaded {
			data[protocol.KeyAcceptOverwrite] = addLosses(data[protocol.KeyAcceptOverwrite], shard)
		}
	}
}

// addLosses appends shards to the list and keeps the lines that it has.
func addLosses(list string, shards []plan.ShardName) string {
	listed, _ := protocol.ParseLosses(list)
	if list != "" && !strings.HasSuffix(list, "\n") {
		list += "\n"
	}
	for _, shard := range shards {
		if !listed[shard] {
			list += shard.String() + "\n"
			listed[shard] = true
		}
	}
	return list
}
