//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/tests/internal/k8s"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// shares are the Active replicas of each pod, in one collection or in all.
type shares struct {
	ofPod map[string]int
	// factor is the number of replicas of a shard, in the collection that has most.
	factor int
}

// awaitBalanced waits until each of size peers holds as many replicas as any other, or one less, in each collection and in all
// together; a replica counts where its own peer has it Active.
func (d *deployment) awaitBalanced(t *testing.T, size int) {
	t.Helper()
	require.NoError(t, k8s.Poll(t.Context(), timeouts.Balanced, fmt.Sprintf("even shares of %d peers", size), func(ctx context.Context) error {
		zones, err := d.zonesOfPods(ctx)
		if err != nil {
			return err
		}
		each, err := d.sharesOfCollections(ctx)
		if err != nil {
			return err
		}
		all := shares{ofPod: map[string]int{}}
		for name, s := range each {
			if err := s.checkEven(zones); err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
			all.factor = max(all.factor, s.factor)
			for pod, count := range s.ofPod {
				all.ofPod[pod] += count
			}
		}
		if len(all.ofPod) != size {
			return fmt.Errorf("%d pods, %d collections", len(all.ofPod), len(each))
		}
		return all.checkEven(zones)
	}))
}

// checkEven compares only the pods of one zone if each zone can have a replica of every shard, because none then leaves its zone.
func (s shares) checkEven(zones map[string]string) error {
	byZone := s.factor >= len(slices.Compact(slices.Sorted(maps.Values(zones))))
	for pod, count := range s.ofPod {
		for other, fewer := range s.ofPod {
			compared := !byZone || zones[pod] == zones[other]
			if compared && count-fewer > 1 {
				return fmt.Errorf("the shares are %v, in the zones %v", s.ofPod, zones)
			}
		}
	}
	return nil
}

func (d *deployment) zonesOfPods(ctx context.Context) (map[string]string, error) {
	workers, err := d.cluster.Workers(ctx)
	if err != nil {
		return nil, err
	}
	ofNode := map[string]string{}
	for _, worker := range workers {
		ofNode[worker.Name] = worker.Zone
	}
	pods, err := d.cluster.Pods(ctx, d.namespace, d.Selector())
	zones := map[string]string{}
	for _, pod := range pods {
		zones[pod.Name] = ofNode[pod.Spec.NodeName]
	}
	return zones, err
}

// sharesOfCollections fails while a transfer runs.
func (d *deployment) sharesOfCollections(ctx context.Context) (map[string]shares, error) {
	each := map[string]shares{}
	err := d.eachPeer(ctx, func(pod string, peer *clusterapi.Client) error {
		names, err := peer.Collections(ctx)
		if err != nil {
			return err
		}
		for _, name := range names {
			view, err := peer.CollectionCluster(ctx, name)
			if err != nil {
				return err
			}
			if len(view.Transfers) > 0 {
				return fmt.Errorf("%s has transfers under way", name)
			}
			if _, known := each[name]; !known {
				each[name] = shares{ofPod: map[string]int{}, factor: len(view.Replicas) / max(1, view.ShardCount)}
			}
			each[name].ofPod[pod] = len(slices.DeleteFunc(view.Replicas, func(r clusterapi.Replica) bool {
				return !r.Local || r.State != clusterapi.Active
			}))
		}
		return nil
	})
	return each, err
}
