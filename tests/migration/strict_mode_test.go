package migration

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/resttest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/waittest"
)

var poll = waittest.Poll{Within: 5 * time.Minute, Every: 200 * time.Millisecond}

// requireOnEachPeer waits, because a replica that has refused a write is recovered.
func (m move) requireOnEachPeer(collection string, points int64) {
	m.Helper()
	for _, server := range m.peers {
		poll.Eventually(m, "all points on "+server.Name, func(ctx context.Context) error {
			if found, err := clusterapi.New(server.URL(), "").CountReplica(ctx, collection, 0, true); found != points {
				return errors.Join(fmt.Errorf("it has %d", found), err)
			}
			return nil
		})
	}
}

func TestALowMaxTimeoutIsRaised(t *testing.T) {
	slowtest.Skip(t)
	t.Parallel()
	m := startMove(t)
	m.write("docs", 300, 1)
	resttest.OK(t, fullKey, "PATCH", m.source.URL()+"/collections/docs", `{"strict_mode_config": {"enabled": true, "max_timeout": 30}}`)
	const warning = "gets the max_timeout 60 instead of 30"
	assert.Contains(t, m.succeeds(m.migration("--shards=1")), warning)
	m.requireOnEachPeer("docs", 300)
	assert.Contains(t, m.succeeds(m.command("copy", "docs", "copied", "--replication-factor=3", "--target", m.source.GRPC(), "--to", m.peers[0].GRPC())), warning)
	m.requireOnEachPeer("copied", 300)
}

func TestTwoLoadsUnderAWriteRateLimit(t *testing.T) {
	slowtest.Skip(t)
	t.Parallel()
	m := startMove(t)
	resttest.OK(t, "", "PUT", m.peers[0].URL()+"/collections/docs?timeout=120", `{"vectors": {"size": 2, "distance": "Dot"}, "shard_number": 1,
		"strict_mode_config": {"enabled": true, "write_rate_limit": 2000, "upsert_max_batchsize": 20}}`)
	const each = 1500
	var loads sync.WaitGroup
	for i := range 2 {
		var rows strings.Builder
		for id := range each {
			fmt.Fprintf(&rows, "{\"id\": %d, \"vector\": [1, 2]}\n", i*each+id)
		}
		file := filepath.Join(t.TempDir(), "rows.jsonl")
		require.NoError(t, os.WriteFile(file, []byte(rows.String()), 0o600))
		loads.Go(func() {
			said, err := m.command("load", file, "--collection=docs", "--target", m.peers[i].GRPC()).CombinedOutput()
			assert.NoError(t, err, "%s", said)
		})
	}
	loads.Wait()
	m.requireOnEachPeer("docs", 2*each)
}
