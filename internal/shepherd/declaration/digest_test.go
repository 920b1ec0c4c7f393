package declaration

import (
	"crypto/sha256"
	"encoding/hex"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Two regions may run different releases, so this result must never change.
func TestDigestsAreOfTheValuesAsWritten(t *testing.T) {
	t.Parallel()
	of := func(text string) string {
		sum := sha256.Sum256([]byte(text))
		return hex.EncodeToString(sum[:12])
	}
	file, err := Parse([]byte(`
replicas: 3
collections:
  chats:
    config: {vectors: {size: 2, distance: Dot}, shard_number: null}
    indexes: {at: datetime}
    retention: {keep: 90d, field: at}
  plain: {}
  removed: null
aliases:
  live: {collection: chats, ofALaterRelease: 1}
auth:
  tokens:
    app: {namespace: east, collections: {chats: read}}
`))
	require.NoError(t, err)
	assert.Equal(t, map[string]map[string]string{
		"collections": {
			"chats.config":    of(`{"vectors":{"distance":"Dot","size":2}}`),
			"chats.indexes":   of(`{"at":"datetime"}`),
			"chats.retention": of(`{"field":"at","keep":"90d"}`),
			"plain":           of(`{}`),
		},
		"aliases":     {"live.collection": of(`"chats"`), "live.ofALaterRelease": of(`1`)},
		"auth.tokens": {"app.collections": of(`{"chats":"read"}`)},
	}, file.Digests())
	assert.Equal(t, map[string]map[string]string{"collections": {}, "aliases": {}, "auth.tokens": {}}, File{}.Digests())
}
