package plan

import (
	"fmt"
	"strings"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// Room is the space on the data volume of a peer, in bytes. Size is 0 if only Free is known.
type Room struct {
	Known      bool
	Free, Size int64
	// Freed is the size of the replicas that have left since Free was measured. Nothing is placed on that estimate.
	Freed int64
}

// Reserve returns the space that stays free on a volume of the size in addition to the data that arrives, because the
// size of a shard is the estimate of its vectors and payload: its index, its write-ahead log and the files of the
// transfer come on top, and the optimizer needs space to rewrite a segment. On a small volume it is the twentieth part.
func Reserve(size int64) int64 {
	const most = 1 << 30
	if size <= 0 {
		return most
	}
	return min(most, size/20)
}

// lacks returns how much free space a peer needs to receive bytes after others that are on their way, and whether it
// lacks that. A peer whose space is unknown lacks none.
func (w Goal) lacks(id clusterapi.PeerID, arriving, bytes int64) (needs int64, lacks bool) {
	room := w.Room[id]
	return room.needed(arriving + bytes), !room.Holds(arriving + bytes)
}

// Holds reports whether shards of that size fit, or may fit because the space is unknown.
func (r Room) Holds(bytes int64) bool { return !r.Known || r.needed(bytes) <= r.Free }

func (r Room) needed(bytes int64) int64 { return bytes + max(bytes/10, Reserve(r.Size)) }

// avoids reports whether the peer is a bad target for the shard, because it failed to take it or was full.
func (w Goal) avoids(shard ShardName, id clusterapi.PeerID) bool {
	return w.Filled[id] || len(w.Avoid) > 0 && w.Avoid[shard][id]
}

// size returns the largest known size of the shard's replicas; 0 if none is known.
func (s *shard) size() int64 {
	var size int64
	for _, r := range s.Replicas {
		size = max(size, r.Bytes)
	}
	return size
}

// hasRoom reports whether a peer can store another replica of the shard, after those that are on their way to it.
func (d *draft) hasRoom(id clusterapi.PeerID, s *shard) bool {
	_, lacks := d.goal.lacks(id, d.arriving[id], s.size())
	return !lacks && !d.goal.Full[id]
}

// mostFull is the number of full peers that a reason names.
const mostFull = 3

// full returns why none of the peers that could receive the shard has room for it; empty if there is no such peer.
func (d *draft) full(s *shard) string {
	var parts []string
	for _, id := range d.targets {
		if _, holds := s.On(id); holds || d.hasRoom(id, s) {
			continue
		}
		needs, lacks := d.goal.lacks(id, d.arriving[id], s.size())
		switch {
		case len(parts) == mostFull:
		case d.goal.Full[id]:
			parts = append(parts, d.picture.Name(id)+" says that it is full")
		case lacks:
			parts = append(parts, fmt.Sprintf("%s needs %s for it and has %s", d.picture.Name(id), amount(needs), amount(d.goal.Room[id].Free)))
		}
	}
	if len(parts) == 0 {
		return ""
	}
	return "no peer has room for it: " + strings.Join(parts, ", ")
}

// amount writes bytes as GiB, or as MiB if there are few.
func amount(bytes int64) string {
	if bytes < 1<<30 {
		return fmt.Sprintf("%.1f MiB", float64(bytes)/(1<<20))
	}
	return fmt.Sprintf("%.1f GiB", float64(bytes)/(1<<30))
}
