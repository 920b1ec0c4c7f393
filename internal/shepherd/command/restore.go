package command

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/backup"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/job"
	"github.com/qdrant-shepherd/shepherd/internal/standby"
)

const replayAdvice = "points that were erased since are back: run shepherd erase --replay with your record"

type restoreOptions struct {
	backupJobFlags
	copyFlags
	identityFlags
	config backup.RestoreOptions
	at     string
	abort  bool
}

func (o *restoreOptions) addFlags(f *flags) {
	f.include(&o.backupJobFlags, &o.copyFlags, &o.identityFlags)
	f.StringVar((*string)(&o.config.ID), "backup", "", "ID of the backup (default: the newest one that is neither damaged nor empty, and in which the collections have not failed)")
	f.StringVar(&o.config.Cluster, "cluster", "", "cluster whose backup to restore, if the prefix has several (default: this one, or else that of the newest backup)")
	f.StringVar(&o.at, "at", "", "take the newest backup that has no write from after this time, such as 2026-12-24T08:00:00Z")
	f.StringSliceVar(&o.config.Collections, "collections", nil, "collections to restore (default: all)")
	f.StringSliceVar((*[]string)(&o.config.Exclude), "exclude", nil, "collections to skip; * matches any text")
	f.StringVar(&o.config.As, "as", "", "new name of the collection; * stands for the old one, as in *-restored")
	f.StringVar(&o.config.Alias, "alias", "", "point this alias to the one restored collection at the end")
	f.BoolVar(&o.config.SwitchAliases, "switch-aliases", false, "at the end, point the aliases of the backup to the restored collections even if they exist")
	f.IntVar(&o.config.ReplicationFactor, "replication-factor", 0, "replicas of each shard (default: as in the backup)")
	f.BoolVar(&o.config.AcceptDifferences, "accept-differences", false, "only warn of counts, fingerprints and settings that differ from the backup")
	f.Var((*size)(&o.config.UploadRoom), "snapshots-size", "size of each server's snapshots volume, through which shards pass; 0: unknown")
	f.BoolVar(&o.dryRun, "dry-run", false, "check and show the plan, and change nothing")
	f.BoolVar(&o.abort, "abort", false, "restore nothing, and delete the collections that an interrupted restore has not finished")
}

func (o *restoreOptions) run(ctx context.Context, s *session, _ []string) error {
	if err := o.parse(); err != nil {
		return err
	}
	return o.runner(s, job.Restore, o.maxRate).Run(ctx, func(ctx context.Context, progress *backup.Progress) (string, error) {
		return o.restore(ctx, s, progress)
	})
}

func (o *restoreOptions) parse() (err error) {
	switch {
	case o.config.ReplicationFactor < 0:
		return commandline.Usage("--replication-factor: %d is negative", o.config.ReplicationFactor)
	case o.abort && o.dryRun:
		return commandline.Usage("set --abort or --dry-run, not both")
	case o.at != "" && o.config.ID != "":
		return commandline.Usage("set --backup or --at, not both")
	case o.at != "":
		if o.config.At, err = time.Parse(time.RFC3339, o.at); err != nil {
			return commandline.Usage("--at: %q is no time such as 2026-12-24T08:00:00Z", o.at)
		}
	}
	return nil
}

func (o *restoreOptions) restore(ctx context.Context, s *session, progress *backup.Progress) (string, error) {
	began := time.Now()
	copier, err := o.copier(s, o.names(), o.storeFlags, progress)
	if err != nil {
		return "", err
	}
	if o.abort {
		deleted, err := copier.Abort(ctx, o.config.Concerns)
		return fmt.Sprintf("deleted %d unfinished collections %v", len(deleted), deleted), err
	}
	if o.config.Identities, err = o.identities(s); err != nil {
		return "", err
	}
	if o.config.Free, err = o.freeSpace(ctx, s); err != nil {
		return "", err
	}
	err = copier.Cluster.AtLeader(ctx, func(ctx context.Context, m clusterclient.Majority) error {
		return standby.CheckWritable(ctx, m.Leader)
	})
	if err != nil {
		return "", err
	}
	plan, err := copier.Plan(ctx, o.config)
	if err != nil {
		return "", err
	}
	if err := s.printf("%s", planText(plan)); err != nil {
		return "", err
	}
	if o.dryRun {
		return "this was a dry run: the restore can begin, and nothing was changed", plan.Damage()
	}
	if err := copier.Restore(ctx, plan); err != nil {
		return "", err
	}
	took := time.Since(began).Round(time.Second)
	result := fmt.Sprintf("restored %d collections from backup %s in %s", len(plan.Collections), plan.Backup.ID, took)
	notes := plan.Notes
	if len(plan.Kept) > 0 {
		notes = append(notes, fmt.Sprintf("the aliases %q do not lead to the restored points: vector promote moves them", plan.Kept))
	}
	return result + withNotes(caveat(plan.Backup.Summary), append(notes, replayAdvice)), nil
}

// freeSpace returns what the sidecars have measured on the data volumes; nil outside a release, or if one has not yet.
func (o *restoreOptions) freeSpace(ctx context.Context, s *session) (free []int64, err error) {
	if o.backupObject == "" {
		return nil, nil
	}
	client, err := o.kube(s)
	if err != nil {
		return nil, err
	}
	set, err := client.StatefulSet(ctx)
	if err != nil {
		return nil, err
	}
	claims, err := client.Claims(ctx, set.Replicas)
	for _, claim := range claims {
		if claim.Size == 0 {
			s.log.Warn("the free space is not checked, because that of " + claim.Name + " is unknown")
			return nil, nil
		}
		free = append(free, claim.Free)
	}
	return free, err
}

func planText(p backup.Plan) string {
	var text strings.Builder
	text.WriteString(backupList{p.Backup}.Text() + "\n")
	table := newTable(&text, "COLLECTION\tAS\tSHARDS\tDONE\tREPLICAS\tPOINTS\tSIZE")
	for _, t := range p.Collections {
		points, bytes := t.Size()
		_, _ = fmt.Fprintf(table, "%s\t%s\t%d\t%d\t%d\t%d\t%s\n", strings.Map(visible, t.Name), strings.Map(visible, t.As), len(t.Shards), t.Done(), t.Replicas(), points, backup.Size(bytes))
	}
	_ = table.Flush()
	for _, t := range p.Collections {
		for _, key := range t.Archived {
			fmt.Fprintln(&text, "archived: "+strings.Map(visible, key))
		}
		for _, s := range t.Shards {
			if s.Suspect != "" {
				fmt.Fprintln(&text, strings.Map(visible, fmt.Sprintf("shard %s/%d may hold deleted points: %s", t.Name, s.ID, s.Suspect)))
			}
		}
	}
	for _, alias := range slices.Sorted(maps.Keys(p.Aliases)) {
		fmt.Fprintf(&text, "alias %q will point to %q\n", alias, p.Aliases[alias])
	}
	for _, alias := range p.Kept {
		fmt.Fprintf(&text, "alias %q exists and does not change: see --switch-aliases\n", alias)
	}
	for _, note := range slices.Concat(p.Notes, p.Shrunk) {
		fmt.Fprintln(&text, "warning: "+strings.Map(visible, note))
	}
	return text.String()
}
