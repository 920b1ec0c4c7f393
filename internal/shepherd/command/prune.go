package command

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/backup"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/backupstatus"
)

func pruneCommand(b builder) *cobra.Command {
	var o backup.PruneOptions
	define := func(f *flags) {
		f.operation()
		f.duration(&o.Policy.Within, "keep-within", 30*24*time.Hour, "keep all backups of this age or less")
		f.IntVar(&o.Policy.Last, "keep-last", 0, "also keep so many of the newest backups")
		f.IntVar(&o.Policy.Daily, "keep-daily", 0, "also keep the last backup of so many days")
		f.IntVar(&o.Policy.Weekly, "keep-weekly", 0, "also keep the last backup of so many weeks")
		f.duration(&o.Policy.StaleAfter, "rpo", defaultRPO, "prune nothing if the newest backup is older")
		f.IntVar(&o.Policy.MaxShrink, "max-shrink", 50, "prune nothing if the newest backup has lost more than this percentage of points")
		f.StringVar((*string)(&o.AcceptShrink), "accept-shrink", "", "ID of a backup that rightly has much less data than those before it")
		f.BoolVar(&f.settings.dryRun, "dry-run", false, "show what would be deleted")
	}
	run := func(ctx context.Context, s *settings, _ []string) error {
		return s.operate(ctx, backupstatus.Prune, func(ctx context.Context, _ *backup.Progress) (string, error) {
			c, err := s.catalog()
			if err != nil {
				return "", err
			}
			verb := "deleted"
			if o.DryRun = s.dryRun; o.DryRun {
				verb = "would delete"
			}
			p, err := backup.Prune(ctx, c, o)
			result := fmt.Sprintf("kept %d backups, and %s %d %v", p.Kept, verb, len(p.Deleted), p.Deleted)
			if len(p.Locked) > 0 {
				result += fmt.Sprintf("; object lock still protects %v", p.Locked)
			}
			return result, err
		})
	}
	return b.command("prune", "Delete the backups that have expired", commandline.Arguments(0, 0), define, run)
}

// defaultRPO is a day, and six hours for the next backup to end.
const defaultRPO = 30 * time.Hour
