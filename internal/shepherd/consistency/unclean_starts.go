package consistency

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// UncleanStart is the last start of a peer after a power loss, which may have cost its replicas their last writes. Its shards
// become Suspects, in order.
type UncleanStart struct {
	Peer clusterapi.PeerID `json:"peer"`
	At   time.Time         `json:"at"`
	// Next is the first shard that has yet to, unless Done.
	Next plan.ShardName `json:"next,omitzero"`
	Done bool           `json:"done,omitempty"`
}

// withUncleanStarts takes the times that the claims report.
func (s State) withUncleanStarts(p topology.ClusterState, reported map[clusterapi.PeerID]time.Time) State {
	known := s.UncleanStarts
	s.UncleanStarts = nil
	for _, peer := range slices.Sorted(maps.Keys(reported)) {
		start := UncleanStart{Peer: peer, At: reported[peer]}
		if i := slices.IndexFunc(known, func(k UncleanStart) bool { return k.Peer == peer && k.At.Equal(start.At) }); i >= 0 {
			start = known[i]
		}
		member, _ := p.Member(peer)
		if quorum, _ := p.Quorum(); quorum && member.Reported && !start.Done {
			s, start = s.suspectingShardsOf(p, start)
		}
		s.UncleanStarts = append(s.UncleanStarts, start)
	}
	return s
}

// suspectingShardsOf leaves half of the list to other causes, and goes on when there is room. A replica that is being recovered
// is compared anyway.
func (s State) suspectingShardsOf(p topology.ClusterState, start UncleanStart) (State, UncleanStart) {
	for _, r := range p.Replicas(start.Peer) {
		name := plan.ShardName{Collection: r.Collection, Shard: r.Shard}
		passed := cmp.Or(cmp.Compare(name.Collection, start.Next.Collection), cmp.Compare(name.Shard, start.Next.Shard)) < 0
		if passed || s.index(name, start.Peer) >= 0 {
			continue
		}
		if len(s.Suspects) >= mostRecords/2 {
			start.Next = name
			return s, start
		}
		s = s.suspecting(name, p.At)
	}
	return s, UncleanStart{Peer: start.Peer, At: start.At, Done: true}
}
