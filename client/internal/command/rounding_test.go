package command

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestWhichPointsMayBeRounded(t *testing.T) {
	for name, c := range map[string]struct {
		value   any
		refused bool
	}{
		"a large integer":  {int64(1<<63 - 1), false},
		"a fraction":       {0.5, false},
		"an unsigned hash": {float64(1 << 63), true},
		"a nested one":     {map[string]any{"a": []any{float64(1<<64 - 1)}}, true},
	} {
		err := (&rounding{}).check(nil, document{Payload: map[string]any{"v": c.value}})
		assert.Equal(t, c.refused, err != nil, name)
	}
}

func TestNoHashIsRoundedUnasked(t *testing.T) {
	from, to := startServer(t), startServer(t)
	from.rest("PUT", "/collections/hashes", `{"vectors": {"size": 1, "distance": "Dot"}, "shard_number": 3}`)
	from.rest("PUT", "/collections/hashes/points?wait=true", `{"points": [{"id": 1, "vector": [1], "payload": {"hash": 14695981039346656037, "n": 1}}]}`)
	migrate := "migrate hashes --to " + to.target
	for _, command := range []string{"copy hashes copied", "export hashes out.jsonl", "export hashes out.parquet", migrate} {
		from.refuses(command, "point 1 is not copied: its field hash .*--allow-rounding")
	}
	assert.Equal(t, "0", fmt.Sprint(from.rest("POST", "/collections/copied/points/count", "{}")["count"]))
	assert.Equal(t, "0", fmt.Sprint(to.rest("POST", "/collections/hashes/points/count", "{}")["count"]))
	assert.NoFileExists(t, "out.jsonl")
	from.line("export hashes other.jsonl --payload n")

	for _, command := range []string{"copy hashes copied", "export hashes out.jsonl", migrate} {
		assert.Contains(t, from.line(command+" --allow-rounding"), "field hash has numbers above 2^63-1")
	}
	from.refuses(migrate+" --yes", "the field hash cannot be compared")
	assert.NotContains(t, from.line(migrate+" --yes --allow-rounding"), "equal")
	assert.False(t, resultOf[migrationReport](from.desk, migrate+" --yes --allow-rounding").Equal)
}
