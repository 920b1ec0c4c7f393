package standby_test

import (
	"context"
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
	"github.com/qdrant-shepherd/shepherd/internal/standby"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// strictly has limits below the sizes of the follower's samples and pages.
const strictly = `"strict_mode_config": {"enabled": true, "max_query_limit": 100, "condition_max_size": 40}`

// TestTheLastCopyStays: Given a shard that was loaded in one request; When an empty one replaces it, and clients write
// more requests and more points; Then the standby keeps its copy. Deletes of most points are copied.
func TestTheLastCopyStays(t *testing.T) {
	slowtest.Skip(t)
	ctx, p := t.Context(), follow(t, startRegion(t, 1), startRegion(t, 1))
	p.from.Call(t, "PUT", "/collections/c?timeout=120", `{"vectors": {"size": 4, "distance": "Dot"}, `+strictly+`}`)
	empty := must(p.from.api.SnapshotShard(ctx, "c", 0))(t)
	p.from.write(t, "c", 0, 1200)
	p.catchUp(t, "c")
	p.from.write(t, "c", 1200, 1)
	require.NoError(t, p.from.api.SetMetadata(ctx, "any", "change of the consensus"))
	p.catchUp(t, "c")

	require.NoError(t, p.from.api.RecoverShard(ctx, "c", 0, empty))
	for request := range 13 {
		p.from.write(t, "c", 10_000+100*request, 100)
	}
	require.ErrorContains(t, p.Cycle(ctx), "less than half")
	assert.Len(t, must(p.to.api.RetrieveReplica(ctx, "c", 0, []clusterapi.PointID{{Num: 1}, {Num: 1200}}, false))(t), 2)

	require.NoError(t, p.Rejoin(ctx, nil, true, logTo(t)))
	p.catchUp(t, "c")
	p.from.Call(t, "POST", "/collections/c/points/delete?wait=true", `{"filter": {"must_not": [{"has_id": [10000]}]}}`)
	p.catchUp(t, "c")
}

// TestASwitchFromDifferingReplicas: Given an Active replica that has missed an update of payloads, and another
// retention; When a switch is planned; Then it is refused until both are mended, with only the requests that the
// primary's proxy passes.
func TestASwitchFromDifferingReplicas(t *testing.T) {
	slowtest.Skip(t)
	ctx, cancel := context.WithTimeout(t.Context(), 2*timeouts.Rollout)
	defer cancel()
	p := follow(t, startRegion(t, 2), startRegion(t, 1))
	p.from.Call(t, "PUT", "/collections/c?timeout=120", `{"vectors": {"size": 4, "distance": "Dot"}, "shard_number": 1, "replication_factor": 2, `+strictly+`}`)
	require.NoError(t, p.from.AwaitActive(ctx, "c", 2))
	p.from.write(t, "c", 0, 200)
	earlier := must(p.from.api.SnapshotShard(ctx, "c", 0))(t)
	p.from.write(t, "c", 100, 60)
	p.from.Call(t, "PUT", "/collections/c/shards/0/snapshots/recover?wait=true",
		`{"location": "`+earlier+`", "priority": "no_sync"}`)
	p.from.intercept("", func(_ int, r *http.Request) (*http.Response, error) {
		assert.Regexp(t, `^GET |^POST .*/(changes/ids|points/scroll)$`, r.Method+" "+r.URL.Path)
		return p.from.direct.RoundTrip(r)
	})
	require.NoError(t, p.Cycle(ctx))

	p.Declarations = standby.Declarations{"collections": {"c.retention": "short"}}
	gate := standby.WriteGate{
		Cluster: clusterclient.Cluster{Seeds: []*clusterapi.Client{p.from.api, client(p.from.Servers[1])}},
		Closed:  func(context.Context) (bool, error) { return true, nil },
		Report: func(context.Context) (standby.Report, error) {
			return standby.Report{Declarations: standby.Declarations{"collections": {"c.retention": "long"}}}, nil
		},
	}
	must(gate.Reconcile(ctx))(t)
	_, err := p.Promote(ctx, standby.Promotion{}, logTo(t))
	require.ErrorContains(t, err, "replicas of shard c/0 differ")
	require.ErrorContains(t, err, "declarations differ in collections.c.retention")
	p.from.write(t, "c", 100, 60)
	p.Declarations["collections"]["c.retention"] = "long"
	p.promote(t, false)
	p.requireEqual(t, "c")
}
