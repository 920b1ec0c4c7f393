package command_test

import (
	"encoding/json"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/testutil/busytest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
)

// takeSnapshot returns the path of a new snapshot in a directory of one server.
func takeSnapshot(t *testing.T, server busytest.Server, directory string) string {
	t.Helper()
	var answer struct{ Result struct{ Name string } }
	require.NoError(t, json.Unmarshal([]byte(server.Call(t, "POST", directory+"?wait=true", "")), &answer))
	return directory + "/" + answer.Result.Name
}

func TestAnErasureIsNotFinalWhileASnapshotHasItsPoints(t *testing.T) {
	t.Parallel()
	slowtest.Skip(t)
	if _, err := exec.LookPath("curl"); err != nil {
		t.Skip("SKIP: the commands that an erasure prints need curl: install it with the system's package manager")
	}
	const secret = "a sentence of user 42"
	d := newDeclaring(t, 2)
	first, second := d.Server, busytest.Server{URL: d.cluster.Servers[1].URL()}
	for _, name := range []string{"chats", "other"} {
		d.Call(t, "PUT", "/collections/"+name, `{"vectors": {}, "shard_number": 1, "replication_factor": 2, "wal_config": {"wal_capacity_mb": 1}}`)
	}
	d.alias(t, map[string]string{"live": "chats"})
	d.Call(t, "PUT", "/collections/chats/points?wait=true",
		`{"points": [{"id": 7, "vector": {}, "payload": {"user": 7}}, {"id": 42, "vector": {}, "payload": {"user": 42, "text": "`+secret+`"}}]}`)
	kept := map[string]busytest.Server{
		takeSnapshot(t, second, "/snapshots"):                            second,
		takeSnapshot(t, first, "/collections/chats/snapshots"):           first,
		takeSnapshot(t, second, "/collections/chats/snapshots"):          second,
		takeSnapshot(t, second, "/collections/chats/shards/0/snapshots"): second,
	}
	unrelated := takeSnapshot(t, first, "/collections/other/snapshots")
	record := filepath.Join(t.TempDir(), "erasures.jsonl")
	erase := []string{"erase", "--collection=live", "--where=user=42", "--record", record}
	deletions := regexp.MustCompile(`(?m)^  curl .*$`)

	out := d.run(t, 1, "", erase...)
	assert.Contains(t, out, "the erasure is not final")
	assert.Equal(t, []uint64{7}, d.ids(t, "chats"), "the points are deleted all the same")
	assert.Len(t, deletions.FindAllString(out, -1), len(kept), out)
	for path, server := range kept {
		assert.Contains(t, out, server.URL+path)
		hasText := strings.Contains(server.Call(t, "GET", path, ""), secret) // a failed assert.Contains would print the archive
		assert.True(t, hasText, "%s is still there, with the text", path)
	}

	d.run(t, 1, "", erase...) // although no point matches any more
	for _, args := range [][]string{{"erase", "--replay", record}, append([]string{"erase", "--plan"}, erase[1:]...)} {
		warned := d.run(t, 0, "", args...)
		assert.Contains(t, warned, "warning: Qdrant's own snapshots")
		assert.ElementsMatch(t, deletions.FindAllString(out, -1), deletions.FindAllString(warned, -1))
	}

	said, err := exec.CommandContext(t.Context(), "sh", "-ec", strings.Join(deletions.FindAllString(out, -1), "\n")).CombinedOutput()
	require.NoError(t, err, string(said))
	assert.NotContains(t, d.run(t, 0, "", erase...), "Qdrant's own snapshots")
	assert.Contains(t, first.Call(t, "GET", "/collections/other/snapshots", ""), filepath.Base(unrelated))
}
