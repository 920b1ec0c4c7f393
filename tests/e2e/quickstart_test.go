//go:build e2e

package e2e

import (
	"context"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/childprocess"
	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/dev/repository"
	"github.com/qdrant-shepherd/shepherd/tests/internal/cluster"
	"github.com/qdrant-shepherd/shepherd/tests/internal/images"
	"github.com/qdrant-shepherd/shepherd/tests/internal/quickstart"
)

// TestQuickStart: Given a Docker engine; When somebody runs docs/quick-start.md; Then a kind cluster is up, and prints what the pages
// show; make down deletes it. The test gives the cluster a name, a directory and a port of its own.
func TestQuickStart(t *testing.T) {
	c := requireCluster(t)
	if !c.NodesAreContainers() {
		t.Skip("SKIP: the quick start makes a kind cluster, which takes a Docker engine; unset E2E_KUBECONFIG")
	}
	// Two clusters side by side take twice as long to start on two cores.
	require.NoError(t, c.Pause(t.Context()))
	t.Cleanup(func() { assert.NoError(t, c.Resume(context.Background())) })
	root, err := repository.Root()
	require.NoError(t, err)
	start, err := quickstart.Read()
	require.NoError(t, err)
	ports, err := qdrantprocess.FreePorts(t.Context(), 1)
	require.NoError(t, err)
	port := strconv.Itoa(ports[0])
	name := "qdrant-e2e-quickstart-" + port
	files, err := cluster.Directory(name)
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, os.RemoveAll(files)) })
	directory, own := filepath.Join(files, "up"), filepath.Join(files, "cities.jsonl")

	run := func(ctx context.Context, script string) string {
		t.Helper()
		command := exec.CommandContext(ctx, "bash", "-euo", "pipefail", "-c", script)
		command.Dir = root
		command.Env = append(os.Environ(), "UP=kind", "UP_DIR="+directory, "CLUSTER="+name, "KIND_NODE_IMAGE="+images.Node(),
			"QDRANT_TARGET="+net.JoinHostPort("localhost", port), "PATH="+filepath.Join(root, "bin")+string(os.PathListSeparator)+os.Getenv("PATH"))
		var said strings.Builder
		command.Stdout, command.Stderr = &said, &said
		require.NoError(t, childprocess.Run(ctx, command), said.String())
		return said.String()
	}
	t.Cleanup(func() { run(context.Background(), "make down") })
	said := ""
	step(t, "make up", func() { said = run(t.Context(), start.Up) })
	t.Log(said) // with the time of each part
	step(t, "vectors of one's own", func() {
		// A person runs the next command when kubectl has printed that it forwards the port.
		forwarded := "trap 'kill %1' EXIT\nuntil (exec 3<>/dev/tcp/localhost/" + port + ") 2>/dev/null; do kill -0 %1; sleep 0.1; done\n"
		script := strings.NewReplacer("$PWD/artifacts/up/", directory+"/", " 6334 &", " "+port+":6334 >/dev/null &", "cities.jsonl", own).
			Replace(start.Access + start.Forward + forwarded + start.Vectors)
		said += run(t.Context(), script)
	})
	assert.Empty(t, start.Missing(said, true), said)
	step(t, "make down", func() { run(t.Context(), "make down") })
	left, err := exec.CommandContext(t.Context(), "docker", "ps", "--all", "--quiet", "--filter", "name="+name).Output()
	require.NoError(t, err)
	assert.Empty(t, string(left), "containers of the cluster stay")
}
