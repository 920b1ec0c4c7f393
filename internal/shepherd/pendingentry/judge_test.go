package pendingentry

import (
	"strings"
	"testing"
	"time"
	"uuid"

	"github.com/fxamacker/cbor/v2"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

type object = map[string]any

func nested(levels int) any {
	if levels == 0 {
		return true
	}
	return object{"a": nested(levels - 1)}
}

// tests/faults has the entries of real servers.
func TestOnlyItsOwnValuesCondemnAnEntry(t *testing.T) {
	t.Parallel()
	id := uuid.UUID{1}
	creation := func(name, field string, value any) object {
		return object{"create_collection": object{"collection_name": name, "create_collection": object{"uuid": id[:], field: value}}}
	}
	transfer := func(step string, method any) object {
		return object{"transfer_shard": []any{"docs", object{step: object{"shard_id": 1, "from": 2, "to": 3, "method": method}}}}
	}
	for name, c := range map[string]struct {
		operation   object
		kind        uint64
		never, uuid string
	}{
		"a usual creation":     {operation: creation("docs", "wal_config", nil)},
		"a large log":          {operation: creation("docs", "wal_config", object{"wal_capacity_mb": 4096, "wal_retain_closed": nil})},
		"the deepest metadata": {operation: creation("docs", "metadata", nested(123))},
		"no shard yet": {operation: object{"create_collection": object{"create_collection": object{
			"sharding_method": "custom", "wal_config": object{"wal_retain_closed": 0},
		}}}},
		"a usual transfer":         {operation: transfer("Start", "snapshot")},
		"the end of a transfer":    {operation: transfer("Finish", nil)},
		"a replica's state":        {operation: object{"set_shard_replica_state": object{"collection_name": strings.Repeat("文", 90)}}},
		"a change of the peers":    {operation: transfer("Start", nil), kind: 2},
		"a long name":              {operation: creation(strings.Repeat("文", 90), "wal_config", nil), never: "270 bytes"},
		"no closed log":            {operation: creation("docs", "wal_config", object{"wal_retain_closed": 0}), never: "wal_retain_closed", uuid: id.String()},
		"deeper metadata":          {operation: creation("docs", "metadata", nested(124)), never: "metadata", uuid: id.String()},
		"a transfer of a snapshot": {operation: transfer("Start", nil), never: "no method"},
	} {
		data, err := cbor.Marshal(object{"CollectionMeta": c.operation})
		require.NoError(t, err)
		got := judge(raftEntry{kind: c.kind, index: 7, term: 2, data: data})
		assert.Equal(t, c.never == "", got.Never == "", "%s: %+v", name, got)
		assert.Contains(t, got.Never, c.never, name)
		assert.Equal(t, c.uuid, got.UUID, name)
	}
	assert.Empty(t, judge(raftEntry{data: []byte{0xff}}).Never)
}

func TestWhenAnEntryIsReported(t *testing.T) {
	t.Parallel()
	usual, none := protocol.Entry{Index: 7}, protocol.Entry{}
	never := protocol.Entry{Index: 7, Never: "why"}
	assert.Equal(t, never, reportOf(never, 0, none))
	assert.Equal(t, none, reportOf(usual, ReportAfter-time.Second, none))
	assert.Equal(t, usual, reportOf(usual, ReportAfter, none))
	assert.Equal(t, usual, reportOf(usual, 0, usual), "an earlier pod has reported it")
	assert.Equal(t, none, reportOf(none, time.Hour, never))
}
