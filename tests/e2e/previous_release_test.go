//go:build e2e

package e2e

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/tests/internal/cluster"
	"github.com/qdrant-shepherd/shepherd/tests/internal/images"
	"github.com/qdrant-shepherd/shepherd/tests/internal/release"
)

// TestPreviousRelease: Given the production profile of the last recorded release, with its own chart and shepherd, and a ledger; When it
// is upgraded with --reuse-values; Then no acknowledged write is lost.
func TestPreviousRelease(t *testing.T) {
	c := requireCluster(t)
	requireImages(t, c, images.Shepherd)
	records, err := filepath.Glob("../compatibility/testdata/releases/*")
	require.NoError(t, err)
	last := records[len(records)-1]
	tree, tag := buildRelease(t, c, last[strings.LastIndex(last, "-")+1:])
	d := prepare(t, c)
	d.shepherd = true
	values := d.values(t, fmt.Sprintf("shepherd: {image: {tag: %q}}", tag))
	values.Files = []string{tree + "/values/values-prod.yaml", tree + "/values/values-kind.yaml"}
	d.Install(t, tree+"/charts/qdrant", values)
	d.WaitReady(t, 3)
	d.awaitOneCluster(t, 3)
	x, before := d.beginLedger(t, 2), uids(d.Pods(t))

	d.Upgrade(t, release.Chart, release.Values{Args: []string{"--reuse-values"}, YAML: []string{presentShepherd}})
	d.WaitReady(t, 3)
	for name, uid := range uids(d.Pods(t)) {
		assert.NotEqual(t, before[name], uid, name)
	}
	x.requireWrites(t, "after")
	x.awaitWhole(t, 3)
	x.judge(t)
}

// buildRelease returns the source tree of a commit, and the tag of its image of shepherd, which it loads into the cluster.
func buildRelease(t *testing.T, c *cluster.Cluster, commit string) (tree, tag string) {
	t.Helper()
	tree, tag = t.TempDir(), "release-"+commit
	name := strings.TrimSuffix(images.Shepherd, "dev") + tag
	script := `git -C ../.. archive "$1" | tar -x -C "$2"`
	if images.Present(t.Context(), name) != nil {
		script += `; make -C "$2" image SHEPHERD_IMAGE="$3"`
	}
	output, err := exec.CommandContext(t.Context(), "bash", "-eo", "pipefail", "-c", script, "-", commit, tree, name).CombinedOutput()
	require.NoError(t, err, "building release %s; in a shallow clone, run git fetch --unshallow\n%s", commit, output)
	requireImages(t, c, name)
	return tree, tag
}
