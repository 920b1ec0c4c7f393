package consistency

import (
	"math"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// Substitute is a third replica that has been Active, in one process, since before a transfer. It has received the same writes as
// the source, so it takes the place of a source that is lost before the receiver is compared. The server would have recovered
// the receiver from it too, had the source been lost during the transfer.
type Substitute struct {
	Peer    clusterapi.PeerID `json:"peer"`
	Started time.Time         `json:"started"`
}

// substituteOf returns the zero Substitute if a replica has yet to be compared, because the source may then have writes of its own.
// It takes the pod with the lowest ordinal, because a scale-down and a rollout stop that one last.
func (s State) substituteOf(p topology.ClusterState, m plan.Move) (substitute Substitute) {
	if s.transferred(m.Shard) {
		return Substitute{}
	}
	shard, _ := p.Shard(m.Shard.Collection, m.Shard.Shard)
	lowest := math.MaxInt
	for _, r := range shard.Replicas {
		member, _ := p.Member(r.Peer)
		third := r.Peer != m.From && r.Peer != m.To
		serves := r.State == clusterapi.Active && p.Live(r.Peer)
		if third && serves && member.Ordinal < lowest {
			substitute, lowest = Substitute{Peer: r.Peer, Started: member.Started}, member.Ordinal
		}
	}
	return substitute
}

// withoutDoubtfulSubstitutes forgets the substitutes of shards whose replicas differ, as all may during a restore.
func (s State) withoutDoubtfulSubstitutes(restoring bool) State {
	s = s.clone()
	differing := s.Differing()
	for i, t := range s.Transfers {
		if restoring || differing[t.Shard] {
			s.Transfers[i].Substitute = Substitute{}
			s.Transfers[i].NoRepair = t.NoRepair || t.FromSubstitute
		}
	}
	return s
}

// observeSubstitute forgets a substitute that may have lost a write.
func (t Transfer) observeSubstitute(p topology.ClusterState, shard topology.Shard) Transfer {
	member, _ := p.Member(t.Substitute.Peer)
	replica, there := shard.On(t.Substitute.Peer)
	if !there || outdated(replica) || restarted(member, t.Substitute.Started) {
		t.Substitute = Substitute{}
	}
	return t
}

// withoutSource continues after the source is gone or has missed a write. The move ends here, so it never drops the substitute.
func (t Transfer) withoutSource(shard topology.Shard) Transfer {
	receiver, _ := shard.On(t.To)
	undecided := t.Stage != plan.Failed && t.Stage != plan.Equal
	awaitsVerdict := receiver.State == clusterapi.Active && undecided
	t.FromSubstitute = awaitsVerdict && t.repairable() && t.Substitute.Peer != 0
	t.From, t.Why = 0, ""
	if t.FromSubstitute {
		t.From, t.SourceStarted = t.Substitute.Peer, t.Substitute.Started
		t.Stage = plan.Comparing
	}
	return t
}

// equalToSubstitute leaves the comparison of all replicas. The lost source may come back with writes of its own, or may have been
// recovered from the receiver while that was stale.
func (t Transfer) equalToSubstitute() Transfer {
	t.From, t.FromSubstitute = 0, false
	t.Substitute, t.Error = Substitute{}, ""
	return t
}
