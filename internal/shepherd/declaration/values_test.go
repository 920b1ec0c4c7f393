package declaration

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestFilesAreMergedAsByHelm(t *testing.T) {
	t.Parallel()
	var merged []byte
	for _, text := range []string{
		"collections: {a: {config: {shard_number: 1, metadata: {id: 9007199254740993, tags: [p, q]}}}, b: {}, c: {indexes: {old: bool}}}",
		"# only a comment",
		"collections: {a: {config: {shard_number: 2, metadata: {tags: [r]}}}, b: null, c: null}",
		`{"collections": {"c": {"indexes": {"new": "bool"}}}, "aliases": {"x": {"collection": "a"}}}`,
	} {
		var err error
		merged, err = Merge(merged, []byte(text))
		require.NoError(t, err, text)
	}
	assert.Contains(t, string(merged), `{"metadata":{"id":9007199254740993,"tags":["r"]},"shard_number":2}`)
	file, err := Parse(merged)
	require.NoError(t, err)
	assert.Equal(t, []string{"a", "c"}, file.Collections.Names())
	assert.Len(t, file.Collections.Valid["c"].Indexes, 1)
	assert.Equal(t, []string{"x"}, file.Aliases.Names())

	_, err = Merge(merged, []byte("[a]"))
	assert.ErrorContains(t, err, "no map")
}

func TestANameIsTakenAsWrittenOrRefused(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"collections: {a: {}}\ncollections: {b: {}}":           "line 2: collections is there twice",
		"collections: {no: {}}":                                `line 1: collections.no: YAML reads this name as false; write "no"`,
		"collections: {007: {}}":                               "as 7;",
		"collections: {1.10: {}}":                              "as 1.1;",
		"collections: {2024_01: {}}":                           "as 202401;",
		"collections: {c: {indexes: {y: float}}}":              "collections.c.indexes.y:",
		"collections: {c: {config: {vectors: {1e3: {}}}}}":     "as 1000;",
		"aliases: {On: {collection: c}}":                       "aliases.On:",
		"auth: {tokens: {t: {collections: {off: read}}}}":      "auth.tokens.t.collections.off:",
		"slo: {collections: {0x10: {recall: 1}}}":              "as 16;",
		"base: &b {no: {}}\ncollections: {<<: *b}":             "collections.no:",
		"base: &b {no: bool}\ncollections: {c: {indexes: *b}}": "collections.c.indexes.no:",

		`collections: {"no": {}, '007': {}, 2024: {}, true: {}, 2024-01-01: {}}`: "",
		"{podLabels: {no: a}, auth: {keys: {on: b}}, y: 1}":                      "",
	} {
		_, err := Parse([]byte(text))
		if want == "" {
			assert.NoError(t, err, text)
		} else {
			assert.ErrorContains(t, err, want, text)
		}
	}
}

func TestAWrongSettingLeavesTheDeclarationValid(t *testing.T) {
	t.Parallel()
	file, err := Parse([]byte("collections: {c: {config: {quantization_config: {scalar: {type: int4}, binary: {}}}}}"))
	require.NoError(t, err)
	require.Contains(t, file.Collections.Valid, "c", "its retention must go on")
	assert.ErrorContains(t, file.Collections.Valid["c"].CheckSettings(), "there are binary and scalar")
}
