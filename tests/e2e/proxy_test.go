//go:build e2e

package e2e

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"mime/multipart"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"

	client "github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/qdrant-shepherd/shepherd/internal/testutil/resttest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/evidence"
	"github.com/qdrant-shepherd/shepherd/tests/internal/images"
	"github.com/qdrant-shepherd/shepherd/tests/internal/k8s"
	"github.com/qdrant-shepherd/shepherd/tests/internal/release"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// proxied is a release whose only way in is the proxy.
type proxied struct {
	*deployment
	rest string // an address that leads to any ready pod of the proxy
}

var proxyLabels = labels.Set{"app": "qdrant-proxy", "app.kubernetes.io/instance": "q"}

// exposeProxy opens the way to the proxy. It returns the addresses for gRPC, too.
func (d *deployment) exposeProxy(t *testing.T) (p *proxied, grpc []string) {
	t.Helper()
	targets, err := d.cluster.Expose(t.Context(), d.namespace, "proxied", proxyLabels, false, 6333, 6334)
	require.NoError(t, err)
	return &proxied{deployment: d, rest: "http://" + targets[6333][0]}, targets[6334]
}

// TestProxy: Given a release whose proxy is the only way in, and clients that never pause; When pods of the proxy and of the
// servers are replaced; Then no request fails once it is tried again. And the proxy keeps its promises on headers, ids, large
// uploads, errors and metrics.
func TestProxy(t *testing.T) {
	t.Parallel()
	c := requireCluster(t)
	requireNetworkPolicy(t, c)
	requireImages(t, c, images.Nginx, images.Shepherd)
	d := prepare(t, c)
	d.shepherd = true
	const values = "{proxy: {enabled: true, only: true, resources: {limits: {memory: 256Mi}}}, audit: {trustForwardedHeaders: true}}"
	p, grpc := d.exposeProxy(t)
	d.installThree(t, values)
	for _, port := range tlsPorts {
		_, err := d.greetPod(t, port, nil)
		require.NoError(t, err, "the control of TestTLS: without TLS, port %d answers a plain request", port)
	}
	d.grpc = grpc
	p.awaitProxy(t, 2)

	evidence.Run(t, "it_is_the_only_way_in", p.testOnlyWayIn)
	evidence.Run(t, "headers_and_ids", p.testIDs)
	evidence.Run(t, "an_upload_larger_than_its_memory", p.testUpload)
	evidence.Run(t, "checked_requests", p.testChecks)
	evidence.Run(t, "errors_of_grpc", func(t *testing.T) {
		_, err := d.connect(t, "wrong").ListCollections(t.Context())
		assert.Equal(t, codes.Unauthenticated.String(), status.Code(err).String(), "of the server: %v", err)
		db := d.connect(t, d.keys["api-key"])
		_, err = db.GetSnapshotsClient().ListFull(t.Context(), &client.ListFullSnapshotsRequest{})
		assert.Equal(t, codes.PermissionDenied.String(), status.Code(err).String(), "of the proxy: %v", err)
	})
	evidence.Run(t, "pods_that_are_replaced", func(t *testing.T) {
		x := d.beginLedgerOf(t, 2, 1)
		step(t, "a pod of the proxy is deleted", func() {
			pod := p.pods(t)[0]
			require.NoError(t, c.CoreV1().Pods(d.namespace).Delete(t.Context(), pod.Name, metav1.DeleteOptions{}))
			p.awaitProxy(t, 2, pod)
		})
		step(t, "all pods of the proxy and of the servers are replaced", func() {
			before := p.pods(t)
			d.Upgrade(t, release.Chart, d.values(t, values, "{proxy: {workers: 1}, performance: {maxSearchThreads: 2}}"))
			p.awaitProxy(t, 2, before...)
			d.WaitReady(t, 3)
		})
		x.requireNothingLost(t, 3)
	})
	evidence.Run(t, "metrics", func(t *testing.T) {
		for _, pod := range p.pods(t) {
			for _, name := range []string{"shepherd_proxy_up", "shepherd_proxy_requests_total"} {
				value, err := d.metric(t.Context(), pod.Name, name)
				require.NoError(t, err)
				assert.Positive(t, value, "%s of %s", name, pod.Name)
			}
		}
	})
}

func (p *proxied) pods(t *testing.T) []corev1.Pod {
	t.Helper()
	pods, err := p.cluster.Pods(t.Context(), p.namespace, proxyLabels.String())
	require.NoError(t, err)
	require.NotEmpty(t, pods)
	return pods
}

// awaitProxy waits until the proxy has so many pods, all of them ready and none of those in gone.
func (p *proxied) awaitProxy(t *testing.T, count int, gone ...corev1.Pod) {
	t.Helper()
	former := uids(gone)
	require.NoError(t, k8s.Poll(t.Context(), timeouts.Rollout, "the pods of the proxy", func(ctx context.Context) error {
		pods, err := p.cluster.Pods(ctx, p.namespace, proxyLabels.String())
		if err != nil {
			return err
		}
		for _, pod := range pods {
			if !k8s.Ready(&pod) || former[pod.Name] == pod.UID {
				return errors.New(k8s.PodState(&pod))
			}
		}
		if len(pods) != count {
			return fmt.Errorf("%d pods", len(pods))
		}
		return nil
	}))
}

func (p *proxied) testOnlyWayIn(t *testing.T) {
	proxy, server := p.pods(t)[0].Status.PodIP, p.Pods(t)[0].Status.PodIP
	want := map[string]bool{
		net.JoinHostPort(proxy, "6333"): true, net.JoinHostPort(proxy, "6334"): true, net.JoinHostPort(proxy, "6338"): false, net.JoinHostPort(proxy, "8080"): false,
		net.JoinHostPort(server, "6333"): false, net.JoinHostPort(server, "6334"): false,
	}
	answers, err := p.cluster.Reach(t.Context(), p.namespace, k8s.PodOptions{Image: p.cluster.ProbeImage, Labels: map[string]string{"qdrant-client": "true"}}, slices.Collect(maps.Keys(want))...)
	require.NoError(t, err)
	assert.Equal(t, want, answers)
}

// call sends a request with the API key through the proxy. header has pairs of names and values.
func (p *proxied) call(t *testing.T, method, path string, body io.Reader, header ...string) resttest.Answer {
	t.Helper()
	return resttest.Call(t, http.DefaultClient, p.keys["api-key"], method, p.rest+path, body, header...)
}

// testIDs follows a request by its id from the client to the server, and looks for the key in all logs.
func (p *proxied) testIDs(t *testing.T) {
	const id = "order-7"
	response := p.call(t, http.MethodGet, "/collections", nil, "X-Request-Id", id)
	assert.Equal(t, http.StatusOK, response.StatusCode)
	assert.Equal(t, []string{id}, response.Header.Values("X-Request-Id"))
	assert.Equal(t, []string{"nosniff"}, response.Header.Values("X-Content-Type-Options"))
	refused := p.call(t, http.MethodGet, "/metrics", nil)
	assert.Equal(t, http.StatusForbidden, refused.StatusCode)
	assert.Equal(t, []string{"nosniff"}, refused.Header.Values("X-Content-Type-Options"))

	logs := func(pods []corev1.Pod, container string) string {
		var all strings.Builder
		for _, pod := range pods {
			text, err := p.cluster.Logs(t.Context(), p.namespace, pod.Name, container, false)
			require.NoError(t, err)
			all.WriteString(text)
		}
		return all.String()
	}
	proxy, server := logs(p.pods(t), "nginx"), logs(p.Pods(t), k8s.Container)
	assert.Contains(t, proxy, `"id":"`+id+`"`)
	assert.Contains(t, server, "request:"+id)
	audit, _, err := p.command(t.Context(), "audit", "--request", id)
	require.NoError(t, err)
	assert.Regexp(t, `list_collections .* ok +`+id, audit)
	for name, text := range map[string]string{"the proxy": proxy, "the servers": server, "the audit log": audit, "shepherd": logs(p.pods(t), "shepherd-proxy-metrics") + logs(p.pods(t), "shepherd-proxy-checks")} {
		assert.NotContains(t, text, p.keys["api-key"], name)
	}
}

// testChecks shows that the sidecar reaches the servers through the network policy. tests/proxy has its decisions.
func (p *proxied) testChecks(t *testing.T) {
	send := func(method, path, body string) resttest.Answer {
		return p.call(t, method, "/collections/checked"+path, strings.NewReader(body), "Content-Type", "application/json")
	}
	created := send(http.MethodPut, "?timeout=60", `{"replication_factor": 2, "write_consistency_factor": 1}`)
	require.Equal(t, http.StatusOK, created.StatusCode, created.Text)
	changed := send(http.MethodPatch, "", `{"hnsw_config": {"m": 8}}`)
	assert.Equal(t, http.StatusOK, changed.StatusCode, changed.Text)
	_, err := p.connect(t, p.keys["api-key"]).CreateSnapshot(t.Context(), "checked")
	assert.ErrorContains(t, err, "only 2 of its 3 shards")
	assert.Equal(t, http.StatusOK, send(http.MethodDelete, "", "").StatusCode)
}

// testUpload sends a snapshot that is larger than the memory limit of the proxy.
func (p *proxied) testUpload(t *testing.T) {
	const size = 300 << 20
	var head bytes.Buffer
	form := multipart.NewWriter(&head)
	_, err := form.CreateFormFile("snapshot", "x.snapshot")
	require.NoError(t, err)
	tail := strings.NewReader("\r\n--" + form.Boundary() + "--\r\n")
	body := io.MultiReader(&head, io.LimitReader(zeros{}, size), tail)
	response := p.call(t, http.MethodPost, "/collections/x/snapshots/upload", body, "Content-Type", form.FormDataContentType())
	// The server has read it all, and says that it is no snapshot.
	assert.NotContains(t, []int{http.StatusOK, http.StatusRequestEntityTooLarge, http.StatusBadGateway, http.StatusGatewayTimeout}, response.StatusCode, response.Text)
	for _, pod := range p.pods(t) {
		for _, container := range pod.Status.ContainerStatuses {
			assert.Zero(t, container.RestartCount, container.Name)
		}
	}
}

// zeros is an endless file.
type zeros struct{}

func (zeros) Read(p []byte) (int, error) {
	clear(p)
	return len(p), nil
}
