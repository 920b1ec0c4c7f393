//go:build e2e

package e2e

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	client "github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/qdrant-shepherd/shepherd/tests/internal/images"
	"github.com/qdrant-shepherd/shepherd/tests/internal/k8s"
	"github.com/qdrant-shepherd/shepherd/tests/internal/ledger"
	"github.com/qdrant-shepherd/shepherd/tests/internal/release"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// testHorizontalPodAutoscaler turns autoscaling on over the values of the release. Three pods stay three until searches make
// it add a pod, which gets its share of the shards.
func (d *deployment) testHorizontalPodAutoscaler(t *testing.T, values ...string) {
	// The request is 100m, so the percentage is also the target in millicores. Another request would restart the pods.
	// A server uses about 60m for the ledger, and may get no more than 140m on two busy cores.
	const target = 100
	autoscaling := fmt.Sprintf(`
autoscaling:
  enabled: true
  maxReplicas: 4
  targetCPUUtilizationPercentage: %d
  behavior: {scaleUp: {stabilizationWindowSeconds: 0}, scaleDown: {selectPolicy: Disabled}}`, target)
	requireImages(t, d.cluster, images.MetricsServer)
	d.fillBurnCollection(t)
	request := ledger.Collection("quiet", ledgerShards(profileReplicas), profileReplicas, profileConsistency)
	request.OptimizersConfig = nil // the ledger alone must stay below the CPU target
	createCollection(t, d.connect(t, d.keys["api-key"]), request)
	d.awaitActive(t, "quiet", profileReplicas)
	x := d.beginLedgerIn(t, ledger.Config{Collection: "quiet", Rate: quietRate}, profileReplicas)
	installMetricsServer(t, d.cluster)

	step(t, "without searches, three pods stay three", func() {
		// The figures lag behind, and must no longer show the load of the collections.
		d.awaitCPUBelow(t, target)
		d.Upgrade(t, release.Chart, d.values(t, append(values, autoscaling)...))
		d.requireAutoscalerKeeps(t, 3)
	})
	step(t, "answered searches make it add a pod", func() {
		stop := d.burn(t)
		defer stop()
		d.awaitPods(t, 4, timeouts.ScaledUp)
	})
	step(t, "the pod joins and gets its share", func() {
		d.WaitReady(t, 4)
		d.awaitOneCluster(t, 4)
		d.awaitBalanced(t, 4)
	})
	x.requireNothingLost(t, 4)
}

// requireAutoscalerKeeps waits until the HorizontalPodAutoscaler has figures, and requires that it wants so many pods for two
// periods of metrics-server.
func (d *deployment) requireAutoscalerKeeps(t *testing.T, pods int32) {
	t.Helper()
	autoscalers := d.cluster.AutoscalingV2().HorizontalPodAutoscalers(d.namespace)
	require.NoError(t, k8s.Poll(t.Context(), timeouts.ScaledUp, "figures for the autoscaler", func(ctx context.Context) error {
		hpa, err := autoscalers.Get(ctx, d.Fullname(), metav1.GetOptions{})
		if err != nil {
			return err
		}
		for _, condition := range hpa.Status.Conditions {
			if condition.Type == autoscalingv2.ScalingActive && condition.Status == corev1.ConditionTrue {
				return nil
			}
		}
		return fmt.Errorf("its conditions are %v", hpa.Status.Conditions)
	}))
	require.NoError(t, k8s.Steady(t.Context(), 2*timeouts.Settle, fmt.Sprintf("%d pods", pods), func(ctx context.Context) error {
		hpa, err := autoscalers.Get(ctx, d.Fullname(), metav1.GetOptions{})
		if err == nil && hpa.Status.DesiredReplicas > pods {
			err = fmt.Errorf("the autoscaler wants %d: %v", hpa.Status.DesiredReplicas, hpa.Status.CurrentMetrics)
		}
		return err
	}))
	require.Len(t, d.Pods(t), int(pods))
}

// TestAutoscaling: Given a release of three pods; When autoscaling is turned on, the load rises, and the release is upgraded after it has grown;
// Then the autoscaler adds pods, and no upgrade changes the number of pods, not even for a moment.
func TestAutoscaling(t *testing.T) {
	c := requireCluster(t)
	requireImages(t, c, images.MetricsServer)
	d := install(t, c)
	installMetricsServer(t, c)

	// The targets are what a few clients reach and an idle server does not.
	const on = `
autoscaling:
  enabled: true
  maxReplicas: 5
  targetCPUUtilizationPercentage: 70
  targetMemoryUtilizationPercentage: 80
  behavior: {scaleUp: {policies: [{type: Pods, value: 1, periodSeconds: 15}], stabilizationWindowSeconds: 0}}
resources: {requests: {cpu: 200m, memory: 700Mi}}
`
	fullname := d.Fullname()
	step(t, "turning autoscaling on leaves three", func() {
		require.Equal(t, []int32{3}, d.replicasDuring(t, func() {
			d.Upgrade(t, release.Chart, d.values(t, on))
			d.WaitReady(t, 3)
		}))
	})
	step(t, "the autoscaler sees the server's container", func() {
		err := k8s.Poll(t.Context(), timeouts.ScaledUp, "figures for the autoscaler", func(ctx context.Context) error {
			hpa, err := c.AutoscalingV2().HorizontalPodAutoscalers(d.namespace).Get(ctx, fullname, metav1.GetOptions{})
			if err != nil {
				return err
			}
			if len(hpa.Status.CurrentMetrics) != 2 {
				return fmt.Errorf("it sees %d of 2 metrics: %v", len(hpa.Status.CurrentMetrics), hpa.Status.Conditions)
			}
			return nil
		})
		require.NoError(t, err)
	})

	// Load is searched for in a collection that is read from everywhere: brute force over one shard on each peer.
	var grown int32
	step(t, "load makes it grow", func() {
		d.fillBurnCollection(t)
		stop := d.burn(t)
		defer stop()
		err := k8s.Poll(t.Context(), timeouts.ScaledUp, "a fourth replica", func(ctx context.Context) error {
			set, err := c.AppsV1().StatefulSets(d.namespace).Get(ctx, fullname, metav1.GetOptions{})
			if err != nil {
				return err
			}
			if *set.Spec.Replicas < 4 {
				return errors.New("still three replicas")
			}
			return nil
		})
		require.NoError(t, err)
	})
	step(t, "it does not shrink, and the new peers join", func() {
		// The figures lag behind: as long as they still show the load, one more may be asked for.
		require.NoError(t, k8s.Poll(t.Context(), timeouts.ScaledUp, "calm, and all pods ready", func(ctx context.Context) error {
			hpa, err := c.AutoscalingV2().HorizontalPodAutoscalers(d.namespace).Get(ctx, fullname, metav1.GetOptions{})
			if err != nil {
				return err
			}
			if len(hpa.Status.CurrentMetrics) != 2 {
				return fmt.Errorf("it sees %d of 2 metrics", len(hpa.Status.CurrentMetrics))
			}
			for _, metric := range hpa.Status.CurrentMetrics {
				if showsLoad(metric.ContainerResource, "200m") {
					return fmt.Errorf("%s still shows the load", metric.ContainerResource.Name)
				}
			}
			set, err := c.AppsV1().StatefulSets(d.namespace).Get(ctx, fullname, metav1.GetOptions{})
			if err != nil {
				return err
			}
			grown = *set.Spec.Replicas
			if set.Status.ReadyReplicas != grown || hpa.Status.DesiredReplicas != grown {
				return fmt.Errorf("%d of %d pods are ready, the autoscaler wants %d", set.Status.ReadyReplicas, grown, hpa.Status.DesiredReplicas)
			}
			return nil
		}))
		d.awaitOneCluster(t, int(grown))
	})
	step(t, fmt.Sprintf("an upgrade leaves %d", grown), func() {
		require.GreaterOrEqual(t, grown, int32(4))
		require.Equal(t, []int32{grown}, d.replicasDuring(t, func() {
			d.Upgrade(t, release.Chart, d.values(t, on, "logging: {level: WARN}"))
			d.WaitReady(t, grown)
		}))
		d.awaitOneCluster(t, int(grown))
	})
	step(t, fmt.Sprintf("a StatefulSet that is created again over its pods has %d replicas", grown), func() {
		d.orphanPods(t)
		d.Upgrade(t, release.Chart, d.values(t, on, "logging: {level: WARN}"))
		set, err := c.AppsV1().StatefulSets(d.namespace).Get(t.Context(), fullname, metav1.GetOptions{})
		require.NoError(t, err)
		require.Equal(t, grown, *set.Spec.Replicas)
		d.WaitReady(t, grown)
	})
}

// TestPageCache: Given the autoscaler's default targets; When files in use fill the memory of the servers; Then it adds no pod, although a
// target for memory does. And the cluster sleeps at 0 pods through an upgrade, and wakes up with its data.
func TestPageCache(t *testing.T) {
	c := requireCluster(t)
	requireImages(t, c, images.MetricsServer)
	const on = `
autoscaling: {enabled: true, maxReplicas: 4, behavior: {scaleUp: {stabilizationWindowSeconds: 0}}}
resources: {requests: {cpu: 800m, memory: 400Mi}}
`
	d := installShepherd(t, c, on)
	installMetricsServer(t, c)
	step(t, "asleep and back", func() {
		x := d.beginLedgerOf(t, 2, 1)
		x.Stop()
		require.NoError(t, d.scale(t.Context(), 0))
		d.awaitPods(t, 0, timeouts.Rollout)
		require.Equal(t, []int32{0}, d.replicasDuring(t, func() { d.Upgrade(t, release.Chart, d.values(t, on, "replicas: 0")) }))
		d.Upgrade(t, release.Chart, d.values(t, on))
		x.awaitWhole(t, 3)
		x.judge(t)
	})
	step(t, "a full page cache adds no pod", func() {
		for _, pod := range d.Pods(t) {
			// Pages that are read again count as in use, as those of vectors on disk do. A kernel may drop idle ones at any time.
			_, err := c.Bash(t.Context(), d.namespace, pod.Name, `cd snapshots && dd if=/dev/zero of=f bs=1M count=600 conv=fsync || exit
				while cat f; do sleep 3; done </dev/null >/dev/null 2>&1 &`)
			require.NoError(t, err)
		}
		require.NoError(t, k8s.Steady(t.Context(), time.Minute, "three pods", func(ctx context.Context) error {
			pods, err := c.Pods(ctx, d.namespace, d.Selector())
			if err == nil && len(pods) != 3 {
				err = fmt.Errorf("%d pods", len(pods))
			}
			return err
		}))
	})
	step(t, "the control: with a target for memory it does", func() {
		d.Upgrade(t, release.Chart, d.values(t, on, "autoscaling: {targetMemoryUtilizationPercentage: 100}"))
		d.awaitPods(t, 4, timeouts.ScaledUp)
	})
}

// replicasDuring records every value that spec.replicas takes while something is done.
func (d *deployment) replicasDuring(t *testing.T, do func()) []int32 {
	t.Helper()
	watch, err := d.cluster.WatchReplicas(t.Context(), d.namespace, d.Fullname())
	require.NoError(t, err)
	do()
	values, err := watch.Stop(t.Context())
	require.NoError(t, err)
	return values
}

const (
	burnCollection = "burn"
	burnDim        = 256
)

// fillBurnCollection creates the collection that burn searches.
func (d *deployment) fillBurnCollection(t *testing.T) {
	t.Helper()
	db := d.connect(t, d.keys["api-key"])
	createCollection(t, db, &client.CreateCollection{
		CollectionName:    burnCollection,
		VectorsConfig:     client.NewVectorsConfig(&client.VectorParams{Size: burnDim, Distance: client.Distance_Dot}),
		ShardNumber:       client.PtrOf(uint32(6)),
		ReplicationFactor: client.PtrOf(uint32(1)),
		// With that of the profile, it would get spare replicas.
		WriteConsistencyFactor: client.PtrOf(uint32(1)),
	})
	for batch := range 40 {
		points := make([]*client.PointStruct, 250)
		for i := range points {
			vector := make([]float32, burnDim)
			for j := range vector {
				vector[j] = float32((batch*31+i*17+j*7)%101) / 101
			}
			points[i] = &client.PointStruct{Id: client.NewIDNum(uint64(batch*len(points) + i)), Vectors: client.NewVectors(vector...)}
		}
		_, err := db.Upsert(t.Context(), &client.UpsertPoints{CollectionName: burnCollection, Points: points, Wait: client.PtrOf(true)})
		require.NoError(t, err)
	}
}

// burn keeps all peers busy with searches until the function that it returns is called. A search that fails is load too, so that
// function requires that 99 of 100 were answered.
func (d *deployment) burn(t *testing.T) (stop func()) {
	t.Helper()
	db := d.connect(t, d.keys["api-key"])
	query := make([]float32, burnDim)
	query[0] = 1
	search := &client.QueryPoints{CollectionName: burnCollection, Query: client.NewQueryDense(query), Params: &client.SearchParams{Exact: new(true)}}
	// With single searches, the way to the servers would take most of a busy machine's CPU, and they would stay below the target.
	batch := &client.QueryBatchPoints{CollectionName: burnCollection, QueryPoints: slices.Repeat([]*client.QueryPoints{search}, 32)}
	ctx, cancel := context.WithCancel(t.Context())
	var answered, failed atomic.Int64
	var lastFailure atomic.Value
	var clients sync.WaitGroup
	for range 4 {
		clients.Go(func() {
			for ctx.Err() == nil {
				results, err := db.QueryBatch(ctx, batch)
				switch {
				case len(results) > 0 && len(results[0].GetResult()) > 0:
					answered.Add(1)
				case ctx.Err() == nil:
					failed.Add(1)
					lastFailure.Store(fmt.Sprintf("no hits, and the error %v", err))
				}
			}
		})
	}
	return func() {
		cancel()
		clients.Wait()
		t.Logf("FIGURE %d batches of searches were answered, and %d failed", answered.Load(), failed.Load())
		assert.Greater(t, answered.Load(), 99*failed.Load(), "answered searches; the last failure had %v", lastFailure.Load())
	}
}
