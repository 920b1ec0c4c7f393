package expiry

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// someNames has docs after a promotion, and chats beside a restored copy.
var someNames = Names{
	Aliases: map[string]string{"docs": "v2", "docs_previous": "v1", "live": "chats"},
	Former: map[string][]string{
		"v1": nil, "v2": nil, "chats": nil, "other": nil,
		"chats-restored": {"chats", "live"}, "v0-restored": {"docs", "v0"}, "v1-restored": {"v1"},
	},
}

func collectionsOf(targets []Target) string {
	var names []string
	for _, target := range targets {
		names = append(names, target.Collection)
	}
	return strings.Join(names, " ")
}

func TestWhichCollectionsAnErasureCovers(t *testing.T) {
	t.Parallel()
	for named, want := range map[string]struct{ covered, related, originals, gone string }{
		"other":          {covered: "other"},
		"docs":           {covered: "v2 v1 v0-restored v1-restored", related: "v1 v2"},
		"v2":             {covered: "v2 v1 v0-restored v1-restored", related: "docs v1"},
		"v1":             {covered: "v1 v1-restored"},
		"chats":          {covered: "chats chats-restored", related: "live"},
		"live chats":     {covered: "chats chats-restored"},
		"chats-restored": {covered: "chats-restored", originals: "chats"},
		"v0":             {covered: "v0-restored"},
		"deleted other":  {covered: "other", gone: "deleted"},
	} {
		e := erasure(t, "user=1", strings.Fields(named)...)
		targets, gone := someNames.Targets([]Erasure{e})
		assert.Equal(t, want.covered, collectionsOf(targets), named)
		assert.Equal(t, want.gone, strings.Join(gone, " "), named)
		assert.Equal(t, want.related, strings.Join(someNames.Related(e), " "), named)
		assert.Equal(t, want.originals, strings.Join(someNames.Originals(targets), " "), named)
	}
}

func TestAReplayIsLimitedToSomeCollections(t *testing.T) {
	t.Parallel()
	targets, _ := someNames.Targets([]Erasure{{Collections: []string{"chats", "docs"}}})
	for only, want := range map[string]string{
		"chats-restored":   "chats-restored",
		"live v1-restored": "chats v1-restored",
		"other":            "",
		"deleted":          "",
	} {
		assert.Equal(t, want, collectionsOf(someNames.Among(targets, strings.Fields(only))), only)
	}
}

func TestACollectionGetsOnlyItsOwnErasures(t *testing.T) {
	t.Parallel()
	first, second := erasure(t, "user=1", "other", "v1"), erasure(t, "user=2", "other")
	targets, _ := someNames.Targets([]Erasure{first, second})
	assert.Equal(t, []Target{
		{"other", "other", []Erasure{first, second}},
		{"v1", "v1", []Erasure{first}},
		{"v1-restored", "v1-restored (formerly v1)", []Erasure{first}},
	}, targets)
}

func TestStoredRecordsFindTheirCollection(t *testing.T) {
	t.Parallel()
	restored := Names{Former: map[string][]string{"restored": {"chats"}, "other": nil}}
	for _, file := range []string{"erasures.v1.jsonl", "erasures.v1-related.jsonl"} {
		text, err := os.ReadFile("testdata/" + file)
		require.NoError(t, err)
		erasures, err := ParseRecord(text)
		require.NoError(t, err)
		targets, _ := restored.Targets(erasures)
		assert.Equal(t, "restored", collectionsOf(targets), file)
	}
}
