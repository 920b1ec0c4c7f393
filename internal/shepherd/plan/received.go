package plan

import (
	"fmt"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// Received is a replica that a transfer creates or overwrites as a whole. A snapshot can bring deleted points back, and
// a stream can miss updates, so the source stays until the two are compared.
type Received struct {
	Shard ShardName `json:"shard"`
	// From is 0 if the source is unknown, or has not been Active all the time since and no substitute has taken its place.
	From clusterapi.PeerID `json:"from,omitempty"`
	To   clusterapi.PeerID `json:"to"`
	// Why is the reason of the MoveShard that ends with the drop of From's replica; empty if that replica stays.
	Why   string `json:"why,omitempty"`
	Stage Stage  `json:"stage"`
}

// Stage is how far a received replica is.
type Stage string

// Values of Stage.
const (
	Requested Stage = "requested" // no peer shows the replica yet
	Copying   Stage = "copying"
	Comparing Stage = "comparing"
	Equal     Stage = "equal"
	Failed    Stage = "failed"   // the transfer of a move has failed, and its receiver is to be dropped
	Stale     Stage = "returned" // it differs from its source, and is to be repaired; the text is a stored one
)

// finishTransfers plans what follows a transfer, and keeps drains and balancing off the shards that wait for it.
func (d *draft) finishTransfers() {
	if len(d.goal.Received) == 0 {
		return
	}
	byShard := map[ShardName][]Received{}
	for _, r := range d.goal.Received {
		byShard[r.Shard] = append(byShard[r.Shard], r)
	}
	mayRepair, _ := d.picture.Whole()
	for _, s := range d.shards {
		for _, r := range byShard[s.name] {
			if _, there := s.On(r.To); !there || s.frozen != "" {
				continue
			}
			if d.finishTransfer(s, r, mayRepair) {
				mayRepair = false
			}
		}
	}
}

// finishTransfer plans what follows one transfer, and reports whether that is a repair.
func (d *draft) finishTransfer(s *shard, r Received, mayRepair bool) (repairs bool) {
	if r.Stage != Equal {
		s.doubted = append(s.doubted, r.To)
	}
	both := d.serves(s, r.From) && d.serves(s, r.To)
	atOnce := d.isExtra(r) || slices.Contains(s.forSearch, r.To) || d.holdsUpDrain(s)
	repairs = r.Stage == Stale && both && (mayRepair || atOnce)
	switch {
	case repairs:
		d.do(s, Move{Kind: ReplicateShard, From: r.From, To: r.To, Overwrites: true, Why: WhyRepair})
		s.uncompared = true
	case r.Stage == Failed && d.serves(s, r.From):
		d.do(s, Move{Kind: DropReplica, From: r.To, Why: r.Why})
	case r.Stage == Equal && both && len(s.Transfers) == 0:
		d.do(s, Move{Kind: DropReplica, From: r.From, Why: r.Why})
	case d.awaitsComparison(s, r):
		s.uncompared = true
	}
	return repairs
}

// awaitsComparison reports whether a received replica can still be compared.
func (d *draft) awaitsComparison(s *shard, r Received) bool {
	// A source that has missed a write may still be the only replica without the deleted points.
	if r.From == 0 {
		return !slices.ContainsFunc(peersOf(s), func(id clusterapi.PeerID) bool { return !d.serves(s, id) })
	}
	return d.comparable(s, r.From) && d.serves(s, r.To)
}

// isExtra reports whether a shard has all its required replicas without the received one. Its repair then costs no redundancy.
func (d *draft) isExtra(r Received) bool {
	return r.Why != "" || slices.Contains(d.goal.Temporaries, Temporary{Shard: r.Shard, From: r.From, To: r.To})
}

// holdsUpDrain reports whether a leaving peer has a replica of the shard. That is dropped only after the repair, and the
// cluster may not be whole before the peer has left.
func (d *draft) holdsUpDrain(s *shard) bool {
	return slices.ContainsFunc(peersOf(s), func(id clusterapi.PeerID) bool { return d.goal.Leaving[id] })
}

// serves reports whether the peer is live and has an Active replica of the shard.
func (d *draft) serves(s *shard, id clusterapi.PeerID) bool {
	r, _ := s.On(id)
	return r.State == clusterapi.Active && d.live[id]
}

// comparable is serves, but includes a leaving peer that does not answer while its pod restarts. One that has left for good
// cannot be compared, and must not keep its drain from ending.
func (d *draft) comparable(s *shard, id clusterapi.PeerID) bool {
	r, _ := s.On(id)
	return r.State == clusterapi.Active && (d.live[id] || d.goal.Running[id])
}

// dropLeaver drops the replica of a peer that leaves, unless it may be the only right one.
func (d *draft) dropLeaver(s *shard, leaver clusterapi.PeerID) {
	if d.goal.Differing[s.name] && d.comparable(s, leaver) {
		d.hinder(s, leaver, Differs, fmt.Sprintf("shard %s stays on %s, because its replicas differ: choose the right one with shepherd repair", s.name, d.picture.Name(leaver)))
		return
	}
	d.do(s, Move{Kind: DropReplica, From: leaver, Why: WhyDrain})
}
