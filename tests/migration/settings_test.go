package migration

import (
	"strings"
	"testing"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/encoding/protojson"

	"github.com/qdrant-shepherd/shepherd/internal/dev/wordvectors"
	"github.com/qdrant-shepherd/shepherd/internal/dev/workload"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/resttest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
)

func (m move) atSource(method, path, body string) {
	m.Helper()
	resttest.OK(m, fullKey, method, m.source.URL()+"/collections/"+path, body)
}

func (m move) atRelease(method, path, body string) {
	m.Helper()
	resttest.OK(m, "", method, m.peers[0].URL()+"/collections/"+path, body)
}

func (m move) configOf(collection string) *qdrant.CollectionConfig {
	m.Helper()
	info, err := m.to.Raw().GetCollectionInfo(m.Context(), collection)
	require.NoError(m, err)
	info.Config.Metadata = nil
	// The client limits the fan-out at once, and tend, which does not run here, does so for other collections.
	info.Config.Params.ReadFanOutFactor, info.Config.Params.ReadFanOutDelayMs = nil, nil
	return info.GetConfig()
}

func TestACopyIsAsGoodAsACollectionOfTheRelease(t *testing.T) {
	slowtest.Skip(t)
	m := startMove(t)
	const vectors, points = `"vectors": {"size": 768, "distance": "Cosine"}`, 10_500
	m.atRelease("PUT", "native", `{`+vectors+`, "hnsw_config": {"m": 16, "ef_construct": 100}}`)
	for _, name := range []string{"docs", "docs2", "kept"} {
		m.atSource("PUT", name, `{`+vectors+`}`)
	}
	m.atSource("PUT", "chosen", `{"sparse_vectors": {"s": {"modifier": "idf"}}, "optimizers_config": {"indexing_threshold": 777}}`)
	_, err := workload.Load(t.Context(), m.from.Raw(), "docs", wordvectors.Clustered(points, 768).Base)
	require.NoError(t, err)

	said := m.succeeds(m.migration("docs", "docs2", "chosen"))
	t.Log(said)
	assert.JSONEq(t, protojson.Format(m.configOf("native")), protojson.Format(m.configOf("docs")))
	indexed, err := workload.AwaitOptimized(t.Context(), m.to.Raw(), "docs")
	require.NoError(t, err)
	assert.Greater(t, indexed.Vectors, points*8/10)
	assert.EqualValues(t, 777, m.configOf("chosen").GetOptimizerConfig().GetIndexingThreshold())
	assert.Regexp(t, "(?s)in docs, docs2:.*default_segment_number: 0 -> 1.*max_query_limit: not set -> 10000.*strict mode refuses", said)
	assert.Equal(t, 1, strings.Count(said, "IDF is computed"))

	m.succeeds(m.migration("kept", "--keep-settings"))
	assert.EqualValues(t, 10_000, m.configOf("kept").GetOptimizerConfig().GetIndexingThreshold())
	copied := m.succeeds(m.command("copy", "kept", "copied", "--target", m.source.GRPC(), "--to", m.peers[0].GRPC()))
	assert.Contains(t, copied, "strict mode refuses")
	assert.EqualValues(t, 10_000, m.configOf("copied").GetOptimizerConfig().GetIndexingThreshold())
}
