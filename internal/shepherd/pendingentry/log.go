package pendingentry

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/qdrant-shepherd/shepherd/internal/backup/wal"
)

// Names on the data volume.
const (
	stateFile = "raft_state.json"
	logDir    = "collections_meta_wal"
)

// readNext returns the index of the entry that the server applies next, and whether that is committed.
func readNext(storage fs.FS) (index uint64, committed bool, err error) {
	text, err := fs.ReadFile(storage, stateFile)
	if errors.Is(err, fs.ErrNotExist) {
		return 0, false, nil
	}
	if err != nil {
		return 0, false, err
	}
	var state struct {
		// Queue has the first and the last entry that are yet to be applied.
		Queue [2]uint64 `json:"apply_progress_queue"`
	}
	if err := json.Unmarshal(text, &state); err != nil {
		return 0, false, fmt.Errorf("reading %s: %w", stateFile, err)
	}
	first, last := state.Queue[0], state.Queue[1]
	return first, first > 0 && first <= last, nil
}

// raftEntry is the message Entry of raft-rs (proto/proto/eraftpb.proto).
type raftEntry struct {
	// kind is 0 for an operation, and otherwise a change of the peers.
	kind, term, index uint64
	data              []byte
}

func readEntry(storage fs.FS, index uint64) (raftEntry, error) {
	directory, err := fs.Sub(storage, logDir)
	if err != nil {
		return raftEntry{}, err
	}
	for message, err := range wal.Entries(directory) {
		if err != nil {
			return raftEntry{}, err
		}
		if entry, err := decodeEntry(message); err != nil || entry.index == index {
			return entry, err
		}
	}
	return raftEntry{}, errors.New("the log does not have it")
}

func decodeEntry(message []byte) (entry raftEntry, err error) {
	numbers := map[protowire.Number]*uint64{1: &entry.kind, 2: &entry.term, 3: &entry.index}
	for len(message) > 0 {
		field, kind, length := protowire.ConsumeField(message)
		if length < 0 {
			return entry, protowire.ParseError(length)
		}
		value := message[protowire.SizeTag(field):length]
		if number := numbers[field]; number != nil && kind == protowire.VarintType {
			*number, _ = protowire.ConsumeVarint(value)
		}
		if field == 4 && kind == protowire.BytesType {
			entry.data, _ = protowire.ConsumeBytes(value)
		}
		message = message[length:]
	}
	return entry, nil
}
