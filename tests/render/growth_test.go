package render

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
)

func TestGrowthHooks(t *testing.T) {
	t.Parallel()
	setting := func(t *testing.T, o chart.Objects, job, name string) string {
		return value(t, o.Job(t, job).Spec.Template.Spec.Containers[0], name)
	}
	behaves(t, map[string]behaviour{
		"they know the templates, also a size that is a number": {
			values: withShepherd + "persistence: {data: {size: 10737418240, storageClass: fast}, snapshots: {size: 1Gi}}",
			want: func(t *testing.T, o chart.Objects) {
				assert.Equal(t, "qdrant-storage:1.073741824e+10:fast,qdrant-snapshots:1Gi:", setting(t, o, "q-qdrant-upgrade", "SHEPHERD_TEMPLATES"))
			},
		},
		"a rollback accepts claims that have grown": {values: withShepherd, want: func(t *testing.T, o chart.Objects) {
			assert.Equal(t, "false", setting(t, o, "q-qdrant-upgrade", "SHEPHERD_NEW_CLAIMS_ONLY"))
			assert.Equal(t, "true", setting(t, o, "q-qdrant-rollback", "SHEPHERD_NEW_CLAIMS_ONLY"))
		}},
		"they can be left out": {values: withShepherd + "persistence: {growth: {enabled: false}}", want: func(t *testing.T, o chart.Objects) {
			for _, object := range o.All {
				assert.NotContains(t, object.Template, "growth/")
			}
		}},
	})
}
