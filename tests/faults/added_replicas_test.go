//go:build linux

package faults

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/tests/internal/manual"
)

func (r *release) awaitReplicas(collection string, replicas int) {
	poll.Eventually(r.t, fmt.Sprint(replicas, " replicas of ", collection), func(ctx context.Context) error {
		listed, err := r.pods[0].CollectionCluster(ctx, collection)
		if err == nil && len(listed.Replicas) != replicas {
			return fmt.Errorf("there are %+v", listed.Replicas)
		}
		return err
	})
	r.awaitActive(0)
}

// TestSpareReplicasFailNoWrite has a client that adds, updates and deletes points, as in the upgrade that starts such a tend.
func TestSpareReplicasFailNoWrite(t *testing.T) {
	r := startRelease(t, setup{withoutTend: true})
	r.create("docs", 3, 1, 2)
	points := make([]clusterapi.Object, 3000)
	for batch := range 10 {
		for i := range points {
			points[i] = clusterapi.Object{"id": 2 + batch*len(points) + i, "vector": slices.Repeat([]int{i}, 16)}
		}
		require.NoError(t, r.pods[0].Upsert(t.Context(), "docs", points...))
	}
	writer := r.write("docs", weak, 50, r.pods...)
	r.awaitWrites(writer)
	r.startTend()
	r.awaitReplicas("docs", 9)
	r.awaitWrites(writer)
	report := writer.Stop()
	assert.Zero(t, report.StreamWrites.Failed, report.ErrorSample())
	r.judge(writer).RequireNoLostWrites(t)
	r.command("compare", "docs")
}

func TestTheTieredTenantsOfTheManual(t *testing.T) {
	steps := slices.DeleteFunc(manual.Blocks(t, "applications.md"), func(b manual.Block) bool { return b.Heading != "Tiered tenants" })
	require.Len(t, steps, 5)
	values, create, write, addKey, promote := steps[0].Text, steps[1].Text, steps[2].Text, steps[3].Text, steps[4].Text
	r := startRelease(t, setup{values: values})
	server, store := r.pods[0], r.startStore()
	shell := manual.NewShell(t, t.TempDir())
	shell.Type(t, fmt.Sprintf(`qcurl() { curl -sS --noproxy '*' --cacert %s/ca.crt --resolve %s:6333:%s -H "api-key: %s" "%s$1" "${@:2}"; echo; }`,
		r.certificates, server.host(), server.ip, apiKey, server.URL()))
	shell.Type(t, create)
	shell.Type(t, write)
	shell.Type(t, addKey)
	r.awaitStatus("ShardKeyNotPromoted")
	code, _, said := r.shepherd.RunWith(t.Context(), r.dial, append([]string{"backup", "--encrypt=false", "--patience=0s"}, store...)...)
	assert.NotZero(t, code)
	assert.Contains(t, said, "waits for its promotion")

	shell.Type(t, promote)
	r.collections = []string{"docs"}
	r.awaitReplicas("docs", 6)
	for _, p := range r.pods {
		count, err := p.CountReplica(t.Context(), "docs", 2, true)
		require.NoError(t, err)
		assert.EqualValues(t, 1, count)
	}
	assert.NotContains(t, r.command("status"), "ShardKey")
	r.command(append([]string{"backup", "--encrypt=false"}, store...)...)
}
