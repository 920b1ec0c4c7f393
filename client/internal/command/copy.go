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
	tls                            bool
	tlsFiles                       vector.TLSFiles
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
	f.BoolVar(&c.tls, "to-tls", false, "encrypt the connection to the other cluster; without this, --to-ca and --to-cert, it has the TLS settings of the first")
	f.StringVar(&c.tlsFiles.Authorities, "to-ca", "", "file with the certificate authorities of the other cluster; implies --to-tls")
	f.StringVar(&c.tlsFiles.Certificate, "to-cert", "", "file with a client certificate for the other cluster; implies --to-tls")
	f.StringVar(&c.tlsFiles.Key, "to-key", "", "file with the private key of --to-cert")
	f.StringVar(&c.tlsFiles.ServerName, "to-server-name", "", "name in the certificate of the other cluster, if it is not that of --to; implies --to-tls")
	f.IntVar(&c.shards, "shards", 0, "new collection: number of shards; 0 means that of FROM")
	f.IntVar(&c.replicas, "replication-factor", 0, "new collection: number of replicas of each shard; 0 means that of FROM")
	f.StringVar(&c.alias, "alias", "", "alias to point to TO when all documents are there; vector rollback switches it back")
	f.StringVar(&c.filter, "filter", "", "what documents must match; see vector query --help")
	f.IntVar(&c.pageSize, "page-size", 500, "number of documents in a request that reads")
}

var otherTLSFlags = []string{"to-tls", "to-ca", "to-cert", "to-key", "to-server-name"}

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
	case c.target == "" && len(s.flags.Given(otherTLSFlags...)) > 0:
		return commandline.Usage("--to-server-name, --to-tls, --to-ca, --to-cert and --to-key are for --to only")
	case (c.tlsFiles.Certificate == "") != (c.tlsFiles.Key == ""):
		return commandline.Usage("--to-cert and --to-key must be used together")
	}
	return c.embedding.checkWriting(s.flags)
}

// otherTLS returns the TLS settings of the other cluster, or nil for a plain connection.
func (c *copying) otherTLS(flags *commandline.Set, first *vector.TLSFiles) *vector.TLSFiles {
	switch {
	case len(flags.Given(otherTLSFlags...)) == 0:
		return first
	case c.tls || c.tlsFiles.Authorities != "" || c.tlsFiles.Certificate != "" || c.tlsFiles.ServerName != "":
		return &c.tlsFiles
	}
	return nil
}

func (c *copying) run(ctx context.Context, s *settings, args []string) (err error) {
	from, to := args[0], args[1]
	if err := c.check(s, from, to); err != nil {
		return err
	}
	db, err := s.connect(ctx)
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
	c.pageSize = source.pageSize(c.pageSize)
	if err := c.to.find(ctx, s, other, to); err != nil {
		return err
	}
	if err := c.prepare(ctx, s, source); err != nil {
		return err
	}
	return c.copy(ctx, s, source)
}

// connectOther connects to the cluster of --to.
func (c *copying) connectOther(ctx context.Context, s *settings) (*vector.DB, error) {
	config, err := s.connection.Config(s.process.Env, s.process.Err)
	if err != nil {
		return nil, err
	}
	config.Target = c.target
	config.TLSFiles = c.otherTLS(s.flags, config.TLSFiles)
	if c.keyFile != "" {
		config.APIKey = ""
		config.APIKeyFrom = vector.KeyFile(c.keyFile)
	}
	return vector.Connect(ctx, config)
}

// prepare creates the collection, or checks that the copy erases no vectors in it.
func (c *copying) prepare(ctx context.Context, s *settings, source *origin) error {
	if c.to.c == nil && !vector.DeferredSince(source.info.Raw).IsZero() {
		return fmt.Errorf("creating collection %s: a load has delayed the index of the other one: try again when it is over", c.to.name)
	}
	if c.alias != "" {
		collections, err := c.to.db.Collections(ctx)
		if err != nil {
			return err
		}
		if err := checkAliasName(c.alias, collections); err != nil {
			return err
		}
	}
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
	if err := firstError(c.documents(ctx, source)); err != nil {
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

func (c *copying) createOrProtect(ctx context.Context, source *origin) error {
	if c.to.c == nil {
		source.noteUnknown(source.s, "collection "+source.c.Name())
		source.setShards(c.shards, c.replicas, 0)
		return c.to.create(ctx, source.definition)
	}
	source.s.noteNotCreated(c.to.name, "shards", "replication-factor")
	if err := c.to.checkModels(source.definition); err != nil {
		return err
	}
	return c.to.protect(ctx, c.documents(ctx, source), guard{erases: c.to.info.Points > 0, embedded: c.vectorName, bm25: c.embedding.model.BM25Vector})
}

func (c *copying) documents(ctx context.Context, source *origin) documents {
	return func(yield func(document, error) bool) {
		for page, err := range source.pages(ctx, &cursor{}, vector.PageSize(c.pageSize)) {
			if err != nil {
				yield(document{}, err)
				return
			}
			for _, stored := range page {
				one, err := c.withText(stored)
				if !yield(one, err) || err != nil {
					return
				}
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
	show, err := source.reporter(ctx, source.c.Name(), 0)
	if err != nil {
		return err
	}
	all := c.embedding.embed(ctx, c.documents(ctx, source), embedJob{vectorName: c.vectorName, show: show})
	stats, err := c.to.load(ctx, all, vector.LoadOptions{DeferIndexing: vector.DeferAuto, Progress: show.update})
	show.close(err == nil)
	if failed, is := errors.AsType[*vector.LoadError](err); is {
		return fmt.Errorf("copying to collection %s: %w; the same command starts over", c.to.name, failed.Err)
	}
	if err != nil {
		return err
	}
	if c.alias != "" {
		aliases, err := c.to.db.Aliases(ctx)
		if err != nil {
			return err
		}
		collection := cmp.Or(aliases[c.to.name], c.to.name) // TO may be an alias itself
		if err := switchAlias(ctx, c.to.db, c.alias, aliases[c.alias], collection); err != nil {
			return err
		}
	}
	if c.output == "json" {
		return writeJSON(s.process.Out, map[string]any{"collection": c.to.name, "copied": stats.Documents, "points": stats.Points})
	}
	_, err = fmt.Fprintf(s.process.Out, "copied %s documents, collection %s has %s\n", count(int64(stats.Documents)), c.to.name, pointsText(stats))
	return err
}
