package ledger

import "encoding/json"

// updatedField is what an update of the stream sets. It leaves the payload and the vector of the insert as they are.
const updatedField = "updated"

// An id of the stream gets at most two writes.
const (
	inserted uint64 = 1
	changed  uint64 = 2
)

// streamOperations are the stream's writes, in turn.
var streamOperations = [...]operation{upsert, upsert, setPayload, upsert, deletion}

// firstOfStream returns the lowest id of the stream, which is above those of the writers.
func (c Config) firstOfStream() uint64 { return c.first() + uint64(c.Writers)*idsOfWriter }

// streamIDs decides which id gets which write, so that no write hides the loss of another one. An id is changed only
// after its insert was acknowledged, and only once. A delete would hide a lost insert, so a search has to find the point
// first.
type streamIDs struct {
	upsertsOnly bool
	// fresh is the next id nobody has used.
	fresh uint64
	// unchanged has the acknowledged inserts that may still be changed, the oldest first.
	unchanged []uint64
	// found is the id to delete next, or 0.
	found uint64
}

// nextWrite returns an insert where no id is ready for the operation whose turn it is.
func (s *streamIDs) nextWrite(turn int) (uint64, operation) {
	wanted := streamOperations[turn%len(streamOperations)]
	if s.upsertsOnly {
		wanted = upsert
	}
	switch {
	case wanted == setPayload && len(s.unchanged) > 0:
		return s.takeOldest(), setPayload
	case wanted == deletion && s.found != 0:
		id := s.found
		s.found = 0
		return id, deletion
	default:
		s.fresh++
		return s.fresh - 1, upsert
	}
}

// nextSearch returns the id to look for, and whether it may be deleted if the search finds it.
func (s *streamIDs) nextSearch() (id uint64, deletable bool) {
	if s.upsertsOnly || s.found != 0 || len(s.unchanged) == 0 {
		return s.fresh, false
	}
	return s.takeOldest(), true
}

// takeOldest needs an unchanged id. Only the caller may change it afterwards.
func (s *streamIDs) takeOldest() uint64 {
	id := s.unchanged[0]
	s.unchanged = s.unchanged[1:]
	return id
}

// streamWrite returns a write of the stream, and its line of the ledger.
func (c Config) streamWrite(id uint64, op operation) (pointWrite, Write) {
	if op == upsert {
		payload := map[string]any{sequenceField: int64(inserted)}
		return pointWrite{operation: op, id: id, vector: vectorOf(id, inserted, c.Dim), payload: payload}, Write{ID: id, Seq: inserted}
	}
	return pointWrite{operation: op, id: id, payload: map[string]any{updatedField: true}}, Write{ID: id, Seq: changed, Deletes: op == deletion}
}

// streamValue returns the write after which a point of the stream has this payload and this vector.
func (c Config) streamValue(id uint64, payload map[string]json.RawMessage, vector []float32) Value {
	hasInsert := string(payload[sequenceField]) == "1" && sameVector(vector, vectorOf(id, inserted, c.Dim))
	if payload[updatedField] != nil {
		return Value{Seq: changed, Torn: !hasInsert || string(payload[updatedField]) != "true" || len(payload) != 2}
	}
	return Value{Seq: inserted, Torn: !hasInsert || len(payload) != 1}
}
