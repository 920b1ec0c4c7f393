//go:build e2e

package e2e

import (
	"fmt"
	"os"
	"testing"
	"time"

	client "github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/dev/wordvectors"
	"github.com/qdrant-shepherd/shepherd/internal/dev/workload"
	"github.com/qdrant-shepherd/shepherd/tests/internal/images"
	"github.com/qdrant-shepherd/shepherd/tests/internal/ledger"
	"github.com/qdrant-shepherd/shepherd/tests/internal/release"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// officialValues are three peers of the official chart. Its default pods do not meet the restricted Pod Security Standard, which the
// namespaces of the tests enforce.
const officialValues = `
replicaCount: 3
config: {telemetry_disabled: true}
lifecycle: {preStop: {exec: {command: [sleep, "5"]}}}
updateVolumeFsOwnership: false
containerSecurityContext: {capabilities: {drop: [ALL]}, seccompProfile: {type: RuntimeDefault}}
`

// TestRestartCost measures what clients notice of a restart, with this chart and with the official one, whose directory is
// E2E_OFFICIAL_CHART. Both wait five seconds before a stop.
func TestRestartCost(t *testing.T) {
	c := requireCluster(t)
	official := os.Getenv("E2E_OFFICIAL_CHART")
	require.NotEmpty(t, official, "set E2E_OFFICIAL_CHART to the directory of the official chart")
	requireImages(t, c, images.QdrantRoot)
	t.Run("official", func(t *testing.T) {
		d := prepare(t, c)
		d.keys["api-key"] = ""
		d.Install(t, official, release.Values{YAML: []string{officialValues, image("v" + images.Version())}})
		d.WaitReady(t, 3)
		d.measureRestarts(t, official)
	})
	t.Run("shepherd", func(t *testing.T) { installShepherd(t, c, "preStopSeconds: 5").measureRestarts(t, release.Chart) })
}

// restartPoints are in the collection before the ledger begins. A replica with only the ledger's points recovers so
// fast that clients notice nothing of it.
const restartPoints = 50_000

func (d *deployment) measureRestarts(t *testing.T, chart string) {
	t.Helper()
	db := d.connect(t, d.keys["api-key"])
	points := wordvectors.Clustered(restartPoints, wordvectors.Dim).Base
	scenes := map[int][]string{2: {"follower", "leader", "roll"}, 1: {"follower", "roll"}}
	// One collection at a time: the writes that wait for a single copy would also hold up those to other collections.
	for _, copies := range []int{2, 1} {
		config := ledger.Config{Collection: fmt.Sprintf("restarts-%d", copies), Dim: wordvectors.Dim}
		// Both charts get the same graph, and a small one, which is soon built.
		require.NoError(t, workload.Create(t.Context(), db, workload.Collection{
			Name: config.Collection, Dim: wordvectors.Dim, Distance: client.Distance_Dot, Shards: 6, Replicas: uint32(copies), M: 8, EFConstruct: 32,
		}))
		d.awaitActive(t, config.Collection, copies)
		_, err := workload.Load(t.Context(), db, config.Collection, points)
		require.NoError(t, err)
		_, err = workload.AwaitOptimized(t.Context(), db, config.Collection)
		require.NoError(t, err)
		for round := range 3 {
			for _, scene := range scenes[copies] {
				config.Range++
				t.Run(fmt.Sprintf("%s_%d_copies_round_%d", scene, copies, round), func(t *testing.T) {
					d.measureRestart(t, chart, scene, d.beginLedgerIn(t, config, copies))
				})
			}
		}
		dropCollection(t, d.connect(t, d.keys["api-key"]), config.Collection)
	}
}

func (d *deployment) measureRestart(t *testing.T, chart, scene string, x *disruption) {
	t.Helper()
	leader, follower := d.leaderAndFollower(t)
	before, begin := uids(d.Pods(t)), time.Now()
	replace := func(pod string) {
		d.deletePod(t, pod)
		_, err := d.cluster.WaitPodReplaced(t.Context(), d.namespace, pod, before[pod], timeouts.Rollout)
		require.NoError(t, err)
	}
	switch scene {
	case "follower":
		replace(follower)
	case "leader":
		replace(leader)
	default:
		d.Upgrade(t, chart, keeping(fmt.Sprintf(`podAnnotations: {scene: %q}`, t.Name())))
	}
	d.WaitReady(t, 3)
	took := time.Since(begin)
	require.NotEqual(t, before, uids(d.Pods(t)), "no pod was replaced")
	x.requireWrites(t, "after")
	// The official chart's pods are ready before their replicas have recovered, and reads can fail until then.
	x.awaitWhole(t, 3)
	report := x.Stop()
	t.Logf("FIGURE %s, %.0f s: %s", t.Name(), took.Seconds(), report)
	if len(report.Errors) > 0 {
		t.Logf("FIGURE %s, attempts that failed before retries:\n%s", t.Name(), report.ErrorSample())
	}
	if d.shepherd {
		x.judge(t)
		assert.NoError(t, report.Within(ledger.Budget{}), report.ErrorSample())
	}
}
