package bounds

import (
	"math"
	"strings"
	"testing"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
)

func nested(levels int) string {
	return `{"metadata":{"v":` + strings.Repeat("[", levels-1) + strings.Repeat("]", levels-1) + `}}`
}

func assertRefusal(t *testing.T, want string, err error, of any) {
	t.Helper()
	if want == "" {
		assert.NoError(t, err, of)
	} else {
		assert.ErrorContains(t, err, want, of)
	}
}

func TestTheBoundsOfABody(t *testing.T) {
	t.Parallel()
	for body, want := range map[string]string{
		`{}`: "",
		`{"wal_config":null,"metadata":null,"vectors":{"size":4}}`:                     "",
		`{"wal_config":{"wal_retain_closed":null,"wal_capacity_mb":262144}}`:           "",
		`{"wal_config":{"wal_retain_closed":18446744073709551615}}`:                    "",
		`{"wal_config":{"wal_segments_ahead":65530}}`:                                  "",
		`{"optimizers_config":{"default_segment_number":65530}}`:                       "",
		`{"metadata":{"a":1,"a":2,"wal_config":{"wal_retain_closed":0}}}`:              "",
		`{"WAL_CONFIG":{"wal_retain_closed":0}}`:                                       "",
		nested(123):                                                                    "",
		nested(124):                                                                    "metadata: is nested too deeply; use at most 123 levels",
		`{"wal_config":{"wal_capacity_mb":33554432}}`:                                  "wal_capacity_mb: is 33554432; set 1 to 262144",
		`{"wal_config":{"wal_segments_ahead":65531}}`:                                  "wal_segments_ahead: is 65531; set 0 to 65530",
		`{"wal_config":{"wal_segments_ahead":18446744073709551615}}`:                   "wal_segments_ahead",
		`{"wal_config":{"wal_retain_closed":0}}`:                                       "wal_retain_closed: is 0; set at least 1",
		`{"wal_config":{"wal_retain_clos\u0065d":0},"other":"\ud800"}`:                 "wal_retain_closed: is 0",
		`{"optimizers_config":{"default_segment_number":65531}}`:                       "default_segment_number: is 65531; set 0 to 65530",
		`{"optimizer_config":{"default_segment_number":65531},"optimizers_config":{}}`: "default_segment_number",
		`{"wal_config":[1,0,0]}`:                                                       "wal_config: has the wrong type",
		`{"wal_config":{"wal_capacity_mb":-1}}`:                                        "wal_capacity_mb: has the wrong type",
		`[]`:                                                                           "the request: has the wrong type",
		`{"wal_config"`:                                                                "no JSON",
	} {
		assertRefusal(t, want, CheckJSON([]byte(body)), body)
	}
}

func TestTheBoundsOfAMessage(t *testing.T) {
	t.Parallel()
	notANumber := &qdrant.OptimizersConfigDiff{DeletedThreshold: new(math.NaN())}
	metadata := func(levels int) map[string]*qdrant.Value {
		var value any = true
		for level := range levels - 1 {
			value = []any{[]any{1, value}, map[string]any{"a": value}}[level%2]
		}
		return qdrant.NewValueMap(map[string]any{"v": value})
	}
	for request, want := range map[any]string{
		&qdrant.CreateCollection{Metadata: metadata(123)}:                                                                    "",
		&qdrant.CreateCollection{Metadata: metadata(124)}:                                                                    "nested too deeply",
		&qdrant.UpdateCollection{Metadata: metadata(124)}:                                                                    "nested too deeply",
		&qdrant.CreateCollection{CollectionName: strings.Repeat("文", 85), WalConfig: &qdrant.WalConfigDiff{}}:                "",
		&qdrant.CreateCollection{CollectionName: strings.Repeat("文", 86)}:                                                    "has 258 bytes in UTF-8; choose a name of at most 255",
		&qdrant.DeleteCollection{CollectionName: strings.Repeat("文", 86)}:                                                    "",
		&qdrant.CreateCollection{WalConfig: &qdrant.WalConfigDiff{WalCapacityMb: new(uint64(32 << 20))}}:                     "wal_capacity_mb",
		&qdrant.CreateCollection{WalConfig: &qdrant.WalConfigDiff{WalSegmentsAhead: new(uint64(1 << 20))}}:                   "wal_segments_ahead",
		&qdrant.CreateCollection{WalConfig: &qdrant.WalConfigDiff{WalRetainClosed: new(uint64(0))}}:                          "wal_retain_closed",
		&qdrant.CreateCollection{OptimizersConfig: notANumber}:                                                               "deleted_threshold: is NaN",
		&qdrant.UpdateCollection{OptimizersConfig: notANumber}:                                                               "deleted_threshold: is NaN",
		&qdrant.UpdateCollection{OptimizersConfig: &qdrant.OptimizersConfigDiff{DefaultSegmentNumber: new(uint64(1 << 20))}}: "default_segment_number",
	} {
		assertRefusal(t, want, CheckMessage(request), request)
	}
}
