package command

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/backup"
	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
)

func verifyCommand(b builder) *cobra.Command {
	var id string
	define := func(f *flags) {
		f.store()
		f.memoryLimit()
		f.copying()
		f.identity()
		f.Require("url") // never the pods of a release
		f.StringVar(&id, "backup", "", "ID of the backup (default: the newest one)")
	}
	run := func(ctx context.Context, s *settings, _ []string) error {
		return s.operate(ctx, s.backupJob("verify"), func(ctx context.Context, progress *backup.Progress) (string, error) {
			identities, err := s.identities()
			if err != nil {
				return "", err
			}
			job, err := s.job(progress)
			if err != nil {
				return "", err
			}
			verified, err := job.Verify(ctx, catalog.ID(id), identities)
			if err != nil {
				return "", err
			}
			return fmt.Sprintf("backup %s is verified: %d shards were restored, compared and searched in %.0f s", verified.ID, verified.Shards, verified.Verification.Seconds) + caveat(verified.Summary), nil
		})
	}
	return b.command("verify", "Restore a backup into a scratch server, check it, and record the result", commandline.Arguments(0, 0), define, run)
}
