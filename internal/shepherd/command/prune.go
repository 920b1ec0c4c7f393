package command

import (
	"context"
	"fmt"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/backup"
	"github.com/qdrant-shepherd/shepherd/internal/backup/retention"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/job"
)

type pruneOptions struct {
	backupJobFlags
	config backup.PruneOptions
}

func (o *pruneOptions) addFlags(f *flags) {
	f.include(&o.backupJobFlags)
	f.retention(&o.config.Policy, "backup")
	f.StringVar(&o.cluster, "cluster", "", "cluster whose backups to prune (default: that of the release, or else each one separately)")
	o.addTakeOver(f)
	f.StringVar((*string)(&o.config.AcceptShrink), "accept-shrink", "", "ID of a backup that you expect to have much less data than earlier ones")
	f.BoolVar(&o.dryRun, "dry-run", false, "show what would be deleted")
}

func (o *pruneOptions) run(ctx context.Context, s *session, _ []string) error {
	return o.runner(s, job.Prune, 0).Run(ctx, func(ctx context.Context, _ *backup.Progress) (string, error) {
		c, err := o.catalog(s)
		if err != nil {
			return "", err
		}
		if o.config.Clusters, err = o.ownClusters(ctx, s, o.releaseFlags); err != nil {
			return "", err
		}
		o.config.DryRun = o.dryRun
		p, err := backup.Prune(ctx, c, o.config)
		result := fmt.Sprintf("kept %d backups, and %s %d %v", p.Kept, pruneVerb(o.dryRun), len(p.Deleted), p.Deleted)
		if len(p.Locked) > 0 {
			result += fmt.Sprintf("; object lock still protects %v", p.Locked)
		}
		if err != nil && len(p.Deleted) > 0 {
			s.log.Warn(result)
		}
		return withNotes(result, p.Notes), err
	})
}

// retention defines what a prune keeps. one is "backup" or "set".
func (f *flags) retention(p *retention.Policy, one string) {
	f.duration(&p.Within, "keep-within", defaultKeepWithin, "keep all "+one+"s of this age or less")
	f.IntVar(&p.Last, "keep-last", 0, "also keep this many of the newest "+one+"s")
	f.IntVar(&p.Daily, "keep-daily", 0, "also keep the last "+one+" of each of this many days")
	f.IntVar(&p.Weekly, "keep-weekly", 0, "also keep the last "+one+" of each of this many weeks")
	f.duration(&p.StaleAfter, "rpo", defaultRPO, "prune nothing if the newest "+one+" is older")
	f.IntVar(&p.MaxShrink, "max-shrink", 50, "prune nothing if the newest "+one+" has lost more than this percentage of points")
}

func pruneVerb(dryRun bool) string {
	if dryRun {
		return "would delete"
	}
	return "deleted"
}

const defaultKeepWithin = 30 * 24 * time.Hour

// defaultRPO is a day, and six hours for the next backup to end.
const defaultRPO = 30 * time.Hour
