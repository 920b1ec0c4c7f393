package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	humanduration "k8s.io/apimachinery/pkg/util/duration"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/backup"
	"github.com/qdrant-shepherd/shepherd/internal/backup/archive"
	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
	"github.com/qdrant-shepherd/shepherd/internal/backup/store"
	"github.com/qdrant-shepherd/shepherd/internal/backup/wal"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/featurecheck"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/job"
)

type backupOptions struct {
	backupJobFlags
	copyFlags
	take              backup.TakeOptions
	recipients        []string
	encrypt, compress bool
	window            string
	partialExit       uint8
}

func (o *backupOptions) addFlags(f *flags) {
	f.include(&o.backupJobFlags, &o.copyFlags)
	o.addTakeOver(f)
	f.StringSliceVar((*[]string)(&o.take.Exclude), "exclude", nil, "collections to skip; * matches any text")
	f.Uint8Var(&o.partialExit, "partial-exit-code", 1, "exit code (above 0) if the backup is partial because some collections could not be copied")
	f.StringSliceVar(&o.recipients, "recipients", nil, "age public keys; each matching identity can decrypt the backup")
	f.BoolVar(&o.encrypt, "encrypt", true, "encrypt the backup to the recipients")
	f.BoolVar(&o.compress, "compress", true, "compress the backup with zstd")
	f.StringVar(&o.signingKeyFile, "signing-key-file", "", "file with the Ed25519 key that signs the manifest")
	f.StringVar(&o.window, "window", "", "hours in UTC in which the copy of a shard may begin, such as 22:00-06:00")
	f.duration(&o.take.ResumeWithin, "resume-within", 6*time.Hour, "maximum age of an unfinished backup to resume, up to 72h")
	f.BoolVar(&o.take.Full, "full", false, "with --incremental: share nothing with earlier backups")
	f.duration(&o.take.FullEvery, "full-every", 7*24*time.Hour, "with --incremental: age from which an object is stored again instead of shared")
	f.duration(&o.take.KeepWithin, "keep-within", defaultKeepWithin, "with --incremental: how long backups are kept, to report an object lock that is too short")
	f.duration(&o.take.FallbackEvery, "fallback-every", time.Hour, "with --incremental-log: minimum time between two copies of the segments of a shard whose log does not continue")
	o.store.PartSize = store.DefaultPartSize
	f.Var((*size)(&o.store.PartSize), "part-size", "minimum size of the parts of an upload; a shard that needs more than 10,000 gets larger ones")
}

func (o *backupOptions) run(ctx context.Context, s *session, _ []string) error {
	return o.runner(s, job.Backup, o.maxRate).Run(ctx, func(ctx context.Context, progress *backup.Progress) (string, error) {
		return o.backUp(ctx, s, progress)
	})
}

func (o *backupOptions) backUp(ctx context.Context, s *session, progress *backup.Progress) (_ string, err error) {
	if o.encrypt != (len(o.recipients) > 0) {
		return "", commandline.Usage("set either --recipients (%s), which age-keygen creates, or --encrypt=false", variable("recipients"))
	}
	if o.take.Format, err = archive.NewFormat(o.compress, o.recipients); err != nil {
		return "", commandline.UsageError{Err: err}
	}
	if o.take.Window, err = backup.ParseWindow(o.window); err != nil {
		return "", commandline.UsageError{Err: err}
	}
	copier, err := o.copier(s, o.names(), o.storeFlags, progress)
	if err != nil {
		return "", err
	}
	if o.take.WAL, err = o.sidecars(s); err != nil {
		return "", err
	}
	if len(o.publicKeys) > 0 && o.signingKeyFile == "" {
		copier.Log.Warn("the backup gets no signature, so a restore with these --public-keys refuses it: set --signing-key-file")
	}
	o.take.TakeOver, o.take.Check = o.takeOver, featurecheck.Run
	sum, err := copier.Take(ctx, o.take)
	switch {
	case errors.Is(err, backup.ErrEmpty):
		return err.Error(), nil
	case errors.Is(err, backup.ErrPartial):
		return "", exitError{errors.New(withNotes(err.Error(), sum.Notes)), int(o.partialExit)}
	case err != nil:
		return "", fmt.Errorf("backup %s has failed; run it again when the cause is gone: %w", sum.ID, err)
	}
	result := fmt.Sprintf("backup %s is complete: %d collections, %d shards, %d points, %s in %s",
		sum.ID, sum.Collections, sum.Shards, sum.Points, backup.Size(sum.Stored), sum.Ended.Sub(sum.Started).Round(time.Second))
	if o.incremental {
		result += "; it has added " + backup.Size(sum.Added())
	}
	return result + withNotes(caveat(sum.Summary), sum.Notes), nil
}

// sidecars returns the client that reads the WAL, or nil without the log.
func (o *backupOptions) sidecars(s *session) (*wal.Client, error) {
	if !o.incrementalLog {
		return nil, nil
	}
	if !o.incremental || o.window != "" {
		return nil, commandline.Usage("--incremental-log needs --incremental, and does not work with --window")
	}
	peers, err := o.connect(s)
	if err != nil {
		return nil, err
	}
	peers.HTTP.Timeout = 0 // --max-rate can make a log take long
	return &wal.Client{HTTP: peers.HTTP}, nil
}

type backupsOptions struct {
	storeFlags
	outputFlags
}

func (o *backupsOptions) addFlags(f *flags) {
	f.include(&o.storeFlags, &o.outputFlags)
}

func (o *backupsOptions) run(ctx context.Context, s *session, _ []string) error {
	list, err := o.listBackups(ctx, s)
	if err != nil {
		return err
	}
	return o.show(s, append(backupList{}, list...))
}

type backupList catalog.Backups

// Text returns a table, and below it the problems.
func (l backupList) Text() string {
	if len(l) == 0 {
		return "There is no backup.\n"
	}
	var text, problems strings.Builder
	table := newTable(&text, "BACKUP\tAGE\tQDRANT\tCOLLECTIONS\tPOINTS\tSIZE\tVERIFIED\tCLUSTER\tADDED")
	for _, b := range l {
		verified := "no"
		switch {
		case b.Problem() != "":
			verified = "FAILED"
			fmt.Fprintf(&problems, "%s: %s\n", b.ID, strings.Map(visible, b.Problem()))
		case b.Verified():
			verified = fmt.Sprintf("yes, in %.0f s", b.Verification.Seconds)
		case b.Verification != nil:
			verified = "inconclusive"
			fmt.Fprintf(&problems, "%s: %s\n", b.ID, strings.Map(visible, b.Verification.Problem))
		}
		if note := b.Archived.Note(); note != "" {
			fmt.Fprintf(&problems, "%s: %s\n", b.ID, strings.Map(visible, note))
		}
		if b.Failed > 0 {
			fmt.Fprintf(&problems, "%s: it is partial, and lacks %d collections\n", b.ID, b.Failed)
		}
		if b.Caveat() != "" {
			fmt.Fprintf(&problems, "%s: %s\n", b.ID, b.Caveat())
		}
		_, _ = fmt.Fprintf(table, "%s\t%s\t%s\t%d\t%d\t%s\t%s\t%s\t%s\n", b.ID, age(b.RecoveryPoint()), strings.Map(visible, b.Server), b.Collections, b.Points, backup.Size(b.Stored), verified, cmp.Or(strings.Map(visible, b.Cluster), "-"), backup.Size(b.AddedWithLists()))
	}
	_ = table.Flush()
	return text.String() + problems.String()
}

// caveat returns the end of a sentence about a backup that has one, or "".
func caveat(s catalog.Summary) string {
	if s.Caveat() == "" {
		return ""
	}
	return "; " + s.Caveat()
}

// withNotes appends notes to the result of an operation.
func withNotes(result string, notes []string) string {
	return strings.Map(visible, strings.Join(append([]string{result}, notes...), "; "))
}

func age(since time.Time) string {
	if since.IsZero() {
		return "unknown"
	}
	return humanduration.HumanDuration(time.Since(since))
}
