//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
	client "github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/dev/wordvectors"
	"github.com/qdrant-shepherd/shepherd/internal/dev/workload"
	"github.com/qdrant-shepherd/shepherd/tests/internal/images"
	"github.com/qdrant-shepherd/shepherd/tests/internal/k8s"
	"github.com/qdrant-shepherd/shepherd/tests/internal/ledger"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// TestShepherdAutoscaling: Given the default installation, and a ledger on one shard with two replicas; When one client searches through the proxy;
// Then the HorizontalPodAutoscaler adds a pod, and each of the four answers a share from a replica of its own. When the searches end and the
// writes go on; Then three pods with two replicas remain, and nothing is lost.
func TestShepherdAutoscaling(t *testing.T) {
	c := requireCluster(t)
	requireImages(t, c, images.MetricsServer, images.Nginx, images.Shepherd)
	installMetricsServer(t, c)
	const resources, on = "resources: {requests: {cpu: 250m}}", `
autoscaling:
  enabled: true
  maxReplicas: 4
  targetCPUUtilizationPercentage: 70
  behavior:
    scaleUp: {policies: [{type: Pods, value: 1, periodSeconds: 15}], stabilizationWindowSeconds: 0}
    scaleDown: {policies: [{type: Pods, value: 1, periodSeconds: 15}], stabilizationWindowSeconds: 60}`
	d := prepare(t, c)
	d.installHardened(t, resources, on)

	const name = "searched"
	db := d.connect(t, d.keys["api-key"])
	request := ledger.Collection(name, 1, 2, 1)
	request.OptimizersConfig = nil // the ledger alone must stay below the CPU target
	createCollection(t, db, request)
	data := wordvectors.Clustered(3000, 16)
	_, err := workload.Load(t.Context(), db, name, data.Base)
	require.NoError(t, err)
	x := d.beginLedgerIn(t, ledger.Config{Collection: name, Rate: quietRate}, 2)

	step(t, "searches add a pod, and every pod answers them", func() {
		stop := keepSearching(t, db, name, data.Queries.Vectors[:50])
		defer stop()
		d.awaitPods(t, 4, timeouts.ScaledUp)
		d.WaitReady(t, 4)
		d.awaitOneCluster(t, 4)
		d.awaitActive(t, name, 4)
		d.awaitCompared(t)
		d.awaitSharedSearches(t, 4)
	})
	step(t, "4 to 3 when they end", func() {
		d.awaitPods(t, 3, timeouts.ScaledUp+timeouts.Drained)
		d.awaitOneCluster(t, 3)
	})
	x.requireNothingLost(t, 3)
}

// keepSearching sends batches of searches on the one connection of a client.
func keepSearching(t *testing.T, db *client.Client, collection string, queries [][]float32) (stop func()) {
	t.Helper()
	batch := &client.QueryBatchPoints{CollectionName: collection}
	for _, query := range queries {
		batch.QueryPoints = append(batch.QueryPoints, &client.QueryPoints{CollectionName: collection, Query: client.NewQueryDense(query)})
	}
	ctx, cancel := context.WithCancel(t.Context())
	var clients sync.WaitGroup
	for range 4 {
		clients.Go(func() {
			for ctx.Err() == nil {
				_, _ = db.QueryBatch(ctx, batch) // the servers count those that succeed
			}
		})
	}
	return func() {
		cancel()
		clients.Wait()
	}
}

// awaitSharedSearches waits until each pod has answered at least half of an even share of the batches from now on.
func (d *deployment) awaitSharedSearches(t *testing.T, pods int) {
	t.Helper()
	before, err := d.answeredBatches(t.Context())
	require.NoError(t, err)
	require.NoError(t, k8s.Poll(t.Context(), timeouts.Balanced, "a share of the searches on each pod", func(ctx context.Context) error {
		answered, err := d.answeredBatches(ctx)
		if err != nil {
			return err
		}
		total := 0
		for pod := range answered {
			answered[pod] -= before[pod]
			total += answered[pod]
		}
		least := slices.Min(slices.Collect(maps.Values(answered)))
		if len(answered) != pods || total < 100 || 2*pods*least < total {
			return fmt.Errorf("they have answered %v", answered)
		}
		t.Logf("SHARES %v", answered)
		return nil
	}))
}

func (d *deployment) answeredBatches(ctx context.Context) (map[string]int, error) {
	answered := map[string]int{}
	err := d.eachPeer(ctx, func(pod string, peer *clusterapi.Client) error {
		text, err := peer.Metrics(ctx)
		if err != nil {
			return err
		}
		parser := expfmt.NewTextParser(model.UTF8Validation)
		families, err := parser.TextToMetricFamilies(strings.NewReader(string(text)))
		answered[pod] = 0
		for _, sample := range families["grpc_responses_total"].GetMetric() {
			labels := map[string]string{}
			for _, label := range sample.GetLabel() {
				labels[label.GetName()] = label.GetValue()
			}
			if labels["endpoint"] == "/qdrant.Points/QueryBatch" && labels["status"] == "0" {
				answered[pod] += int(sample.GetCounter().GetValue())
			}
		}
		return err
	})
	return answered, err
}
