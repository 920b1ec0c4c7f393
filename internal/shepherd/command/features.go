package command

import (
	"context"
	"errors"
	"slices"

	"github.com/spf13/cobra"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
	"github.com/qdrant-shepherd/shepherd/internal/features"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/check"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/featurecheck"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/indexing"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/periodic"
)

// withFeatures adds the list of the features to the help of the command check.
func withFeatures(cmd *cobra.Command) *cobra.Command {
	cmd.Long = "With --features, try what shepherd relies on and Qdrant does not document, on scratch collections.\n" +
		"The exit code is 1 unless all features work; incremental and log are tried only if their flags are set.\n\n" + featurecheck.Help()
	return cmd
}

// checkFeatures repeats the check while a feature is unknown. The cluster keeps the result for an untested version.
func (o *checkOptions) checkFeatures(ctx context.Context, s *session) error {
	servers := serverFlags{accessFlags: o.accessFlags, urls: o.urls}
	cluster, err := servers.servers(s, o.names())
	if err != nil {
		return err
	}
	peers, err := cluster.Peers(ctx)
	if err != nil {
		return err
	}
	used := o.usedFeatures()
	var report features.Report
	var lastErr error
	err = check.Until(ctx, o.expect.Timeout, func() (bool, error) {
		var found features.Report
		found, lastErr = featurecheck.Run(ctx, peers, used)
		report = found.Or(report)
		return !report.Has(features.Unknown, used), nil
	})
	if err != nil {
		return err
	}
	if report.Version == "" {
		return lastErr
	}
	if len(features.Untested(used, report.Version)) > 0 {
		lastErr = errors.Join(lastErr, report.Save(ctx, peers.First()))
	}
	if err := errors.Join(lastErr, s.printf("%s", featurecheck.Text(report, used))); err != nil {
		return err
	}
	if report.Has(features.Failed, used) || report.Has(features.Unknown, used) {
		return commandline.ErrReported
	}
	return nil
}

// usedFeatures leaves out the kinds of backups that are off.
func (o *storeFlags) usedFeatures() []features.Feature {
	used := slices.Clone(features.All)
	if !o.incremental {
		used = slices.DeleteFunc(used, features.Incremental.Is)
	}
	if !o.incrementalLog {
		used = slices.DeleteFunc(used, features.Log.Is)
	}
	return used
}

// requireFeature returns an error if a feature has failed its check with the version of the first peer.
func requireFeature(ctx context.Context, peers clusterclient.Peers, f features.Feature) error {
	version, err := peers.First().Version(ctx)
	if err != nil {
		return err
	}
	return f.Require(ctx, peers.First(), version)
}

func (a applications) featureKeeper() *featurecheck.Keeper {
	used := a.usedFeatures()
	if a.role == "" {
		used = slices.DeleteFunc(used, func(f features.Feature) bool { return f.Is(features.Standby) || f.Is(features.Changes) })
	}
	if !a.tuning.Enabled {
		used = slices.DeleteFunc(used, features.SearchTuning.Is)
	}
	keeper := featurecheck.NewKeeper(used, a.service.Registerer)
	keeper.Peers = a.cluster.Peers
	keeper.Whole = a.whole
	return keeper
}

// peersFor returns a function that finds the peers, unless a feature has failed.
func (a applications) peersFor(f features.Feature, keeper *featurecheck.Keeper) func(context.Context) (clusterclient.Peers, error) {
	return func(ctx context.Context) (clusterclient.Peers, error) {
		if err := keeper.Err(f); err != nil {
			return clusterclient.Peers{}, err
		}
		return a.cluster.Peers(ctx)
	}
}

// featureService runs a keeper from the time at which it is needed. Until then, it sends the servers no request.
type featureService struct {
	apps   applications
	keeper *featurecheck.Keeper
}

func (f featureService) Run(ctx context.Context) error {
	// An unused service removes the notes of an earlier process, and ends.
	if err := f.service(true, indexing.Off{}).Run(ctx); err != nil {
		return err
	}
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-f.keeper.Needed():
		return f.service(false, f.keeper).Run(ctx)
	}
}

func (f featureService) service(unused bool, r periodic.Reconciler) periodic.Service {
	service := f.apps.every(f.apps.applyEvery, "features", "Features", unused, r)
	service.Registerer = nil
	return service
}
