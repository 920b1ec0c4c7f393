package vector

import "github.com/qdrant/go-client/qdrant"

// ReadConsistency is the number of replicas of a shard that a read queries and that must agree. 0 uses the default of
// the server, which is one replica.
type ReadConsistency int

// What a read can ask for instead of a number.
const (
	// ReadMajority queries all replicas and returns the points that the majority of them has. It needs an answer of
	// every replica, so it fails while a pod restarts; ReadQuorum does not.
	ReadMajority ReadConsistency = -1 - iota
	// ReadQuorum queries a majority of the replicas and returns the points that all of these have.
	ReadQuorum
	// ReadAll queries all replicas and returns the points that all of them have. It fails if a replica does not
	// respond.
	ReadAll
)

// valid returns an ErrInvalid unless c is a number of replicas or a named consistency.
func (c ReadConsistency) valid() error {
	if c < ReadAll {
		return invalidf("%d is neither a number of replicas nor a named consistency", c)
	}
	return nil
}

// proto returns nil if the server's default applies.
func (c ReadConsistency) proto() *qdrant.ReadConsistency {
	switch {
	case c > 0:
		return qdrant.NewReadConsistencyFactor(uint64(c))
	case c == ReadMajority:
		return qdrant.NewReadConsistencyType(qdrant.ReadConsistencyType_Majority)
	case c == ReadQuorum:
		return qdrant.NewReadConsistencyType(qdrant.ReadConsistencyType_Quorum)
	case c == ReadAll:
		return qdrant.NewReadConsistencyType(qdrant.ReadConsistencyType_All)
	default:
		return nil
	}
}

// WriteOrdering selects the replica that orders the writes to a shard. The zero value uses the default of the server:
// weak.
type WriteOrdering int

// The orderings. What is stronger is slower, and asks more of the cluster.
const (
	// WriteWeak lets any replica accept a write. Concurrent writes can be applied in different orders.
	WriteWeak WriteOrdering = 1 + iota
	// WriteMedium sends writes through a leader, which can change. Avoid it: a peer that is cut off from the others makes
	// itself the leader and acknowledges writes alone, whatever the write consistency factor, and those writes are lost.
	// Give each id one writer, or use WriteStrong.
	WriteMedium
	// WriteStrong sends writes through a fixed leader. Writes fail while it is unavailable.
	WriteStrong
)

// valid returns an ErrInvalid unless o is a known ordering.
func (o WriteOrdering) valid() error {
	if o < 0 || o > WriteStrong {
		return invalidf("%d is not a known ordering", o)
	}
	return nil
}

// proto returns nil if the server's default applies.
func (o WriteOrdering) proto() *qdrant.WriteOrdering {
	switch o {
	case WriteWeak:
		return &qdrant.WriteOrdering{Type: qdrant.WriteOrderingType_Weak}
	case WriteMedium:
		return &qdrant.WriteOrdering{Type: qdrant.WriteOrderingType_Medium}
	case WriteStrong:
		return &qdrant.WriteOrdering{Type: qdrant.WriteOrderingType_Strong}
	default:
		return nil
	}
}
