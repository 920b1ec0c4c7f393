package proxy

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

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
		front := startTraefik(t, i.objects, i.Addresses, i.Directory)
		front.requireBothProtocols(t)
		front.assertNothingWithoutTLS(t)
	})
	t.Run("a request that takes more than a minute to send", func(t *testing.T) {
		front := startTraefik(t, i.objects, i.Addresses, i.Directory)
		front.awaitREST(t)
		body := io.MultiReader(&slowSpaces{left: 65}, strings.NewReader(`{"actions": []}`))
		assert.Equal(t, http.StatusOK, front.status(t, front.address, "POST", "https://qdrant.example.org/collections/aliases", body))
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

// TestTraefikAsAGateway leaves out gRPC with TLS, for which Traefik ignores the BackendTLSPolicy before 3.8.
func TestTraefikAsAGateway(t *testing.T) {
	t.Parallel()
	slowtest.Skip(t)
	requireProgram(t, "traefik")
	i := install(t, manual.Under(t, connectPage, "The Gateway API").Text)
	front := startTraefik(t, i.objects, i.Addresses, i.Directory)
	front.awaitREST(t)
	front.assertNothingWithoutTLS(t)
}

// slowSpaces gives a space each second.
type slowSpaces struct{ left int }

func (s *slowSpaces) Read(into []byte) (int, error) {
	if s.left == 0 {
		return 0, io.EOF
	}
	s.left--
	<-time.After(time.Second)
	return copy(into, " "), nil
}

// traefik has the entry points of its own chart: websecure at address, and web at plainAddress.
type traefik struct {
	address, plainAddress, directory string
	trust                            *tls.Config
}

func (f traefik) client(address string) *http.Client {
	dial := func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, address)
	}
	return &http.Client{Transport: &http.Transport{TLSClientConfig: f.trust, DialContext: dial, DisableKeepAlives: true}}
}

func (f traefik) overREST(ctx context.Context) error {
	return send(ctx, f.client(f.address), "GET", "https://qdrant.example.org/collections", "")
}

func (f traefik) status(t *testing.T, address, method, url string, body io.Reader) int {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), method, url, body)
	require.NoError(t, err)
	request.Header = http.Header{"Api-Key": {profile.APIKey}, "Content-Type": {"application/json"}}
	response, err := f.client(address).Do(request)
	require.NoError(t, err)
	require.NoError(t, response.Body.Close())
	return response.StatusCode
}

func (f traefik) awaitREST(t *testing.T) {
	t.Helper()
	require.NoError(t, wait.Until(t.Context(), "Traefik to read the objects", wait.Options{}, f.overREST))
}

// assertNothingWithoutTLS needs a Traefik that has read the objects. It has no route if the answer is its own 404.
func (f traefik) assertNothingWithoutTLS(t *testing.T) {
	t.Helper()
	for _, host := range []string{"qdrant.example.org", "grpc.example.org"} {
		err := send(t.Context(), f.client(f.plainAddress), "GET", "http://"+host+"/collections", "")
		assert.ErrorContains(t, err, "404 page not found", host)
	}
}

func (f traefik) requireBothProtocols(t *testing.T) {
	t.Helper()
	f.awaitREST(t)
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
	front := traefik{address: qdrantprocess.FreeAddress(t), plainAddress: qdrantprocess.FreeAddress(t), directory: directory, trust: trust}
	api := apiServer{}
	api.add(t, "ingressclasses", `{metadata: {name: traefik}, spec: {controller: traefik.io/ingress-controller}}`)
	api.add(t, "secrets", `{metadata: {name: qdrant-public, namespace: %s}, data: %s}`, chart.Namespace, public)
	api.add(t, "secrets", `{metadata: {name: qdrant-public, namespace: gateways}, data: %s}`, public)
	api.add(t, "configmaps", `{metadata: {name: q-qdrant-trust, namespace: %s}, data: {ca.crt: %q}}`, chart.Namespace, readFile(t, caDirectory, "ca.crt"))
	api.addGateway(t, front)
	api.addRendered(t, objects, backend)
	server := httptest.NewServer(api)
	t.Cleanup(server.Close)

	command := exec.CommandContext(context.WithoutCancel(t.Context()), "traefik", "--log.level=DEBUG",
		"--global.checknewversion=false", "--global.sendanonymoususage=false", "--entrypoints.web.address="+front.plainAddress,
		"--entrypoints.websecure.address="+front.address, "--entrypoints.websecure.http.tls=true", flagOfThePage(t),
		"--providers.kubernetesingress.endpoint="+server.URL, "--providers.kubernetescrd.endpoint="+server.URL,
		"--providers.kubernetesgateway.endpoint="+server.URL)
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

func flagOfThePage(t *testing.T) string {
	t.Helper()
	blocks := manual.Blocks(t, connectPage)
	i := slices.IndexFunc(blocks, func(b manual.Block) bool { return b.Heading == "An Ingress" && b.Language == "text" })
	require.GreaterOrEqual(t, i, 0, "the page has no flag for Traefik")
	return strings.TrimSpace(blocks[i].Text)
}

// apiServer lists fixed objects, by the name of their resource.
type apiServer map[string][]json.RawMessage

func (a apiServer) add(t *testing.T, resource, format string, args ...any) {
	t.Helper()
	object, err := yaml.YAMLToJSON(fmt.Appendf(nil, format, args...))
	require.NoError(t, err)
	a[resource] = append(a[resource], object)
}

// addGateway adds that of the page, with a listener for each entry point.
func (a apiServer) addGateway(t *testing.T, front traefik) {
	t.Helper()
	const gateway = `{metadata: {name: public, namespace: gateways}, spec: {gatewayClassName: traefik, listeners: [
		{name: http, protocol: HTTP, port: %s, allowedRoutes: {namespaces: {from: All}}},
		{name: https, protocol: HTTPS, port: %s, allowedRoutes: {namespaces: {from: All}},
		 tls: {mode: Terminate, certificateRefs: [{group: "", kind: Secret, name: qdrant-public}]}}]}}`
	a.add(t, "gatewayclasses", `{metadata: {name: traefik}, spec: {controllerName: traefik.io/gateway-controller}}`)
	a.add(t, "gateways", gateway, strings.Split(front.plainAddress, ":")[1], strings.Split(front.address, ":")[1])
}

// addRoute fills in the defaults that a real API server takes from the definition of a route.
func (a apiServer) addRoute(t *testing.T, object chart.Object) {
	t.Helper()
	var route struct {
		Metadata map[string]any `json:"metadata"`
		Spec     struct {
			Hostnames  []string         `json:"hostnames"`
			ParentRefs []map[string]any `json:"parentRefs"`
			Rules      []struct {
				Matches     []map[string]any `json:"matches"`
				BackendRefs []map[string]any `json:"backendRefs"`
			} `json:"rules"`
		} `json:"spec"`
	}
	require.NoError(t, yaml.Unmarshal([]byte(object.Text), &route))
	rule := &route.Spec.Rules[0]
	maps.Copy(route.Spec.ParentRefs[0], map[string]any{"group": "gateway.networking.k8s.io", "kind": "Gateway"})
	maps.Copy(rule.BackendRefs[0], map[string]any{"group": "", "kind": "Service", "weight": 1})
	if object.Kind == "HTTPRoute" {
		rule.Matches = []map[string]any{{"path": map[string]string{"type": "PathPrefix", "value": "/"}}}
	}
	text, err := json.Marshal(route)
	require.NoError(t, err)
	a.add(t, strings.ToLower(object.Kind)+"s", "%s", text)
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
		case "HTTPRoute", "GRPCRoute":
			a.addRoute(t, object)
		case "BackendTLSPolicy":
			a.add(t, "backendtlspolicies", "%s", object.Text)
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
