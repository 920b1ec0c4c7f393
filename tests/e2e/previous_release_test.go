//go:build e2e

package e2e

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/serverversion"
	"github.com/qdrant-shepherd/shepherd/tests/internal/cluster"
	"github.com/qdrant-shepherd/shepherd/tests/internal/images"
	"github.com/qdrant-shepherd/shepherd/tests/internal/ledger"
	"github.com/qdrant-shepherd/shepherd/tests/internal/release"
)

// lastWithTwoReplicas is the last release whose production profile has two replicas.
const lastWithTwoReplicas = "ca5ec73c"

// installPreviousProduction installs the production profile of a release, with its own chart and shepherd. That chart knows
// the oldest server of today's only as an untested one.
func installPreviousProduction(t *testing.T, commit string) *deployment {
	t.Helper()
	c := requireCluster(t)
	requireImages(t, c, images.QdrantPrevious, images.Shepherd)
	tree, tag := buildRelease(t, c, commit)
	d := prepare(t, c)
	d.shepherd = true
	server := fmt.Sprintf("image: {tag: %q, allowUntestedMinor: %q}", tagOf(images.QdrantPrevious), serverversion.Parse(serverversion.Previous))
	values := d.values(t, server, fmt.Sprintf("shepherd: {image: {tag: %q}}", tag))
	values.Files = []string{tree + "/values/values-prod.yaml", tree + "/values/values-kind.yaml"}
	d.Install(t, tree+"/charts/qdrant", values)
	d.WaitReady(t, 3)
	d.awaitOneCluster(t, 3)
	return d
}

// TestPreviousRelease: Given the production profile of an earlier release, and a ledger; When it is upgraded with
// --reuse-values; Then no acknowledged write is lost, and new collections still have the factors of that release.
func TestPreviousRelease(t *testing.T) {
	d := installPreviousProduction(t, lastWithTwoReplicas)
	x, before := d.beginLedgerOf(t, 2, 1), uids(d.Pods(t))

	d.Upgrade(t, release.Chart, release.Values{Args: []string{"--reuse-values"}, YAML: []string{presentShepherd}})
	d.WaitReady(t, 3)
	for name, uid := range uids(d.Pods(t)) {
		assert.NotEqual(t, before[name], uid, name)
	}
	x.requireWrites(t, "after")
	x.awaitWhole(t, 3)
	x.judge(t)
	d.createWithDefaults(t, "later", 2, 1)
}

// TestPreviousProductionProfile: Given the production profile of an earlier release, and a ledger in a collection with its
// defaults; When it is upgraded with today's profile; Then no request fails after its retries, and no write is lost. New collections
// get today's factors, and the earlier ones keep theirs, also on a peer that joins.
func TestPreviousProductionProfile(t *testing.T) {
	d := installPreviousProduction(t, lastWithTwoReplicas)
	requireImages(t, d.cluster, images.Nginx) // before the ledger, because the load of an image can stall the disk
	d.createWithDefaults(t, "earlier", 2, 1)
	d.createWithDefaults(t, "ledger", 2, 1)
	x := d.beginLedgerIn(t, ledger.Config{Collection: "ledger"}, 2)

	d.keepsProxy = true // the ledger stays with the servers
	d.roll(t)
	x.requireNothingLost(t, 3)

	step(t, "only new collections have today's factors", func() {
		d.createWithDefaults(t, "later", profileReplicas, profileConsistency)
		d.awaitFactors(t, "earlier", 2, 1)
		d.awaitStatusText(t, "one peer alone can acknowledge a write to earlier,")
	})
	// It may replay the creation with its own defaults, and then takes over the leader's state.
	step(t, "a peer joins", func() {
		d.Upgrade(t, release.Chart, d.values(t, "replicas: 4"))
		d.WaitReady(t, 4)
		d.awaitOneCluster(t, 4)
		d.awaitFactors(t, "earlier", 2, 1)
		d.awaitBalanced(t, 4)
		d.awaitActive(t, "earlier", 2)
	})
}

// TestPreviousDefaultInstallation: Given the default installation of the last release with Qdrant 1.19, and a ledger that writes through its proxy;
// When it is upgraded with today's profiles; Then an upgrade that would skip a version is refused, both steps of its message
// lead to the default, and no write is lost.
func TestPreviousDefaultInstallation(t *testing.T) {
	c := requireCluster(t)
	requireImages(t, c, images.Nginx, images.Shepherd, images.QdrantOfLastRelease, images.QdrantPrevious)
	tree, tag := buildRelease(t, c, "5671de2")
	d := prepare(t, c)
	d.shepherd = true
	proxy, grpc := d.exposeProxy(t)
	// The nginx of an earlier release is not among the images of the suites.
	values := d.values(t, smallLogs, withoutCloud, images.NginxValues(), image(tagOf(images.QdrantOfLastRelease)), fmt.Sprintf("shepherd: {image: {tag: %q}}", tag))
	values.Files = nil
	for _, profile := range []string{"prod", "hardened", "low-latency", "kind"} {
		values.Files = append(values.Files, fmt.Sprintf("%s/values/values-%s.yaml", tree, profile))
	}
	d.Install(t, tree+"/charts/qdrant", values)
	d.WaitReady(t, 3)
	d.followTrust(t)
	d.grpc = grpc
	proxy.awaitProxy(t, 2)
	x := d.beginSlowLedger(t, 3, 2)

	toDefault := release.Values{Args: []string{"--reset-then-reuse-values", "--set", "image.tag=null"}, YAML: []string{presentShepherd}}
	require.ErrorContains(t, d.UpgradeE(t, release.Chart, toDefault), "--set image.tag="+tagOf(images.QdrantPrevious))
	step(t, "the first step", func() {
		proxies := proxy.pods(t)
		d.Upgrade(t, release.Chart, d.hardenedValues(t, image(tagOf(images.QdrantPrevious))))
		require.ErrorContains(t, d.UpgradeE(t, release.Chart, toDefault), "wait for the end of the first step")
		proxy.awaitProxy(t, 2, proxies...)
		d.awaitVersions(t, map[string]int{serverversion.Previous: 3})
	})
	x.requireNothingLost(t, 3)

	x = d.beginSlowLedger(t, 3, 2)
	step(t, "the second step", func() {
		d.Upgrade(t, release.Chart, toDefault)
		d.awaitVersions(t, map[string]int{serverversion.Newest: 3})
	})
	x.requireNothingLost(t, 3)
}

// buildRelease returns the source tree of a commit, and the tag of its image of shepherd, which it loads into the cluster.
func buildRelease(t *testing.T, c *cluster.Cluster, commit string) (tree, tag string) {
	t.Helper()
	tree, tag = t.TempDir(), "release-"+commit
	name := strings.TrimSuffix(images.Shepherd, "dev") + tag
	script := `git -C ../.. archive "$1" | tar -x -C "$2"`
	if images.Present(t.Context(), name) != nil {
		script += `; make -C "$2" image SHEPHERD_IMAGE="$3"`
	}
	output, err := exec.CommandContext(t.Context(), "bash", "-eo", "pipefail", "-c", script, "-", commit, tree, name).CombinedOutput()
	require.NoError(t, err, "building release %s; in a shallow clone, run git fetch --unshallow\n%s", commit, output)
	requireImages(t, c, name)
	return tree, tag
}
