package render

import (
	"errors"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/fence"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/watch"
	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
)

func TestAFenceEndsTheServerAndKeepsTheContainer(t *testing.T) {
	t.Parallel()
	p := underShepherd(t, "q-qdrant-0", `trap '' TERM; touch running "$QDRANT_INIT_FILE_PATH"; echo "runs with $1" >&2; while :; do /bin/sleep 0.01; done`)
	file, initialized := filepath.Join(p.dir, "shepherd", fence.File), filepath.Join(p.dir, "init", "initialized")
	p.cmd.Env = append(p.cmd.Env, "QDRANT_INIT_FILE_PATH="+initialized)
	require.NoError(t, os.WriteFile(filepath.Join(p.dir, "shepherd", "arguments-once"), []byte("--reinit\n"), 0o600))
	p.sleeps(t, "0.01")
	p.start(t).says(t, "runs with --reinit")

	require.NoError(t, os.WriteFile(file, nil, 0o600))
	p.says(t, "the server is fenced")
	assert.NoFileExists(t, initialized, "the liveness probe passes without it")
	require.NoError(t, os.Remove(file))
	p.says(t, "runs with --uri")

	require.NoError(t, os.WriteFile(file, nil, 0o600))
	require.Eventually(t, func() bool { return strings.Count(p.stderr.String(), "is fenced") == 2 }, wait, 5*time.Millisecond)
	p.terminate(t)
	assert.NoError(t, <-p.done, "a fenced pod stops at once")
}

func TestADrainOutlastsAFence(t *testing.T) {
	t.Parallel()
	for _, reason := range []watch.Reason{watch.ForDrain, watch.ForKubernetes} {
		t.Run(string(reason), func(t *testing.T) { testAHoldOutlastsAFence(t, reason) })
	}
}

func testAHoldOutlastsAFence(t *testing.T, reason watch.Reason) {
	t.Helper()
	p := underShepherd(t, "q-qdrant-0", `trap 'exit 0' TERM; touch running; echo "runs" >&2; while :; do /bin/sleep 0.01; done`)
	file, stop := filepath.Join(p.dir, "shepherd", fence.File), filepath.Join(p.dir, "shepherd", watch.StopFile)
	p.sleeps(t, "0.5")
	p.start(t).says(t, "runs")
	require.NoError(t, os.WriteFile(stop, []byte("9999999999 "+reason+"\n"), 0o600))
	p.terminate(t)
	require.NoError(t, os.WriteFile(file, nil, 0o600))
	p.says(t, "the server is fenced")
	require.NoError(t, os.Remove(file))
	require.Eventually(t, func() bool { return strings.Count(p.stderr.String(), "runs\n") == 2 }, wait, 5*time.Millisecond)
	require.NoError(t, errors.Join(os.WriteFile(stop+".new", []byte("1 drained\n"), 0o600), os.Rename(stop+".new", stop)))
	assert.NoError(t, <-p.done)
}

func TestTheLivenessProbeOfAServerThatCanBeFenced(t *testing.T) {
	t.Parallel()
	probe, initialized := chart.Render(t, withShepherd).Server(t).LivenessProbe.Exec.Command[2], t.TempDir()
	passes := func(server *httptest.Server, file string) bool {
		address := strings.Replace(server.Listener.Addr().String(), ":", "/", 1)
		cmd := exec.CommandContext(t.Context(), bash(t), "-c", strings.Replace(probe, "localhost/6333", address, 1))
		cmd.Env = []string{"QDRANT_INIT_FILE_PATH=" + file}
		return cmd.Run() == nil
	}
	for _, server := range []*httptest.Server{httptest.NewServer(nil), httptest.NewTLSServer(nil)} {
		assert.True(t, passes(server, initialized))
		server.Close()
		assert.False(t, passes(server, initialized))
		assert.True(t, passes(server, filepath.Join(initialized, "missing")), "fenced")
	}
}
