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

// QuietMinute is how long nothing may have been written before a change that nobody has asked for.
const QuietMinute = time.Minute

var (
	errWritten    = errors.New("it takes writes")
	errOptimizing = errors.New("a replica is optimizing")
	// errAsleep keeps a second rebuild from taking the threshold back before the first has begun, which would skip both.
	errAsleep      = errors.New("optimizations are due, and have not begun")
	errIndexingOff = errors.New("its indexing is off, so a rebuild would drop its graphs")
)

// Changer sends the changes that recreate the optimizers of a collection. Qdrant then cancels the running optimizations, and undoes
// the updates and deletes since they began.
type Changer struct {
	// Peers returns an error while nothing may be changed.
	Peers func(context.Context) (clusterclient.Peers, error)
	// Quiet is how long no replica may have applied a write.
	Quiet time.Duration
}

// change is an update of a collection.
type change struct {
	name    string
	request clusterapi.Object
	// rebuilds is true if it also needs that no optimization is due.
	rebuilds bool
}

// send makes a change if the collection is still as it was, and has been for long enough.
func (c Changer) send(ctx context.Context, wanted change, still stillness) error {
	lasted := time.Since(still.since)
	s, err := takeSurvey(ctx, c.Peers)
	if err != nil {
		return err
	}
	a := s.collections[wanted.name]
	if err := checkStill(a, still.applied, lasted >= c.Quiet); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	count, err := s.First().CountOptimizations(ctx, wanted.name)
	if err != nil {
		return err
	}
	if err := checkIdle(count, wanted.rebuilds); err != nil {
		return err
	}
	return s.First().UpdateCollection(ctx, wanted.name, wanted.request)
}

func checkStill(a activity, appliedBefore string, longAgo bool) error {
	switch {
	case a.unsettled != "":
		return errors.New(a.unsettled)
	case a.unwritten:
		return nil
	case a.applied != appliedBefore || !longAgo:
		return errWritten
	}
	return nil
}

func checkIdle(count clusterapi.OptimizationCount, rebuilds bool) error {
	switch {
	case count.Running > 0:
		return errOptimizing
	case count.Queued > 0 && rebuilds:
		return errAsleep
	}
	return nil
}

func rebuildOf(name string, config clusterapi.Object) (change, error) {
	if collectionconfig.IndexingOff(config) {
		return change{}, errIndexingOff
	}
	return change{name, collectionconfig.RebuildUpdate(config), true}, marks.CheckWritable(config)
}

func wakeOf(name string) change { return change{name: name, request: collectionconfig.WakeUpdate()} }

// Rebuild waits until it is safe, and starts the rebuild of a collection's graphs. It sends nothing if somebody else has done so
// since the collection had a configuration. waits receives each new reason.
func (c Changer) Rebuild(ctx context.Context, name string, since clusterapi.Object, waits func(error)) error {
	woken := false
	return c.await(ctx, name, waits, func(config clusterapi.Object, still stillness) error {
		if allChanged(collectionconfig.LinkedGraphs(since), collectionconfig.LinkedGraphs(config)) {
			return nil
		}
		rebuild, err := rebuildOf(name, config)
		if err != nil {
			return wait.Permanent(fmt.Errorf("rebuilding collection %s: %w", name, err))
		}
		err = c.send(ctx, rebuild, still)
		if errors.Is(err, errAsleep) && !woken {
			woken = c.send(ctx, wakeOf(name), still) == nil
		}
		return err
	})
}

// LimitFanOut waits until it is safe, and sets the fan-out of a collection's reads.
func (c Changer) LimitFanOut(ctx context.Context, name string, waits func(error)) error {
	return c.await(ctx, name, waits, func(config clusterapi.Object, still stillness) error {
		if err := marks.CheckWritable(config); err != nil {
			return wait.Permanent(fmt.Errorf("changing collection %s: %w", name, err))
		}
		return c.send(ctx, change{name: name, request: collectionconfig.FanOutUpdate()}, still)
	})
}

func (c Changer) await(ctx context.Context, name string, waits func(error), try func(clusterapi.Object, stillness) error) error {
	var still stillness
	told := ""
	attempt := func(ctx context.Context) error {
		s, err := takeSurvey(ctx, c.Peers)
		if err != nil {
			return err
		}
		still = still.after(s.collections[name], time.Now())
		described, err := s.First().Describe(ctx, name)
		if err != nil {
			return err
		}
		return try(described.Config, still)
	}
	return wait.Until(ctx, fmt.Sprintf("%s without a write to collection %s", c.Quiet, name), wait.Options{Every: time.Second}, func(ctx context.Context) error {
		err := attempt(ctx)
		if err != nil && err.Error() != told && ctx.Err() == nil {
			told = err.Error()
			waits(err)
		}
		return err
	})
}

// allChanged reports whether the server builds each of the earlier graphs again.
func allChanged(before, now map[string]string) bool {
	same := maps.Clone(before)
	maps.DeleteFunc(same, func(vector, settings string) bool { return now[vector] != settings })
	return len(before) > 0 && len(same) == 0
}
