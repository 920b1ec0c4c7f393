package backup

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/qdrant-shepherd/shepherd/internal/backup/archive"
	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/features"
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

// TakeOptions configure a backup.
type TakeOptions struct {
	Format archive.Format
	// Window is when the copy of a shard may begin.
	Window Window
	// ResumeWithin is the age up to which an unfinished backup is continued, at most MaxResume.
	ResumeWithin time.Duration
	// Version is that of shepherd.
	Version string
	// Exclude names the collections to leave out.
	Exclude Patterns
	// TakeOver are other clusters whose unfinished backups count as those of this one.
	TakeOver []string
	// Check is for an untested server without cluster mode.
	Check FeatureCheck
	// Sharing applies if the catalog is incremental.
	Sharing
}

// Taken is the result of a backup.
type Taken struct {
	catalog.Summary
	// Notes say what it has from an earlier run, and which new shard keys it lacks.
	Notes []string
}

// MaxResume is well below the age at which Prune deletes an unfinished backup.
const MaxResume = 3 * 24 * time.Hour

// ErrEmpty is the result for a cluster without collections, and for a reinstalled one without points. A backup of it would
// become the newest one, just when somebody wants to restore the one before into that cluster.
var ErrEmpty = errors.New("there is nothing to back up")

// rounds bounds how often the shards of collections that changed meanwhile are copied again.
const rounds = 3

// taker is one run of a backup.
type taker struct {
	Job
	TakeOptions
	summary catalog.Summary
	process string // tells this run from others
	began   time.Time
	notes   []string
	// base is what an incremental backup can take from the one before.
	base   base
	queues queueReports
	// checked is the result of Check, or nil if the cluster has the results.
	checked *features.Report

	mu          sync.Mutex
	snapshots   map[string]catalog.Snapshot // by name
	failed      map[string]string           // the error, by collection
	failedFirst map[string]string           // the same of the first round, which is closer to the cause
	streams     map[clusterapi.PeerID]int   // how many each peer has been asked for
	brokenLogs  map[string]bool             // by shard
}

// ErrPartial is the result of a backup that exists, and lacks the collections that could not be copied.
var ErrPartial = errors.New("is partial")

// Take backs up the collections that exist when it begins and still exist when it ends. After an error other than
// ErrPartial there is no backup, and the next call continues with the shards that are missing.
func (j Job) Take(ctx context.Context, options TakeOptions) (Taken, error) {
	t := &taker{
		Job: j, TakeOptions: options, process: rand.Text(), began: time.Now().UTC(),
		snapshots: map[string]catalog.Snapshot{}, failed: map[string]string{}, streams: map[clusterapi.PeerID]int{},
		brokenLogs: map[string]bool{}, queues: queueReports{byPeer: map[string]map[clusterapi.ShardName]clusterapi.UpdateQueue{}},
	}
	t.summary = catalog.Summary{ID: catalog.NewID(t.began), Started: t.began, Shepherd: t.Version}
	err := t.take(ctx)
	return Taken{t.summary, t.notes}, err
}

func (t *taker) take(ctx context.Context) error {
	runs, err := t.checkStore(ctx)
	if err != nil {
		return err
	}
	excluded := false
	first, server, err := t.describe(ctx, func(name string) bool {
		excluded = excluded || t.Exclude.Match(name)
		return t.wanted(name)
	})
	switch {
	case err != nil:
		return err
	case len(first) == 0 && excluded:
		return errors.New("--exclude (backup.exclude) leaves no collection")
	case len(first) == 0:
		return fmt.Errorf("the cluster has no collections, so %w", ErrEmpty)
	}
	if err := t.begin(ctx, runs, first); err != nil {
		return err
	}
	if err := t.pin(ctx, runs, first); err != nil {
		return err
	}
	if err := t.checkSingleServer(ctx, server); err != nil {
		return err
	}
	return t.copyAndCommit(ctx, first, server)
}

// copyAndCommit copies the shards that have no snapshot, and describes the collections again, until none is missing.
func (t *taker) copyAndCommit(ctx context.Context, first []source, server string) (err error) {
	sources := first
	for round := 0; ; round++ {
		sources = t.withoutFailed(among(sources, first))
		missing := t.attach(sources)
		if round == rounds {
			sources = t.withoutUncopied(sources, first)
			missing = nil
		}
		if len(sources) == 0 {
			return t.nothingLeft()
		}
		if len(missing) == 0 {
			return t.commit(ctx, sources, server)
		}
		if err := inParallel(ctx, t.Parallel, missing, t.copyShard); err != nil {
			return err
		}
		// A partial backup cannot be continued, so a collection whose peer was away gets a second round.
		if round == 0 {
			t.failedFirst = t.failed
			t.failed = map[string]string{}
		}
		sources, server, err = t.describe(ctx, t.wanted)
		if err != nil {
			return err
		}
	}
}

func (t *taker) nothingLeft() error {
	if len(t.failed) > 0 {
		return errors.New(failures(t.failed))
	}
	return errors.New("all collections were deleted meanwhile")
}

// wanted reports whether a collection is neither excluded nor has failed. The ids of tokens are left out, so that a
// restore revives no revoked token.
func (t *taker) wanted(collection string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.failed[collection] == "" && !t.Exclude.Match(collection) && collection != marks.TokenCollection
}

func (t *taker) fail(collection string, err error) {
	t.Log.Error("leaving out collection "+collection+": "+err.Error(), logfield.Collection(collection), logfield.Error(err))
	t.mu.Lock()
	defer t.mu.Unlock()
	t.failed[collection] = cmp.Or(t.failedFirst[collection], err.Error())
}

// failures joins the errors of collections.
func failures(failed map[string]string) string {
	var texts []string
	for _, name := range slices.Sorted(maps.Keys(failed)) {
		texts = append(texts, "collection "+name+": "+failed[name])
	}
	return strings.Join(texts, "; ")
}

func (t *taker) withoutFailed(sources []source) (kept []source) {
	for _, s := range sources {
		if s.failure != nil {
			t.fail(s.Name, s.failure)
		} else {
			kept = append(kept, s)
		}
	}
	return kept
}

// withoutUncopied ends the last round.
func (t *taker) withoutUncopied(sources, first []source) []source {
	for i, s := range sources {
		var notes []string
		sources[i], notes = dropUncopied(s, first)
		t.notes = append(t.notes, notes...)
	}
	return t.withoutFailed(sources)
}

// dropUncopied leaves out the new shard keys that lack a snapshot, and names them, because a cluster may get new keys all
// the time. A collection that lacks the snapshot of any other shard has failed.
func dropUncopied(s source, first []source) (_ source, notes []string) {
	var kept []catalog.Shard
	for _, shards := range groupByKey(s.Shards) {
		key := shards[0].Key
		uncopied := slices.ContainsFunc(shards, func(shard catalog.Shard) bool { return shard.Object.Key == "" })
		switch {
		case !uncopied:
			kept = append(kept, shards...)
		case key == nil || mayHaveHadKey(first, s.Name, key):
			s.failure = errors.New("it changes its shards or vectors all the time: try again later")
		default:
			notes = append(notes, fmt.Sprintf("it lacks the new shard key %s of collection %s", key, s.Name))
		}
	}
	slices.SortFunc(kept, func(a, b catalog.Shard) int { return cmp.Compare(a.ID, b.ID) })
	s.Shards = kept
	return s, notes
}

// mayHaveHadKey is also true for a collection whose description has failed, because its shard keys are unknown.
func mayHaveHadKey(sources []source, collection string, key json.RawMessage) bool {
	sameKey := func(shard catalog.Shard) bool { return bytes.Equal(shard.Key, key) }
	return slices.ContainsFunc(sources, func(s source) bool {
		if s.Name != collection {
			return false
		}
		return s.failure != nil || slices.ContainsFunc(s.Shards, sameKey)
	})
}

// inParallel calls do for so many items at a time, until the first error.
func inParallel[T any](ctx context.Context, limit int, items []T, do func(context.Context, T) error) error {
	group, running := errgroup.WithContext(ctx)
	group.SetLimit(limit)
	for _, item := range items {
		if running.Err() == nil {
			group.Go(func() error { return do(running, item) })
		}
	}
	if err := group.Wait(); err != nil {
		return err
	}
	return context.Cause(ctx)
}

// among returns the collections that were there at first, because a cluster may get new ones all the time. A new
// collection counts if it has taken over an alias: it replaces one that may be gone by now. New shard keys count too,
// because points may have moved there.
func among(sources, first []source) []source {
	names, aliases := map[string]bool{}, map[string]bool{}
	for _, s := range first {
		names[s.Name] = true
		for _, alias := range s.Aliases {
			aliases[alias] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(sources), func(s source) bool {
		return !names[s.Name] && !slices.ContainsFunc(s.Aliases, func(alias string) bool { return aliases[alias] })
	})
}

// task is a shard that has no snapshot yet.
type task struct {
	source source
	shard  clusterapi.ShardID
	name   string
	// key is its shard key, or nil.
	key json.RawMessage
}

func (t task) String() string { return fmt.Sprintf("%s/%d", t.source.Name, t.shard) }

// attach gives the shards their snapshots, and returns those that have none.
func (t *taker) attach(sources []source) (missing []task) {
	all := 0
	for _, s := range sources {
		for i, shard := range s.Shards {
			name := s.objectName(shard, t.Format, t.process)
			snapshot, found := t.snapshots[name]
			s.Shards[i].Snapshot = snapshot
			if !found {
				missing = append(missing, task{source: s, shard: shard.ID, name: name, key: shard.Key})
			}
			all++
		}
	}
	t.Progress.Shards.Store(int64(all))
	t.Progress.Done.Store(int64(all - len(missing)))
	return missing
}

func (t *taker) commit(ctx context.Context, sources []source, server string) error {
	contents := catalog.Contents{Failed: t.failed, Exclude: t.Exclude}
	for _, s := range sources {
		contents.Collections = append(contents.Collections, s.Collection)
	}
	t.summary.Ended = time.Now().UTC()
	t.summary.Server = server
	t.summary.BrokenLogs = len(t.brokenLogs)
	t.summary = t.summary.WithTotals(contents)
	if slices.ContainsFunc(sources, func(s source) bool { return s.frozen }) {
		// The other region may have taken writes for any time since.
		t.summary.Standby = catalog.Standby{Copy: true}
	}
	contents.Summary = t.summary
	t.noteCaveats(sources)
	// A signal between the write of the manifest and its answer would report a complete backup as failed.
	if err := t.Catalog.Commit(context.WithoutCancel(ctx), contents, t.Format); err != nil {
		return err
	}
	if err := t.checkLock(ctx, sources); err != nil {
		t.Log.Warn("the length of the object lock is not checked: "+err.Error(), logfield.Error(err))
	}
	if len(t.failed) > 0 {
		return fmt.Errorf("backup %s %w, with %d collections; repair the others, or leave them out with --exclude (backup.exclude): %s",
			t.summary.ID, ErrPartial, t.summary.Collections, failures(t.failed))
	}
	return nil
}

// noteCaveats reports the shards that may hold deleted points or lack their log, and those that an earlier run has copied.
func (t *taker) noteCaveats(sources []source) {
	var resumed []time.Time
	withoutLog := 0
	for _, s := range sources {
		for _, shard := range s.Shards {
			if shard.Started.Before(t.began) && !shard.Started.Before(t.summary.Started) {
				resumed = append(resumed, shard.Started)
			}
			if shard.Cursor != nil && shard.Cursor.Position == nil {
				withoutLog++
			}
			if shard.Suspect != "" {
				t.Log.Warn(fmt.Sprintf("shard %s/%d may hold deleted points: %s", s.Name, shard.ID, shard.Suspect), logfield.ShardOf(s.Name, shard.ID))
			}
		}
	}
	if withoutLog > 0 {
		t.notes = append(t.notes, fmt.Sprintf("%d shards have no log, so later runs cannot continue "+
			"them: the run that has copied their segments logs the cause", withoutLog))
	}
	if len(resumed) > 0 {
		age := time.Since(slices.MinFunc(resumed, time.Time.Compare)).Round(time.Second)
		t.notes = append(t.notes, fmt.Sprintf("%d shards are from an earlier run, up to %s ago: "+
			"for a fresh backup, use --resume-within=0", len(resumed), age))
	}
}
