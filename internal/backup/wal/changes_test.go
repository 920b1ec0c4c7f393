package wal

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fxamacker/cbor/v2"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

type object = map[string]any

func entryOf(t testing.TB, kind string, content any) string {
	t.Helper()
	entry, err := cbor.Marshal(object{kind: content, "clock_tag": object{"peer_id": 99}})
	require.NoError(t, err)
	return string(entry)
}

func deleting(t testing.TB, ids ...any) string {
	return entryOf(t, "delete_points", object{"ids": ids})
}

// volume is a data volume with its sidecar.
type volume struct {
	*clusterapi.Client
	t       testing.TB
	storage string
}

func withSidecar(t testing.TB) volume {
	t.Helper()
	storage := t.TempDir()
	sidecar := httptest.NewServer(ChangesHandler(storage, func() []string { return []string{"key"} }))
	t.Cleanup(sidecar.Close)
	return volume{clusterapi.New(sidecar.URL, "key"), t, storage}
}

// write replaces a file of the WAL of a collection's first shard.
func (v volume) write(collection, name string, seed uint32, entries ...string) {
	directory := filepath.Join(v.storage, "collections", collection, "0", "wal")
	require.NoError(v.t, os.MkdirAll(directory, 0o700))
	require.NoError(v.t, os.WriteFile(filepath.Join(directory, name), written(seed, entries...).Data, 0o600))
}

func (v volume) end() *Position {
	ends, err := v.LogEnds(v.t.Context(), "")
	require.NoError(v.t, err)
	return ends.Replicas[0].End
}

func (v volume) pages(after *Position, until uint64) (pages []clusterapi.LogPage, err error) {
	err = v.LogIDs(v.t.Context(), clusterapi.LogRange{Collection: "c", After: after, Until: until}, func(page clusterapi.LogPage) error {
		pages = append(pages, page)
		return nil
	})
	return pages, err
}

func TestTheIDsOfEntries(t *testing.T) {
	t.Parallel()
	const uuid = "00010203-0405-0607-0809-0a0b0c0d0e0f"
	raw := []byte{0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15}
	secret := object{"id": 666, "points": []int{666}, "ids": []int{666}, "text": "secret", "more": []any{1.5, -3, nil, true}}
	points := []object{{"id": 1, "vector": []float32{0.5, 1e-9}, "payload": secret}, {"id": raw}}
	both := []clusterapi.PointID{{Num: 1}, {UUID: uuid}}
	for name, c := range map[string]struct {
		entry string
		want  clusterapi.LogPage
	}{
		"a list":          {entryOf(t, "upsert_points", object{"points": points}), clusterapi.LogPage{IDs: both}},
		"a batch":         {entryOf(t, "upsert_points", object{"batch": object{"ids": []any{1, uuid}, "payloads": []any{secret}}}), clusterapi.LogPage{IDs: both}},
		"raw points":      {entryOf(t, "upsert_points_raw", points), clusterapi.LogPage{IDs: both}},
		"a payload":       {entryOf(t, "set_payload", object{"payload": secret, "points": []any{1, raw}, "filter": nil}), clusterapi.LogPage{IDs: both}},
		"some vectors":    {entryOf(t, "delete_vectors", []any{object{"points": []any{1, raw}}, []string{"a"}}), clusterapi.LogPage{IDs: both}},
		"a transfer":      {entryOf(t, "sync_points", object{"from_id": 0, "points": points}), clusterapi.LogPage{IDs: both, Transferred: true}},
		"a named vector":  {entryOf(t, "delete_vector_name", object{"vector_name": "a"}), clusterapi.LogPage{DeletedVectors: []string{"a"}}},
		"an index":        {entryOf(t, "create_index", secret), clusterapi.LogPage{}},
		"without lengths": {"\xbf\x6ddelete_points\xbf\x63ids\x9f\x01\xff\x61x\x7f\x61y\xff\xff\xff", clusterapi.LogPage{IDs: both[:1]}},
	} {
		v := withSidecar(t)
		v.write("c", "open-1", 7)
		before := v.end()
		v.write("c", "open-1", 7, c.entry)
		c.want.End, c.want.Last = v.end(), true
		pages, err := v.pages(before, 1)
		require.NoError(t, err, name)
		assert.Equal(t, []clusterapi.LogPage{c.want}, pages, name)
	}
}

func TestWhatCutsTheChanges(t *testing.T) {
	t.Parallel()
	first := deleting(t, 1)
	for name, c := range map[string]struct {
		seed    uint32
		entries []string
	}{
		"another history":          {8, []string{first, first}},
		"a lost end":               {7, nil},
		"a filter":                 {7, []string{first, entryOf(t, "delete_points_by_filter", object{})}},
		"a filter beside a null":   {7, []string{first, entryOf(t, "set_payload", object{"points": nil, "filter": object{}})}},
		"an entry that breaks off": {7, []string{first, first[:len(first)-1]}},
	} {
		v := withSidecar(t)
		v.write("c", "open-1", 7, first)
		before := v.end()
		v.write("c", "open-1", c.seed, c.entries...)
		_, err := v.pages(before, 9)
		assert.ErrorIs(t, err, clusterapi.ErrLogCut, name)
	}
}

func TestIDsComeInPagesAndEndAtAnIndex(t *testing.T) {
	t.Parallel()
	many := make([]any, 300_000)
	for i := range many {
		many[i] = i
	}
	v := withSidecar(t)
	v.write("c", "open-1", 7)
	begin := v.end()
	require.NoError(t, os.Remove(filepath.Join(v.storage, "collections/c/0/wal/open-1")))
	v.write("c", "closed-0", 7, deleting(t, 1), deleting(t, many...))
	v.write("c", "open-2", 8, deleting(t, 2), deleting(t, 3))
	pages, err := v.pages(begin, 3)
	require.NoError(t, err)
	require.Len(t, pages, 301)
	assert.EqualValues(t, 1, pages[0].End.Index)
	assert.Nil(t, pages[1].End, "in the midst of an entry")
	assert.Equal(t, []clusterapi.PointID{{Num: 299_999}, {Num: 2}}, pages[300].IDs)

	rest, err := v.pages(pages[300].End, 9)
	require.NoError(t, err)
	assert.Equal(t, []clusterapi.LogPage{{IDs: []clusterapi.PointID{{Num: 3}}, End: v.end(), Last: true}}, rest)
}

func TestIDsGoOnInTheMidstOfAnEntry(t *testing.T) {
	t.Parallel()
	many := make([]any, 2500)
	for i := range many {
		many[i] = i
	}
	v := withSidecar(t)
	v.write("c", "open-1", 7)
	begin := v.end()
	v.write("c", "open-1", 7, deleting(t, many...), deleting(t, many...))
	type summary struct{ first, within uint64 }
	var pages []summary
	rest := clusterapi.LogRange{Collection: "c", After: begin, Skip: 1200, Until: 2}
	require.NoError(t, v.LogIDs(t.Context(), rest, func(page clusterapi.LogPage) error {
		pages = append(pages, summary{page.IDs[0].Num, page.Within})
		return nil
	}))
	assert.Equal(t, []summary{{1200, 2200}, {2200, 700}, {700, 1700}, {1700, 0}}, pages)
}

func TestTheLogOfARecoveredReplica(t *testing.T) {
	t.Parallel()
	v := withSidecar(t)
	v.write("c", "closed-50", 7)
	v.write("c", "open-1", 8, deleting(t, 1))
	pages, err := v.pages(nil, 99)
	require.NoError(t, err)
	assert.Equal(t, []clusterapi.LogPage{{IDs: []clusterapi.PointID{{Num: 1}}, End: v.end(), Last: true}}, pages)

	v.write("c", "closed-50", 7, deleting(t, 2))
	_, err = v.pages(nil, 99)
	assert.ErrorIs(t, err, clusterapi.ErrLogCut, "files before that one may be gone")
}

func TestOnlyChangedEndsAreSent(t *testing.T) {
	t.Parallel()
	v := withSidecar(t)
	for _, name := range []string{"idle", "written", "deleted"} {
		v.write(name, "open-1", 7, "one")
	}
	all, err := v.LogEnds(t.Context(), "of another process")
	require.NoError(t, err)
	assert.True(t, all.All)
	assert.Len(t, all.Replicas, 3)

	v.write("written", "open-1", 7, "one", "two")
	require.NoError(t, os.RemoveAll(filepath.Join(v.storage, "collections", "deleted")))
	changed, err := v.LogEnds(t.Context(), all.Revision)
	require.NoError(t, err)
	indexes := map[string]int{}
	for _, replica := range changed.Replicas {
		indexes[replica.Collection] = -1
		if replica.End != nil {
			indexes[replica.Collection] = int(replica.End.Index)
		}
	}
	assert.Equal(t, map[string]int{"written": 2, "deleted": -1}, indexes)
	none, err := v.LogEnds(t.Context(), changed.Revision)
	require.NoError(t, err)
	assert.Empty(t, none.Replicas)
}

func TestTheChangesNeedTheKey(t *testing.T) {
	t.Parallel()
	handler := ChangesHandler(t.TempDir(), func() []string { return []string{"key"} })
	for key, want := range map[string]int{"": http.StatusUnauthorized, "other": http.StatusUnauthorized, "key": http.StatusBadRequest} {
		request, answer := httptest.NewRequest(http.MethodPost, clusterapi.LogIDsPath, strings.NewReader(`{"collection": ".."}`)), httptest.NewRecorder()
		request.Header.Set("api-key", key)
		handler.ServeHTTP(answer, request)
		assert.Equal(t, want, answer.Code, key)
	}
}

// BenchmarkIdleLogs is one question of a follower to a peer with 300 idle replicas.
func BenchmarkIdleLogs(b *testing.B) {
	v := withSidecar(b)
	for i := range 300 {
		v.write(strings.Repeat("c", 1+i%100)+string(rune('a'+i/100)), "open-1", 7, "one")
	}
	var ends clusterapi.LogEnds
	for b.Loop() {
		var err error
		ends, err = v.LogEnds(b.Context(), ends.Revision)
		require.NoError(b, err)
	}
}
