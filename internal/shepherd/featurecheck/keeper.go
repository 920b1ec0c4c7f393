package featurecheck

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
	"github.com/qdrant-shepherd/shepherd/internal/features"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
	"github.com/qdrant-shepherd/shepherd/internal/serverversion"
)

// The pause after a check that has left a feature unknown doubles, because each check changes the consensus.
const (
	firstPause = time.Minute
	lastPause  = time.Hour
)

// Keeper is tend's part: it runs the check once for each untested version, and knows which features have failed.
type Keeper struct {
	// Peers returns the peers that answer. Whole returns them only while collections may be created.
	Peers, Whole func(context.Context) (clusterclient.Peers, error)

	used   []features.Feature
	metric *prometheus.GaugeVec
	needed chan struct{}
	wake   func()
	report atomic.Pointer[features.Report]

	// Only Reconcile uses the fields below. unfinished says why the last check has left a feature unknown.
	unfinished error
	notBefore  time.Time
	pause      time.Duration
}

// NewKeeper returns a keeper for the features that a release uses.
func NewKeeper(used []features.Feature, registerer prometheus.Registerer) *Keeper {
	k := &Keeper{used: used, needed: make(chan struct{}), pause: firstPause}
	k.wake = sync.OnceFunc(func() { close(k.needed) })
	k.report.Store(&features.Report{})
	k.metric = promauto.With(registerer).NewGaugeVec(prometheus.GaugeOpts{
		Name: "shepherd_feature_check",
		Help: "1 for the result of a feature with an untested version of Qdrant: works, failed or unknown.",
	}, []string{"feature", "result"})
	return k
}

// Needed is closed once a Peer has shown an untested version or a scratch collection. Until then, there is nothing to do.
func (k *Keeper) Needed() <-chan struct{} { return k.needed }

func (k *Keeper) notice(state clusterapi.State) {
	isScratch := func(c clusterapi.CollectionState) bool { return marks.IsScratch(c.Name) }
	if len(k.toCheck(state.Version)) > 0 || slices.ContainsFunc(state.Collections, isScratch) {
		k.wake()
	}
}

// toCheck returns the features that need the check. Shepherd changes nothing while a server is too old.
func (k *Keeper) toCheck(versions ...string) []features.Feature {
	if slices.ContainsFunc(versions, func(version string) bool { return serverversion.Parse(version).Old() }) {
		return nil
	}
	return features.Untested(k.used, versions...)
}

// Err returns an error if a feature has failed with a version that runs.
func (k *Keeper) Err(f features.Feature) error {
	report := k.report.Load()
	if f.Tested(report.Version) {
		return nil
	}
	return report.Err(f)
}

// Reconcile returns a problem for each feature that has failed, and an error while one is unknown.
func (k *Keeper) Reconcile(ctx context.Context) (problems []error, err error) {
	err = k.update(ctx)
	for _, f := range k.used {
		if failure := k.Err(f); failure != nil {
			problems = append(problems, failure)
		}
	}
	return problems, err
}

func (k *Keeper) update(ctx context.Context) error {
	peers, err := k.Peers(ctx)
	if err != nil {
		return err
	}
	versions, err := versionsOf(ctx, peers)
	if err != nil {
		return err
	}
	untested := k.toCheck(versions...)
	if len(untested) == 0 {
		k.publish(features.Report{}, nil)
		return removeLeftovers(ctx, peers.First())
	}
	// The stored report comes first, because an operator may have repeated the check. If it cannot be read, the check
	// must still run, since the metadata may be what is broken. Save reports that error.
	stored, _ := features.Load(ctx, peers.First())
	report := stored.For(versions...).Or(k.report.Load().For(versions...))
	k.publish(report, untested)
	var unfinished error
	if report.Has(features.Unknown, untested) {
		report, unfinished = k.check(ctx, report, untested)
		k.publish(report, untested)
	}
	return errors.Join(unfinished, report.Save(ctx, peers.First()), removeLeftovers(ctx, peers.First()))
}

// check adds to a report what a new check finds, unless the last one was too recent.
func (k *Keeper) check(ctx context.Context, known features.Report, untested []features.Feature) (features.Report, error) {
	if time.Now().Before(k.notBefore) {
		return known, k.unfinished
	}
	peers, err := k.Whole(ctx)
	if err != nil {
		return known, fmt.Errorf("checking the features: %w", err)
	}
	found, err := Run(ctx, peers, k.used)
	if found.Version == "" {
		// Nothing was created, so the next attempt needs no pause.
		return known, fmt.Errorf("checking the features: %w", err)
	}
	report := found.Or(known)
	i := slices.IndexFunc(untested, func(f features.Feature) bool { return report.Of(f).Result == features.Unknown })
	if i < 0 {
		k.pause = firstPause
		return report, err
	}
	if err == nil {
		err = errors.New(report.Of(untested[i]).Reason)
	}
	k.unfinished = fmt.Errorf("the check of the feature %s will be repeated: %w", untested[i].Name, err)
	k.notBefore = time.Now().Add(k.pause)
	k.pause = min(2*k.pause, lastPause)
	return report, k.unfinished
}

// publish sets each series in place, because a scrape that misses one would reset the alert.
func (k *Keeper) publish(report features.Report, untested []features.Feature) {
	k.report.Store(&report)
	for _, f := range k.used {
		for _, result := range []features.Result{features.Works, features.Failed, features.Unknown} {
			if slices.ContainsFunc(untested, f.Is) && report.Of(f).Result == result {
				k.metric.WithLabelValues(f.Name, string(result)).Set(1)
			} else {
				k.metric.DeleteLabelValues(f.Name, string(result))
			}
		}
	}
}
