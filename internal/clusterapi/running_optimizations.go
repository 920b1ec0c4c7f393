package clusterapi

import (
	"context"
	"fmt"
	"net/http"
)

// OptimizationCount counts the optimizations of a collection. Queued ones are due, but may never begin.
type OptimizationCount struct {
	Running, Queued int
	// Rebuilding counts the running ones that apply a changed setting.
	Rebuilding int
}

// CountOptimizations covers the replicas that take updates, on all peers. It fails if one of them does not answer.
func (c *Client) CountOptimizations(ctx context.Context, collection string) (OptimizationCount, error) {
	answer, err := result[struct {
		Running []struct {
			Optimizer string `json:"optimizer"`
		} `json:"running"`
		Summary struct {
			Queued int `json:"queued_optimizations"`
		} `json:"summary"`
	}](ctx, c, "reading the optimizations of collection "+collection, http.MethodGet, collectionPath(collection, "optimizations"), nil)
	count := OptimizationCount{Running: len(answer.Running), Queued: answer.Summary.Queued}
	for _, running := range answer.Running {
		if running.Optimizer == "config mismatch" {
			count.Rebuilding++
		}
	}
	return count, err
}

// OptimizingReplicas counts this peer's own replicas of a collection in which an optimization may be running. It needs no other
// peer, and accepts no alias.
func (c *Client) OptimizingReplicas(ctx context.Context, collection string) (int, error) {
	type shards struct {
		ID     string `json:"id"`
		Shards []struct {
			Local *ReplicaStatus `json:"local"`
		} `json:"shards"`
	}
	count, found := 0, false
	act := "reading the optimizations of the replicas of collection " + collection
	err := eachCollectionAt(ctx, c, act, optimizationsLevel, func(one shards) {
		if one.ID != collection {
			return
		}
		found = true
		for _, s := range one.Shards {
			if s.Local != nil && s.Local.Loaded() && !s.Local.Optimizations.NoneRuns {
				count++
			}
		}
	})
	if err == nil && !found {
		err = fmt.Errorf("%s at %s: the telemetry does not show it to this key", act, c.base)
	}
	return count, err
}
