package backup

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/qdrant-shepherd/shepherd/internal/backup/archive"
	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
	"github.com/qdrant-shepherd/shepherd/internal/backup/store"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
	"github.com/qdrant-shepherd/shepherd/internal/features"
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

// Plan checks whether a restore can work, and changes nothing.
func (j Job) Plan(ctx context.Context, o RestoreOptions) (Plan, error) {
	list, err := j.candidates(ctx, o)
	if err != nil {
		return Plan{}, err
	}
	to, err := j.destination(ctx)
	if err != nil {
		return Plan{}, err
	}
	read := j.reader(ctx, o)
	b, notes := o.pick(list, to.identity, read)
	if err := o.checkSuccessor(list, b, read); err != nil {
		return Plan{}, err
	}
	p, err := j.plan(ctx, b, o, to)
	p.Notes = slices.Concat(notes, p.Notes)
	if o.ID == "" && b.Problem() != "" {
		problem := fmt.Errorf("backup %s has a problem (%s): name another one with --backup, or this one to try it", b.ID, b.Problem())
		return Plan{}, errors.Join(problem, p.Damage())
	}
	if err != nil {
		p.Notes = append(p.Notes, o.lastBackupsOf(list, b, read)...)
		lines := strings.Join(append([]string{""}, p.Notes...), "\n")
		return p, fmt.Errorf("backup %s cannot be restored: %w%s", b.ID, err, lines)
	}
	p.Shrunk = j.warnOfShrunk(ctx, p, list)
	return p, nil
}

func (j Job) plan(ctx context.Context, b catalog.Backup, o RestoreOptions, to destination) (Plan, error) {
	contents, err := j.Catalog.Contents(ctx, b, o.Identities)
	if err != nil {
		return Plan{}, err
	}
	p, err := o.plan(b, contents, to, j.Parallel)
	if err != nil {
		return p, err
	}
	p.fingerprints, err = j.Catalog.Fingerprints(ctx, b)
	if err != nil && !o.AcceptDifferences {
		return p, err
	}
	listed, err := j.Catalog.WithIncremental(b.Incremental).Listed(ctx, b.ID)
	if err != nil {
		return p, err
	}
	for i, t := range p.Collections {
		if err := j.checkObjects(ctx, listed, &p.Collections[i]); err != nil {
			return p, err
		}
		j.Progress.Shards.Add(int64(len(t.Shards)))
		j.Progress.Done.Add(int64(t.Done()))
	}
	return p, nil
}

// checkObjects notes in a target which of its objects cannot be read.
func (j Job) checkObjects(ctx context.Context, listed catalog.Pool, t *Target) (err error) {
	if t.damage = j.Catalog.CheckObjects(listed.Sizes, t.Collection); t.damage != nil {
		return nil //nolint:nilerr // the damage fails only this collection
	}
	t.Archived, err = j.Catalog.FindArchived(ctx, listed, t.pending())
	if len(t.Archived) > 0 {
		t.damage = fmt.Errorf("collection %s needs %d archived objects, which a dry run lists, such as %s%s: %w",
			t.Name, len(t.Archived), j.Catalog.Store, t.Archived[0], store.ErrArchived)
	}
	return err
}

func (j Job) destination(ctx context.Context) (d destination, err error) {
	err = j.Cluster.AtLeader(ctx, func(ctx context.Context, m clusterclient.Majority) (err error) {
		d, err = readDestination(ctx, m)
		return err
	})
	return d, err
}

func readDestination(ctx context.Context, m clusterclient.Majority) (d destination, err error) {
	if len(m.Peers) < m.Size {
		return d, fmt.Errorf("%d of %d peers answer, and the server would place shards on the others too: "+
			"bring them back or remove them", len(m.Peers), m.Size)
	}
	d = destination{peers: m.Size, single: m.Single}
	if d.versions, err = m.Versions(ctx); err != nil {
		return d, err
	}
	if d.identity, _, err = identityOf(ctx, m); err != nil {
		return d, err
	}
	if d.aliases, err = m.Leader.Aliases(ctx); err != nil {
		return d, err
	}
	d.collections, err = readMarks(ctx, m.Leader)
	return d, err
}

// Restore carries out a plan, one collection after the other.
//
// It deletes a collection that fails, and goes on with the next. If the context ends, the unfinished collection stays.
// In both cases the same plan continues where this one ended.
func (j Job) Restore(ctx context.Context, p Plan) error {
	if err := j.requireRestores(ctx, p); err != nil {
		return err
	}
	var failed error
	var done []string
	for _, t := range p.Collections {
		if err := j.restoreCollection(ctx, p, t); err != nil {
			goOn, explained := j.giveUp(ctx, t, err)
			failed = errors.Join(failed, explained, j.nameBackupWithoutLog(ctx, p, t, err))
			if !goOn {
				return failed
			}
			continue
		}
		done = append(done, t.As)
		if !p.options.SwitchAliases {
			failed = errors.Join(failed, j.setAliases(ctx, p, t.As))
		}
	}
	if failed != nil {
		return p.incomplete(failed, done)
	}
	// Aliases that exist switch together at the end, so that clients do not read collections from two times.
	if p.options.SwitchAliases {
		if err := j.setAliases(ctx, p, done...); err != nil {
			return err
		}
	}
	for _, t := range p.Collections {
		if err := j.writeMark(context.WithoutCancel(ctx), t.As, nil); err != nil {
			return err
		}
	}
	return nil
}

// giveUp deletes a collection whose restore has failed, unless it was interrupted. It reports whether the next collection
// is worth trying, and returns the cause with its remedy.
func (j Job) giveUp(ctx context.Context, t Target, cause error) (goOn bool, explained error) {
	if ctx.Err() != nil {
		return false, fmt.Errorf("interrupted, and collection %s is not complete: "+
			"repeat the restore to continue, or delete the collection with --abort", t.As)
	}
	if err := j.discard(ctx, t.As); err != nil {
		return false, fmt.Errorf("restoring collection %s: %w; it is not complete, so delete it with --abort (%w)", t.As, cause, err)
	}
	storeFails := ofStore(cause) && !errors.Is(cause, store.ErrNotFound) && !errors.Is(cause, store.ErrArchived)
	return !storeFails, fmt.Errorf("restoring collection %s: %w; nothing of it is left: "+
		"repeat the restore when the cause is gone, or take %s from an earlier --backup", t.As, cause, t.Name)
}

// incomplete adds to the error of a restore what is left to do for the collections that are done.
func (p Plan) incomplete(failed error, done []string) error {
	switch {
	case len(done) == 0:
		return failed
	case p.options.SwitchAliases:
		return fmt.Errorf("%w\n%v are restored, and their aliases are pending: "+
			"to switch them, repeat the restore with --exclude for the others", failed, done)
	default:
		return fmt.Errorf("%w\n%v are restored: to remove the mark %s from their metadata, "+
			"repeat the restore with --exclude for the others", failed, done, marks.Restore)
	}
}

// setAliases sets the planned aliases of some collections.
func (j Job) setAliases(ctx context.Context, p Plan, collections ...string) error {
	aliases := maps.Clone(p.Aliases)
	maps.DeleteFunc(aliases, func(_, collection string) bool { return !slices.Contains(collections, collection) })
	if len(aliases) == 0 {
		return nil
	}
	return j.Cluster.AtLeader(ctx, func(ctx context.Context, m clusterclient.Majority) error {
		return m.Leader.SetAliases(ctx, aliases)
	})
}

func (j Job) restoreCollection(ctx context.Context, p Plan, t Target) error {
	if t.mark.Complete {
		return nil
	}
	if t.damage != nil {
		return t.damage
	}
	// Until the first shard is done, the collection may lack keys or indexes, so it is created anew.
	if t.Done() == 0 {
		if err := j.create(ctx, t); err != nil {
			return err
		}
	}
	var mu sync.Mutex
	mark := t.mark
	err := j.fill(ctx, p, t, t.pending(), func(ctx context.Context, s catalog.Shard, at replica) error {
		if p.fingerprints != nil {
			if _, err := j.compare(ctx, p, s, at); err != nil {
				return err
			}
		}
		mu.Lock()
		defer mu.Unlock()
		mark.Done = append(mark.Done, s.ID)
		return j.writeMark(ctx, t.As, mark.String())
	})
	if err != nil {
		return err
	}
	if err := j.startOptimizers(ctx, t); err != nil {
		return err
	}
	if err := j.complete(ctx, p, t); err != nil {
		return err
	}
	mark.Complete = true
	j.Log.Info("restored collection "+t.As, logfield.Collection(t.As))
	metadata := object{marks.Restore: mark.String()}
	if names := p.formerNames(t); names != nil {
		metadata[marks.Origin] = marks.OriginValue(names)
	}
	return j.update(ctx, t.As, collectionconfig.MetadataUpdate(metadata))
}

// differs returns the refusal for a difference from the backup, unless there is none or a person accepts it.
func (j Job) differs(p Plan, what string, difference error) error {
	if difference == nil {
		return nil
	}
	if p.options.AcceptDifferences {
		j.Log.Warn(what+" differs from the backup: "+difference.Error(), logfield.In(what), logfield.Error(difference))
		return nil
	}
	return clusterclient.Refusal(archive.Damaged("%s differs from the backup: %w "+
		"(restore another backup, or this one with --accept-differences)", what, difference))
}

// requireRestores can be overruled, because a restore checks its own result, and may be an operator's last resort.
func (j Job) requireRestores(ctx context.Context, p Plan) error {
	if p.options.AcceptDifferences || features.Restores.Tested(p.server) {
		return nil
	}
	return j.Cluster.AtLeader(ctx, func(ctx context.Context, m clusterclient.Majority) error {
		return features.Restores.Require(ctx, m.Leader, p.server)
	})
}
