package clusterapi

import (
	"encoding/json"
	"fmt"
	"slices"
)

// Optimizations tells a replica that is optimizing from one that only needs an optimization. Both are yellow. The server
// starts optimizers after a write, but not after a snapshot, which hides the segments from them. So a replica whose last
// write came during a snapshot can stay yellow until the next write.
type Optimizations struct {
	// NoneRuns is true if the server has sent its log of optimizations, and all of them have ended.
	NoneRuns bool
	// lastGivenUp becomes ReplicaWork.Cancelled.
	lastGivenUp string
}

// UnmarshalJSON reads the log. An optimization enters it before it takes its segments, and stays while it runs
// (lib/shard/src/tracker.rs).
func (o *Optimizations) UnmarshalJSON(data []byte) error {
	var wire struct {
		NewestFirst []wireOptimization `json:"log"`
	}
	if err := json.Unmarshal(data, &wire); err != nil {
		return err
	}
	o.NoneRuns = wire.NewestFirst != nil && !slices.ContainsFunc(wire.NewestFirst, wireOptimization.mayRun)
	if i := slices.IndexFunc(wire.NewestFirst, wireOptimization.givenUp); i >= 0 {
		o.lastGivenUp = wire.NewestFirst[i].UUID
	}
	return nil
}

type wireOptimization struct {
	UUID   string `json:"uuid"`
	Status any    `json:"status"`
}

func (o wireOptimization) givenUp() bool { return o.Status != "done" && o.Status != "optimizing" }

// mayRun is true for an unknown status too.
func (o wireOptimization) mayRun() bool {
	reason, _ := o.Status.(map[string]any)
	return o.Status != "done" && reason["cancelled"] == nil && reason["error"] == nil
}

func hasNoThreads(optimizerConfig Object) bool {
	return fmt.Sprint(optimizerConfig["max_optimization_threads"]) == "0"
}
