package backup

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
	"github.com/qdrant-shepherd/shepherd/internal/features"
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
)

// This file finds out whether incremental backups work with an untested server. A cluster keeps the result of the check
// in its metadata. A server without cluster mode has none, so its backups check it themselves.

// FeatureCheck tries some features on scratch collections.
type FeatureCheck func(context.Context, clusterclient.Peers, []features.Feature) (features.Report, error)

// checkSingleServer does nothing in a cluster. What it cannot find out stays unknown, so that the shards are copied
// whole.
func (t *taker) checkSingleServer(ctx context.Context, version string) error {
	needed := []features.Feature{features.Incremental}
	if t.WAL != nil {
		needed = append(needed, features.Log)
	}
	if !t.Catalog.Incremental || t.Check == nil || len(features.Untested(needed, version)) == 0 {
		return nil
	}
	return t.Cluster.AtLeader(ctx, func(_ context.Context, m clusterclient.Majority) error {
		if m.Single {
			t.checked = new(t.check(ctx, m.Leader, version, needed))
		}
		return nil
	})
}

func (t *taker) check(ctx context.Context, server *clusterapi.Client, version string, needed []features.Feature) features.Report {
	if process, err := server.Process(ctx); err == nil {
		if proven := t.base.proof(process.Started).For(version); !proven.Has(features.Unknown, needed) {
			return proven
		}
	}
	t.Log.Info("checking whether incremental backups work with Qdrant " + version)
	found, err := t.Check(ctx, clusterclient.Peers{Clients: []*clusterapi.Client{server}, Size: 1}, needed)
	if err != nil {
		t.Log.Warn("checking the features of the server: "+err.Error(), logfield.Error(err))
	}
	return found
}

// proof has the features that the last backup has used since the server has started, which it has done only with a
// proof. A backup can keep the shards of an earlier run, which another version may have served.
func (b base) proof(started time.Time) features.Report {
	recent := slices.DeleteFunc(slices.Clone(b.Snapshots), func(s catalog.Snapshot) bool { return s.Started.Before(started) })
	report := features.Report{Version: b.Server, Findings: map[string]features.Finding{}}
	for f, used := range map[features.Feature]func(catalog.Snapshot) bool{
		features.Incremental: func(s catalog.Snapshot) bool { return len(s.Shared) > 0 },
		features.Log:         func(s catalog.Snapshot) bool { return s.Cursor != nil && s.Cursor.Position != nil },
	} {
		if !b.Full && slices.ContainsFunc(recent, used) {
			report.Findings[f.Name] = features.Finding{Result: features.Works}
		}
	}
	return report
}

// requireProof is features.Feature.RequireProof, with the backup's own result for a single server.
func (t *taker) requireProof(ctx context.Context, f features.Feature, peer *clusterapi.Client, version string) error {
	if t.checked == nil {
		return f.RequireProof(ctx, peer, version)
	}
	finding := t.checked.For(version).Of(f)
	if finding.Result == features.Works {
		return nil
	}
	return fmt.Errorf("the check of the feature %s with Qdrant %s has the result %s (%s): each backup repeats it",
		f.Name, version, finding.Result, cmp.Or(finding.Reason, "it could not run"))
}
