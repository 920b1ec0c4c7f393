package command

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/qdrant/go-client/qdrant"

	"github.com/qdrant-shepherd/shepherd/client/vector"
)

func (c *copying) warnOfSurplus(s *settings, stats vector.LoadStats) {
	surplus := int64(stats.Points) - int64(stats.Documents)
	if surplus > 0 && !stats.Estimated && !c.onlyMissing {
		s.note("WARNING: collection %s has %s points that this run has not copied; copy deletes nothing, but vector migrate can", c.to.name, count(surplus))
	}
}

func (c *copying) warnOfAliases(ctx context.Context, s *settings, source *origin) {
	// A key that may not list them gets no warning.
	ofSource, _ := source.db.Aliases(ctx)
	ofTarget, _ := c.to.db.Aliases(ctx)
	collection := cmp.Or(ofSource[source.c.Name()], source.c.Name())
	for _, alias := range aliasesOf(collection, ofSource) {
		if ofTarget[alias] == "" && alias != c.alias && alias != c.to.name {
			s.note("WARNING: the alias %s stays behind; --alias creates it, and vector migrate brings all aliases", alias)
		}
	}
}

// aliasesOf returns the aliases that point to a collection, sorted.
func aliasesOf(collection string, aliases map[string]string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(aliases)), func(alias string) bool { return aliases[alias] != collection })
}

func (c *copying) warnOfReplicas(ctx context.Context, s *settings) {
	if c.replicas > 0 {
		return
	}
	replicas := c.to.info.Raw.GetConfig().GetParams().GetReplicationFactor()
	if usual := defaultReplicas(ctx, s, c.to.db); replicas < usual {
		s.note("WARNING: collection %s has the replication factor %d, and the default of its cluster is %d; "+
			"--replication-factor sets it for a new collection, and vector migrate uses the default", c.to.name, replicas, usual)
	}
}

// defaultReplicas returns the default replication factor of a cluster, or 0 if it cannot be found. No call reports it,
// so it is read from a new collection, which has no shards.
func defaultReplicas(ctx context.Context, s *settings, db *vector.DB) uint32 {
	var info *qdrant.CollectionInfo // nil gives 0
	_ = withScratchCollection(ctx, s, db, func(name string) (err error) {
		info, err = db.Raw().GetCollectionInfo(ctx, name)
		return err
	})
	return info.GetConfig().GetParams().GetReplicationFactor()
}
