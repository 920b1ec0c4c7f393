package ledger

import (
	"encoding/json"
	"maps"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAPointOfABlockShowsItsLastWriteAndAnyLostField(t *testing.T) {
	t.Parallel()
	config := Config{}.withDefaults()
	block := config.firstBlock() + 7
	id := idsOfBlock(block)[3]
	payload := map[string]json.RawMessage{blockField: []byte("1")}
	var vector []float32
	for seq := uint64(1); seq <= blockWrites; seq++ {
		if blockOperationOf(block, seq).setsPayload() {
			payload[fieldOf(seq)] = []byte("true")
		} else {
			vector = vectorOf(id, seq, config.Dim)
		}
		assert.Equal(t, Value{Seq: seq}, config.blockValue(id, payload, vector))
	}
	for field := range payload {
		stale := maps.Clone(payload)
		delete(stale, field)
		assert.NotEqual(t, Value{Seq: blockWrites}, config.blockValue(id, stale, vector), field)
	}
	assert.True(t, config.blockValue(id, payload, vectorOf(id, 1, config.Dim)).Torn)
}
