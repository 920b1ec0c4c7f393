//go:build e2e

package e2e

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/dev/wordvectors"
	"github.com/qdrant-shepherd/shepherd/internal/dev/workload"
	"github.com/qdrant-shepherd/shepherd/tests/internal/evidence"
	"github.com/qdrant-shepherd/shepherd/tests/internal/images"
	"github.com/qdrant-shepherd/shepherd/tests/internal/k8s"
	"github.com/qdrant-shepherd/shepherd/tests/internal/release"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// TestSelfHealing: Given the default installation, and a ledger that writes through its proxy; When files of a peer are damaged, or a pod
// is killed for its memory at each start; Then the cluster becomes whole and loses nothing, with no command but the upgrade for the memory.
func TestSelfHealing(t *testing.T) {
	t.Parallel()
	c := requireCluster(t)
	requireImages(t, c, images.Nginx, images.Shepherd)
	d := prepare(t, c)
	d.installHardened(t)

	evidence.Run(t, "damaged_files", d.testDamagedFiles)
	evidence.Run(t, "too_little_memory", func(t *testing.T) {
		x := d.beginLedgerOf(t, 3, 2)
		step(t, "pod 0 alone gets too little, and is killed", func() {
			d.Upgrade(t, release.Chart, d.hardenedValues(t, "{updateStrategy: {type: OnDelete}, resources: {requests: {memory: 16Mi}, limits: {memory: 16Mi}}}"))
			d.deletePod(t, d.Fullname()+"-0")
			d.awaitStatusText(t, "container qdrant ran out of memory")
		})
		// A write needs two of the three replicas, so the ledger fails if a healthy pod stops first.
		d.Upgrade(t, release.Chart, d.hardenedValues(t, "resources: {limits: {memory: 1100Mi}}"))
		d.WaitReady(t, 3)
		x.requireNothingLost(t, 3)
	})
}

// testDamagedFiles damages the ledger's collection, and one that gets no write on which the server would notice.
func (d *deployment) testDamagedFiles(t *testing.T) {
	c := d.cluster
	if !c.NodesAreContainers() {
		t.Skip("SKIP: files can be damaged only where nodes are this machine's containers; unset E2E_KUBECONFIG")
	}
	words, err := wordvectors.Load(t.Context(), 1000)
	require.NoError(t, err)
	db := d.connect(t, d.keys["api-key"])
	require.NoError(t, workload.Create(t.Context(), db, workload.Collection{Name: "idle", Dim: wordvectors.Dim, Shards: 2, Replicas: 3}))
	_, err = workload.Load(t.Context(), db, "idle", words.Base)
	require.NoError(t, err)
	x := d.beginSlowLedger(t, 3, 2)

	pod, volume := d.Pods(t)[1], d.volumePath(t, 1)
	onVolume := func(ctx context.Context, script string) error {
		return c.OnNode(ctx, pod.Spec.NodeName, "sh", "-ec", "cd "+volume+"; "+script)
	}
	step(t, "the pod comes back to damaged files", func() {
		d.keepAway(t, pod)
		require.NoError(t, onVolume(t.Context(), "truncate -s 0 collections/*/0/segments/*/segment.json; rm collections/idle/1/segments/*/version.info"))
		require.NoError(t, c.Cordon(t.Context(), pod.Spec.NodeName, false))
		d.awaitLog(t, pod.Name, "qdrant", timeouts.ClusterFormed, "without the replicas that it cannot load")
		d.WaitReady(t, 3)
	})
	x.requireNothingLost(t, 3)
	stdout, stderr, err := d.command(t.Context(), "compare", "idle")
	require.NoError(t, err, stdout+stderr)
	require.NoError(t, workload.RequireCount(t.Context(), db, "idle", nil, words.Base.Len()))
	require.NoError(t, k8s.Poll(t.Context(), timeouts.ShardsActive, "the preserved files are deleted", func(ctx context.Context) error {
		return onVolume(ctx, `test -d .shepherd/damaged; test -z "$(find .shepherd/damaged -type f)"`)
	}))
}

func (d *deployment) awaitStatusText(t *testing.T, text string) {
	t.Helper()
	require.NoError(t, k8s.Poll(t.Context(), timeouts.Rollout, fmt.Sprintf("shepherd status says %q", text), func(ctx context.Context) error {
		status, _, err := d.command(ctx, "status")
		if strings.Contains(status, text) {
			return nil
		}
		return errors.Join(err, errors.New(status))
	}))
}
