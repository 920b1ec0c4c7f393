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
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/google/go-containerregistry/pkg/registry"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/dev/repository"
	"github.com/qdrant-shepherd/shepherd/tests/internal/cluster"
	"github.com/qdrant-shepherd/shepherd/tests/internal/evidence"
	"github.com/qdrant-shepherd/shepherd/tests/internal/images"
	"github.com/qdrant-shepherd/shepherd/tests/internal/manual"
	"github.com/qdrant-shepherd/shepherd/tests/internal/objectstore"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// TestMakeInstall: Given a bare kind cluster, a registry and a bucket; When somebody types docs/first-day.md; Then each command
// prints what the page shows, the deleted points are back, and backups go on. A second run restarts nothing, and no run replaces the keys.
func TestMakeInstall(t *testing.T) {
	c := requireCluster(t)
	minio, _ := startBackupStore(t, c)
	requireImages(t, c, images.Nginx)
	const namespace = "make-install"
	expectDenials(namespace) // `helm uninstall` deletes the Roles before the pods have stopped.
	home, pulls := t.TempDir(), &heldPulls{}
	server := filepath.Join(home, "server.yaml")
	require.NoError(t, os.WriteFile(server, []byte(images.QdrantValues()), 0o600))
	env := []string{
		"OCI_REGISTRY=" + localRegistry(t, c, pulls) + "/team", "NAMESPACE=" + namespace, "FIT=values/values-kind.yaml " + server,
		"BUCKET=" + objectstore.Bucket, "ENDPOINT=" + minio.URL, "YES=1", "ROLLOUT_TIMEOUT=" + timeouts.Rollout.String(),
		"KUBECONFIG=" + filepath.Join(home, "kubeconfig"), "TMPDIR=" + home, "no_proxy=localhost",
		"HELM_CACHE_HOME=" + home, "HELM_CONFIG_HOME=" + home, "DOCKER_CONFIG=" + home,
	}
	for name, value := range objectstore.Keys(objectstore.Root) {
		env = append(env, name+"="+value)
	}
	t.Cleanup(func() {
		uninstall := exec.CommandContext(context.Background(), "helm", "uninstall", "q", "-n", namespace, "--ignore-not-found", "--kubeconfig", c.Kubeconfig)
		assert.NoError(t, uninstall.Run())
		assert.NoError(t, c.DeleteNamespace(context.Background(), namespace))
	})
	evidence.OnFailure(t, c, namespace)
	root, err := repository.Root()
	require.NoError(t, err)
	shell := manual.NewShell(t, root, env...)
	shell.Watch = pulls
	shell.Type(t, fmt.Sprintf(`kubectl config view --flatten --kubeconfig '%s' >"$KUBECONFIG"`, c.Kubeconfig))
	refused := func(command, why string) {
		said := shell.Type(t, "if "+command+"; then false; fi")
		assert.Contains(t, said, why)
		assert.NotContains(t, said, "Publishing")
	}
	page := manual.Blocks(t, "first-day.md")
	last := slices.IndexFunc(page, func(b manual.Block) bool { return b.Heading == "Uninstall" })

	step(t, "the default profiles do not fit kind", func() { refused("make install", "YES=1 does not accept that") })
	step(t, "the first day", func() { typeFirstDay(t, shell, page[:last]) })
	step(t, "the points are back, and backups go on", func() {
		assert.Contains(t, shell.Type(t, "vector query docs --id 7 --id 1001"), `{"n":7}`)
		backups, err := minio.Catalog(t, objectstore.Bucket, namespace+"/q-qdrant").List(t.Context())
		require.NoError(t, err)
		require.GreaterOrEqual(t, len(backups), 3, "scheduled ones may have run too")
		assert.EqualValues(t, 1001, backups[len(backups)-1].Points)
		assert.Contains(t, shell.Type(t, "kubectl get cronjob q-qdrant-backup -o 'jsonpath=suspend={.spec.suspend}'"), "suspend=false")
		assert.Regexp(t, "kept [3-6] backups", shell.Type(t, "kubectl shepherd prune"))
	})
	step(t, "a second run keeps the values, the keys and the pods", func() {
		before := podsAndKeys(t, c, namespace)
		assert.Regexp(t, `Phase: +Succeeded`, shell.Type(t, "make install"))
		assert.Equal(t, before, podsAndKeys(t, c, namespace))
	})
	step(t, "old claims get neither the default profiles nor new keys", func() {
		typeFirstDay(t, shell, page[last:])
		refused("make install", "docs/operations/uninstall.md")
		shell.Type(t, "kubectl delete secret qdrant-keys")
		refused(`make install VALUES="$profiles $DAY/cluster.yaml $DAY/four.yaml"`, "is of an earlier release")
	})
}

// typeFirstDay uses free local ports, and takes the good backup from the warning, as the page tells its reader.
func typeFirstDay(t *testing.T, shell *manual.Shell, blocks []manual.Block) {
	t.Helper()
	free, err := qdrantprocess.FreePorts(t.Context(), 2)
	require.NoError(t, err)
	ports := strings.NewReplacer(
		"6333:", fmt.Sprint(free[0], ":"), "localhost:6333", fmt.Sprint("localhost:", free[0]),
		"6334:", fmt.Sprint(free[1], ":"), "localhost:6334", fmt.Sprint("localhost:", free[1]))
	var said string
	for _, block := range blocks {
		if block.Language == "text" {
			manual.RequirePrinted(t, block, said)
			continue
		}
		said = shell.Type(t, ports.Replace(block.Text))
		if _, rest, warned := strings.Cut(said, "restore it with --backup "); warned {
			shell.Type(t, "GOOD="+strings.Fields(rest)[0])
		}
	}
}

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
	require.Len(t, pods, 7)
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
