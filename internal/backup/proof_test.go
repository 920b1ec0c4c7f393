package backup

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
	"github.com/qdrant-shepherd/shepherd/internal/features"
)

func TestAShardFromBeforeAnUpgradeProvesNothing(t *testing.T) {
	t.Parallel()
	copied := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	var last base
	last.Server = "9.9.9"
	last.Snapshots = []catalog.Snapshot{{Started: copied, Shared: []catalog.Object{{}}}}
	for started, want := range map[time.Duration]features.Result{-time.Second: features.Works, time.Second: features.Unknown} {
		assert.Equal(t, want, last.proof(copied.Add(started)).For("9.9.9").Of(features.Incremental).Result)
	}
}
