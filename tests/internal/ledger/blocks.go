package ledger

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"time"

	"github.com/qdrant/go-client/qdrant"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// One writer changes a block of points with each request. The server applies such an update in groups of 32 ids, and the
// receiver of a stream drops the rest after a group with a point that it lacks.
const (
	blockPoints = 500
	// A block has every mostBlocks-th id, so that a stream, which goes in order of the ids, is in the middle of each block.
	mostBlocks = 1 << 14
	// liveBlocks are written in turn, each blockWrites times. That bounds the payloads.
	liveBlocks, blockWrites = 4, 40
	// blockField has the first id of a point's block.
	blockField = "block"
)

// blockOperation is what a write does to its block.
type blockOperation int

const (
	upsertBlock blockOperation = iota
	upsertBlockIf
	payloadByIDs
	payloadByIDsOverREST
	payloadByFilterOverREST
	vectorsByIDs
	vectorsByIDsIfOverREST
)

// blockOperationOf returns the operation of a block's write. The upserts come first, because they erase what earlier writes
// have left.
func blockOperationOf(block, seq uint64) blockOperation {
	switch seq {
	case 1:
		return upsertBlock
	case 2:
		return upsertBlockIf
	}
	updates := []blockOperation{payloadByIDs, payloadByIDsOverREST, payloadByFilterOverREST, vectorsByIDs, vectorsByIDsIfOverREST}
	return updates[mix(mix(block)+seq)%uint64(len(updates))]
}

func (o blockOperation) setsPayload() bool {
	return o == payloadByIDs || o == payloadByIDsOverREST || o == payloadByFilterOverREST
}

// fieldOf names the field that a payload update sets. Each has its own, so that no later update hides a lost one.
func fieldOf(seq uint64) string { return fmt.Sprint("u", seq) }

// firstBlock returns the lowest id of all blocks, which is above those of the other writers and of the stream.
func (c Config) firstBlock() uint64 { return c.firstOfStream() + idsOfWriter }

// idsOfBlock returns the highest id first: a receiver lacks that one longest.
func idsOfBlock(block uint64) []uint64 {
	ids := make([]uint64, blockPoints)
	for i := range ids {
		ids[i] = block + uint64(i)*mostBlocks
	}
	slices.Reverse(ids)
	return ids
}

// blockValue returns the write after which a point of a block has this payload and this vector.
func (c Config) blockValue(id uint64, payload map[string]json.RawMessage, vector []float32) Value {
	block := c.firstBlock() + (id-c.firstBlock())%mostBlocks
	var fields int
	var lastVector uint64
	for seq := uint64(1); seq <= blockWrites; seq++ {
		switch {
		case !blockOperationOf(block, seq).setsPayload():
			lastVector = seq
		case payload[fieldOf(seq)] == nil:
			return Value{Seq: seq, Torn: true}
		default:
			fields++
		}
		// Beside those fields, the payload has only blockField.
		if len(payload) == 1+fields && sameVector(vector, vectorOf(id, lastVector, c.Dim)) {
			return Value{Seq: seq}
		}
	}
	return Value{Seq: blockWrites, Torn: true}
}

func newBlockWriter(config Config, started time.Time) *writer {
	config.IDs = liveBlocks
	return newWriter(config.Writers+1, config, started)
}

// writeBlock sends the next write of the writer's next block.
func (l *Ledger) writeBlock(ctx context.Context, w *writer) {
	block, seq := w.next()
	result := l.retry(ctx, w.tally, w.turn, func(ctx context.Context, client *qdrant.Client) error {
		return l.sendBlock(ctx, client, block, seq)
	})
	w.record(Write{ID: block, Seq: seq, Outcome: result.outcome}, result.unresolved || seq == blockWrites)
}

// writesOfPoints returns the write of a block as one of each of its points.
func writesOfPoints(write Write) []Write {
	var writes []Write
	for _, id := range idsOfBlock(write.ID) {
		writes = append(writes, Write{ID: id, Seq: write.Seq, Outcome: write.Outcome})
	}
	return writes
}

// sendBlock makes one attempt of a write.
func (l *Ledger) sendBlock(ctx context.Context, client *qdrant.Client, block, seq uint64) error {
	collection, ids := l.config.Collection, idsOfBlock(block)
	inBlock := clusterapi.Object{"must": clusterapi.Object{"key": blockField, "match": clusterapi.Object{"value": block}}}
	field := map[string]any{fieldOf(seq): true}
	var answer *qdrant.UpdateResult
	var err error
	switch operation := blockOperationOf(block, seq); operation {
	case upsertBlock, upsertBlockIf:
		request := &qdrant.UpsertPoints{CollectionName: collection, Wait: new(true)}
		payload := qdrant.NewValueMap(map[string]any{blockField: int64(block)})
		for _, point := range l.config.blockVectors(block, seq) {
			request.Points = append(request.Points, &qdrant.PointStruct{Id: point.GetId(), Vectors: point.GetVectors(), Payload: payload})
		}
		if operation == upsertBlockIf {
			request.UpdateFilter = &qdrant.Filter{Must: []*qdrant.Condition{qdrant.NewMatchInt(blockField, int64(block))}}
		}
		answer, err = client.Upsert(ctx, request)
	case payloadByIDs:
		var points []*qdrant.PointId
		for _, id := range ids {
			points = append(points, qdrant.NewIDNum(id))
		}
		answer, err = client.SetPayload(ctx, &qdrant.SetPayloadPoints{
			CollectionName: collection, Wait: new(true), PointsSelector: qdrant.NewPointsSelector(points...), Payload: qdrant.NewValueMap(field),
		})
	case vectorsByIDs:
		answer, err = client.UpdateVectors(ctx, &qdrant.UpdatePointVectors{CollectionName: collection, Wait: new(true), Points: l.config.blockVectors(block, seq)})
	case payloadByIDsOverREST:
		return l.sendREST(ctx, http.MethodPost, "payload", clusterapi.Object{"points": ids, "payload": field})
	case payloadByFilterOverREST:
		return l.sendREST(ctx, http.MethodPost, "payload", clusterapi.Object{"filter": inBlock, "payload": field})
	case vectorsByIDsIfOverREST:
		var points []clusterapi.Object
		for _, id := range ids {
			points = append(points, clusterapi.Object{"id": id, "vector": vectorOf(id, seq, l.config.Dim)})
		}
		return l.sendREST(ctx, http.MethodPut, "vectors", clusterapi.Object{"points": points, "update_filter": inBlock})
	}
	if err != nil {
		return err
	}
	return checkPromised(answer)
}

func (c Config) blockVectors(block, seq uint64) []*qdrant.PointVectors {
	var points []*qdrant.PointVectors
	for _, id := range idsOfBlock(block) {
		points = append(points, &qdrant.PointVectors{Id: qdrant.NewIDNum(id), Vectors: qdrant.NewVectorsDense(vectorOf(id, seq, c.Dim))})
	}
	return points
}

// restClient keeps no connection open, which would delay the stop of a server without shepherd.
var restClient = &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}

// sendREST sends an update of points to any of the REST targets.
func (l *Ledger) sendREST(ctx context.Context, method, route string, request clusterapi.Object) error {
	rest := REST{URLs: l.config.BlockTargets, APIKey: *l.apiKey.Load(), Client: restClient}
	return rest.update(ctx, rand.IntN(len(rest.URLs)), method, l.config.Collection+"/points/"+route, request)
}
