package searchtuning

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

// lookEvery is the interval of a command that waits for a rebuild. Each look can cost the servers their largest telemetry.
const lookEvery = 3 * time.Second

// Changer changes the settings of a collection beside its writers.
type Changer struct {
	// Peers returns an error while nothing may be changed.
	Peers func(context.Context) (clusterclient.Peers, error)
}

// Rebuild starts the rebuild of a collection's graphs as soon as that has its full effect. It sends nothing if somebody else has
// done so since the collection had a configuration. waits receives each new reason.
func (c Changer) Rebuild(ctx context.Context, name string, since clusterapi.Object, waits func(error)) error {
	woken := false
	return waitTelling(ctx, "the start of the rebuild of collection "+name, waits, func(ctx context.Context) error {
		err := c.tryRebuild(ctx, name, since)
		if errors.Is(err, errAsleep) && !woken {
			woken = c.update(ctx, name, collectionconfig.WakeUpdate()) == nil
		}
		return err
	})
}

// waitTelling passes each new reason to wait on.
func waitTelling(ctx context.Context, what string, waits func(error), check func(context.Context) error) error {
	told := ""
	return wait.Until(ctx, what, wait.Options{Every: lookEvery}, func(ctx context.Context) error {
		err := check(ctx)
		if err != nil && err.Error() != told && ctx.Err() == nil {
			told = err.Error()
			waits(err)
		}
		return err
	})
}

func (c Changer) tryRebuild(ctx context.Context, name string, since clusterapi.Object) error {
	s, err := takeSurvey(ctx, c.Peers)
	if err != nil {
		return err
	}
	described, err := s.First().Describe(ctx, name)
	if err != nil || allChanged(collectionconfig.LinkedGraphs(since), collectionconfig.LinkedGraphs(described.Config)) {
		return err
	}
	if err := checkRebuildable(described.Config); err != nil {
		return wait.Permanent(fmt.Errorf("rebuilding collection %s: %w", name, err))
	}
	if err := s.checkRebuild(ctx, name, described); err != nil {
		return err
	}
	err = c.update(ctx, name, collectionconfig.RebuildUpdate(described.Config))
	if errors.Is(err, clusterapi.ErrOldPeer) {
		return wait.Permanent(err)
	}
	return err
}

// LimitFanOut sets the fan-out of the reads of a collection that has a configuration.
func (c Changer) LimitFanOut(ctx context.Context, name string, config clusterapi.Object) error {
	if err := marks.CheckWritable(config); err != nil {
		return fmt.Errorf("changing collection %s: %w", name, err)
	}
	return c.update(ctx, name, collectionconfig.FanOutUpdate())
}

// update asks for the peers again, because a backup or a pause may have begun since the last look.
func (c Changer) update(ctx context.Context, name string, request clusterapi.Object) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	peers, err := c.Peers(ctx)
	if err != nil {
		return err
	}
	return peers.First().UpdateCollection(ctx, name, request)
}

// allChanged reports whether the server builds each of the earlier graphs again.
func allChanged(before, now map[string]string) bool {
	same := maps.Clone(before)
	maps.DeleteFunc(same, func(vector, settings string) bool { return now[vector] != settings })
	return len(before) > 0 && len(same) == 0
}
