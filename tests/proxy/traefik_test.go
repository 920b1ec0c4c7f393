package proxy

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"github.com/qdrant-shepherd/shepherd/client/childprocess"
	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/dev/local/profile"
	"github.com/qdrant-shepherd/shepherd/internal/dev/workload"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
	"github.com/qdrant-shepherd/shepherd/tests/internal/manual"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// TestTraefik sends REST and gRPC through a real Traefik, which reads the objects that the page's values render.
func TestTraefik(t *testing.T) {
	t.Parallel()
	slowtest.Skip(t)
	requireProgram(t, "traefik")
	values := strings.ReplaceAll(manual.Under(t, connectPage, "An Ingress").Text, "NAMESPACE", chart.Namespace)
	i := install(t, values)
	assert.NotRegexp(t, "WARNING.*Ingress", i.objects.Notes)

	t.Run("with TLS to the backend", func(t *testing.T) {
		startTraefik(t, i.objects, i.Addresses, i.Directory).requireBothProtocols(t)
	})
	t.Run("another CA is refused", func(t *testing.T) {
		other := t.TempDir()
		_, err := profile.WriteCertificate(other)
		require.NoError(t, err)
		front := startTraefik(t, i.objects, i.Addresses, other)
		assert.Eventually(t, func() bool {
			assert.Error(t, front.overREST(t.Context()))
			return strings.Contains(readFile(t, front.directory, "log"), "unknown authority")
		}, timeouts.Patience, timeouts.Patience/1000)
	})
	t.Run("without TLS", func(t *testing.T) {
		const plain = `{extraObjects: [], ingress: {serviceAnnotations: null, grpc: {serviceAnnotations: {
			traefik.ingress.kubernetes.io/service.serversscheme: h2c, traefik.ingress.kubernetes.io/service.serverstransport: null}}}}`
		objects := chart.Render(t, plain, chart.Below(values), chart.Scenario("values-prod.yaml"))
		server := qdrantprocess.Start(t, 1, qdrantprocess.Options{Single: true, APIKey: profile.APIKey}).Servers[0]
		startTraefik(t, objects, profile.AddressesOf(server), i.Directory).requireBothProtocols(t)
	})
}

type traefik struct {
	address, directory string
	trust              *tls.Config
}

func (f traefik) overREST(ctx context.Context) error {
	dial := func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, f.address)
	}
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: f.trust, DialContext: dial, DisableKeepAlives: true}}
	return send(ctx, client, "GET", "https://qdrant.example.org/collections", "")
}

func (f traefik) requireBothProtocols(t *testing.T) {
	t.Helper()
	require.NoError(t, wait.Until(t.Context(), "Traefik to read the objects", wait.Options{}, f.overREST))
	trust := f.trust.Clone()
	trust.ServerName = "grpc.example.org"
	db, err := workload.Connect(f.address, profile.APIKey, trust)
	require.NoError(t, err)
	defer func() { _ = db.Close() }()
	require.NoError(t, workload.Create(t.Context(), db, workload.Collection{Name: "c", Dim: 1}))
}

func readFile(t *testing.T, directory, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(directory, name))
	require.NoError(t, err)
	return string(text)
}

// startTraefik gives each Service the backend as its endpoint, and publishes the ca.crt of a directory as tend does.
func startTraefik(t *testing.T, objects chart.Objects, backend profile.Addresses, caDirectory string) traefik {
	t.Helper()
	directory := t.TempDir()
	trust, err := profile.WriteCertificate(directory, "*.example.org")
	require.NoError(t, err)
	public, err := json.Marshal(map[string][]byte{"tls.crt": []byte(readFile(t, directory, "tls.crt")), "tls.key": []byte(readFile(t, directory, "tls.key"))})
	require.NoError(t, err)
	api := apiServer{}
	api.add(t, "ingressclasses", `{metadata: {name: traefik}, spec: {controller: traefik.io/ingress-controller}}`)
	api.add(t, "secrets", `{metadata: {name: qdrant-public, namespace: %s}, data: %s}`, chart.Namespace, public)
	api.add(t, "configmaps", `{metadata: {name: q-qdrant-trust, namespace: %s}, data: {ca.crt: %q}}`, chart.Namespace, readFile(t, caDirectory, "ca.crt"))
	api.addRendered(t, objects, backend)
	server := httptest.NewServer(api)
	t.Cleanup(server.Close)

	front := traefik{address: qdrantprocess.FreeAddress(t), directory: directory, trust: trust}
	command := exec.CommandContext(context.WithoutCancel(t.Context()), "traefik", "--log.level=DEBUG",
		"--global.checknewversion=false", "--global.sendanonymoususage=false",
		"--entrypoints.websecure.address="+front.address, "--entrypoints.websecure.http.tls=true",
		"--providers.kubernetesingress.endpoint="+server.URL, "--providers.kubernetescrd.endpoint="+server.URL)
	command.Env = []string{"PATH=" + os.Getenv("PATH")} // a kubeconfig would win over the endpoints
	process, err := childprocess.Start(command, childprocess.Files{Log: filepath.Join(directory, "log")})
	require.NoError(t, err)
	t.Cleanup(func() {
		assert.NoError(t, process.Stop(timeouts.Patience))
		if t.Failed() {
			t.Log(readFile(t, directory, "log"))
		}
	})
	return front
}

// apiServer lists fixed objects, by the name of their resource.
type apiServer map[string][]json.RawMessage

func (a apiServer) add(t *testing.T, resource, format string, args ...any) {
	t.Helper()
	object, err := yaml.YAMLToJSON(fmt.Appendf(nil, format, args...))
	require.NoError(t, err)
	a[resource] = append(a[resource], object)
}

func (a apiServer) addRendered(t *testing.T, objects chart.Objects, backend profile.Addresses) {
	t.Helper()
	const slice = `{metadata: {name: %s, namespace: %s, labels: {kubernetes.io/service-name: %[1]s}}, addressType: IPv4,
		endpoints: [{addresses: [127.0.0.1], conditions: {ready: true, serving: true}}], ports: [{name: http, port: %[3]s}, {name: grpc, port: %s}]}`
	for _, object := range objects.All {
		switch object.Kind {
		case "Ingress":
			a.add(t, "ingresses", "%s", object.Text)
		case "ServersTransport":
			a.add(t, "serverstransports", "%s", object.Text)
		case "Service":
			a.add(t, "services", "%s", object.Text)
			a.add(t, "endpointslices", slice, object.Typed.GetName(), chart.Namespace, strings.Split(backend.REST, ":")[1], strings.Split(backend.GRPC, ":")[1])
		}
	}
}

func (a apiServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	switch {
	case r.URL.Query().Has("sendInitialEvents"): // the client lists instead
		http.NotFound(w, r)
	case r.URL.Query().Has("watch"):
		<-r.Context().Done()
	default:
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(map[string]any{"metadata": map[string]string{"resourceVersion": "1"}, "items": a[path.Base(r.URL.Path)]})
	}
}
