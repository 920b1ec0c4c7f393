//go:build e2e

package e2e

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	applycorev1 "k8s.io/client-go/applyconfigurations/core/v1"

	"github.com/qdrant-shepherd/shepherd/internal/testutil/certificatetest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/images"
	"github.com/qdrant-shepherd/shepherd/tests/internal/k8s"
	"github.com/qdrant-shepherd/shepherd/tests/internal/ledger"
	"github.com/qdrant-shepherd/shepherd/tests/internal/release"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// TestTLS: Given a release with a certificate from the user's Secret; When it starts, and when the certificate is renewed; Then every port speaks TLS and
// nothing else, peers refuse a caller without a certificate, and the probes, shepherd, `helm test` and the proxy go on working.
func TestTLS(t *testing.T) {
	t.Parallel()
	c := requireCluster(t)
	requireImages(t, c, images.Shepherd, images.Nginx)
	d := prepare(t, c)
	d.shepherd = true
	authority := certificatetest.NewAuthority(t)
	d.issue(t, authority, 12*time.Hour)
	const values = "{tls: {mode: strict, existingSecret: certificate}, proxy: {enabled: true}}"
	p, _ := d.exposeProxy(t)
	step(t, "install", func() {
		d.Install(t, release.Chart, d.values(t, values))
		d.WaitReady(t, 3)
		d.followTrust(t)
	})
	step(t, "helm test", func() { t.Log(d.Test(t)) })
	d.requireOnlyTLS(t)
	p.awaitProxy(t, 2)
	assert.Equal(t, http.StatusOK, p.call(t, http.MethodGet, "/collections", nil).StatusCode, "nginx trusts the servers")

	var plain, renewal ledger.Report
	step(t, "a plain rolling restart", func() {
		x := d.beginSlowLedger(t, 2, 1)
		d.Upgrade(t, release.Chart, d.values(t, values, "auth: {revision: again}"))
		plain = x.requireNothingLost(t, 3)
	})
	// shepherd replaces the pods one by one, because gRPC and peers read the certificate only when a server starts.
	step(t, "a renewed certificate", func() {
		x, seen := d.beginSlowLedger(t, 2, 1), d.notePods(t)
		renewed := d.issue(t, authority, 12*time.Hour).Pair(t)
		require.NoError(t, k8s.Poll(t.Context(), 2*timeouts.Rollout, "all servers use the new certificate", func(ctx context.Context) error { return seen.settled(ctx, 1) }))
		renewal = x.requireNothingLost(t, 3)
		peer := d.tls.Clone()
		peer.Certificates = []tls.Certificate{renewed}
		for _, port := range tlsPorts {
			served, err := d.greetPod(t, port, peer)
			require.NoError(t, err, "port %d", port)
			assert.Equal(t, renewed.Certificate[0], served, "the certificate of port %d", port)
		}
	})
	// The longest gap of both is an election, which takes 2 to 4 seconds at random, and may need a second round.
	assert.LessOrEqual(t, renewal.Writes.LongestGap, plain.Writes.LongestGap+6*time.Second)
}

// TestManualRestart is the control of TestTLS: Given tls.restart=manual; When the certificate is renewed and nobody restarts the server; Then
// gRPC goes on with the old one beyond its end, and the metric of the alert says so.
func TestManualRestart(t *testing.T) {
	t.Parallel()
	c := requireCluster(t)
	requireImages(t, c, images.Shepherd)
	d := prepare(t, c)
	d.shepherd = true
	authority := certificatetest.NewAuthority(t)
	const life = 6 * time.Minute
	d.issue(t, authority, life)
	d.Install(t, release.Chart, d.values(t, "{replicas: 1, collection: {replicationFactor: 1}, tls: {mode: strict, existingSecret: certificate, restart: manual}}"))
	d.WaitReady(t, 1)
	config := &tls.Config{RootCAs: d.issue(t, authority, time.Hour).Pool(t), ServerName: (&trust{d: d}).name(), MinVersion: tls.VersionTLS12}
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		_, err := d.greetPod(t, 6334, config)
		require.ErrorContains(c, err, "certificate has expired")
		_, err = d.greetPod(t, 6333, config)
		require.NoError(c, err)
		outdated, err := d.metric(t.Context(), "q-qdrant-0", "shepherd_certificate_outdated")
		require.NoError(c, err)
		assert.Equal(c, 2, int(outdated), "gRPC and peers")
	}, life+timeouts.Rollout, 10*time.Second)
}

// issue writes a certificate for the servers into the Secret `certificate`.
func (d *deployment) issue(t *testing.T, authority *certificatetest.Authority, life time.Duration) certificatetest.Certificate {
	t.Helper()
	names := []string{"*.q-qdrant-headless." + d.namespace + ".svc.cluster.local", (&trust{d: d}).name()}
	certificate := authority.Issue(t, x509.Certificate{DNSNames: names, NotAfter: time.Now().Add(life)})
	secret := applycorev1.Secret("certificate", d.namespace).WithData(certificate.Files())
	_, err := d.cluster.CoreV1().Secrets(d.namespace).Apply(t.Context(), secret, metav1.ApplyOptions{FieldManager: "e2e"})
	require.NoError(t, err)
	return certificate
}

// tlsPorts are all ports of a server.
var tlsPorts = []int{6333, 6334, 6335, 6336}

// requireOnlyTLS checks that no port answers without TLS, and that peers want a certificate. TestProxy has the control.
func (d *deployment) requireOnlyTLS(t *testing.T) {
	t.Helper()
	for _, port := range tlsPorts {
		_, err := d.greetPod(t, port, nil)
		require.Error(t, err, "port %d speaks without TLS", port)
		if _, err = d.greetPod(t, port, d.tls); port == 6335 {
			require.ErrorContains(t, err, "certificate required", "a caller of peers has no certificate")
		} else {
			require.NoError(t, err, "port %d", port)
		}
	}
}

// greetPod greets a port of the first pod. Without TLS, it sends a request in the version of HTTP that the port speaks.
func (d *deployment) greetPod(t *testing.T, port int, config *tls.Config) ([]byte, error) {
	t.Helper()
	address, stop, err := d.Forward(t.Context(), "q-qdrant-0", port)
	if err != nil {
		return nil, err
	}
	defer stop()
	if config != nil {
		return greet(t.Context(), address, config)
	}
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+address+"/healthz", nil)
	if err != nil {
		return nil, err
	}
	var protocols http.Protocols
	protocols.SetUnencryptedHTTP2(port == 6334 || port == 6335)
	protocols.SetHTTP1(!protocols.UnencryptedHTTP2())
	response, err := (&http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{Protocols: &protocols, DisableKeepAlives: true}}).Do(request)
	if err != nil {
		return nil, err
	}
	return nil, response.Body.Close()
}

// greet connects with TLS and returns the certificate of the port. It returns an error if the port wants a certificate.
func greet(ctx context.Context, address string, config *tls.Config) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	connection, err := (&tls.Dialer{Config: config}).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	defer func() { _ = connection.Close() }()
	// With TLS 1.3, the server asks for a certificate after the handshake of the client is over.
	if err := connection.SetReadDeadline(time.Now().Add(2 * time.Second)); err != nil {
		return nil, err
	}
	_, err = connection.Read(make([]byte, 1))
	if err != nil && !errors.Is(err, os.ErrDeadlineExceeded) && !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("after the handshake: %w", err)
	}
	return connection.(*tls.Conn).ConnectionState().PeerCertificates[0].Raw, nil
}
