//go:build linux

package faults

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/tests/internal/manual"
)

// createWith makes a collection for a ledger, and leaves all other settings to the release.
func (r *release) createWith(name string, settings clusterapi.Object) {
	settings["vectors"] = clusterapi.Object{"size": 16, "distance": "Dot"}
	require.NoError(r.t, r.pods[0].CreateCollection(r.t.Context(), name, settings))
	r.collections = append(r.collections, name)
	r.awaitActive(0)
}

// requireNoLossInAPartition cuts a peer off until it is fenced, while clients write to "docs" on both sides.
func (r *release) requireNoLossInAPartition() {
	r.lead(r.pods[0])
	s := &partition{release: r, b: r.pods[0], c: r.pods[1], a: r.pods[2]}
	s.majority = s.write("docs", weak, 10, s.c)
	s.awaitWrites(s.majority)
	s.a.filter(refused.towards(s.b, s.c)...)
	s.alone = s.write("docs", weak, 40, s.a)
	s.awaitFence()
	assert.Empty(r.t, s.heal(), "lost writes")
	assert.Positive(r.t, s.alone.Stop().StreamWrites.Failed, "the peer that was cut off has refused writes")
}

func TestProductionLosesNoWriteInAPartition(t *testing.T) {
	r := startRelease(t, setup{production: true})
	r.createWith("docs", clusterapi.Object{})
	assert.NotContains(t, r.command("status"), "WritesNeedOnePeer")
	r.requireNoLossInAPartition()
}

func TestProductionWritesToTwoReplicasWhileAPodIsAway(t *testing.T) {
	r := startRelease(t, setup{production: true})
	r.createWith("docs", clusterapi.Object{"replication_factor": 2})
	r.awaitReplicas("docs", 9)
	r.lead(r.pods[0])
	r.pods[2].killServer()
	for id := range 30 {
		require.NoError(t, r.pods[0].upsert(id))
	}
}

func TestTheManualRaisesTheFactorsOfACollection(t *testing.T) {
	steps := slices.DeleteFunc(manual.Blocks(t, "operations/scale.md"), func(b manual.Block) bool {
		return b.Heading != "Raise the factors of a collection"
	})
	require.Len(t, steps, 1)
	r := startRelease(t, setup{production: true})
	r.create("docs", 3, 2, 1)
	earlier := r.write("docs", weak, 50, r.pods[0])
	r.awaitWrites(earlier)
	earlier.Stop()
	r.awaitStatus("WritesNeedOnePeer: one peer alone can acknowledge a write to docs,")

	shell := manual.NewShell(t, t.TempDir())
	shell.Type(t, fmt.Sprintf(`qcurl() { curl -sS --fail-with-body --noproxy '*' -H "api-key: %s" "http://%s:6333${1/COLLECTION/docs}" "${@:2}"; }`,
		apiKey, r.pods[0].ip))
	shell.Type(t, steps[0].Text)
	r.awaitReplicas("docs", 9)
	assert.NotContains(t, r.command("status"), "WritesNeed")
	r.judge(earlier).RequireNoLostWrites(t)
	r.requireNoLossInAPartition()
}
