//go:build e2e

package e2e

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/yaml"

	"github.com/qdrant-shepherd/shepherd/client/childprocess"
	"github.com/qdrant-shepherd/shepherd/tests/internal/crds"
	"github.com/qdrant-shepherd/shepherd/tests/internal/images"
	"github.com/qdrant-shepherd/shepherd/tests/internal/k8s"
	"github.com/qdrant-shepherd/shepherd/tests/internal/release"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// TestOwnAuthority: Given a release whose certificates are shepherd's, and clients that never pause and read the authorities again;
// When a person replaces the authority because its key leaked, and tend is killed in the middle; Then nothing is lost, no request
// fails, no pod is replaced more than twice, and the old authority is no longer trusted.
func TestOwnAuthority(t *testing.T) {
	t.Parallel()
	c := requireCluster(t)
	requireImages(t, c, images.Shepherd, images.Nginx)
	d := prepare(t, c)
	d.shepherd = true
	proxy, _ := d.exposeProxy(t)
	step(t, "install", func() {
		d.Install(t, release.Chart, d.values(t, "{tls: {mode: strict, issuer: shepherd}, proxy: {enabled: true}}"))
		d.WaitReady(t, 3)
	})
	d.changeAuthority(t, proxy, func(*trust) {
		out, said, err := d.command(t.Context(), "certificates", "rotate", "--now")
		require.NoError(t, err, said)
		t.Log(out)
	})
}

// TestCertManager: Given a release with a certificate of cert-manager; When it replaces authority and certificate at once, a pod is deleted
// right then, and tend is killed in the middle; Then the same holds as with shepherd's authority.
func TestCertManager(t *testing.T) {
	t.Parallel()
	c := requireCluster(t)
	requireImages(t, c, images.Shepherd, images.Nginx)
	d := prepare(t, c)
	d.shepherd = true
	d.runCertManager(t, "first", "second")
	proxy, _ := d.exposeProxy(t)
	values := func(issuer string) release.Values {
		return d.values(t, "{tls: {mode: strict, issuer: certManager, clientDelay: 2m, certManager: {issuerName: "+issuer+"}}, proxy: {enabled: true}}")
	}
	step(t, "install", func() {
		d.Install(t, release.Chart, values("first"))
		d.WaitReady(t, 3)
	})
	d.changeAuthority(t, proxy, func(trust *trust) {
		d.Upgrade(t, release.Chart, values("second"))
		require.Eventually(t, func() bool { return trust.read(t.Context()) == nil && trust.count.Load() == 2 }, timeouts.PodRunning, time.Second, "two authorities")
		require.NoError(t, c.CoreV1().Pods(d.namespace).Delete(t.Context(), "q-qdrant-1", metav1.DeleteOptions{}))
	})
}

// runCertManager runs the controllers of cert-manager for the namespace, and creates issuers that each have an authority.
func (d *deployment) runCertManager(t *testing.T, issuers ...string) {
	t.Helper()
	project := crds.Projects[slices.IndexFunc(crds.Projects, func(p crds.Project) bool { return p.Group == "cert-manager.io" })]
	definitions, err := project.Definitions(t.Context())
	require.NoError(t, err)
	create := func(object *unstructured.Unstructured) {
		resource, _ := meta.UnsafeGuessKindToResource(object.GroupVersionKind())
		require.NoError(t, k8s.Poll(t.Context(), timeouts.PodRunning, "creating "+object.GetName(), func(ctx context.Context) error {
			_, err := d.cluster.Dynamic.Resource(resource).Namespace(object.GetNamespace()).Apply(ctx, object.GetName(), object, metav1.ApplyOptions{FieldManager: "e2e"})
			return err
		}))
	}
	for _, definition := range definitions {
		create(definition)
	}
	own := func(kind, name, spec string) {
		object := &unstructured.Unstructured{}
		text := fmt.Sprintf("{apiVersion: cert-manager.io/v1, kind: %s, metadata: {name: %s, namespace: %s}, spec: %s}", kind, name, d.namespace, spec)
		require.NoError(t, yaml.Unmarshal([]byte(text), object))
		create(object)
	}
	own("Issuer", "self", "{selfSigned: {}}")
	for _, name := range issuers {
		// All have one subject, as after cert-manager has replaced the key of an authority.
		own("Certificate", name, "{isCA: true, duration: 8760h, commonName: authority, secretName: "+name+", issuerRef: {name: self}}")
		own("Issuer", name, "{ca: {secretName: "+name+"}}")
	}

	binary := filepath.Join(t.TempDir(), "certmanager")
	build := exec.CommandContext(t.Context(), "go", "-C", "../../tools/certmanager", "build", "-o", binary, ".")
	build.Env = append(os.Environ(), "GOWORK=off")
	output, err := build.CombinedOutput()
	require.NoError(t, err, string(output))
	process, err := childprocess.Start(exec.CommandContext(t.Context(), binary, d.cluster.Kubeconfig, d.namespace), childprocess.Files{Log: binary + ".log"})
	require.NoError(t, err)
	t.Cleanup(func() {
		process.Kill()
		if log, err := os.ReadFile(binary + ".log"); err == nil && t.Failed() {
			t.Logf("the log of cert-manager:\n%s", log)
		}
	})
}

// changeAuthority begins a change of the authority under the ledger, and judges its course.
func (d *deployment) changeAuthority(t *testing.T, proxy *proxied, begin func(*trust)) {
	t.Helper()
	trust := d.followTrust(t)
	old := trust.pool.Load()
	d.requireOnlyTLS(t)
	x := d.beginSlowLedger(t, 2, 1)
	seen := d.notePods(t)
	begin(trust)
	killed := false
	step(t, "the old authority is forgotten", func() {
		require.NoError(t, k8s.Poll(t.Context(), 3*timeouts.Rollout, "all servers use a certificate of the new authority alone", func(ctx context.Context) error {
			if err := errors.Join(seen.look(ctx), trust.read(ctx)); err != nil {
				return err
			}
			if !killed && len(seen.uids["q-qdrant-0"]) > 1 {
				killed = true
				d.killTend(t)
			}
			if authorities := trust.count.Load(); authorities != 1 {
				return fmt.Errorf("%d authorities are trusted", authorities)
			}
			return seen.settled(ctx, 2)
		}))
	})
	require.True(t, killed)
	x.requireNothingLost(t, 3)
	require.NoError(t, seen.settled(t.Context(), 2))

	require.NoError(t, k8s.Poll(t.Context(), timeouts.PodRunning, "nginx trusts the new authority", func(context.Context) error {
		if status := proxy.call(t, http.MethodGet, "/collections", nil).StatusCode; status != http.StatusOK {
			return fmt.Errorf("status %d", status)
		}
		return nil
	}))
	_, err := greet(t.Context(), d.grpc[0], &tls.Config{RootCAs: old, ServerName: trust.name(), MinVersion: tls.VersionTLS12})
	require.ErrorContains(t, err, "unknown authority", "a client has not read the new authority")
}

// podHistory has the UIDs that each pod was seen with.
type podHistory struct {
	d    *deployment
	uids map[string]sets.Set[types.UID]
}

func (d *deployment) notePods(t *testing.T) podHistory {
	t.Helper()
	h := podHistory{d, map[string]sets.Set[types.UID]{}}
	require.NoError(t, h.look(t.Context()))
	return h
}

func (h podHistory) look(ctx context.Context) error {
	pods, err := h.d.cluster.Pods(ctx, h.d.namespace, h.d.Selector())
	for _, pod := range pods {
		h.uids[pod.Name] = sets.New(pod.UID).Union(h.uids[pod.Name])
	}
	return err
}

// settled returns nil if each pod was replaced exactly so often, and all their ports use the latest certificate.
func (h podHistory) settled(ctx context.Context, replacements int) error {
	if err := h.look(ctx); err != nil {
		return err
	}
	for pod, uids := range h.uids {
		if len(uids)-1 != replacements {
			return fmt.Errorf("%s was replaced %d times", pod, len(uids)-1)
		}
	}
	out, _, err := h.d.command(ctx, "certificates")
	if err == nil && (strings.Contains(out, "not in use") || strings.Contains(out, "Pending") || strings.Count(out, "q-qdrant-") != 3*len(h.uids)) {
		err = errors.New(out)
	}
	return err
}

// followTrust lets the clients of the test use TLS, and waits until the three peers are whole.
func (d *deployment) followTrust(t *testing.T) *trust {
	t.Helper()
	a := &trust{d: d}
	require.NoError(t, k8s.Poll(t.Context(), timeouts.PodRunning, "the authorities for clients", a.read))
	d.tls = &tls.Config{InsecureSkipVerify: true, VerifyConnection: a.verify, MinVersion: tls.VersionTLS12} //nolint:gosec // verify does
	d.awaitOneCluster(t, 3)
	d.awaitGuardOpen(t)
	return a
}

// trust is a client that reads the authorities again, as all clients should.
type trust struct {
	d     *deployment
	pool  atomic.Pointer[x509.CertPool]
	count atomic.Int64
}

func (a *trust) name() string { return "q-qdrant." + a.d.namespace + ".svc.cluster.local" }

func (a *trust) read(ctx context.Context) error {
	published, err := a.d.cluster.CoreV1().ConfigMaps(a.d.namespace).Get(ctx, "q-qdrant-trust", metav1.GetOptions{})
	if err != nil {
		return err
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM([]byte(published.Data["ca.crt"])) {
		return errors.New("the ConfigMap has no authority")
	}
	a.pool.Store(pool)
	a.count.Store(int64(strings.Count(published.Data["ca.crt"], "BEGIN")))
	return nil
}

func (a *trust) verify(state tls.ConnectionState) error {
	between := x509.NewCertPool()
	for _, certificate := range state.PeerCertificates[1:] {
		between.AddCert(certificate)
	}
	_, err := state.PeerCertificates[0].Verify(x509.VerifyOptions{DNSName: a.name(), Roots: a.pool.Load(), Intermediates: between})
	return err
}
