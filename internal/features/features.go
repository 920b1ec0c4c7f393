// Package features lists the features of shepherd that rely on undocumented routes or behaviour of Qdrant, and stops
// those that have failed their check with a server. Package featurecheck runs the check.
package features

import (
	"context"
	"fmt"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/serverversion"
)

// Feature is a part of shepherd that can stop without the others.
type Feature struct {
	// Name is stored in clusters, and is the value of a label.
	Name string
	// Stops says what stops when the feature fails.
	Stops string
}

// The features.
var (
	Moves        = Feature{"moves", "tend neither copies, moves nor drops replicas"}
	Comparisons  = Feature{"comparisons", "replicas are not compared or repaired, and shepherd erase refuses"}
	Indexing     = Feature{"indexing", "tend does not look for large collections without a graph"}
	SearchTuning = Feature{"search-tuning", "tend names no missing index, rebuilds no graph, and limits no fan-out"}
	Backups      = Feature{"backups", "no backup is taken"}
	Restores     = Feature{"restores", "shepherd restore refuses without --accept-differences"}
	Incremental  = Feature{"incremental", "incremental backups copy every shard whole"}
	Log          = Feature{"log", "backups copy segments instead of the WAL"}
	Standby      = Feature{"standby", "the follower copies nothing"}
	Changes      = Feature{"changes", "the follower of another region copies changed shards whole"}
	Audit        = Feature{"audit", "shepherd audit cannot search the logs through the server"}
	LoneWrites   = Feature{"lone-writes", "the sidecars neither fence nor report a server that acknowledges writes alone"}
	PowerLoss    = Feature{"power-loss", "replicas are only compared after a power loss, and not recovered"}
)

// All is the list from which the check, its output and its documentation come.
var All = []Feature{Moves, Comparisons, Indexing, SearchTuning, Backups, Restores, Standby, Changes, Audit, LoneWrites, PowerLoss, Incremental, Log}

// Is reports whether two features are the same.
func (f Feature) Is(other Feature) bool { return f.Name == other.Name }

// Tested reports whether the suites have run the feature with each of the versions.
func (Feature) Tested(versions ...string) bool {
	return !slices.ContainsFunc(versions, func(version string) bool { return version != serverversion.Newest })
}

// Untested returns those of the features that need the check with one of the versions.
func Untested(list []Feature, versions ...string) []Feature {
	return slices.DeleteFunc(slices.Clone(list), func(f Feature) bool { return f.Tested(versions...) })
}

// Require returns an error if the feature has failed with one of the versions that the peer's cluster runs. A feature
// whose result is unknown may run. For tested versions it sends no request.
func (f Feature) Require(ctx context.Context, peer *clusterapi.Client, versions ...string) error {
	if f.Tested(versions...) {
		return nil
	}
	report, err := Load(ctx, peer)
	if err != nil {
		return err
	}
	return report.For(versions...).Err(f)
}

// RequireProof is Require for a feature that has a fallback, and whose failure nobody would notice in time. It also
// returns an error while the result is unknown.
func (f Feature) RequireProof(ctx context.Context, peer *clusterapi.Client, version string) error {
	if f.Tested(version) {
		return nil
	}
	report, err := Load(ctx, peer)
	if err != nil {
		return err
	}
	if report.For(version).Of(f).Result == Unknown {
		// Without its flags, the check leaves the kinds of backups out.
		flags := "--incremental"
		if f.Is(Log) {
			flags += " --incremental-log"
		}
		return fmt.Errorf("the feature %s is not tested with Qdrant %s: run shepherd check --features %s", f.Name, version, flags)
	}
	return report.Err(f)
}
