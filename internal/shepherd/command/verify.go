package command

import (
	"context"
	"errors"
	"fmt"
	"strings"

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
		f.StringVar(&id, "backup", "", "ID of the backup (default: the newest one of each cluster)")
	}
	run := func(ctx context.Context, s *settings, _ []string) error {
		return s.runner(s.backup.object, "verify", "shards").Run(ctx, func(ctx context.Context, progress *backup.Progress) (string, error) {
			identities, err := s.identities()
			if err != nil {
				return "", err
			}
			copier, err := s.job(progress)
			if err != nil {
				return "", err
			}
			ids := []catalog.ID{catalog.ID(id)}
			if id == "" {
				ids, err = copier.ToVerify(ctx, identities)
			}
			var results []string
			for _, id := range ids {
				verified, failure := copier.Verify(ctx, id, identities)
				if err = errors.Join(err, failure); failure == nil {
					results = append(results, fmt.Sprintf("backup %s is verified: %d shards were restored, compared and searched in %.0f s", id, verified.Shards, verified.Verification.Seconds)+caveat(verified.Summary))
				}
			}
			return strings.Join(results, "\n"), err
		})
	}
	return b.command("verify", "Restore a backup into a scratch server, check it, and record the result", commandline.Arguments(0, 0), define, run)
}
