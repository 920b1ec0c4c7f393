package command

import (
	"cmp"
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
	target, keyFile, alias, filter string
	pageSize, shards, replicas     int
	vectorName, output             string
	to                             destination
	embedding                      embedding
}

func copyCommand(p Process) *cobra.Command {
	c := &copying{}
	cmd := command(p, "copy FROM TO", "Copy a collection within a cluster, or to another one", commandline.Arguments(2, 2), c.define, c.run)
	cmd.Long = "Copy the documents of collection FROM to collection TO. TO is created with the settings, payload indexes and shard keys of FROM\n" +
		"if it does not exist. With --embed, one vector is computed again from a payload field, for example with another model.\n\n" +
		"With --alias, programs that use the alias change to the copy at the end. Documents that are written meanwhile may or may not be\n" +
		"copied. Running the command again copies everything again."
	return cmd
}

func (c *copying) define(f *commandline.Set) {
	c.to.define(f)
	c.embedding.defineWriting(f, "payload field")
	f.StringVar(&c.vectorName, "vector-name", "", "with --embed: the vector to compute, which may be new; by default the unnamed or the only vector")
	f.StringVar(&c.output, "output", "text", "text or json, of the summary")
	f.StringVar(&c.target, "to", "", "address of the other cluster, as for --target; by default the same cluster")
	f.StringVar(&c.keyFile, "to-api-key-file", "", "file of the API key of the other cluster; by default the same key")
	f.IntVar(&c.shards, "shards", 0, "new collection: number of shards; 0 means that of FROM")
	f.IntVar(&c.replicas, "replication-factor", 0, "new collection: number of replicas of each shard; 0 means that of FROM")
	f.StringVar(&c.alias, "alias", "", "alias to point to TO when all documents are there")
	f.StringVar(&c.filter, "filter", "", "what documents must match; see vector query --help")
	f.IntVar(&c.pageSize, "page-size", 500, "number of documents in a request that reads")
}

func (c *copying) run(ctx context.Context, s *settings, args []string) (err error) {
	from, to := args[0], args[1]
	var filter vector.Filter
	if c.filter != "" {
		if filter, err = parseFilter(c.filter); err != nil {
			return commandline.Usage("--filter: %w", err)
		}
	}
	if c.pageSize < 1 || c.shards < 0 || c.replicas < 0 {
		return commandline.Usage("--page-size must be positive, and --shards and --replication-factor must not be negative")
	}
	if err := cmp.Or(checkOutput(c.output), c.embedding.checkWriting(s.flags)); err != nil {
		return err
	}
	if c.vectorName != "" && c.embedding.field == "" {
		return commandline.Usage("--vector-name is for --embed only")
	}
	if from == to && c.target == "" {
		return commandline.Usage("FROM and TO are the same collection")
	}
	db, err := s.connect(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	other := db
	if c.target != "" {
		config, err := s.connection.Config(s.process.Env, s.process.Err)
		if err != nil {
			return err
		}
		if config.Target = c.target; c.keyFile != "" {
			config.APIKey, config.APIKeyFrom = "", vector.KeyFile(c.keyFile)
		}
		if other, err = vector.Connect(ctx, config); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, other.Close()) }()
	}
	source, err := openOrigin(ctx, s, db, from, filter)
	if err != nil {
		return err
	}
	if err := c.to.find(ctx, s, other, to); err != nil {
		return err
	}
	if err := c.prepare(ctx, s, source); err != nil {
		return err
	}
	return c.copy(ctx, s, source)
}

// prepare creates the collection, or checks that the copy erases no vectors in it.
func (c *copying) prepare(ctx context.Context, s *settings, source *origin) (err error) {
	if c.to.c == nil && !vector.DeferredSince(source.info.Raw).IsZero() {
		return fmt.Errorf("creating collection %s: a load has delayed the index of the other one: try again when it is over", c.to.name)
	}
	if c.embedding.field != "" {
		if c.vectorName, err = chooseVector(source.c.Name(), source.info.Raw, c.vectorName); err != nil {
			return err
		}
		for _, err = range c.documents(ctx, source) { // a wrong field creates nothing
			break
		}
		if err = cmp.Or(err, c.embedding.connect(ctx, s, c.to.info, c.vectorName)); err != nil {
			return err
		}
		dimension := len(c.embedding.model.Fingerprint)
		if c.to.c != nil && vectorconfig.Dense(c.to.info.Raw)[c.vectorName].GetSize() != uint64(dimension) {
			return fmt.Errorf("collection %s has no vector %q of the model's %d dimensions: copy to a new collection", c.to.name, c.vectorName, dimension)
		}
		source.resize(c.vectorName, dimension)
	}
	if c.to.c == nil {
		source.setShards(c.shards, c.replicas, 0)
		err = c.to.create(ctx, source.definition)
	} else if err = c.to.checkModels(source.definition); err == nil {
		err = c.to.protect(ctx, c.documents(ctx, source), guard{erases: c.to.info.Points > 0, embedded: c.vectorName})
	}
	if err != nil {
		return err
	}
	return c.embedding.save(ctx, &c.to, c.vectorName)
}

func (c *copying) documents(ctx context.Context, source *origin) documents {
	return func(yield func(document, error) bool) {
		for page, err := range source.pages(ctx, &cursor{}, vector.PageSize(c.pageSize)) {
			if err != nil {
				yield(document{}, err)
			}
			for _, one := range page {
				if field := c.embedding.field; field != "" {
					if one.text, _ = one.Payload[field].(string); strings.TrimSpace(one.text) == "" {
						err = fmt.Errorf("point %s has no text in the field %s: name another with --embed, or leave such points out with --filter", one.ID, field)
					}
				}
				if one.Vectors == nil {
					one.Vectors = map[string]any{}
				}
				if !yield(one, err) || err != nil {
					return
				}
			}
		}
	}
}

func (c *copying) copy(ctx context.Context, s *settings, source *origin) error {
	show, err := source.reporter(ctx, source.c.Name(), 0)
	if err != nil {
		return err
	}
	all := c.embedding.embed(ctx, c.documents(ctx, source), c.vectorName, 0, nil)
	stats, err := c.to.load(ctx, all, vector.LoadOptions{DeferIndexing: vector.DeferAuto, Progress: show.update})
	show.close(err == nil)
	if failed, is := errors.AsType[*vector.LoadError](err); is {
		return fmt.Errorf("copying to collection %s: %w; the same command starts over", c.to.name, failed.Err)
	}
	if err == nil && c.alias != "" {
		err = c.to.db.Alias(ctx, c.alias, c.to.name)
	}
	switch {
	case err != nil:
	case c.output == "json":
		err = writeJSON(s.process.Out, map[string]any{"collection": c.to.name, "copied": stats.Documents, "points": stats.Points})
	default:
		_, err = fmt.Fprintf(s.process.Out, "copied %s documents, collection %s has %s\n", count(int64(stats.Documents)), c.to.name, pointsText(stats))
	}
	return err
}
