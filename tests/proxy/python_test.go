package proxy

import (
	"net/http"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
)

// TestPythonClient: Qdrant's own client slows down under a low limit, and meets none under the defaults.
func TestPythonClient(t *testing.T) {
	t.Parallel()
	slowtest.Skip(t)
	requireProgram(t, "qdrant-python")
	server := serve(t)
	for scene, values := range map[string]string{"upload": "limits: {requestsPerSecond: 2, burst: 4}", "loop": ""} {
		for _, protocol := range []string{"rest", "grpc"} {
			n, name := start(t, server, values), scene+"-"+protocol
			call(t, http.DefaultClient, "PUT", server.URL()+"/collections/"+name, strings.NewReader(`{"vectors": {"size": 1, "distance": "Dot"}}`), "Content-Type", "application/json")
			output, err := exec.CommandContext(t.Context(), "qdrant-python", "testdata/client.py", n.REST, n.GRPC, key, name).CombinedOutput()
			require.NoError(t, err, "%s: %s", name, output)
			assert.Contains(t, call(t, http.DefaultClient, "GET", server.URL()+"/collections/"+name, nil).Text, `"points_count":1280`, name)
		}
	}
}
