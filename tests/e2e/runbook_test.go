//go:build e2e

package e2e

import (
	"context"
	"os"
	"os/exec"
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/tests/internal/objectstore"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// runbook returns the blocks of commands of a page in docs/operations.
func runbook(t *testing.T, name string) (blocks []string) {
	t.Helper()
	page, err := os.ReadFile("../../docs/operations/" + name)
	require.NoError(t, err)
	for _, block := range regexp.MustCompile("(?s)```bash\n(.*?)```").FindAllSubmatch(page, -1) {
		blocks = append(blocks, string(block[1]))
	}
	return blocks
}

// shell runs a script in a directory as the runbooks expect it: in the namespace, with the function job of restore.md, and with a key of the store.
func (d *deployment) shell(t *testing.T, directory, script string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*timeouts.Rollout)
	defer cancel()
	command := exec.CommandContext(ctx, "bash", "-ec", `kubectl() { command kubectl --namespace `+d.namespace+` "$@"; }`+"\n"+runbook(t, "restore.md")[1]+script)
	command.Dir, command.Env, command.WaitDelay = directory, append(os.Environ(), "KUBECONFIG="+d.cluster.Kubeconfig), time.Second
	for name, value := range objectstore.Keys("restore") {
		command.Env = append(command.Env, name+"="+value)
	}
	output, err := command.CombinedOutput()
	t.Logf("%s\n%s", script, output)
	require.NoError(t, err)
	return string(output)
}
