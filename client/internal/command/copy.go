package command

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/client/internal/vectorconfig"
	"github.com/qdrant-shepherd/shepherd/client/vector"
)

// copying holds the flags of the subcommand.
type copying struct {
	otherCluster
	alias, filter              string
	pageSize, shards, replicas int
	vectorName, output         string
	onlyMissing, exact         bool
	deleteSurplus              bool
	// promotion has the flags for an alias that is in use.
	promotion promoteOptions
	to        destination
	embedding embedding
	rounding  rounding
}

func copyCommand(p Process) *cobra.Command {
	c := &copying{}
	cmd := command(p, "copy FROM TO", "Copy a collection within a cluster, or to another one", commandline.Arguments(2, 2), c.define, c.run)
	cmd.Long = "Copy the documents of collection FROM to collection TO. TO is created with the settings, payload indexes and shard keys of FROM\n" +
		"if it does not exist. With --embed, one vector is computed again from a payload field, for example with another model.\n\n" +
		"Within a cluster, the new collection records its source, and the writers can go on. Running the command again writes what differs,\n" +
		"deletes what FROM no longer has, and says how long the last pass will take. It is refused once an alias has moved to TO.\n" +
		"With --alias, the command runs the last pass, for which the writers must pause, and moves the alias if FROM has not changed.\n" +
		"It then reads FROM once more, and fails with the IDs of late writes. Run vector verify on TO before the pause.\n\n" +
		"With --embed, --filter, --update, --only-missing or --to, and into a collection that it has not made from FROM, the command deletes\n" +
		"nothing, and documents that are written meanwhile may or may not be copied. To move to another cluster, use vector migrate.\n\n" +
		"With --only-missing, no point of TO changes, even while applications write to it."
	return cmd
}

func (c *copying) define(f *commandline.Set) {
	c.to.define(f)
	c.rounding.define(f)
	c.embedding.defineWriting(f, "payload field")
	f.StringVar(&c.vectorName, "vector-name", "", "with --embed: the vector to compute, which may be new; by default the unnamed or the only vector")
	f.StringVar(&c.output, "output", "text", "text or json, of the summary")
	c.otherCluster.define(f, "by default the same cluster")
	f.IntVar(&c.shards, "shards", 0, "new collection: number of shards; 0 means that of FROM")
	f.IntVar(&c.replicas, "replication-factor", 0, "new collection: number of replicas of each shard; 0 means that of FROM")
	f.StringVar(&c.alias, "alias", "", "alias to point to TO when all documents are there; vector rollback switches it back")
	f.Uint64Var(&c.promotion.minPoints, "min-points", 1, "with an --alias in use: least number of points; without this flag, half of those in use")
	f.BoolVar(&c.promotion.allowChanges, "allow-changes", false, "with an --alias in use: accept a lost vector, payload index or shard key, and another size or distance")
	f.BoolVar(&c.promotion.allowDifferences, "allow-differences", false, "with --alias: move it although FROM changes during the last pass, and look for no late writes")
	f.BoolVar(&c.deleteSurplus, "delete", false, "further pass: make TO equal FROM even if others have changed TO, or if that deletes more than half of it")
	f.StringVar(&c.filter, "filter", "", "what documents must match; see vector query --help")
	f.BoolVar(&c.onlyMissing, "only-missing", false, "add the points whose IDs TO lacks, and leave all others alone; it implies --exact, and needs Qdrant 1.17")
	f.BoolVar(&c.exact, "exact", false, "refuse a copy that would change vectors, and a FROM that does not show all its points yet; --exact=false implies --allow-rounding")
	f.IntVar(&c.pageSize, "page-size", 500, "most documents in a request that reads; large ones come in smaller pages, and without this flag a pass takes up to 1,000")
}

// check reads the flags.
func (c *copying) check(s *settings, from, to string) error {
	if _, err := filterOfFlag(c.filter); err != nil {
		return err
	}
	if err := checkOutput(c.output); err != nil {
		return err
	}
	switch {
	case c.pageSize < 1 || c.shards < 0 || c.replicas < 0:
		return commandline.Usage("--page-size must be positive, and --shards and --replication-factor must not be negative")
	case c.vectorName != "" && c.embedding.field == "":
		return commandline.Usage("--vector-name is for --embed only")
	case from == to && c.target == "":
		return commandline.Usage("FROM and TO are the same collection")
	case c.onlyMissing && (c.to.update || c.to.overwrite):
		return commandline.Usage("--only-missing changes no stored point: remove --update and --overwrite")
	}
	c.settleExactness(s.flags.Changed("exact"))
	if err := c.otherCluster.check(s.flags); err != nil {
		return err
	}
	return c.embedding.checkWriting(s.flags)
}

// settleExactness gives --exact its default. Who turns it off accepts rounded numbers too.
func (c *copying) settleExactness(given bool) {
	if !given {
		c.exact = c.onlyMissing
	} else if !c.exact {
		c.rounding.allowed = true
	}
}

func (c *copying) run(ctx context.Context, s *settings, args []string) (err error) {
	from, to := args[0], args[1]
	if err := c.check(s, from, to); err != nil {
		return err
	}
	db, err := s.connectToSource(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	other := db
	if c.target != "" {
		if other, err = c.connectOther(ctx, s); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, other.Close()) }()
	}
	source, err := openOrigin(ctx, s, db, from, c.filter)
	if err != nil {
		return err
	}
	if c.exact {
		if err := c.checkExactSource(s, source); err != nil {
			return err
		}
	}
	source.noteLostPrecision(from)
	source.pageSize, source.rounding = c.pageSize, c.rounding
	if err := c.to.find(ctx, s, other, to); err != nil {
		return err
	}
	return c.copyFrom(ctx, s, source)
}

func (c *copying) copyFrom(ctx context.Context, s *settings, source *origin) error {
	if err := c.checkDestination(ctx, source); err != nil {
		return err
	}
	passes, err := c.findPasses(ctx, s, source)
	switch {
	case err != nil:
		return err
	case passes != nil:
		return passes.run(ctx, source)
	case c.deleteSurplus:
		return fmt.Errorf("nothing is copied: --delete is for a further pass into a collection that this command has made from %s, "+
			"without --embed, --filter, --update, --only-missing and --to", source.c.Name())
	}
	if c.alias != "" && c.copiesUnchanged() {
		s.note("this is no last pass, so it deletes nothing, and does not notice writes to collection %s", source.c.Name())
	}
	if err := c.markShared(ctx); err != nil {
		return err
	}
	if err := c.prepare(ctx, s, source); err != nil {
		return err
	}
	return c.copy(ctx, s, source)
}

func (c *copying) checkDestination(ctx context.Context, source *origin) error {
	if c.to.c == nil && !vector.DeferredSince(source.info.Raw).IsZero() {
		return fmt.Errorf("creating collection %s: a load has delayed the index of the other one: try again when it is over", c.to.name)
	}
	if c.exact && c.to.c != nil {
		if err := checkExactDestination(source.info.Raw, c.to.info.Raw); err != nil {
			return err
		}
	}
	if c.alias == "" {
		return nil
	}
	collections, err := c.to.db.Collections(ctx)
	if err != nil {
		return err
	}
	return checkAliasName(c.alias, collections)
}

// prepare creates the collection, or checks that the copy erases no vectors in it.
func (c *copying) prepare(ctx context.Context, s *settings, source *origin) error {
	if c.embedding.field != "" {
		if err := c.prepareEmbedding(ctx, s, source); err != nil {
			return err
		}
	}
	if err := c.createOrProtect(ctx, source); err != nil {
		return err
	}
	return c.embedding.save(ctx, &c.to, c.vectorName)
}

func (c *copying) prepareEmbedding(ctx context.Context, s *settings, source *origin) (err error) {
	if c.vectorName, err = chooseVector(source.c.Name(), source.info.Raw, c.vectorName); err != nil {
		return err
	}
	// A wrong field must fail before the collection is created.
	if err := firstError(c.prepared(source.points(ctx))); err != nil {
		return err
	}
	if err := c.connectEmbedding(ctx, s, source); err != nil {
		return err
	}
	dimension := len(c.embedding.model.Fingerprint)
	if c.to.c != nil && vectorconfig.Dense(c.to.info.Raw)[c.vectorName].GetSize() != uint64(dimension) {
		return fmt.Errorf("collection %s has no vector %q of the model's %d dimensions: copy to a new collection", c.to.name, c.vectorName, dimension)
	}
	source.resize(c.vectorName, dimension)
	c.embedding.addBM25(source.definition)
	return nil
}

// connectEmbedding prefers the model of the copy to that of the flags, and that to the model of the source.
func (c *copying) connectEmbedding(ctx context.Context, s *settings, source *origin) error {
	ofSource, _ := source.info.Model(c.vectorName) // what cannot be read is not inherited
	ofCopy, _ := c.to.info.Model(c.vectorName)
	inherited := false
	if ofSource != nil && ofCopy == nil {
		inherited = c.embedding.inherit(*ofSource)
	}
	if err := c.embedding.connect(ctx, s, c.to.info, c.vectorName); err != nil {
		return err
	}
	if !inherited {
		return nil
	}
	return c.embedding.checkInherited(ctx, *ofSource)
}

func (c *copying) create(ctx context.Context, source *origin) error {
	source.noteUnknown(source.s, "collection "+source.c.Name())
	source.setShards(c.shards, c.replicas, 0)
	return c.to.createCopy(ctx, source.definition)
}

func (c *copying) createOrProtect(ctx context.Context, source *origin) error {
	if c.to.c == nil {
		return c.create(ctx, source)
	}
	source.s.noteNotCreated(c.to.name, "shards", "replication-factor")
	if err := c.to.checkModels(source.definition); err != nil {
		return err
	}
	erases := c.to.info.Points > 0 && !c.onlyMissing
	return c.to.protect(ctx, c.prepared(source.points(ctx)), guard{erases: erases, embedded: c.vectorName, bm25: c.embedding.model.BM25Vector})
}

// prepared yields the points as they are to be written, and ends at the first that cannot be.
func (c *copying) prepared(points documents) documents {
	return func(yield func(document, error) bool) {
		for one, err := range points {
			if err == nil {
				one, err = c.withText(one)
			}
			if !yield(one, err) || err != nil {
				return
			}
		}
	}
}

// withText prepares a point for --embed.
func (c *copying) withText(one document) (document, error) {
	if one.Vectors == nil {
		one.Vectors = map[string]any{}
	}
	field := c.embedding.field
	if field == "" {
		return one, nil
	}
	one.text, _ = one.Payload[field].(string)
	if strings.TrimSpace(one.text) == "" {
		return one, fmt.Errorf("point %s has no text in the field %s: name another with --embed, or leave such points out with --filter", one.ID, field)
	}
	return one, nil
}

func (c *copying) copy(ctx context.Context, s *settings, source *origin) error {
	stats, err := c.write(ctx, source)
	if failed, is := errors.AsType[*vector.LoadError](err); is {
		if c.onlyMissing {
			return fmt.Errorf("copying to collection %s: %w; %s points were added, and the same command continues", c.to.name, failed.Err, count(int64(stats.Documents)))
		}
		return fmt.Errorf("copying to collection %s: %w; the same command starts over", c.to.name, failed.Err)
	}
	if err != nil {
		return err
	}
	c.warnOfSurplus(s, stats)
	if c.target != "" {
		c.warnOfAliases(ctx, s, source)
		c.warnOfReplicas(ctx, s)
	}
	moved, err := c.moveAlias(ctx, s)
	if err != nil {
		return err
	}
	markServed(ctx, s, c.to.db, moved.Collection, moved.Before)
	if c.output == "json" {
		return writeJSON(s.process.Out, copied{Collection: c.to.name, Copied: stats.Documents, Points: stats.Points, Counts: moved.Counts})
	}
	summary := fmt.Sprintf("copied %s documents", count(int64(stats.Documents)))
	if c.onlyMissing {
		summary = fmt.Sprintf("added %s missing points", count(int64(stats.Documents)))
	}
	_, err = fmt.Fprintf(s.process.Out, "%s, collection %s has %s\n%s", summary, c.to.name, pointsText(stats), moved)
	return err
}

// copied is the result in JSON.
type copied struct {
	Collection string `json:"collection"`
	Copied     int    `json:"copied"`
	Points     uint64 `json:"points"`
	Deleted    int64  `json:"deleted,omitempty"`
	// LastPassSeconds is what a further pass expects the last one to take.
	LastPassSeconds float64 `json:"last_pass_seconds,omitempty"`
	// Counts is set if --alias has replaced a collection, and Late if the source has changed after that.
	Counts *replacement  `json:"counts,omitempty"`
	Late   *sourceChange `json:"late,omitempty"`
}

func (c *copying) write(ctx context.Context, source *origin) (vector.LoadStats, error) {
	show, err := source.reporter(ctx, source.c.Name(), 0)
	if err != nil {
		return vector.LoadStats{}, err
	}
	points := source.points(ctx)
	options := vector.LoadOptions{DeferIndexing: vector.DeferAuto, Progress: show.update}
	if c.onlyMissing {
		progress := vector.LoadStats{Phase: vector.LoadUploading}
		points = c.missingPoints(ctx, source, func(examined int) {
			progress.Acknowledged += examined
			show.update(progress)
		})
		// The optimizers stay as they are, because a change of them can undo updates and deletes.
		options = vector.LoadOptions{DeferIndexing: vector.DeferNever, OnlyNew: true}
	}
	all := c.embedding.embed(ctx, c.prepared(points), embedJob{vectorName: c.vectorName, show: show})
	stats, err := c.to.load(ctx, c.to.onlyCurrentVectors(ctx, all, 0), options)
	show.close(err == nil)
	return stats, err
}
