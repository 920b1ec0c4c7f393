package render

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/dev/local/profile"
	"github.com/qdrant-shepherd/shepherd/internal/dev/wordvectors"
	"github.com/qdrant-shepherd/shepherd/internal/dev/workload"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/servertest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
)

// The thresholds hold for each segment of each shard, so only a server shows what they mean for a collection.
func TestEveryProfileBuildsAGraph(t *testing.T) {
	t.Parallel()
	servertest.RequireBinary(t)
	base := wordvectors.Clustered(workload.GraphPoints, workload.GraphDimensions).Base
	type layout struct{ shards, optimizers any }
	var tried []layout
	for _, name := range chart.ValuesFiles(t) {
		if name == "values-openshift.yaml" { // it goes on top of any of the others
			continue
		}
		objects := chart.Render(t, ``, chart.Scenario(name))
		config := objects.Config(t)
		shards, set := chart.At(config, "storage.collection.shard_number")
		if !set { // one for each peer
			shards = number(strconv.Itoa(int(*objects.StatefulSet(t, chart.Fullname).Spec.Replicas)))
		}
		optimizers, _ := chart.At(config, "storage.optimizers")
		this := layout{shards, optimizers}
		if slices.ContainsFunc(tried, func(other layout) bool { return reflect.DeepEqual(this, other) }) {
			continue
		}
		tried = append(tried, this)

		t.Run(name, func(t *testing.T) {
			storage, err := json.Marshal(map[string]any{"storage": config["storage"]})
			require.NoError(t, err)
			cluster, err := profile.Start(t.Context(), t.TempDir(), 1, string(storage), qdrantprocess.Options{Env: []string{
				fmt.Sprintf("QDRANT__STORAGE__COLLECTION__SHARD_NUMBER=%v", shards),
				"QDRANT__STORAGE__COLLECTION__WRITE_CONSISTENCY_FACTOR=1",
				"QDRANT_NUM_CPUS=16",                          // the server's own number of segments grows with the CPUs
				"QDRANT__STORAGE__HNSW_INDEX__EF_CONSTRUCT=4", // it decides how long a graph takes, not whether there is one
			}})
			require.NoError(t, err)
			defer cluster.Close()
			db, err := workload.Connect(cluster.Servers[0].GRPC(), profile.APIKey, nil)
			require.NoError(t, err)
			defer func() { _ = db.Close() }()

			indexed, err := workload.LoadDefault(t.Context(), db, "default", base)

			require.NoError(t, err)
			t.Logf("%+v", indexed)
		})
	}
}

func TestAnotherMethodOfQuantizationReplacesTheProfiles(t *testing.T) {
	t.Parallel()
	scalar := func(quantile string) any {
		return map[string]any{"scalar": map[string]any{"type": "int8", "quantile": number(quantile), "always_ram": true}}
	}
	binary := map[string]any{"binary": map[string]any{"always_ram": true}}
	each(t, map[string]struct {
		values string
		want   any
	}{
		"the profile's":    {``, scalar("0.99")},
		"the same method":  {`collection: {quantization: {scalar: {quantile: 0.5}}}`, scalar("0.5")},
		"another method":   {`collection: {quantization: {binary: {always_ram: true}}}`, binary},
		"in config":        {`config: {storage: {collection: {quantization: {binary: {always_ram: true}}}}}`, binary},
		"in a variable":    {`extraEnv: [{name: QDRANT__STORAGE__COLLECTION__QUANTIZATION__TURBO__BITS, value: bits2}]`, nil},
		"a null method":    {`collection: {quantization: {scalar: null}}`, nil},
		"no method at all": {`collection: {quantization: null}`, nil},
	}, func(t *testing.T, c struct {
		values string
		want   any
	},
	) {
		got, _ := chart.At(chart.Render(t, c.values, chart.Scenario("values-large.yaml")).Config(t), "storage.collection.quantization")
		assert.Equal(t, c.want, got)
	})
}
