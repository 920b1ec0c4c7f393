// Package sizing calculates the memory and the disk that a collection needs. A test holds it against a real server.
package sizing

import (
	"math"
)

// Bytes of one copy of a point.
const (
	// ID is for a number. A UUID takes a sixth more.
	ID = 60
	// PayloadIndex is for a keyword or a datetime.
	PayloadIndex = 35
	// payloadFactor is the size of a payload and its indexes on disk, relative to its JSON.
	payloadFactor = 1.5
)

// Graph returns the bytes of a point's 2m links. It is an upper bound, because the server prunes and compresses them.
func Graph(m uint64) float64 { return 8 * float64(m) }

// Quantization is the size of a quantized vector: bytes for each dimension, and for its correction terms.
type Quantization struct{ Width, Overhead float64 }

// Int8 is scalar quantization.
var Int8 = Quantization{1, 4}

// Turbo returns TurboQuant with so many bits for each dimension.
func Turbo(bits float64) Quantization { return Quantization{bits / 8, 8} }

// Binary returns binary quantization with so many bits for each dimension.
func Binary(bits float64) Quantization { return Quantization{Width: bits / 8} }

// Bytes returns the size of one vector.
func (q Quantization) Bytes(dimensions uint64) float64 {
	return q.Width*float64(dimensions) + q.Overhead
}

// Collection has one vector for each point, and its payload on disk. With quantization, the original vectors are on disk too.
type Collection struct {
	Points, Dimensions, M, Copies, PayloadBytes, PayloadIndexes uint64
	Quantization                                                Quantization
}

// Size returns the bytes of all copies, without the write-ahead logs.
func (c Collection) Size() (memory, disk float64) {
	memory = c.Quantization.Bytes(c.Dimensions) + Graph(c.M) + ID + PayloadIndex*float64(c.PayloadIndexes)
	originals := 4 * float64(c.Dimensions)
	disk = memory + originals + payloadFactor*float64(c.PayloadBytes)
	if c.Quantization.Width == 0 {
		memory += originals
	}
	all := float64(c.Points) * float64(c.Copies)
	return memory * all, disk * all
}

// Plan is a cluster for a collection.
type Plan struct {
	Memory uint64 `json:"memory_bytes"`
	Disk   uint64 `json:"disk_bytes"`
	Peers  int    `json:"peers"`
	Shards int    `json:"shards"`
	// The sizes of one peer include headroom.
	PeerMemory    int `json:"peer_memory_gib"`
	PeerDisk      int `json:"peer_disk_gib"`
	PeerSnapshots int `json:"peer_snapshots_gib"`
}

const (
	gib = 1 << 30
	// An optimization holds its segment twice, and searches need page cache.
	memoryHeadroom, diskHeadroom = 1.5, 2
	// walOfReplica is what values-prod.yaml keeps of the write-ahead log, with the open file and one that waits for its removal.
	walOfReplica = 320 << 20
	// serverMemory is what a peer needs beside its data, in GiB.
	serverMemory = 0.5
	// The number of shards is fixed at creation, so it leaves room for more peers.
	shardsOfPeer = 4
	// quorum is the fewest peers that survive the loss of one.
	quorum = 3
)

// Plan returns the cluster with the fewest peers of at most so many GiB.
func (c Collection) Plan(peerMemory int) Plan {
	memory, disk := c.Size()
	peers := math.Ceil(memory * memoryHeadroom / gib / (float64(peerMemory) - serverMemory))
	if c.Copies > 1 {
		peers = max(peers, quorum, float64(c.Copies))
	}
	replicas := peers * shardsOfPeer * float64(c.Copies)
	disk += replicas * walOfReplica
	return Plan{
		Memory: uint64(memory), Disk: uint64(disk), Peers: int(peers), Shards: int(peers) * shardsOfPeer,
		PeerMemory: min(peerMemory, roundUp(memory*memoryHeadroom/gib/peers+serverMemory, 4)),
		PeerDisk:   roundUp(disk*diskHeadroom/gib/peers, 50),
		// A restore or a transfer puts whole shards there, two at a time.
		PeerSnapshots: roundUp(2*disk*diskHeadroom/gib/replicas, 50),
	}
}

// roundUp returns a multiple of step, or a whole number below it.
func roundUp(x, step float64) int {
	if x < step {
		step = 1
	}
	return int(math.Ceil(x/step) * step)
}
