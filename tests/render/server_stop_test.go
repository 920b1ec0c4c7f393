package render

import (
	"bufio"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/servertest"
)

// untilTheServerEnds replaces sleep, so that the server gets one signal on any machine.
const untilTheServerEnds = `BASH_FUNC_sleep%%=() { while kill -0 "$server"; do /bin/sleep 0.01; done; }`

func TestARESTClientDoesNotKeepAStoppingServerRunning(t *testing.T) {
	t.Parallel()
	servertest.RequireBinary(t)
	binary, err := filepath.Abs(os.Getenv("QDRANT_BIN"))
	require.NoError(t, err)
	ports, err := qdrantprocess.FreePorts(t.Context(), 2)
	require.NoError(t, err)
	p, log := underShepherd(t, "q-qdrant-0", `exec "$QDRANT_BIN"`), &output{}
	p.sidecar(t, func(http.ResponseWriter, *http.Request) {})
	p.cmd.Env = append(p.cmd.Env, append(qdrantprocess.Environment(p.dir, ports[0], ports[1]), "QDRANT_BIN="+binary, untilTheServerEnds)...)
	p.cmd.Stdout, p.cmd.SysProcAttr = log, &syscall.SysProcAttr{Setpgid: true}
	p.cmd.Cancel = func() error { return syscall.Kill(-p.cmd.Process.Pid, syscall.SIGKILL) }
	p.start(t)

	// A server that has answered on both ports has installed its signal handlers.
	answered := func(port int, request string) net.Conn {
		var connection net.Conn
		require.Eventually(t, func() bool {
			connection, err = (&net.Dialer{}).DialContext(t.Context(), "tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
			return err == nil
		}, wait, 10*time.Millisecond, "%s", log)
		_, err = connection.Write([]byte(request))
		require.NoError(t, err)
		_, err = bufio.NewReader(connection).ReadByte()
		require.NoError(t, err)
		return connection
	}
	require.NoError(t, answered(ports[1], "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n").Close())
	client := answered(ports[0], "GET /healthz HTTP/1.1\r\nHost: q\r\n\r\n")
	defer func() { _ = client.Close() }()

	require.NoError(t, p.cmd.Process.Signal(syscall.SIGTERM))
	require.NoError(t, <-p.done, "%s", log)
	assert.Contains(t, log.String(), "starting forced shutdown")
	assert.NotContains(t, log.String(), "graceful worker shutdown", "it has waited for the client")
}
