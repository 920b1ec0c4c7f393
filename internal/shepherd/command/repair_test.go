package command

import (
	"bufio"
	"context"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/clusterstub"
)

// answerOnce answers one request as the peer that its host names. It needs no network, so it works in a synctest bubble.
func answerOnce(cluster *clusterstub.Cluster, conn net.Conn) {
	defer func() { _ = conn.Close() }()
	request, err := http.ReadRequest(bufio.NewReader(conn))
	if err != nil {
		return
	}
	request.URL.Host = request.Host
	response, err := cluster.RoundTrip(request)
	if err != nil {
		return
	}
	defer func() { _ = response.Body.Close() }()
	response.Close = true
	_ = response.Write(conn) // the client reports a broken connection
}

func TestWhichReplicasARepairOverwrites(t *testing.T) {
	t.Parallel()
	const repair = "repair c/0 --from 1 --save -"
	nothing := func(*clusterstub.Cluster) {}
	dead := func(c *clusterstub.Cluster) { c.Collections["c"].Replica(2).State = clusterapi.Dead }
	equal := func(c *clusterstub.Cluster) { c.Collections["c"].Replica(3).IDs = []int{1, 2, 3, 4} }
	failing := func(pattern string) func(*clusterstub.Cluster) {
		return func(c *clusterstub.Cluster) { c.Fail(pattern, 0) }
	}
	// The replica of peer 3 lacks a point. The stub transfers nothing, so it still does after a repair.
	for name, c := range map[string]struct {
		arrange    func(*clusterstub.Cluster)
		line, says string
		overwrites int
	}{
		"one differs":    {nothing, repair, "overwriting the replica on http://3", 1},
		"two differ":     {nothing, "repair c/0 --from http://3 --save -", "overwriting the replica on http://2", 2},
		"none differs":   {equal, repair, "3 equal replicas", 0},
		"only a file":    {nothing, repair + " --save-only", "DIFFER", 0},
		"no file":        {nothing, "repair c/0 --from 1 --save .", "nothing was changed", 0},
		"no such source": {nothing, "repair c/0 --from 7 --save -", "has no replica of it", 0},
		"no such shard":  {nothing, "repair d/0 --from 1 --save -", "no collection or shard", 0},
		"a Dead replica": {dead, repair, "Active", 0},
		"no comparison":  {failing("points/scroll"), repair, "nothing was changed", 0},
		"no transfer":    {failing("replicate_shard"), repair, "503", 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			cluster := clusterstub.New(1, 2, 3)
			cluster.Add("c").Replica(3).IDs = []int{1, 2, 3}
			c.arrange(cluster)
			assert.Contains(t, runOnStub(t, cluster, c.line), c.says, name)
			assert.Len(t, cluster.Changes(""), c.overwrites, name)
		})
	}
}

func TestWhatTheRepairOfACollectionChanges(t *testing.T) {
	t.Parallel()
	const (
		upsert, deletion, stream = "PUT /collections/c/points", "POST /collections/c/points/delete", "POST /collections/c/cluster"
		repair                   = "repair c --save - --from "
	)
	nothing := func(*clusterstub.Cluster) {}
	many := func(c *clusterstub.Cluster) {
		for id := range 101 {
			c.Collections["c"].Replica(3).IDs = append(c.Collections["c"].Replica(3).IDs, 10+id)
		}
	}
	followed := func(c *clusterstub.Cluster) { c.Collections["c"].Metadata()[marks.Follow] = "{}" }
	lossy := func(c *clusterstub.Cluster) {
		c.Collections["c"].Config["params"] = map[string]any{"vectors": map[string]any{"size": 4, "distance": "Dot", "datatype": "turbo4"}}
	}
	queued := func(c *clusterstub.Cluster) {
		c.On("GET /collections/c $", func() { c.Collections["c"].Shards[1].Replicas[1].Queued = 1 })
	}
	elsewhere := func(c *clusterstub.Cluster) { delete(c.Collections["c"].Shards[1].Replicas, 1) }
	unreadable := func(c *clusterstub.Cluster) { c.Fail("shards/1/points/scroll", 0) }
	// In both shards, the replica of peer 3 lacks a point.
	for name, c := range map[string]struct {
		arrange    func(*clusterstub.Cluster)
		line, says string
		changes    []string
	}{
		"points are missing":      {nothing, repair + "1", "rewriting 1 points from http://1", []string{upsert, upsert}},
		"points are left over":    {nothing, repair + "3", "3 equal replicas", []string{deletion, deletion}},
		"many differ in a shard":  {many, repair + "1", "overwriting the replica on http://3", []string{stream, upsert}},
		"a standby's copy":        {followed, repair + "1", "overwriting the replica on http://3", []string{stream, stream}},
		"a lossy datatype":        {lossy, repair + "1", "overwriting the replica on http://3", []string{stream, stream}},
		"writes are queued":       {queued, repair + "1", "does not show yet", []string{upsert, stream}},
		"a shard has no source":   {elsewhere, repair + "1", "add one to --from", nil},
		"it has the second one":   {elsewhere, repair + "1,2", "rewriting 1 points from http://2", []string{upsert, upsert}},
		"a shard cannot be saved": {unreadable, repair + "1", "nothing was changed", nil},
		"only a file":             {nothing, repair + "1 --save-only", `"shard":1,"id":4`, nil},
	} {
		synctest.Test(t, func(t *testing.T) {
			cluster := clusterstub.New(1, 2, 3)
			collection := cluster.Add("c")
			collection.Shards = append(collection.Shards, cluster.NewShard(1, nil))
			for _, shard := range collection.Shards {
				shard.Replicas[3].IDs = []int{1, 2, 3}
			}
			c.arrange(cluster)
			assert.Contains(t, runOnStub(t, cluster, c.line), c.says, name)
			var changes []string
			for _, change := range cluster.Changes("") {
				changes = append(changes, change.Line)
			}
			assert.Equal(t, c.changes, changes, name)
		})
	}
}

// runOnStub runs a command against the peers 1, 2 and 3, and returns all that it prints.
func runOnStub(t *testing.T, cluster *clusterstub.Cluster, line string) string {
	t.Helper()
	var out strings.Builder
	process := Process{Env: func(string) string { return "" }, Out: &out, Err: &out}
	process.Dial = func(context.Context, string, string) (net.Conn, error) {
		client, server := net.Pipe()
		go answerOnce(cluster, server)
		return client, nil
	}
	Run(t.Context(), "test", strings.Fields(line+" --url http://1,http://2,http://3"), process)
	return out.String()
}
