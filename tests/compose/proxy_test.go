//go:build compose

package compose

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
)

const proxyFile = root + "/compose/compose.proxy.yaml"

// Given the stack with its proxy, when the server is replaced, then both are healthy again, and clients reach the server through the
// proxy as before. tests/proxy has the rest: this configuration of nginx is the chart's.
func TestProxy(t *testing.T) {
	t.Parallel()
	stack := newStack(t, []string{"qdrant", "proxy"}, nil, stackFile, proxyFile)
	for _, options := range [][]string{nil, {"--force-recreate", "qdrant"}} {
		stack.must(t, append([]string{"up", "--detach", "--wait"}, options...)...)
		proxy := answering(t, "http://"+stack.address(t, "nginx", "8333"))
		response := proxy.send(t, http.MethodGet, "/collections", nil, "Origin", proxy.url)
		assert.Equal(t, http.StatusOK, response.StatusCode)
		assert.Equal(t, "nosniff", response.Header.Get("X-Content-Type-Options"))
		assert.Contains(t, stack.must(t, "logs", "--no-log-prefix", "proxy"), `"path":"/collections"`)
		assert.Equal(t, http.StatusForbidden, proxy.status(t, http.MethodGet, "/metrics", nil), "a path that the proxy refuses")
		assert.Equal(t, http.StatusOK, stack.ready(t).status(t, http.MethodGet, "/metrics", nil), "the same path beside the proxy")
	}
	refusesOtherSites(t, answering(t, "http://"+stack.address(t, "nginx", "8333")))
	assert.Equal(t, []string{"6334/tcp"}, stack.published(t, "proxy"))
	host := stack.inspect(t, "proxy").HostConfig
	assert.True(t, host.ReadonlyRootfs)
	assert.Equal(t, []string{"ALL"}, host.CapDrop)
}
