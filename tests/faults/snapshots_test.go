//go:build linux

package faults

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"mime/multipart"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/resttest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/manual"
)

const snapshotPoints = 3000

func (p *proxy) call(method, path, body string, header ...string) resttest.Answer {
	return resttest.Call(p.t, p.release.http, apiKey, method, p.url()+path, strings.NewReader(body), append(header, "Content-Type", "application/json")...)
}

func (p *proxy) must(method, path, body string) string {
	answer := p.call(method, path, body)
	require.Equal(p.t, http.StatusOK, answer.StatusCode, "%s %s: %s", method, path, answer.Text)
	return answer.Text
}

// takeSnapshot asks a server, or the proxy.
func takeSnapshot(t testing.TB, must func(method, path, body string) string, collection string) string {
	var created struct{ Result struct{ Name string } }
	require.NoError(t, json.Unmarshal([]byte(must("POST", "/collections/"+collection+"/snapshots", "")), &created))
	return must("GET", "/collections/"+collection+"/snapshots/"+created.Result.Name, "")
}

func (p *proxy) upload(collection, snapshot string, header ...string) resttest.Answer {
	var body bytes.Buffer
	form := multipart.NewWriter(&body)
	file, err := form.CreateFormFile("snapshot", "x.snapshot")
	require.NoError(p.t, err)
	_, _ = file.Write([]byte(snapshot))
	require.NoError(p.t, form.Close())
	url := p.url() + "/collections/" + collection + "/snapshots/upload?priority=snapshot"
	return resttest.Call(p.t, p.release.http, apiKey, "POST", url, &body, append(header, "Content-Type", form.FormDataContentType())...)
}

func (r *release) requireAllPoints(collection string, pods ...*pod) {
	for _, p := range pods {
		count, err := p.Count(r.t.Context(), collection, nil, true)
		require.NoError(r.t, err)
		require.Equal(r.t, snapshotPoints, count, "%s on %s", collection, p.name)
	}
}

func (r *release) ownSnapshot(entrance *proxy) string {
	r.create("docs", 3, 3, 2)
	r.pods[0].load("docs", 16, 4, snapshotPoints/4)
	return takeSnapshot(r.t, entrance.must, "docs")
}

// plainSnapshot is one of a single server with its own settings.
func plainSnapshot(t *testing.T) string {
	server := qdrantprocess.Start(t, 1, qdrantprocess.Options{Single: true}).Servers[0]
	must := func(method, path, body string) string { return resttest.OK(t, "", method, server.URL()+path, body) }
	must("PUT", "/collections/docs", `{"vectors": {"size": 1, "distance": "Dot"}}`)
	points := make([]clusterapi.Object, snapshotPoints)
	for id := range points {
		points[id] = clusterapi.Object{"id": id, "vector": []int{id}}
	}
	require.NoError(t, clusterapi.New(server.URL(), "").Upsert(t.Context(), "docs", points...))
	return takeSnapshot(t, must, "docs")
}

func TestARestoreHasItsPointsWhenItIsAnswered(t *testing.T) {
	r := startRelease(t, setup{})
	entrance := r.startProxies()[0]
	snapshot := r.ownSnapshot(entrance)
	restore := func(name string, pods ...*pod) {
		answer := entrance.upload(name, snapshot)
		require.Equal(t, http.StatusOK, answer.StatusCode, answer.Text)
		r.requireAllPoints(name, pods...)
		r.collections = append(r.collections, name)
	}
	for round := range 4 {
		restore(fmt.Sprint("copy", round), r.pods[2], r.pods[1], r.pods[0])
	}
	r.awaitActive(0)
	assert.NotContains(t, r.command("status"), "RestoreUnfinished")

	r.lead(r.pods[0])
	r.pods[2].loseNode()
	restore("beside-a-dead-node", r.pods[:2]...)
}

// TestARestoreThatAnElectionStopsIsReported pauses the leader while the receiver loads, until that has dropped some steps.
func TestARestoreThatAnElectionStopsIsReported(t *testing.T) {
	r := startRelease(t, setup{})
	entrance := r.startProxies()[0]
	snapshot := r.ownSnapshot(entrance)
	for round := range 20 {
		name := fmt.Sprint("copy", round)
		r.lead(r.pods[1])
		ctx, cancel := context.WithCancel(t.Context())
		var pausing sync.WaitGroup
		pausing.Go(func() {
			if r.pods[0].awaitLoading(ctx, name) == nil {
				r.lasting(1500*time.Millisecond, freeze(r.pods[1]))
			}
		})
		answer := entrance.upload(name, snapshot)
		cancel()
		pausing.Wait()
		if answer.StatusCode == http.StatusOK {
			r.requireAllPoints(name, r.pods...)
			entrance.must("DELETE", "/collections/"+name, "")
			continue
		}
		t.Log(answer.Text)
		assert.Contains(t, answer.Text, "delete the collection, and send the snapshot again")
		r.awaitStatus("RestoreUnfinished: an empty replica of collection " + name + " ")
		poll.EventuallyTrue(t, "the metric", func() bool {
			return resttest.Metric(t, r.tendMetrics, `shepherd_unfinished_restore{collection="`+name+`"}`) == 1
		})
		entrance.must("DELETE", "/collections/"+name, "")
		require.Equal(t, http.StatusOK, entrance.upload(name, snapshot).StatusCode)
		r.requireAllPoints(name, r.pods...)
		return
	}
	t.Fatal("no election has dropped a step")
}

func (p *pod) awaitLoading(ctx context.Context, collection string) error {
	return wait.Until(ctx, "a recovery", wait.Options{Every: 2 * time.Millisecond}, func(ctx context.Context) error {
		view, _ := p.CollectionCluster(ctx, collection)
		if !slices.ContainsFunc(view.Replicas, func(r clusterapi.Replica) bool { return r.State == clusterapi.ManualRecovery }) {
			return fmt.Errorf("it lists %v", view.Replicas)
		}
		return nil
	})
}

func TestTheSnapshotOfAPlainServerIsRestored(t *testing.T) {
	r := startRelease(t, setup{})
	entrance := r.startProxies()[0]
	snapshot := plainSnapshot(t)
	// Its one replica is placed on any pod.
	for _, name := range []string{"a", "b", "c"} {
		answer := entrance.upload(name, snapshot)
		require.Equal(t, http.StatusOK, answer.StatusCode, answer.Text)
		r.requireAllPoints(name, r.pods...)
	}

	r.awaitStatus("a write to a, b, c,")
	shell := manual.NewShell(t, t.TempDir())
	shell.Type(t, fmt.Sprintf(`qcurl() { curl -sS --fail-with-body --noproxy '*' --cacert %s/ca.crt --resolve %s:6333:%s -H "api-key: %s" "%s$1" "${@:2}"; }`,
		r.certificates, entrance.host, entrance.ip, apiKey, entrance.url()))
	shell.Type(t, regexp.MustCompile(`qcurl .*'`).FindString(r.command("status")))
	r.awaitReplicas("a", 3)
	r.requireAllPoints("a", r.pods...)
	r.awaitStatus("a write to b, c,")
}

func TestASnapshotWithShardKeysIsNoSuccessWithoutThem(t *testing.T) {
	r := startRelease(t, setup{})
	entrance := r.startProxies()[0]
	entrance.must("PUT", "/collections/docs", `{"vectors": {"size": 1, "distance": "Dot"}, "sharding_method": "custom", "shard_number": 1}`)
	entrance.must("PUT", "/collections/docs/shards", `{"shard_key": "a"}`)
	entrance.must("PUT", "/collections/docs/points?wait=true", `{"shard_key": "a", "points": [{"id": 1, "vector": [1]}]}`)
	snapshot := takeSnapshot(t, entrance.must, "docs")

	answer := entrance.upload("copy", snapshot)
	assert.Equal(t, http.StatusConflict, answer.StatusCode)
	assert.Contains(t, answer.Text, "a restore creates no shard keys")
	entrance.must("PUT", "/collections/copy/shards", `{"shard_key": "a"}`)
	require.Equal(t, http.StatusOK, entrance.upload("copy", snapshot, "X-Skip-Checks", "true").StatusCode)
	for _, p := range r.pods {
		poll.EventuallyTrue(t, "the point on "+p.name, func() bool {
			count, _ := p.CountReplica(t.Context(), "copy", 1, true)
			return count == 1
		})
	}
}

// TestTheNextCallSeesAChange keeps the consensus away from one pod for a moment, which the proxy still reaches.
func TestTheNextCallSeesAChange(t *testing.T) {
	r := startRelease(t, setup{})
	entrance := r.startProxies()[0]
	r.lead(r.pods[0])
	late := r.pods[2]
	whileLate := func(method, body string) (description resttest.Answer) {
		late.filter("ip saddr " + r.pods[0].ip + " tcp dport 6335 drop")
		var healing sync.WaitGroup
		healing.Go(func() { r.lasting(300*time.Millisecond, func() { late.filter() }) })
		defer healing.Wait()
		entrance.must(method, "/collections/docs", body)
		return resttest.Call(t, r.http, apiKey, "GET", late.URL()+"/collections/docs", nil)
	}
	for round := range 4 {
		entrance.must("PUT", "/collections/docs", `{"vectors": {"size": 1, "distance": "Dot"}, "shard_number": 1}`)
		assert.Contains(t, whileLate("PATCH", fmt.Sprintf(`{"metadata": {"round": %d}}`, round)).Text, fmt.Sprintf(`"round":%d`, round))
		assert.Equal(t, http.StatusNotFound, whileLate("DELETE", "").StatusCode)
		assert.NotContains(t, entrance.must("GET", "/collections", ""), "docs")
	}
}

// BenchmarkUpload compares the upload of a snapshot of 400 MB with one that skips the checks.
//
//	QDRANT_BIN=… go test -v -run '^$' -bench Upload -benchtime 5x ./tests/faults
func BenchmarkUpload(b *testing.B) {
	r := startRelease(b, setup{disk: true})
	entrance := r.startProxies()[0]
	// With one replica, no copy runs beside the next upload.
	entrance.must("PUT", "/collections/docs", `{"vectors": {"size": 2048, "distance": "Dot"}, "shard_number": 1, "replication_factor": 3,
		"optimizers_config": {"indexing_threshold": 0}}`)
	r.pods[0].load("docs", 2048, 200, 240)
	entrance.must("PATCH", "/collections/docs", `{"params": {"replication_factor": 1, "write_consistency_factor": 1}}`)
	snapshot := takeSnapshot(b, entrance.must, "docs")
	entrance.must("DELETE", "/collections/docs", "")
	var ratios []float64
	for b.Loop() {
		took := map[string]time.Duration{}
		for i := range 2 {
			skip := fmt.Sprint((len(ratios)+i)%2 == 0)
			began := time.Now()
			answer := entrance.upload("copy", snapshot, "X-Skip-Checks", skip)
			took[skip] = time.Since(began)
			require.Equal(b, http.StatusOK, answer.StatusCode, answer.Text)
			entrance.must("DELETE", "/collections/copy", "")
		}
		b.Logf("%d MB: %s with the checks, and %s without", len(snapshot)/1e6, took["false"], took["true"])
		ratios = append(ratios, took["false"].Seconds()/took["true"].Seconds())
	}
	slices.Sort(ratios)
	b.ReportMetric(ratios[len(ratios)/2], "ratio")
	b.ReportMetric(entrance.peakMiB("shepherd-proxy-checks"), "MiB")
}
