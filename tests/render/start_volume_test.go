package render

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// file writes a file on the data volume.
func (p *peer) file(t *testing.T, name, text string) *peer {
	t.Helper()
	path := filepath.Join(p.dir, "storage", name)
	require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
	require.NoError(t, os.WriteFile(path, []byte(text), 0o644))
	return p
}

func TestStartOnCollectionsFromOutsideACluster(t *testing.T) {
	t.Parallel()
	type start struct {
		values, state, says string
		starts              bool
	}
	each(t, map[string]start{
		"cluster mode is turned on": {state: refused, says: "not starting: .*cluster.enabled=false.*cluster.allowUnclusteredData"},
		"the user accepts that":     {state: refused, values: `cluster: {allowUnclusteredData: true}`, says: "warning", starts: true},
		"it is turned off again":    {state: refused, values: `{replicas: 1, cluster: {enabled: false}}`, says: "^$", starts: true},
		"it was turned on earlier":  {state: joined, says: "warning: storage/collections/c .*can erase it", starts: true},
	}, func(t *testing.T, c start) {
		p := newPeer(t, "q-qdrant-0", c.values).state(t, c.state)
		p.file(t, "collections/c/config.json", `{"uuid":null}`).start(t)
		require.Error(t, <-p.done, "the stub of the server fails too")
		assert.Regexp(t, c.says, p.stderr.String())
		_, err := os.Stat(filepath.Join(p.dir, "started"))
		assert.Equal(t, c.starts, err == nil)
	})
}

const (
	segment      = "collections/c/0/segments/s/"
	notLoaded    = "collections/c/shard_0.initializing"
	preservedIDs = ".shepherd/damaged/c/0/segments/s/mutable_id_tracker.versions"
)

// replica writes the files of a replica with points, except for some.
func (p *peer) replica(t *testing.T, except ...string) *peer {
	t.Helper()
	for _, name := range []string{
		"collections/c/config.json", "collections/c/0/shard_config.json", "collections/c/0/replica_state.json",
		segment + "segment.json", segment + "version.info", segment + "mutable_id_tracker.mappings", segment + "mutable_id_tracker.versions",
		segment + "vector_storage/matrix.dat", segment + "vector_storage/deleted.dat",
	} {
		if !slices.Contains(except, filepath.Base(name)) {
			p.file(t, name, "data")
		}
	}
	return p.state(t, joined)
}

func (p *peer) has(name string) bool {
	_, err := os.Stat(filepath.Join(p.dir, "storage", name))
	return err == nil
}

func TestStartFindsDamageThatTheServerWouldHide(t *testing.T) {
	t.Parallel()
	type damage struct {
		missing           string
		unloaded, refused bool
	}
	each(t, map[string]damage{
		"none":                {},
		"no version":          {missing: "version.info", unloaded: true},
		"no vectors":          {missing: "matrix.dat", unloaded: true},
		"no ids":              {missing: "mutable_id_tracker.mappings", unloaded: true},
		"an interrupted save": {missing: "version.info mutable_id_tracker.mappings mutable_id_tracker.versions"},
		"an interrupted drop": {missing: "shard_config.json replica_state.json"},
		"no collection":       {missing: "config.json", refused: true},
		"no replica states":   {missing: "replica_state.json", refused: true},
	}, func(t *testing.T, c damage) {
		p := newPeer(t, "q-qdrant-0", "").replica(t, strings.Fields(c.missing)...).start(t)
		require.Error(t, <-p.done, "the stub of the server fails too")
		assert.Equal(t, c.unloaded, p.has(notLoaded))
		assert.Equal(t, c.unloaded, p.has(preservedIDs))
		assert.Equal(t, !c.refused, p.has("../started"))
		assert.Equal(t, c.refused, strings.Contains(p.stderr.String(), c.missing+" is empty or missing"))
	})
}

func TestStartRemovesOnlyItsOwnFlag(t *testing.T) {
	t.Parallel()
	for content, stays := range map[string]bool{"": true, segment: false} {
		p := newPeer(t, "q-qdrant-0", "").replica(t).file(t, notLoaded, content)
		p.start(t).arguments(t)
		assert.Equal(t, stays, p.has(notLoaded))
	}
}

func TestStartToleratesLoadErrorsOnlyWithPreservedFiles(t *testing.T) {
	t.Parallel()
	const tolerant = `[ -n "$QDRANT__STORAGE__HANDLE_COLLECTION_LOAD_ERRORS" ] || exit 101; rm -r storage/collections; exit 7`
	type start struct {
		server, earlier, preserved, says string
		code                             int
	}
	each(t, map[string]start{
		"a damaged replica":       {server: tolerant, code: 7, preserved: "data"},
		"earlier files stay":      {server: tolerant, code: 7, earlier: "earlier", preserved: "earlier"},
		"other damage":            {server: "exit 101", code: 101, preserved: "data", says: "kubectl shepherd replace q-qdrant-0"},
		"a panic after the start": {server: "touch .qdrant-initialized; exit 101", code: 101},
	}, func(t *testing.T, c start) {
		p := newPeer(t, "q-qdrant-0", withShepherd).replica(t)
		p.file(t, "../shepherd/arguments", "").file(t, "../qdrant", "#!/bin/sh\n"+c.server)
		if c.earlier != "" {
			p.file(t, preservedIDs, c.earlier)
		}
		require.Error(t, <-p.start(t).done)
		assert.Equal(t, c.code, p.cmd.ProcessState.ExitCode())
		assert.Contains(t, p.stderr.String(), c.says)
		preserved, _ := os.ReadFile(filepath.Join(p.dir, "storage", preservedIDs))
		assert.Equal(t, c.preserved, string(preserved))
	})
}
