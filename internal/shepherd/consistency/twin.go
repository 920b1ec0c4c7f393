package consistency

import (
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// Twin is a third replica that has been Active, in one process, since before a transfer. It has received the same writes as
// the source, so it takes the place of a source that is lost before the receiver is compared. The server would have recovered
// the receiver from it too, had the source been lost during the transfer.
type Twin struct {
	Peer    clusterapi.PeerID `json:"peer"`
	Started time.Time         `json:"started"`
}

// twinOf returns the zero Twin if a replica has yet to be compared, because the source may then have writes of its own.
func (s State) twinOf(p topology.ClusterState, m plan.Move) Twin {
	if s.transferred(m.Shard) {
		return Twin{}
	}
	shard, _ := p.Shard(m.Shard.Collection, m.Shard.Shard)
	for _, r := range shard.Replicas {
		member, _ := p.Member(r.Peer)
		third := r.Peer != m.From && r.Peer != m.To
		serves := r.State == clusterapi.Active && p.Live(r.Peer)
		if third && serves {
			return Twin{Peer: r.Peer, Started: member.Started}
		}
	}
	return Twin{}
}

// withoutDoubtfulTwins forgets the twins of shards whose replicas differ, as all may during a restore.
func (s State) withoutDoubtfulTwins(restoring bool) State {
	s = s.clone()
	differing := s.Differing()
	for i, t := range s.Transfers {
		if restoring || differing[t.Shard] {
			s.Transfers[i].Twin = Twin{}
			s.Transfers[i].NoRepair = t.NoRepair || t.FromTwin
		}
	}
	return s
}

// observeTwin forgets a twin that may have lost a write.
func (t Transfer) observeTwin(p topology.ClusterState, shard topology.Shard) Transfer {
	member, _ := p.Member(t.Twin.Peer)
	replica, there := shard.On(t.Twin.Peer)
	if !there || outdated(replica) || restarted(member, t.Twin.Started) {
		t.Twin = Twin{}
	}
	return t
}

// withoutSource continues after the source is gone or has missed a write. The move ends here, so it never drops the twin.
func (t Transfer) withoutSource(shard topology.Shard) Transfer {
	receiver, _ := shard.On(t.To)
	undecided := t.Stage != plan.Failed && t.Stage != plan.Equal
	awaitsVerdict := receiver.State == clusterapi.Active && undecided
	t.FromTwin = awaitsVerdict && t.repairable() && t.Twin.Peer != 0
	t.From, t.Why = 0, ""
	if t.FromTwin {
		t.From, t.SourceStarted = t.Twin.Peer, t.Twin.Started
		t.Stage = plan.Comparing
	}
	return t
}

// equalToTwin leaves the comparison of all replicas. The lost source may come back with writes of its own, or may have been
// recovered from the receiver while that was stale.
func (t Transfer) equalToTwin() Transfer {
	t.From, t.FromTwin = 0, false
	t.Twin, t.Error = Twin{}, ""
	return t
}
