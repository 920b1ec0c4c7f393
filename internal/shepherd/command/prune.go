package command

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/backup"
	"github.com/qdrant-shepherd/shepherd/internal/backup/retention"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/job"
)

func pruneCommand(b builder) *cobra.Command {
	var o backup.PruneOptions
	define := func(f *flags) {
		f.operation()
		f.retention(&o.Policy, "backup")
		f.StringVar(&f.settings.backup.cluster, "cluster", "", "cluster whose backups to prune (default: that of the release, or else each one separately)")
		f.takeOver()
		f.StringVar((*string)(&o.AcceptShrink), "accept-shrink", "", "ID of a backup that rightly has much less data than those before it")
		f.BoolVar(&f.settings.dryRun, "dry-run", false, "show what would be deleted")
	}
	run := func(ctx context.Context, s *settings, _ []string) error {
		return s.runner(s.backup.object, job.Prune, "shards").Run(ctx, func(ctx context.Context, _ *backup.Progress) (string, error) {
			c, err := s.catalog()
			if err != nil {
				return "", err
			}
			if o.Clusters, err = s.ownClusters(ctx); err != nil {
				return "", err
			}
			o.DryRun = s.dryRun
			p, err := backup.Prune(ctx, c, o)
			result := fmt.Sprintf("kept %d backups, and %s %d %v", p.Kept, s.deleted(), len(p.Deleted), p.Deleted)
			if len(p.Locked) > 0 {
				result += fmt.Sprintf("; object lock still protects %v", p.Locked)
			}
			if err != nil && len(p.Deleted) > 0 {
				s.log.Warn(result)
			}
			return withNotes(result, p.Notes), err
		})
	}
	return b.command("prune", "Delete the backups that have expired", commandline.Arguments(0, 0), define, run)
}

// retention defines what a prune keeps. one is "backup" or "set".
func (f *flags) retention(p *retention.Policy, one string) {
	f.duration(&p.Within, "keep-within", 30*24*time.Hour, "keep all "+one+"s of this age or less")
	f.IntVar(&p.Last, "keep-last", 0, "also keep so many of the newest "+one+"s")
	f.IntVar(&p.Daily, "keep-daily", 0, "also keep the last "+one+" of so many days")
	f.IntVar(&p.Weekly, "keep-weekly", 0, "also keep the last "+one+" of so many weeks")
	f.duration(&p.StaleAfter, "rpo", defaultRPO, "prune nothing if the newest "+one+" is older")
	f.IntVar(&p.MaxShrink, "max-shrink", 50, "prune nothing if the newest "+one+" has lost more than this percentage of points")
}

// deleted is the verb for the result of a prune.
func (s *settings) deleted() string {
	if s.dryRun {
		return "would delete"
	}
	return "deleted"
}

// defaultRPO is a day, and six hours for the next backup to end.
const defaultRPO = 30 * time.Hour
