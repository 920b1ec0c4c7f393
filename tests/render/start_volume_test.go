package render

import (
	"os"
	"path/filepath"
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
		<-p.done
		assert.Regexp(t, c.says, p.stderr.String())
		_, err := os.Stat(filepath.Join(p.dir, "started"))
		assert.Equal(t, c.starts, err == nil)
	})
}
