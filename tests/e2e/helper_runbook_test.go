//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/qdrant-shepherd/shepherd/tests/internal/manual"
	"github.com/qdrant-shepherd/shepherd/tests/internal/objectstore"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// runbook returns the blocks of commands of a page in docs/operations.
func runbook(t *testing.T, name string) []string {
	t.Helper()
	return runbookFrom(t, name, "")
}

// runbookFrom returns those blocks that follow a heading.
func runbookFrom(t *testing.T, name, heading string) (blocks []string) {
	t.Helper()
	reached := heading == ""
	for _, block := range manual.Blocks(t, "operations/"+name) {
		reached = reached || block.Heading == heading
		if reached && block.Language == "bash" {
			blocks = append(blocks, block.Text)
		}
	}
	require.NotEmpty(t, blocks, "%s has no commands under the heading %q", name, heading)
	return blocks
}

// buildShepherd puts shepherd and its plugin into bin/, which is on the PATH.
var buildShepherd = sync.OnceValue(func() error {
	output, err := exec.CommandContext(context.Background(), "bash", "-ec", "cd ../..; go build -ldflags '-s -w' -o bin/ ./cmd/shepherd; ln -sf shepherd bin/kubectl-shepherd").CombinedOutput()
	if err != nil {
		return fmt.Errorf("building shepherd: %w: %s", err, output)
	}
	return nil
})

// kubeconfigOf writes a kubeconfig that has a context for each release, with the name of its namespace. The first is the current one.
func kubeconfigOf(t *testing.T, releases ...*deployment) string {
	t.Helper()
	config, err := clientcmd.LoadFromFile(releases[0].cluster.Kubeconfig)
	require.NoError(t, err)
	require.NoError(t, clientcmd.ResolveLocalPaths(config))
	for _, d := range releases {
		config.Contexts[d.namespace] = config.Contexts[config.CurrentContext].DeepCopy()
		config.Contexts[d.namespace].Namespace = d.namespace
	}
	config.CurrentContext = releases[0].namespace
	path := filepath.Join(t.TempDir(), "kubeconfig")
	require.NoError(t, clientcmd.WriteToFile(*config, path))
	return path
}

// shell runs a script in a directory as the runbooks expect it: in the namespace, with the plugin, and with a key of the store.
func (d *deployment) shell(t *testing.T, directory, script string) string {
	t.Helper()
	require.NoError(t, buildShepherd())
	ctx, cancel := context.WithTimeout(t.Context(), 2*timeouts.Rollout)
	defer cancel()
	command := exec.CommandContext(ctx, "bash", "-ec", script)
	command.Dir, command.Env, command.WaitDelay = directory, append(os.Environ(), "KUBECONFIG="+kubeconfigOf(t, d)), time.Second
	for name, value := range objectstore.Keys("restore") {
		command.Env = append(command.Env, name+"="+value)
	}
	output, err := command.CombinedOutput()
	t.Logf("%s\n%s", script, output)
	require.NoError(t, err)
	return string(output)
}
