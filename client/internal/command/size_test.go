package command

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/internal/sizing"
)

func TestSizeCommand(t *testing.T) {
	d := desk{t: t}
	assert.Regexp(t, `int8 +178.8 GiB +877.8 GiB +6 +24 +48Gi +300Gi`, d.line("size --points 100M --dimensions 768 --copies 2"))
	assert.Regexp(t, `int8 +268.2 GiB +1.3 TiB +9 +36 +48Gi +300Gi`, d.line("size --points 100M --dimensions 768"))
	assert.Regexp(t, `none .* 1 +4 +1Gi +3Gi`, d.line("size --points 1.5k --dimensions 4 --copies 1"))
	for _, points := range []string{"0", "-1", "1.5", "NaN", "many", "1e30"} {
		d.refuses("size --dimensions 4 --points "+points, "--points")
	}
	d.refuses("size --points 1M", "--dimensions")
	d.refuses("size --points 1M --dimensions 4 --effort most", "low, medium, high, xhigh")
	d.refuses("size --points 1M --dimensions 4 --builds 0", "--builds")
	d.refuses("size --points 1M --dimensions 4 --quantization pq", "none, int8, turbo, binary")
	d.refuses("size --points 100B --dimensions 768 --output values", "raise --peer-memory")
}

func TestTheBuildsFitIntoAPeer(t *testing.T) {
	d := desk{t: t}
	const gib = 1 << 30
	planned := func(flags string) sizing.Plan {
		p := resultOf[[]sized](d, "size --quantization int8 "+flags)[0].Plan
		assert.LessOrEqual(t, p.Memory/uint64(p.Peers)+p.PeerBuilds+gib/2, uint64(p.PeerMemory)*gib, flags)
		return p
	}
	const dense = "--points 40M --dimensions 96 --m 64 --effort xhigh"
	roomy, tight := planned(dense), planned(dense+" --builds 4")
	assert.Greater(t, float64(roomy.PeerBuilds), 40e6/float64(roomy.Shards)*sizing.Build(64, sizing.Efforts["xhigh"]))
	assert.Greater(t, roomy.PeerMemory, planned(dense+" --effort low").PeerMemory)
	assert.Equal(t, 2_048_000, planned("--points 100M --dimensions 768").SegmentKiB)
	assert.Less(t, tight.SegmentKiB, roomy.SegmentKiB, "more memory than --peer-memory is no way out")
	assert.Contains(t, d.line("size --output values --builds 4 "+dense), fmt.Sprintf("maxSegmentSizeKb: %d,", tight.SegmentKiB))
}

// TestTheFormulaOnARealServer: at two sizes, the formula is 0 to 30 % above what a server takes beyond a nearly empty
// collection.
func TestTheFormulaOnARealServer(t *testing.T) {
	s := startServer(t, "QDRANT__STORAGE__OPTIMIZERS__DEFAULT_SEGMENT_NUMBER=1")
	for _, choice := range quantizations[:3] {
		// sizes returns memory and disk. The formula leaves out the files that each segment allocates in advance.
		sizes := func(points int) (calculated, measured [2]float64) {
			name := fmt.Sprint(choice.Word, points)
			writeFBin(t, "rows.fbin", randomVectors(points, 768))
			s.line(fmt.Sprintf("load rows.fbin --collection %s --quantization %s --on-disk=%t --ef-construct 32 --wait", name, choice.Word, choice.Word != "none"))
			shown := resultOf[inspection](s.desk, "inspect "+name)
			require.EqualValues(t, points, shown.Indexed)
			calculated[0], calculated[1] = sizing.Collection{Points: uint64(points), Dimensions: 768, M: 16, Copies: 1, Quantization: choice.Value}.Size()
			assert.InDelta(t, calculated[0], shown.Memory.All, 1, "inspect has the same formula")
			total := s.rest("GET", "/collections/"+name+"/memory", "")["total"].(map[string]any)
			for key, kind := range map[string]int{"ram_bytes": 0, "expected_cache_bytes": 0, "disk_bytes": 1} {
				bytes, err := total[key].(json.Number).Float64()
				require.NoError(t, err)
				measured[kind] += bytes
			}
			return calculated, measured
		}
		least, fixed := sizes(100)
		for _, points := range []int{1000, 3000} {
			calculated, measured := sizes(points)
			for i, kind := range []string{"memory", "disk"} {
				ratio := (calculated[i] - least[i]) / (measured[i] - fixed[i])
				t.Logf("%s, %d points, %s: %.3f", choice.Word, points, kind, ratio)
				assert.InDelta(t, 1.15, ratio, 0.15)
			}
		}
	}
}
