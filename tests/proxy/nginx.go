// Package proxy tests the configuration that the chart makes for nginx, with a real nginx in front of a real server.
package proxy

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/childprocess"
	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// binaryVariable names the nginx to test with, if it is not the one in the PATH.
const binaryVariable = "NGINX_BIN"

// nginx is a proxy that runs until the test ends.
type nginx struct {
	http, grpc, status, measures string // addresses; shepherd can measure the requests at the last one
	directory                    string
}

// start runs nginx with the configuration of the chart, with shepherd, for some values below `proxy` and some other sections.
func start(t testing.TB, server *qdrantprocess.Server, values string, sections ...string) *nginx {
	t.Helper()
	return startBefore(t, server, addressesOf(server), values, sections...)
}

// addresses are those of a server or a Service.
type addresses struct{ rest, grpc string }

func addressesOf(server *qdrantprocess.Server) addresses {
	return addresses{strings.TrimPrefix(server.URL(), "http://"), server.GRPC()}
}

// startBefore is start with a Service for searches. Session affinity leads all else to the server.
func startBefore(t testing.TB, server *qdrantprocess.Server, searches addresses, values string, sections ...string) *nginx {
	t.Helper()
	binary := os.Getenv(binaryVariable)
	if binary == "" {
		var err error
		if binary, err = exec.LookPath("nginx"); err != nil {
			t.Skipf("SKIP: there is no nginx; install it, or set %s to its path", binaryVariable)
		}
	}
	objects := chart.Render(t, "{proxy: {enabled: true, "+values+"}, shepherd: {enabled: true, image: {repository: shepherd}}, "+strings.Join(sections, ", ")+"}")
	n := &nginx{http: qdrantprocess.FreeAddress(t), grpc: qdrantprocess.FreeAddress(t), status: qdrantprocess.FreeAddress(t), measures: qdrantprocess.FreeAddress(t), directory: t.TempDir()}
	configuration := strings.NewReplacer( // what differs between a pod and this machine
		"listen 6333", "listen "+n.http,
		"listen 6334", "listen "+n.grpc,
		"listen 8080", "listen "+n.status,
		"127.0.0.1:6339", n.measures,
		"q-qdrant-upstream:6333", strings.TrimPrefix(server.URL(), "http://"),
		"q-qdrant-upstream:6334", server.GRPC(),
		"q-qdrant-searches:6333", searches.rest,
		"q-qdrant-searches:6334", searches.grpc,
		"include /tmp/resolver.conf;", "",
		"q-qdrant-$ordinal.q-qdrant-headless."+chart.Namespace+".svc.cluster.local:6333", strings.TrimPrefix(server.URL(), "http://"),
		"/tmp/", n.directory+"/",
		"/dev/stdout", n.directory+"/access.log",
		"default /tls;", "default "+n.directory+";",
	).Replace(slices.Collect(maps.Values(objects.ConfigMap(t, "q-qdrant-proxy").Data))[0])
	path := filepath.Join(n.directory, "nginx.conf")
	require.NoError(t, os.WriteFile(path, []byte(configuration), 0o600))
	options := "daemon off;"
	if os.Getuid() == 0 { // nginx would change to another user, which may not exist
		options += " user root root;"
	}
	log := filepath.Join(n.directory, "log")
	command := exec.CommandContext(context.WithoutCancel(t.Context()), binary, "-c", path, "-e", "stderr", "-g", options)
	process, err := childprocess.Start(command, childprocess.Files{Log: log})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, process.Stop(timeouts.Patience)) })
	require.NoError(t, wait.Until(t.Context(), "nginx to listen", wait.Options{}, func(ctx context.Context) error {
		if !process.Running() {
			text, err := os.ReadFile(log)
			return wait.Permanent(errors.Join(fmt.Errorf("it ended: %s", text), err))
		}
		connection, err := new(net.Dialer).DialContext(ctx, "tcp", n.status)
		if err != nil {
			return err
		}
		return connection.Close()
	}))
	return n
}

// accessLog returns the lines of the access log.
func (n *nginx) accessLog(t *testing.T) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(n.directory, "access.log"))
	require.NoError(t, err)
	return string(text)
}
