//go:build e2e

package e2e

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	client "github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/tests/internal/evidence"
	"github.com/qdrant-shepherd/shepherd/tests/internal/images"
	"github.com/qdrant-shepherd/shepherd/tests/internal/k8s"
	"github.com/qdrant-shepherd/shepherd/tests/internal/release"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// formerChart is the chart at commit 5c9997d, the first with shepherd, from before values were renamed.
const formerChart = "tests/e2e/testdata/former/qdrant.tgz"

// formerValues are production's values in the words of that chart.
const formerValues = `
autoscaling: {enabled: false}
replicas: 3
shepherd: {enabled: true, image: {repository: qdrant-shepherd, tag: dev, pullPolicy: Never}}
guard: {enabled: true}
resources: {requests: {cpu: 100m, memory: 256Mi}, limits: {cpu: "1", memory: 1Gi}}
collection: {replicationFactor: 2, shardNumber: 6, vectorsOnDisk: true}
strictMode: {enabled: true, maxDiskUsagePercent: 100}
persistence: {data: {size: 1Gi}, snapshots: {size: 1Gi}, scratch: {size: 1Gi}}
auth: {existingSecret: qdrant-keys, enforceInternal: true}
audit: {enabled: true}
`

// presentShepherd replaces the image of an earlier release.
const presentShepherd = "shepherd: {image: {tag: dev}}"

// TestUpgrades: Given three peers of the previous Qdrant under the first chart with shepherd, a library of vectors and a ledger; When the chart
// is upgraded, then the server, with a rollback and with a server that exits soon after its start; Then no acknowledged write is lost, and
// upgrades that would lose data or cannot work are refused.
func TestUpgrades(t *testing.T) {
	c := requireCluster(t)
	// Both servers are the subject of this suite, so it fails without one.
	require.NoError(t, images.Present(t.Context(), images.QdrantPrevious, images.QdrantInstalled, images.Shepherd))
	requireImages(t, c, images.QdrantPrevious, images.Shepherd)
	previous, next := tagOf(images.QdrantPrevious), tagOf(images.QdrantInstalled)
	d := prepare(t, c)
	d.shepherd = true
	_, former := buildRelease(t, c, "5c9997d")
	step(t, "the first chart with shepherd, and the previous server", func() {
		d.Install(t, formerChart, release.Values{YAML: []string{formerValues, d.clients(t), image(previous), "shepherd: {image: {tag: " + former + "}}"}})
		d.WaitReady(t, 3)
		d.awaitOneCluster(t, 3)
	})
	l := d.fillLibraryOf(t, 2, 1)

	evidence.Run(t, "the_chart_turned_back_half_way", func(t *testing.T) {
		s := l.beginScene(t)
		first := d.Pods(t)[2]
		expectDenials(d.namespace) // the new tend runs under the old role for a moment
		d.Upgrade(t, release.Chart, keeping(presentShepherd))
		_, err := c.WaitPodReplaced(t.Context(), d.namespace, first.Name, first.UID, timeouts.Rollout)
		require.NoError(t, err)
		d.Rollback(t, 0)
		// The former tend never finishes the comparisons that the present one has recorded.
		d.shepherd = false
		defer func() { d.shepherd = true }()
		s.requireNothingLost(t, 3)
	})

	evidence.Run(t, "the_chart", func(t *testing.T) {
		s := l.beginScene(t)
		claims := d.claims(t)
		d.Upgrade(t, release.Chart, keeping(presentShepherd))
		s.awaitWhole(t, 3)
		s.requireNothingLost(t, 3)
		now := d.claims(t)
		for name, uid := range claims {
			if !strings.Contains(name, "scratch") { // went with their pods
				assert.Equalf(t, uid, now[name], "the volume %s is the same", name)
			}
		}
	})

	evidence.Run(t, "turned_back_half_way", func(t *testing.T) {
		s := l.beginScene(t)
		d.Upgrade(t, release.Chart, keeping(image(next)))
		d.awaitVersions(t, map[string]int{version(next): 1, version(previous): 2})
		d.Rollback(t, 0)
		d.awaitVersions(t, map[string]int{version(previous): 3})
		s.requireNothingLost(t, 3)
	})

	evidence.Run(t, "a_server_that_ends_after_20_seconds", func(t *testing.T) {
		s := l.beginScene(t)
		s.tolerated = 10
		before := uids(d.Pods(t))
		requireImages(t, c, poisonedImage(t, next))
		d.Upgrade(t, release.Chart, keeping(image(next+"-poisoned")))
		step(t, "one pod is replaced, and the others stay", func() {
			require.NoError(t, k8s.Poll(t.Context(), timeouts.Rollout, "the server of the first pod has ended twice", func(ctx context.Context) error {
				pod, err := c.CoreV1().Pods(d.namespace).Get(ctx, "q-qdrant-2", metav1.GetOptions{})
				if err == nil && (pod.UID == before[pod.Name] || restarts(pod) < 2) {
					err = errors.New(k8s.PodState(pod))
				}
				return err
			}))
			now := uids(d.Pods(t))
			assert.Equal(t, before["q-qdrant-0"], now["q-qdrant-0"])
			assert.Equal(t, before["q-qdrant-1"], now["q-qdrant-1"])
			s.requireWrites(t, "while one server does not live")
		})
		d.Rollback(t, 0)
		d.awaitVersions(t, map[string]int{version(previous): 3})
		s.requireNothingLost(t, 3)
	})

	evidence.Run(t, "to_the_next_minor_version", func(t *testing.T) {
		checked, _, err := d.command(t.Context(), "check", "--upgrade", next)
		require.NoError(t, err, checked)
		t.Logf("shepherd check --upgrade:\n%s", checked)
		s := l.beginScene(t)
		begin := time.Now()
		d.Upgrade(t, release.Chart, keeping(image(next)))
		d.awaitVersions(t, map[string]int{version(next): 3})
		d.WaitReady(t, 3)
		t.Logf("FIGURE from %s to %s in %.0f s", previous, next, time.Since(begin).Seconds())
		s.requireNothingLost(t, 3)
	})

	evidence.Run(t, "quotas", func(t *testing.T) {
		d.awaitQuota(t, 100)
		d.Upgrade(t, release.Chart, keeping("strictMode: {maxDiskUsagePercent: 1}"))
		d.awaitQuota(t, 1)
		db := d.connect(t, d.keys["api-key"])
		name := "over-the-quota"
		createCollection(t, db, &client.CreateCollection{
			CollectionName: name, VectorsConfig: client.NewVectorsConfig(&client.VectorParams{Size: 2, Distance: client.Distance_Dot}),
		})
		// A server measures its usage every 5 s (MEASUREMENT_TTL, lib/shard/src/quota/meter.rs).
		refused := k8s.Poll(t.Context(), timeouts.ShardsActive, "a write is refused by the quota", func(ctx context.Context) error {
			_, err := db.Upsert(ctx, &client.UpsertPoints{
				CollectionName: name, Wait: new(true), Points: []*client.PointStruct{{Id: client.NewIDNum(1), Vectors: client.NewVectors(1, 2)}},
			})
			switch {
			case err == nil:
				return errors.New("it was accepted")
			case strings.Contains(err.Error(), "quota"):
				return nil
			default:
				return err
			}
		})
		assert.NoError(t, refused)
		d.Upgrade(t, release.Chart, keeping("strictMode: {maxDiskUsagePercent: 100}"))
		d.awaitQuota(t, 100)
		dropCollection(t, db, name)
		l.requireWhole(t)
	})

	// All peers have run the new server, so the data may have what the previous one cannot read.
	evidence.Run(t, "back_is_refused", func(t *testing.T) {
		s := l.beginScene(t)
		d.Upgrade(t, release.Chart, keeping(image(previous)))
		d.awaitLog(t, "q-qdrant-2", "shepherd-start", timeouts.Rollout, "wait-version", previous[1:strings.LastIndex(previous, ".")])
		s.requireWrites(t, "while a pod waits")
		d.Upgrade(t, release.Chart, keeping(image(next)))
		d.awaitVersions(t, map[string]int{version(next): 3})
		s.requireNothingLost(t, 3)
	})
}

// keeping are values over those that the release has.
func keeping(values ...string) release.Values {
	return release.Values{Args: []string{"--reset-then-reuse-values"}, YAML: values}
}

func tagOf(image string) string { return image[strings.LastIndex(image, ":")+1:] }

func image(tag string) string { return fmt.Sprintf("image: {tag: %q}", tag) }

// version is that of a server in a tag such as v1.19.0-unprivileged.
func version(tag string) string {
	number, _, _ := strings.Cut(strings.TrimPrefix(tag, "v"), "-")
	return number
}

// versions counts the peers that run each version, as they say themselves.
func (d *deployment) versions(ctx context.Context) (map[string]int, error) {
	counts := map[string]int{}
	err := d.eachPeer(ctx, func(_ string, peer *clusterapi.Client) error {
		version, err := peer.Version(ctx)
		counts[version]++
		return err
	})
	return counts, err
}

func (d *deployment) awaitVersions(t *testing.T, want map[string]int) {
	t.Helper()
	step(t, fmt.Sprintf("servers %v", want), func() {
		require.NoError(t, k8s.Poll(t.Context(), timeouts.Rollout, fmt.Sprint(want), func(ctx context.Context) error {
			counts, err := d.versions(ctx)
			if err != nil {
				return err
			}
			for version, count := range want {
				if counts[version] != count {
					return fmt.Errorf("the servers are %v", counts)
				}
			}
			return nil
		}))
	})
}

// quotas are the quotas that each peer enforces, as its telemetry says.
func (d *deployment) quotas(ctx context.Context) (list []json.RawMessage, err error) {
	err = d.eachPeer(ctx, func(_ string, peer *clusterapi.Client) error {
		raw, err := peer.Telemetry(ctx, 1)
		if err != nil {
			return err
		}
		var telemetry struct {
			Quota struct{ Config json.RawMessage }
		}
		if err := json.Unmarshal(raw, &telemetry); err != nil {
			return fmt.Errorf("reading the telemetry: %w", err)
		}
		list = append(list, telemetry.Quota.Config)
		return nil
	})
	return list, err
}

func (d *deployment) awaitQuota(t *testing.T, percent int) {
	t.Helper()
	want := regexp.MustCompile(fmt.Sprintf(`"max_disk_usage_percent":%d\b`, percent))
	require.NoError(t, k8s.Poll(t.Context(), timeouts.ShardsActive, "each peer enforces "+want.String(), func(ctx context.Context) error {
		list, err := d.quotas(ctx)
		if err != nil {
			return err
		}
		for _, quota := range list {
			if !strings.Contains(string(quota), `"enabled":true`) || !want.Match(quota) {
				return fmt.Errorf("the quotas are %s", list)
			}
		}
		return nil
	}))
}

// restarts counts those of the server.
func restarts(pod *corev1.Pod) int32 {
	for _, status := range pod.Status.ContainerStatuses {
		if status.Name == k8s.Container {
			return status.RestartCount
		}
	}
	return 0
}

// poisonedImage builds an image whose server works for 20 seconds.
func poisonedImage(t *testing.T, tag string) string {
	t.Helper()
	good := images.QdrantInstalled
	name := strings.TrimSuffix(good, tagOf(good)) + tag + "-poisoned"
	build := exec.CommandContext(t.Context(), "docker", "build", "--quiet", "--tag", name, "-")
	build.Stdin = strings.NewReader(`FROM ` + good + `
USER 0
RUN mv qdrant server && printf '#!/bin/bash\n./server "$@" & sleep 20; kill -KILL $!; exit 1\n' >qdrant && chmod 755 qdrant
USER 1000:2000
`)
	out, err := build.CombinedOutput()
	require.NoError(t, err, string(out))
	t.Cleanup(func() { _ = exec.Command("docker", "image", "rm", name).Run() }) //nolint:noctx // the test's context has ended
	return name
}
