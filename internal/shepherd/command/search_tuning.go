package command

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
	"github.com/qdrant-shepherd/shepherd/internal/features"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/featurecheck"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/indexing"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/periodic"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/searchtuning"
)

type tuningFlags struct{ tuning searchtuning.Scope }

func (o *tuningFlags) addFlags(f *flags) {
	f.BoolVar(&o.tuning.Enabled, "search-tuning", false, "give collections the links and fan-out that their searches need, and name missing indexes")
	f.StringSliceVar(&o.tuning.Except, "search-tuning-except", nil, "collections that are not tuned")
	f.IntVar(&o.tuning.MostPods, "most-pods", 0, "number of pods to which the release may grow; 0: the present one")
}

// quietFor keeps the scripts working that set it.
func (f *flags) quietFor() {
	f.duration(new(time.Duration), "quiet-for", 0, "deprecated, and without effect: a collection is changed beside its writers")
	f.Hide("quiet-for")
}

func (a applications) searchTuner(checks *featurecheck.Keeper) periodic.Service {
	peers := func(ctx context.Context) (clusterclient.Peers, error) {
		set, err := a.client.StatefulSet(ctx)
		if err == nil && set.Updating {
			err = errors.New("a rollout runs, or a pod is not ready")
		}
		if err := errors.Join(err, checks.Err(features.SearchTuning)); err != nil {
			return clusterclient.Peers{}, err
		}
		return a.whole(ctx)
	}
	var tuner periodic.Reconciler = &searchtuning.Tuner{
		Scope: a.tuning, Peers: peers, Interval: a.tuneEvery, Declared: a.declared.Collections,
		Event: a.service.Event, Registerer: a.service.Registerer, Log: a.service.Log,
	}
	unused := !a.tuning.Enabled || a.isStandby()
	if unused {
		tuner = indexing.Off{}
	}
	service := a.every(a.tuneEvery, "searches", "SearchTuning", unused, tuner)
	service.Registerer = nil
	return service
}

// tuneCollectionFlags are those of the commands that change one collection.
type tuneCollectionFlags struct {
	replicaFlags
	timeout time.Duration
}

func (o *tuneCollectionFlags) addFlags(f *flags) {
	f.include(&o.replicaFlags)
	f.quietFor()
	f.duration(&o.timeout, "timeout", 10*time.Minute, "how long to wait until the collection can be changed")
}

// target is the collection of such a command.
type target struct {
	searchtuning.Changer
	name      string
	described clusterapi.Description
}

func (o *replicaFlags) find(ctx context.Context, s *session, name string) (t target, err error) {
	if t.Peers, err = (&changeFlags{replicaFlags: *o}).peers(s); err != nil {
		return t, err
	}
	peers, err := t.Peers(ctx)
	if err != nil {
		return t, err
	}
	if t.name, err = findCollection(ctx, peers, name); err != nil {
		return t, err
	}
	t.described, err = peers.First().Describe(ctx, t.name)
	return t, err
}

// change makes one within the timeout, and then prints a text with the name of the collection.
func (o *tuneCollectionFlags) change(ctx context.Context, s *session, name, done string, send func(context.Context, target) error) error {
	ctx, cancel := withinTimeout(ctx, o.timeout)
	defer cancel()
	t, err := o.find(ctx, s, name)
	if err != nil {
		return err
	}
	if err := send(ctx, t); err != nil {
		return err
	}
	return s.printf(done, t.name)
}

func withinTimeout(ctx context.Context, timeout time.Duration) (context.Context, context.CancelFunc) {
	return context.WithTimeoutCause(ctx, timeout, fmt.Errorf("not within --timeout %s; try again later", timeout))
}

func (s *session) sayWaiting(reason error) { _, _ = fmt.Fprintln(s.Err, "waiting:", reason) }

type rebuildGraphsOptions struct{ tuneCollectionFlags }

func (o *rebuildGraphsOptions) run(ctx context.Context, s *session, args []string) error {
	const done = "The servers are rebuilding the graphs of %s. vector verify waits for the end.\n"
	return o.change(ctx, s, args[0], done, func(ctx context.Context, t target) error {
		return t.Rebuild(ctx, t.name, t.described.Config, s.sayWaiting)
	})
}

type limitFanOutOptions struct{ tuneCollectionFlags }

func (o *limitFanOutOptions) run(ctx context.Context, s *session, args []string) error {
	const done = "A peer now asks one replica for each shard of %s that it lacks.\n"
	return o.change(ctx, s, args[0], done, func(ctx context.Context, t target) error { return t.LimitFanOut(ctx, t.name, t.described.Config) })
}
