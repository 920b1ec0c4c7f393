//go:build linux

package faults

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/prometheus/procfs"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/childprocess"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// The plugin runs compare in tend's container. Each point is a page of ColPali.
func TestAComparisonOfLargePointsFitsBesideTend(t *testing.T) {
	r := startRelease(t, setup{peers: 5, production: true, withoutTend: true})
	first := r.pods[0]
	require.NoError(t, first.CreateCollection(t.Context(), "pages", clusterapi.Object{
		"vectors":      clusterapi.Object{"size": 128, "distance": "Dot", "multivector_config": clusterapi.Object{"comparator": "max_sim"}},
		"shard_number": 1, "replication_factor": 5, "optimizers_config": clusterapi.Object{"indexing_threshold": 0},
	}))
	page := make([][128]float32, 1030)
	for id := range 80 {
		for i := range len(page) * 128 {
			page[i/128][i%128] = rand.Float32()
		}
		require.NoError(t, first.Upsert(t.Context(), "pages", clusterapi.Object{"id": id, "vector": page}))
	}

	comparing := first.execShepherd("shepherd-watch", "compare", "pages")
	peak := awaitPeakMemory(t, comparing)
	require.NoError(t, comparing.Wait())
	t.Logf("compare has needed %d MiB", peak>>20)
	limit := r.objects.Deployment(t, "q-shepherd").Spec.Template.Spec.Containers[0].Resources.Limits.Memory().Value()
	assert.Positive(t, peak)
	assert.Less(t, peak, uint64(limit/2))
}

// awaitPeakMemory waits for the end of a process. The usage that wait(2) reports would include the memory of its parent.
func awaitPeakMemory(t *testing.T, p *childprocess.Process) (bytes uint64) {
	process, err := procfs.NewProc(p.Process.Pid)
	require.NoError(t, err)
	for p.Running() {
		status, _ := process.NewStatus() // it ends with the process
		bytes = max(bytes, status.VmHWM)
		time.Sleep(10 * time.Millisecond)
	}
	return bytes
}
