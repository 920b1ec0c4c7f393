//go:build e2e

package e2e

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/google/go-containerregistry/pkg/registry"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/qdrant-shepherd/shepherd/client/childprocess"
	"github.com/qdrant-shepherd/shepherd/internal/dev/repository"
	"github.com/qdrant-shepherd/shepherd/tests/internal/cluster"
	"github.com/qdrant-shepherd/shepherd/tests/internal/evidence"
	"github.com/qdrant-shepherd/shepherd/tests/internal/images"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// TestMakeInstall: Given a bare kind cluster and a registry on loopback; When somebody follows docs/install.md; Then the
// release passes `helm test`, the plugin shows its status, a second run restarts nothing, and no run replaces the keys.
func TestMakeInstall(t *testing.T) {
	c := requireCluster(t)
	requireGateway(t, c)
	requireImages(t, c, images.Nginx)
	root, err := repository.Root()
	require.NoError(t, err)
	const namespace = "make-install"
	expectDenials(namespace) // `helm uninstall` deletes the Roles before the pods have stopped.
	home, pulls := t.TempDir(), &heldPulls{}
	address := localRegistry(t, c, pulls)
	run := func(ctx context.Context, script string) (string, error) {
		command := exec.CommandContext(ctx, "bash", "-euo", "pipefail", "-c", script)
		command.Dir = root
		command.Env = append(os.Environ(), "KUBECONFIG="+c.Kubeconfig, "OCI_REGISTRY="+address+"/team", "NAMESPACE="+namespace, "YES=1", "T="+home,
			"HELM_CACHE_HOME="+home, "HELM_CONFIG_HOME="+home, "DOCKER_CONFIG="+home, "PATH="+home+string(os.PathListSeparator)+os.Getenv("PATH"))
		command.Env = append(command.Env, "ROLLOUT_TIMEOUT="+timeouts.Rollout.String())
		var said strings.Builder
		output := io.MultiWriter(&said, t.Output(), pulls)
		command.Stdout, command.Stderr = output, output
		t.Logf("$ %s", script)
		err := childprocess.Run(ctx, command)
		return said.String(), err
	}
	works := func(script string) string {
		said, err := run(t.Context(), script)
		require.NoError(t, err)
		return said
	}
	refused := func(script, why string) {
		said, err := run(t.Context(), script)
		require.Error(t, err)
		assert.Contains(t, said, why)
		assert.NotContains(t, said, "Publishing")
	}
	t.Cleanup(func() {
		_, err := run(context.Background(), `helm uninstall q -n "$NAMESPACE" --ignore-not-found; kubectl delete namespace "$NAMESPACE" --ignore-not-found --wait=false`)
		assert.NoError(t, err)
	})
	evidence.OnFailure(t, c, namespace)

	step(t, "the default profiles do not fit kind", func() { refused("make install", "YES=1 does not accept that") })
	const profiles = "values/values-prod.yaml values/values-hardened.yaml values/values-low-latency.yaml values/values-kind.yaml"
	const install = `make install VALUES="` + profiles + ` $T/kind.yaml"`
	step(t, "the plugin writes the values that fit", func() {
		works(`make plugin PLUGIN_DIR="$T"`)
		works(`kubectl shepherd preflight -n "$NAMESPACE" -f ` + strings.ReplaceAll(profiles, " ", " -f ") + ` -o values >"$T/kind.yaml"; cat "$T/kind.yaml"`)
	})
	step(t, "make install", func() {
		assert.Regexp(t, `Phase: +Succeeded`, works(install))
		assert.Contains(t, works(`kubectl shepherd status -n "$NAMESPACE"`), "q-qdrant-2")
	})
	step(t, "vector and curl reach it through a port-forward", func() {
		assert.Contains(t, works(throughPortForward), `{"count":1}`)
	})
	step(t, "a second run keeps the values, the keys and the pods", func() {
		before := podsAndKeys(t, c, namespace)
		assert.Regexp(t, `Phase: +Succeeded`, works("make install"))
		assert.Equal(t, before, podsAndKeys(t, c, namespace))
	})
	step(t, "old claims get neither the default profiles nor new keys", func() {
		works(`helm uninstall q -n "$NAMESPACE"`)
		refused("make install", "docs/operations/uninstall.md")
		works(`kubectl delete secret qdrant-keys -n "$NAMESPACE"`)
		refused(install, "is of an earlier release")
	})
}

// throughPortForward is "Connect" of docs/install.md, on free ports.
const throughPortForward = `
export QDRANT_API_KEY=$(kubectl -n "$NAMESPACE" get secret qdrant-keys -o go-template='{{index .data "api-key" | base64decode}}')
kubectl -n "$NAMESPACE" get configmap q-qdrant-trust -o go-template='{{index .data "ca.crt"}}' >"$T/ca.crt"
kubectl -n "$NAMESPACE" port-forward service/q-qdrant-proxy :6333 :6334 >"$T/forward" &
trap "kill $!" EXIT
until grep -qs -- '-> 6334' "$T/forward"; do kill -0 $!; sleep 0.2; done
port() { sed -n "s/.*127.0.0.1:\([0-9]*\) -> $1/\1/p" "$T/forward"; }
echo '{"id": 1, "vector": [1, 0]}' >"$T/one.jsonl"
go run ./client/cmd/vector load "$T/one.jsonl" --collection one --target "localhost:$(port 6334)" --ca "$T/ca.crt" --server-name q-qdrant-proxy
curl -sS --noproxy '*' --cacert "$T/ca.crt" --resolve "q-qdrant-proxy:$(port 6333):127.0.0.1" --header "api-key: $QDRANT_API_KEY" \
  --header 'content-type: application/json' --data '{}' "https://q-qdrant-proxy:$(port 6333)/collections/one/points/count"
`

// heldPulls refuses the nodes until the output of make install has said that they cannot pull.
type heldPulls struct{ reported atomic.Bool }

func (h *heldPulls) Write(output []byte) (int, error) {
	if bytes.Contains(output, []byte("cannot be pulled")) {
		h.reported.Store(true)
	}
	return len(output), nil
}

func (h *heldPulls) guard(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !h.reported.Load() {
			http.Error(w, "the package is private", http.StatusForbidden)
			return
		}
		next.ServeHTTP(w, r)
	})
}

func withImmutableTags(next http.Handler) http.Handler {
	var pushed sync.Map
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		isTag := strings.Contains(r.URL.Path, "/manifests/") && !strings.Contains(r.URL.Path, "sha256:")
		if isTag && r.Method == http.MethodPut {
			if _, again := pushed.LoadOrStore(r.URL.Path, true); again {
				http.Error(w, "the tag is immutable", http.StatusBadRequest)
				return
			}
		}
		next.ServeHTTP(w, r)
	})
}

// podsAndKeys returns the UID and the restarts of each pod that runs for good, and the version of the Secret with the keys.
func podsAndKeys(t *testing.T, c *cluster.Cluster, namespace string) map[string]string {
	t.Helper()
	keys, err := c.CoreV1().Secrets(namespace).Get(t.Context(), "qdrant-keys", metav1.GetOptions{})
	require.NoError(t, err)
	found := map[string]string{keys.Name: keys.ResourceVersion}
	pods, err := c.Pods(t.Context(), namespace, "app in (qdrant, qdrant-shepherd, qdrant-proxy)")
	require.NoError(t, err)
	require.Len(t, pods, 6)
	for _, pod := range pods {
		found[pod.Name] = fmt.Sprint(pod.UID, pod.DeletionTimestamp, pod.Status.ContainerStatuses[0].RestartCount)
	}
	return found
}

// localRegistry starts a registry on loopback, and has the nodes pull that name through the gateway of their network, as
// kind's guide to local registries does.
func localRegistry(t *testing.T, c *cluster.Cluster, pulls *heldPulls) string {
	t.Helper()
	workers, err := c.Workers(t.Context())
	require.NoError(t, err)
	gateway, err := exec.CommandContext(t.Context(), "docker", "inspect", "--format", "{{.NetworkSettings.Networks.kind.Gateway}}", workers[0].Name).Output()
	require.NoError(t, err)
	handler := registry.New(registry.Logger(log.New(io.Discard, "", 0)))
	local, forNodes := httptest.NewServer(withImmutableTags(handler)), httptest.NewUnstartedServer(pulls.guard(handler))
	t.Cleanup(local.Close)
	require.NoError(t, forNodes.Listener.Close())
	forNodes.Listener, err = net.Listen("tcp", net.JoinHostPort(strings.TrimSpace(string(gateway)), "0"))
	require.NoError(t, err)
	forNodes.Start()
	t.Cleanup(forNodes.Close)

	address := fmt.Sprintf("localhost:%d", local.Listener.Addr().(*net.TCPAddr).Port)
	script := fmt.Sprintf(`mkdir -p %[1]s && echo '[host."%[2]s"]' >%[1]s/hosts.toml`, filepath.Join("/etc/containerd/certs.d", address), forNodes.URL)
	for _, worker := range workers {
		require.NoError(t, c.OnNode(t.Context(), worker.Name, "sh", "-c", script))
	}
	return address
}
