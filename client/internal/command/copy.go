package command

import (
	"context"
	"errors"
	"fmt"
	"math"

	"github.com/qdrant/go-client/qdrant"
	"github.com/spf13/cobra"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/client/internal/placement"
	"github.com/qdrant-shepherd/shepherd/client/internal/strictmode"
	"github.com/qdrant-shepherd/shepherd/client/vector"
)

// copying holds the flags of the subcommand.
type copying struct {
	target, keyFile, alias, filter string
	pageSize, shards, replicas     int
}

func copyCommand(p Process) *cobra.Command {
	c := &copying{}
	cmd := command(p, "copy FROM TO", "Copy a collection within a cluster, or to another one", commandline.Arguments(2, 2), c.define, c.run)
	cmd.Long = "Copy the documents of collection FROM to collection TO. TO is created with the settings and payload indexes of FROM if it does not exist.\n\n" +
		"With --alias, programs that use the alias change to the copy at the end. Documents that are written meanwhile may or may not be\n" +
		"copied. Running the command again copies everything again."
	return cmd
}

func (c *copying) define(f *commandline.Set) {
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
	source, err := vector.Open[document](ctx, db, from, vector.ReadOnly())
	if err != nil {
		return err
	}
	info, err := source.Info(ctx)
	if err != nil {
		return err
	}
	if err := c.create(ctx, other, to, info.Raw); err != nil {
		return err
	}
	copied, err := vector.Open[document](ctx, other, to, vector.MustExist())
	if err != nil {
		return err
	}
	total, err := expected(ctx, source, info, filter)
	if err != nil {
		return err
	}
	show := newReporter(s.process.Err, s.process.Terminal, from, 0, func() int64 { return int64(total) }) //nolint:gosec // a number of documents
	stats, err := copied.Load(ctx, source.Scroll(ctx, filter, vector.PageSize(c.pageSize)), vector.LoadOptions{
		DeferIndexing: vector.DeferAuto, Progress: show.update,
	})
	show.close(err == nil)
	if err != nil {
		return err
	}
	if c.alias != "" {
		if err := other.Alias(ctx, c.alias, to); err != nil {
			return err
		}
	}
	_, err = fmt.Fprintf(s.process.Out, "copied %s documents, collection %s has %s\n", count(int64(stats.Documents)), to, pointsText(stats))
	return err
}

// expected returns the number of documents that match, to show progress. It is an estimate if the collection allows no more.
func expected(ctx context.Context, c *vector.Collection[document], info vector.Info, filter vector.Filter) (uint64, error) {
	if strictmode.RefusesExact(info.Raw) {
		return c.Count(ctx, filter, vector.Approximate())
	}
	return c.Count(ctx, filter)
}

// create creates a collection with the settings and payload indexes of another one, unless it exists.
func (c *copying) create(ctx context.Context, db *vector.DB, name string, like *qdrant.CollectionInfo) error {
	there, err := db.HasCollection(ctx, name)
	if err != nil || there {
		return err
	}
	if !vector.DeferredSince(like).IsZero() {
		return fmt.Errorf("creating collection %s: a load has delayed the index of the other one: try again when it is over", name)
	}
	config, params := like.GetConfig(), like.GetConfig().GetParams()
	if params.GetShardingMethod() == qdrant.ShardingMethod_Custom {
		return fmt.Errorf("creating collection %s: the other one has shard keys: create it and its keys first", name)
	}
	request := &qdrant.CreateCollection{
		CollectionName: name, VectorsConfig: params.GetVectorsConfig(), SparseVectorsConfig: params.GetSparseVectorsConfig(),
		ShardNumber: new(params.GetShardNumber()), ReplicationFactor: params.ReplicationFactor, WriteConsistencyFactor: params.WriteConsistencyFactor,
		HnswConfig: config.GetHnswConfig(), OptimizersConfig: config.GetOptimizerConfig(),
		WalConfig: config.GetWalConfig(), QuantizationConfig: config.GetQuantizationConfig(), StrictModeConfig: config.GetStrictModeConfig(),
		Metadata: config.GetMetadata(),
	}
	placement.SetPayload(request, placement.OfPayload(params))
	if c.shards > 0 {
		request.ShardNumber = new(uint32(min(c.shards, math.MaxInt32)))
	}
	if c.replicas > 0 {
		request.ReplicationFactor = new(uint32(min(c.replicas, math.MaxInt32)))
	}
	if err := db.Raw().CreateCollection(ctx, request); err != nil {
		return fmt.Errorf("creating collection %s: %w", name, err)
	}
	for field, index := range like.GetPayloadSchema() {
		// The kinds of indexes in requests have the same names as those in responses, with a prefix.
		kind, known := qdrant.FieldType_value["FieldType"+index.GetDataType().String()]
		if !known {
			return fmt.Errorf("indexing field %s of collection %s: the kind %s is not known", field, name, index.GetDataType())
		}
		_, err := db.Raw().CreateFieldIndex(ctx, &qdrant.CreateFieldIndexCollection{
			CollectionName: name, FieldName: field, FieldType: new(qdrant.FieldType(kind)), FieldIndexParams: index.GetParams(), Wait: new(true),
		})
		if err != nil {
			return fmt.Errorf("indexing field %s of collection %s: %w", field, name, err)
		}
	}
	return nil
}
