package pendingentry

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"uuid"

	"github.com/fxamacker/cbor/v2"

	"github.com/qdrant-shepherd/shepherd/client/bounds"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

// The options are constant and valid.
var (
	entries, _  = cbor.DecOptions{MaxNestedLevels: 2 * bounds.MaxNesting, MaxArrayElements: math.MaxInt32, MaxMapPairs: math.MaxInt32}.DecMode()
	metadata, _ = cbor.DecOptions{MaxNestedLevels: bounds.MaxNesting, MaxArrayElements: math.MaxInt32, MaxMapPairs: math.MaxInt32}.DecMode()
)

// variant is an enum of Rust, which is a map with one key.
type variant map[string]cbor.RawMessage

func (v variant) name() string { return strings.Join(slices.Sorted(maps.Keys(v)), " ") }

// creation is CreateCollectionOperation (lib/storage/src/content_manager/collection_meta_ops.rs).
type creation struct {
	Name    string `cbor:"collection_name"`
	Request struct {
		bounds.Collection
		UUID     uuid.UUID       `cbor:"uuid"`
		Metadata cbor.RawMessage `cbor:"metadata"`
		Sharding string          `cbor:"sharding_method"`
	} `cbor:"create_collection"`
}

// transfer is the variant TransferShard.
type transfer struct {
	_          struct{} `cbor:",toarray"`
	Collection string
	Step       struct {
		Start *struct {
			Shard  clusterapi.ShardID `cbor:"shard_id"`
			From   clusterapi.PeerID  `cbor:"from"`
			To     clusterapi.PeerID  `cbor:"to"`
			Method any                `cbor:"method"`
		}
	}
}

// judge describes an entry. Only its own values can say that it never applies: an error or a wait may come from a disk.
func judge(raw raftEntry) protocol.Entry {
	digest := sha256.Sum256(raw.data)
	e := protocol.Entry{Index: raw.index, Term: raw.term, Digest: hex.EncodeToString(digest[:8])}
	var operation, meta variant
	switch {
	case raw.kind != 0:
		e.Operation = "a change of the peers"
	case len(raw.data) == 0:
		e.Operation = "the first entry of a leader"
	case entries.Unmarshal(raw.data, &operation) != nil:
		e.Operation = "an operation of an unknown format"
	case entries.Unmarshal(operation["CollectionMeta"], &meta) != nil:
		e.Operation = "the operation " + operation.name()
	default:
		e.Operation = "the operation " + meta.name()
	}
	var created creation
	if entries.Unmarshal(meta["create_collection"], &created) == nil {
		return created.judge(e)
	}
	var moved transfer
	if entries.Unmarshal(meta["transfer_shard"], &moved) == nil && moved.Step.Start != nil {
		return moved.judge(e)
	}
	return e
}

func (c creation) judge(e protocol.Entry) protocol.Entry {
	e.Operation = "the creation of collection " + c.Name
	if c.Request.Sharding == "custom" { // it creates no shard, and so uses none of those settings
		c.Request.Collection = bounds.Collection{}
	}
	if _, deep := errors.AsType[*cbor.MaxNestedLevelError](metadata.Wellformed(c.Request.Metadata)); deep {
		c.Request.Collection.Metadata = bounds.MaxNesting + 1
	}
	// Each peer needs a directory of that name. Most other values stop only the peers that get a replica.
	if err := bounds.CheckName(c.Name); err != nil {
		e.Never, e.Collection = err.Error(), c.Name
	} else if err := c.Request.Check(); err != nil {
		e.Never, e.Collection, e.UUID = err.Error(), c.Name, c.Request.UUID.String()
	}
	return e
}

func (t transfer) judge(e protocol.Entry) protocol.Entry {
	start := t.Step.Start
	e.Operation = fmt.Sprintf("a transfer of shard %s/%d from peer %s to peer %s", t.Collection, start.Shard, start.From, start.To)
	if start.Method == nil {
		e.Never, e.Collection = "it has no method, as after a snapshot with priority=replica", t.Collection
		e.Shard, e.Source, e.Receiver = start.Shard, start.From, start.To
	}
	return e
}
