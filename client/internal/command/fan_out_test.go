package command

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestNewCollectionsGetTheirFanOut(t *testing.T) {
	other, s := startServer(t), startServer(t, "QDRANT__STORAGE__COLLECTION__REPLICATION_FACTOR=2")
	fanOut := func(of realServer, name string) string {
		info, err := of.db.Raw().GetCollectionInfo(t.Context(), name)
		require.NoError(t, err)
		params := info.GetConfig().GetParams()
		return fmt.Sprint(params.ReadFanOutFactor != nil, params.GetReadFanOutFactor(), params.GetReadFanOutDelayMs())
	}
	writeLines(t, "rows.jsonl", randomVectors(3, 2))
	other.line("load rows.jsonl --collection single")
	assert.Equal(t, "false 0 0", fanOut(other, "single"))
	s.line("load rows.jsonl --collection a")
	assert.Equal(t, "true 0 2000", fanOut(s, "a"))

	s.rest("PATCH", "/collections/a", `{"params": {"read_fan_out_factor": 1, "read_fan_out_delay_ms": 70}}`)
	assert.NotContains(t, s.line("export a a.jsonl")+s.line("load a.jsonl --collection loaded")+s.line("copy a copied"), "WARNING")
	s.line("migrate a --to " + other.target)
	for _, got := range []string{fanOut(s, "loaded"), fanOut(s, "copied"), fanOut(other, "a")} {
		assert.Equal(t, "true 1 70", got)
	}
}
