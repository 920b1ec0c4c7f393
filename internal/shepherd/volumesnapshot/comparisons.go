package volumesnapshot

import (
	"context"
	"fmt"

	"github.com/qdrant-shepherd/shepherd/internal/logfield"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/consistency"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
)

// compared returns an error while tend has yet to compare or repair a transferred replica. Such a replica is
// Active and may hold deleted points, and a restore keeps any one Active replica of a shard. It also waits for the end of
// temporary replicas, which a restored cluster would keep: their record is not on the volumes.
func (c Client) compared(ctx context.Context, o TakeOptions) error {
	if o.StateConfigMap == "" {
		return nil
	}
	data, err := kube.New(c.Core, c.Names).ConfigMap(ctx, o.StateConfigMap)
	if err != nil {
		return err
	}
	state := consistency.Parse(data[consistency.Key])
	if pending := state.Pending(); len(pending) > 0 {
		return fmt.Errorf("tend has yet to compare or repair the replica of shard %s on peer %s", pending[0].Shard, pending[0].To)
	}
	differing := state.Differing()
	for _, temporary := range state.Temporaries {
		if !differing[temporary.Shard] {
			return fmt.Errorf("tend has yet to drop the temporary replica of shard %s on peer %s", temporary.Shard, temporary.To)
		}
	}
	// Only a person resolves a difference, so waiting would not help.
	for _, difference := range state.Differences {
		o.Log.Warn(fmt.Sprintf("the replicas of shard %s differ; %s", difference.Shard, mayKeepEither), logfield.Shard(difference.Shard.String()))
	}
	return nil
}

const mayKeepEither = "a restore of this set may keep the wrong replica: run shepherd compare, and take another set when they are equal"
