package backup

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
	"github.com/qdrant-shepherd/shepherd/internal/backup/retention"
)

func TestAClusterBesideOneOfAnEarlierRelease(t *testing.T) {
	t.Parallel()
	var list catalog.Backups
	var backups []retention.Backup
	for i, cluster := range []string{"", "a", "", "a", ""} {
		backups = append(backups, retention.Backup{ID: fmt.Sprint(i), At: time.Unix(int64(i), 0), Cluster: cluster})
		list = append(list, catalog.Backup{Manifest: catalog.Manifest{Summary: catalog.Summary{ID: catalog.ID(fmt.Sprint(i)), Cluster: cluster}}})
	}
	doomed, _, err := PruneOptions{Clusters: []string{"a"}, Policy: retention.Policy{StaleAfter: time.Hour}}.decide(backups, nil, time.Unix(9, 0), 0)
	require.NoError(t, err)
	assert.Equal(t, []catalog.ID{"1"}, doomed)
	own, notes := ofOneCluster(list, "a")
	assert.Equal(t, catalog.Backups{list[0], list[1], list[3]}, own)
	assert.Len(t, notes, 1)
}
