package command

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/backup"
	"github.com/qdrant-shepherd/shepherd/internal/backup/archive"
	"github.com/qdrant-shepherd/shepherd/internal/backup/store"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/job"
)

// takeFlags are those of the command backup alone.
type takeFlags struct {
	backup.TakeOptions
	recipients        []string
	encrypt, compress bool
	window            string
	partialExit       uint8
}

func backupCommand(b builder) *cobra.Command {
	t := &takeFlags{TakeOptions: backup.TakeOptions{Version: b.version}}
	define := func(f *flags) {
		shared := &f.settings.backup
		f.operation()
		f.copying()
		f.takeOver()
		f.StringSliceVar((*[]string)(&t.Exclude), "exclude", nil, "collections to leave out; * stands for any text")
		f.Uint8Var(&t.partialExit, "partial-exit-code", 1, "exit code, above 0, of a backup that lacks collections which could not be copied")
		f.StringSliceVar(&t.recipients, "recipients", nil, "public keys of age; each of their identities can read the backup")
		f.BoolVar(&t.encrypt, "encrypt", true, "encrypt the backup to the recipients")
		f.BoolVar(&t.compress, "compress", true, "compress the backup with zstd")
		f.StringVar(&shared.signingKeyFile, "signing-key-file", "", "file with the Ed25519 key that signs the manifest")
		f.StringVar(&t.window, "window", "", "hours in UTC in which the copy of a shard may begin, such as 22:00-06:00")
		f.duration(&t.ResumeWithin, "resume-within", 6*time.Hour, "age up to which an unfinished backup is continued, at most 72h")
		shared.store.PartSize = store.DefaultPartSize
		f.Var((*size)(&shared.store.PartSize), "part-size", "least size of the parts of an upload; a shard that needs more than 10,000 gets larger ones")
	}
	run := func(ctx context.Context, s *settings, _ []string) error {
		return s.runner(s.backup.object, job.Backup, "shards").Run(ctx, func(ctx context.Context, progress *backup.Progress) (string, error) { return t.take(ctx, s, progress) })
	}
	return b.command("backup", "Copy one replica of each shard to an object store", commandline.Arguments(0, 0), define, run)
}

func (t *takeFlags) take(ctx context.Context, s *settings, progress *backup.Progress) (_ string, err error) {
	if t.encrypt != (len(t.recipients) > 0) {
		return "", commandline.Usage("set either --recipients (%s), which age-keygen creates, or --encrypt=false", variable("recipients"))
	}
	if t.Format, err = archive.NewFormat(t.compress, t.recipients); err != nil {
		return "", commandline.UsageError{Err: err}
	}
	if t.Window, err = backup.ParseWindow(t.window); err != nil {
		return "", commandline.UsageError{Err: err}
	}
	copier, err := s.job(progress)
	if err != nil {
		return "", err
	}
	t.TakeOver = s.backup.takeOver
	sum, err := copier.Take(ctx, t.TakeOptions)
	switch {
	case errors.Is(err, backup.ErrEmpty):
		return err.Error(), nil
	case errors.Is(err, backup.ErrPartial):
		return "", exitError{errors.New(withNotes(err.Error(), sum.Notes)), int(t.partialExit)}
	case err != nil:
		return "", fmt.Errorf("backup %s has failed; run it again when the cause is gone: %w", sum.ID, err)
	}
	return fmt.Sprintf("backup %s is complete: %d collections, %d shards, %d points, %s in %s",
		sum.ID, sum.Collections, sum.Shards, sum.Points, backup.Size(sum.Stored), sum.Ended.Sub(sum.Started).Round(time.Second)) + withNotes(caveat(sum.Summary), sum.Notes), nil
}
