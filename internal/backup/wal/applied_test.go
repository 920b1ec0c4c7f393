package wal

import (
	"bytes"
	"testing"

	"github.com/fxamacker/cbor/v2"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestACopyRepeatsNoUpdateThatTheSegmentsHave(t *testing.T) {
	t.Parallel()
	const first = 10
	archive := func(entries ...fields) []byte {
		mode, err := cbor.CanonicalEncOptions().EncMode()
		require.NoError(t, err)
		var all [][]byte
		for _, entry := range entries {
			data, err := mode.Marshal(entry)
			require.NoError(t, err)
			all = append(all, data)
		}
		var archived bytes.Buffer
		require.NoError(t, archiveEntries(&archived, first, all...))
		return archived.Bytes()
	}
	tag := fields{"set_payload": fields{"points": make([]int, 33)}}
	nothing := fields{"delete_points": fields{"ids": []int{}}}
	tail := archive(tag, deleteOfZero, upsertOfZero, manyVectors)
	for version, want := range map[uint64][]byte{
		0:         tail,
		first:     tail,
		first + 3: archive(nothing, deleteOfZero, upsertOfZero, manyVectors),
		first + 4: archive(nothing, deleteOfZero, upsertOfZero, nothing),
	} {
		var copied bytes.Buffer
		claims := NewClaims(Schema{"": {Size: 2}})
		require.NoError(t, claims.Copy(&copied, bytes.NewReader(tail), version))
		assert.Equal(t, want, copied.Bytes(), version)
		assert.True(t, claims.Unproven, "the server's own WAL still has the update")
	}
}
