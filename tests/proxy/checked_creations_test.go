package proxy

import (
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/dev/local/profile"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/resttest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
)

func (i installation) direct(t *testing.T, server int, method, path, body string) string {
	t.Helper()
	answer := resttest.Call(t, i.restClient(t), profile.APIKey, method, i.cluster.Servers[server].URL()+path, strings.NewReader(body), "Content-Type", "application/json")
	require.Equal(t, http.StatusOK, answer.StatusCode, answer.Text)
	return answer.Text
}

func TestWhatNoServerCanApplyIsRefused(t *testing.T) {
	t.Parallel()
	i := install(t, "wal: {capacityMb: 1}")
	db, long := i.grpcClient(t), strings.Repeat("文", 90)
	i.direct(t, 0, "PUT", "/collections/keyed?timeout=60", `{"sharding_method": "custom", "wal_config": {"wal_retain_closed": 0}}`)
	for _, skip := range []string{"false", "true"} {
		for request, want := range map[string]string{
			"PUT /collections/" + url.PathEscape(long) + " {}":                   "at most 255 bytes",
			"POST /collections/" + url.PathEscape(long) + "/snapshots/upload {}": "at most 255 bytes",
			"PUT /collections/" + url.PathEscape(long) + "/snapshots/recover {}": "at most 255 bytes",
			`PUT /collections/c {"wal_config":{"wal_capacity_mb":33554432}}`:     "wal_capacity_mb: is 33554432; set 1 to 262144",
			`PUT //collections/c/ {"wal_config":{"wal_retain_closed":0}}`:        "wal_retain_closed: is 0; set at least 1",
		} {
			words := strings.Fields(request)
			answer := i.send(t, words[0], words[1], words[2], "X-Skip-Checks", skip)
			assert.Equal(t, http.StatusBadRequest, answer.StatusCode, request)
			assert.Contains(t, answer.Text, want)
		}
		ctx := metadata.AppendToOutgoingContext(t.Context(), "x-skip-checks", skip)
		for _, request := range []*qdrant.CreateCollection{
			{CollectionName: long},
			{CollectionName: "c", WalConfig: &qdrant.WalConfigDiff{WalCapacityMb: new(uint64(32 << 20))}},
			{CollectionName: "c", OptimizersConfig: &qdrant.OptimizersConfigDiff{DeletedThreshold: new(math.NaN())}},
		} {
			assert.Equal(t, codes.InvalidArgument, status.Code(db.CreateCollection(ctx, request)), request)
		}
	}
	i.must(t, "PUT", "/collections/"+url.PathEscape(strings.Repeat("文", 85))+"?timeout=60", `{"shard_number": 1}`)
	i.must(t, "PUT", "/collections/large?timeout=60", fmt.Sprintf(`{"shard_number": 1, "metadata": {"a": %q}}`, strings.Repeat("a", 1<<20)))

	// A slow machine can miss the time for that look. The server refuses a key without shards, so that none stops it.
	patiently.EventuallyTrue(t, "the refusal of a shard key", func() bool {
		answer := i.send(t, "PUT", "/collections/keyed/shards", `{"shard_key": "a", "shards_number": 0}`)
		return strings.Contains(answer.Text, "settings of collection keyed: wal_config.wal_retain_closed: is 0")
	})
}

// TestARestoreGivesAllPointsOrSaysWhatIsMissing: Given a collection with one of its three shards on each server; When the snapshot of one
// server is restored; Then the answer names the missing shards, and its remedy gives all points. No other priority is admitted.
func TestARestoreGivesAllPointsOrSaysWhatIsMissing(t *testing.T) {
	slowtest.Skip(t)
	i := installPeers(t, 3, "wal: {capacityMb: 1}")
	i.must(t, "PUT", "/collections/docs?timeout=60",
		`{"vectors": {"size": 64, "distance": "Dot"}, "shard_number": 3, "replication_factor": 1, "write_consistency_factor": 1}`)
	i.fill(t, "docs", 0, 900)
	var names, snapshots []string
	for server := range 3 {
		var created struct{ Result struct{ Name string } }
		require.NoError(t, json.Unmarshal([]byte(i.direct(t, server, "POST", "/collections/docs/snapshots", "")), &created))
		names = append(names, created.Result.Name)
		snapshots = append(snapshots, i.direct(t, server, "GET", "/collections/docs/snapshots/"+created.Result.Name, ""))
	}
	upload := func(server int, query, skip string) resttest.Answer {
		form, contentType := asForm(t, snapshots[server])
		return i.send(t, "POST", "/collections/copy/snapshots/upload?"+query, form, "Content-Type", contentType, "X-Skip-Checks", skip)
	}
	recovery := func(priority, skip string) resttest.Answer {
		body := fmt.Sprintf(`{"location": "file://%s/snapshots/docs/%s", "priority": %q}`, i.cluster.Servers[0].Directory, names[0], priority)
		return i.send(t, "PUT", "/collections/recovered/snapshots/recover", body, "X-Skip-Checks", skip)
	}

	for _, answer := range []resttest.Answer{
		upload(0, "priority=replica", "false"), upload(0, "priority=replica", "true"), upload(0, "priority=r%65plica", "true"),
		upload(0, "priority=no_sync", "false"), recovery("replica", "false"), recovery("replica", "true"), recovery("no_sync", "false"),
	} {
		assert.Equal(t, http.StatusBadRequest, answer.StatusCode, answer.Text)
		assert.Contains(t, answer.Text, "set snapshot in a cluster of several peers")
	}

	first := i.peer(t, i.cluster.Servers[0])
	view, err := first.CollectionCluster(t.Context(), "docs")
	require.NoError(t, err)
	var elsewhere []clusterapi.ShardID
	for _, replica := range view.Replicas {
		if !replica.Local {
			elsewhere = append(elsewhere, replica.Shard)
		}
	}
	for _, answer := range []resttest.Answer{upload(0, "", "false"), recovery("snapshot", "false")} {
		assert.Equal(t, http.StatusConflict, answer.StatusCode, answer.Text)
		assert.Contains(t, answer.Text, fmt.Sprintf("lacks the shards %v", elsewhere))
	}
	for _, other := range []int{1, 2} {
		answer := upload(other, "", "true")
		require.Equal(t, http.StatusOK, answer.StatusCode, answer.Text)
	}
	for _, server := range i.cluster.Servers {
		patiently.EventuallyTrue(t, "all points on "+server.Name, func() bool {
			count, _ := i.peer(t, server).Count(t.Context(), "copy", nil, true)
			return count == 900
		})
	}
}
