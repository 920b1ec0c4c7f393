//go:build e2e

package e2e

import (
	"archive/zip"
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	terratest "github.com/gruntwork-io/terratest/modules/k8s"
	client "github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/standby"
	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
	"github.com/qdrant-shepherd/shepherd/tests/internal/cluster"
	"github.com/qdrant-shepherd/shepherd/tests/internal/images"
	"github.com/qdrant-shepherd/shepherd/tests/internal/ledger"
	"github.com/qdrant-shepherd/shepherd/tests/internal/release"
	"github.com/qdrant-shepherd/shepherd/tests/internal/showcase"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// standbyBlock is a block of commands in standby.md, by its position below a heading.
type standbyBlock struct {
	heading string
	index   int
}

var (
	setUpStandby  = standbyBlock{"Set up", 0}
	switchOver    = standbyBlock{"Switch over", 0}
	failOver      = standbyBlock{"Fail over", 0}
	reclaim       = standbyBlock{"Take the role back", 0}
	previewRejoin = standbyBlock{"Rejoin", 0}
	confirmRejoin = standbyBlock{"Rejoin", 1}
)

// regions are two releases, with a kubeconfig that has a context for each namespace.
type regions struct {
	kubeconfig string
	// primary and standby change places with each switch.
	primary, standby *deployment
}

// TestStandby: Given two releases with TLS, of which one follows the other; When the runbook switches over under load, fails over through
// a cut link, and fails back; Then only the failover loses writes, none from before its printed time, the old primary refuses
// writes when it returns, and one token works throughout.
func TestStandby(t *testing.T) {
	t.Parallel()
	c := requireCluster(t)
	requireNetworkPolicy(t, c)
	requireImages(t, c, images.Nginx, images.Shepherd)
	r := installRegions(t, c)
	home, ctx := r.primary, t.Context()
	createCollection(t, home.connect(t, home.keys["api-key"]), ledgerCollection("ledger", 2, 2, 1))
	home.awaitActive(t, "ledger", 2)
	var token string
	require.EventuallyWithT(t, func(collect *assert.CollectT) {
		secret, err := c.CoreV1().Secrets(home.namespace).Get(ctx, "q-qdrant-token-app", metav1.GetOptions{})
		require.NoError(collect, err)
		token = string(secret.Data["token"])
		require.NotEmpty(collect, token)
	}, timeouts.Rollout, time.Second)
	ranges := uint64(0)
	load := func(targets ...string) *disruption {
		ranges++
		config := ledger.Config{Targets: targets, APIKey: token, TLS: home.tls, Collection: "ledger", Range: ranges, Writers: 2, Readers: 1, Rate: 2.5}
		return home.startLedger(t, config, 2)
	}
	// The clients try both regions, so they write wherever a proxy lets them.
	switchUnderLoad := func() {
		x := load(r.primary.grpc[0], r.standby.grpc[0])
		r.run(t, switchOver)
		x.requireWrites(t, "after")
		x.d = r.standby
		x.judge(t)
		r.rejoin(t)
	}

	step(t, "set up", func() {
		r.run(t, setUpStandby)
		r.awaitCopy(t)
		_, err := r.standby.connect(t, token).Count(ctx, &client.CountPoints{CollectionName: "ledger"})
		require.NoError(t, err)
	})
	step(t, "switch over", switchUnderLoad)
	step(t, "the link is cut and mended", func() {
		mend := r.cut(t)
		x := load(r.primary.grpc...)
		x.Stop()
		mend()
		r.awaitCopy(t)
		x.d = r.standby
		x.judge(t)
	})
	step(t, "fail over", func() {
		x := load(r.primary.grpc...)
		r.awaitCopy(t)
		mend := r.cut(t)
		x.requireWrites(t, "during")
		printed := regexp.MustCompile(`ledger: .* deletes since (\S+Z)`).FindStringSubmatch(r.run(t, failOver))
		require.NotNil(t, printed)
		since, err := time.Parse(time.RFC3339, printed[1])
		require.NoError(t, err)
		x.JudgeRestored(ctx, r.standby.peers(t), since, time.Now()).RequireNoLostWrites(t)
		awaitWrites(t, r.primary, true) // it cannot know yet
		mend()
	})
	step(t, "the old primary steps down, also with a new proxy", func() {
		mended := time.Now()
		awaitWrites(t, r.primary, false)
		t.Logf("it has refused writes %s after the link was back", time.Since(mended).Round(100*time.Millisecond))
		output, err := r.command(ctx, "kubectl --context OLD rollout restart deploy/q-qdrant-proxy; kubectl --context OLD rollout status deploy/q-qdrant-proxy").CombinedOutput()
		require.NoError(t, err, string(output))
		awaitWrites(t, r.primary, false)
		awaitWrites(t, r.standby, true)
	})
	step(t, "each region takes the role back", func() {
		for range 2 {
			r.run(t, reclaim)
			awaitWrites(t, r.primary, true)
			awaitWrites(t, r.standby, false)
			r.primary, r.standby = r.standby, r.primary
		}
		r.rejoin(t)
	})
	step(t, "fail back", switchUnderLoad)
	step(t, "a bundle has no key, token or payload", func() {
		point := clusterapi.Object{"id": 1, "vector": make([]int, 16), "payload": clusterapi.Object{"a": showcase.Needle}}
		require.NoError(t, r.primary.peers(t)[0].Client.Upsert(ctx, "ledger", point))
		archive, err := r.command(ctx, "kubectl shepherd --context OLD bundle -").Output()
		require.NoError(t, err)
		files, err := zip.NewReader(bytes.NewReader(archive), int64(len(archive)))
		require.NoError(t, err)
		texts := map[string]string{}
		for _, file := range files.File {
			text, err := fs.ReadFile(files, file.Name)
			require.NoError(t, err)
			texts[file.Name] = string(text)
			assert.NotRegexp(t, strings.Join([]string{token, home.keys["api-key"], showcase.Needle, "PRIVATE KEY"}, "|"), string(text), file.Name)
		}
		for _, name := range []string{"telemetry.yaml", "status.txt", "logs/q-qdrant-0/qdrant.log"} {
			assert.Contains(t, texts[name], "ledger", "%s; missing: %s", name, texts["missing.txt"])
		}
	})
}

const appToken = "auth: {tokens: {app: {collections: {ledger: write}}}}"

func installRegions(t *testing.T, c *cluster.Cluster) *regions {
	t.Helper()
	file, err := os.ReadFile("../../values/values-standby.yaml")
	require.NoError(t, err)
	r := &regions{primary: prepare(t, c), standby: prepare(t, c)}
	r.standby.keys = r.primary.keys
	r.standby.writeSecret(t)
	r.kubeconfig = kubeconfigOf(t, r.primary, r.standby)
	require.NoError(t, buildShepherd())
	both, peers := []*deployment{r.primary, r.standby}, []int{3, 1}
	for i, own := range []string{"standby: {role: primary}", "{replicas: 1, collection: {replicationFactor: 1}}"} {
		d := both[i]
		d.shepherd, d.keepsProxy = true, true
		_, d.grpc = d.exposeProxy(t)
		d.Install(t, release.Chart, d.values(t, string(file), smallLogs, appToken, own, "proxy: {replicas: 1, workers: 1}",
			fmt.Sprintf("standby: {source: 'https://q-qdrant-proxy.%s.svc.cluster.local:6333'}", both[1-i].namespace)))
		d.admitOtherRegion(t)
	}
	roots := x509.NewCertPool()
	for i, d := range both {
		d.WaitReady(t, int32(peers[i]))
		(&proxied{deployment: d}).awaitProxy(t, 1)
		ca := terratest.GetConfigMapContext(t, t.Context(), d.Kubectl(), "q-qdrant-trust")
		require.True(t, roots.AppendCertsFromPEM([]byte(ca.Data["ca.crt"])))
		d.tls = &tls.Config{RootCAs: roots, ServerName: "q-qdrant", MinVersion: tls.VersionTLS12}
		d.awaitOneCluster(t, peers[i])
	}
	return r
}

// admitOtherRegion creates the link between the regions.
func (d *deployment) admitOtherRegion(t *testing.T) {
	t.Helper()
	_, err := d.cluster.NetworkingV1().NetworkPolicies(d.namespace).Create(t.Context(), &networkingv1.NetworkPolicy{
		ObjectMeta: metav1.ObjectMeta{Name: "link"},
		Spec: networkingv1.NetworkPolicySpec{
			PodSelector: metav1.LabelSelector{MatchLabels: proxyLabels},
			Ingress: []networkingv1.NetworkPolicyIngressRule{{From: []networkingv1.NetworkPolicyPeer{{
				NamespaceSelector: &metav1.LabelSelector{}, PodSelector: &metav1.LabelSelector{MatchExpressions: []metav1.LabelSelectorRequirement{
					{Key: "app", Operator: metav1.LabelSelectorOpIn, Values: []string{"qdrant-follow", "qdrant-proxy"}},
				}},
			}}}},
		},
	}, metav1.CreateOptions{})
	require.NoError(t, err)
}

// cut also replaces the follower and the proxy beside it, because a policy leaves open connections alone.
func (r *regions) cut(t *testing.T) (mend func()) {
	t.Helper()
	c := r.primary.cluster
	for _, d := range []*deployment{r.primary, r.standby} {
		require.NoError(t, c.NetworkingV1().NetworkPolicies(d.namespace).Delete(t.Context(), "link", metav1.DeleteOptions{}))
	}
	require.NoError(t, c.CoreV1().Pods(r.standby.namespace).DeleteCollection(t.Context(), metav1.DeleteOptions{}, metav1.ListOptions{LabelSelector: "app in (qdrant-follow,qdrant-proxy)"}))
	r.await(t, "the cut", func(s standby.Status) bool { return strings.Contains(s.Problem, "observing the primary") })
	return func() {
		r.primary.admitOtherRegion(t)
		r.standby.admitOtherRegion(t)
	}
}

// awaitWrites returns when the proxy of a region takes writes, or refuses them because the other region was promoted. It
// must pass reads either way.
func awaitWrites(t *testing.T, d *deployment, taken bool) {
	t.Helper()
	db := d.connect(t, d.keys["api-key"])
	require.EventuallyWithT(t, func(collect *assert.CollectT) {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		_, err := db.Count(ctx, &client.CountPoints{CollectionName: "ledger"})
		require.NoError(collect, err)
		_, err = db.Delete(ctx, &client.DeletePoints{CollectionName: "ledger", Points: client.NewPointsSelector(client.NewIDNum(1))})
		if taken {
			require.NoError(collect, err)
			return
		}
		require.ErrorContains(collect, err, "the other region was promoted")
	}, timeouts.Rollout, 250*time.Millisecond)
}

func (r *regions) command(ctx context.Context, script string) *exec.Cmd {
	command := exec.CommandContext(ctx, "bash", "-ec", strings.NewReplacer(
		"OLD", r.primary.namespace, "NEW", r.standby.namespace, "oci://REGISTRY/qdrant --version VERSION", chart.Dir()).Replace(script))
	command.Dir, command.Env, command.WaitDelay = filepath.Dir(r.kubeconfig), append(os.Environ(), "KUBECONFIG="+r.kubeconfig), time.Second
	return command
}

func (r *regions) run(t *testing.T, block standbyBlock) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*timeouts.Rollout)
	defer cancel()
	script := runbookFrom(t, "standby.md", block.heading)[block.index]
	output, err := r.command(ctx, script).CombinedOutput()
	t.Logf("%s\n%s", script, output)
	require.NoError(t, err)
	return string(output)
}

func (r *regions) rejoin(t *testing.T) {
	t.Helper()
	assert.Regexp(t, `ledger: about \d+ points are REPLACED`, r.run(t, previewRejoin))
	r.run(t, confirmRejoin)
	r.primary, r.standby = r.standby, r.primary
	r.awaitCopy(t)
}

func (r *regions) awaitCopy(t *testing.T) {
	t.Helper()
	began := time.Now()
	r.await(t, "a copy of the ledger and the tokens", func(s standby.Status) bool {
		return len(s.Collections) == 2 && s.Warnings == nil && s.Collections[0].Writes.After(began) && s.Collections[1].Writes.After(began)
	})
}

func (r *regions) await(t *testing.T, what string, holds func(standby.Status) bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), timeouts.Rollout)
	defer cancel()
	require.NoError(t, wait.Until(ctx, what, wait.Options{Every: 3 * time.Second}, func(ctx context.Context) error {
		var s standby.Status
		output, err := r.command(ctx, "kubectl shepherd --context NEW standby status -o json").Output()
		if err = errors.Join(err, json.Unmarshal(output, &s)); err == nil && !holds(s) {
			err = errors.New(s.Text())
		}
		return err
	}))
}
