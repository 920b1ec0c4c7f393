//go:build e2e

package e2e

import (
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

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

func (d *deployment) measureRestarts(t *testing.T, chart string) {
	t.Helper()
	replace := func(t *testing.T, pod string) {
		old := uids(d.Pods(t))[pod]
		d.deletePod(t, pod)
		_, err := d.cluster.WaitPodReplaced(t.Context(), d.namespace, pod, old, timeouts.Rollout)
		require.NoError(t, err)
	}
	// One collection at a time: the writes that wait for a single copy would also hold up those to other collections.
	scenes := []struct {
		name   string
		copies int
	}{{"follower", 2}, {"follower", 1}, {"leader", 2}, {"roll", 2}, {"roll", 1}}
	for round := range 3 {
		for _, scene := range scenes {
			t.Run(fmt.Sprintf("%s_%d_copies_round_%d", scene.name, scene.copies, round), func(t *testing.T) {
				x := d.beginLedger(t, scene.copies)
				leader, follower := d.leaderAndFollower(t)
				before, begin := uids(d.Pods(t)), time.Now()
				switch scene.name {
				case "follower":
					replace(t, follower)
				case "leader":
					replace(t, leader)
				default:
					d.Upgrade(t, chart, keeping(fmt.Sprintf(`podAnnotations: {scene: "%d-%d"}`, round, scene.copies)))
				}
				d.WaitReady(t, 3)
				took := time.Since(begin)
				require.NotEqual(t, before, uids(d.Pods(t)), "no pod was replaced")
				x.requireWrites(t, "after")
				report := x.Stop()
				t.Logf("FIGURE %s, %.0f s: %s", t.Name(), took.Seconds(), report)
				x.awaitWhole(t, 3)
				if d.shepherd {
					x.judge(t)
					assert.NoError(t, report.Within(ledger.Budget{}), report.ErrorSample())
				}
				dropCollection(t, d.connect(t, d.keys["api-key"]), x.collection)
			})
		}
	}
}
