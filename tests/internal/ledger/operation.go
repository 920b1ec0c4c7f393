package ledger

import (
	"context"
	"fmt"

	"github.com/qdrant/go-client/qdrant"
)

// operation is what a write does to its point.
type operation int

const (
	upsert operation = iota
	setPayload
	// deletion is the last write of an id, so that no later one hides a point that comes back.
	deletion
)

// operationOf derives the operation from the value, so that a point shows by itself which vector it must have.
func (c Config) operationOf(id, seq uint64) operation {
	if seq <= 1 || c.UpsertsOnly {
		return upsert
	}
	return [...]operation{upsert, setPayload, deletion}[mix(mix(id)+seq)%3]
}

// vectorAt returns the vector of a point after a write: that of its last upsert.
func (c Config) vectorAt(id, seq uint64) []float32 {
	for c.operationOf(id, seq) != upsert {
		seq--
	}
	return vectorOf(id, seq, c.Dim)
}

// writeOf returns the write of a writer that gives an id this value.
func (c Config) writeOf(id, seq uint64) pointWrite {
	return pointWrite{operation: c.operationOf(id, seq), id: id, vector: c.vectorAt(id, seq), payload: map[string]any{sequenceField: int64(seq)}}
}

// pointWrite is a write of one point. Only an upsert sends the vector, and a deletion sends no payload.
type pointWrite struct {
	operation operation
	id        uint64
	vector    []float32
	payload   map[string]any
}

// send makes one attempt over gRPC.
func (w pointWrite) send(ctx context.Context, client *qdrant.Client, collection string) (err error) {
	point, payload := qdrant.NewIDNum(w.id), qdrant.NewValueMap(w.payload)
	var answer *qdrant.UpdateResult
	switch w.operation {
	case upsert:
		points := []*qdrant.PointStruct{{Id: point, Vectors: qdrant.NewVectorsDense(w.vector), Payload: payload}}
		answer, err = client.Upsert(ctx, &qdrant.UpsertPoints{CollectionName: collection, Wait: new(true), Points: points})
	case setPayload:
		answer, err = client.SetPayload(ctx, &qdrant.SetPayloadPoints{CollectionName: collection, Wait: new(true), PointsSelector: qdrant.NewPointsSelector(point), Payload: payload})
	case deletion:
		answer, err = client.Delete(ctx, &qdrant.DeletePoints{CollectionName: collection, Wait: new(true), Points: qdrant.NewPointsSelector(point)})
	}
	if err != nil {
		return err
	}
	return checkPromised(answer)
}

// checkPromised returns an error unless the server has promised to keep a write. Acknowledged means that it is in the log.
func checkPromised(answer *qdrant.UpdateResult) error {
	if status := answer.GetStatus(); status != qdrant.UpdateStatus_Completed && status != qdrant.UpdateStatus_Acknowledged {
		return fmt.Errorf("the write was answered with %s", status)
	}
	return nil
}
