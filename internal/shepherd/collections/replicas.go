package collections

import (
	"context"
	"fmt"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
)

// The server stores any replication factor and any write consistency factor. This file says where they have no effect.

// Warning is a problem that has not kept a declaration from being applied.
type Warning string

func (w Warning) Error() string { return string(w) }

func (a *Applier) factorWarnings(ctx context.Context, peers clusterclient.Peers, name string) []error {
	declared := a.File.Collections.Valid[name].Config
	f := factors{
		replication: collectionconfig.Number(declared["replication_factor"]),
		consistency: collectionconfig.Number(declared["write_consistency_factor"]),
	}
	warnings := f.exceedPeers(name, peers.Size)
	if f.replication == 0 && f.consistency == 0 {
		return warnings
	}
	// The update reports a collection that cannot be read.
	if live, err := peers.First().Definition(ctx, name); err == nil {
		f = f.completedBy(live.Config)
	}
	return append(warnings, f.exceedReplicas(name)...)
}

// factors are those of a collection. One that is not known is 0.
type factors struct{ replication, consistency int }

func (f factors) completedBy(config clusterapi.Object) factors {
	if f.replication == 0 {
		f.replication = collectionconfig.ReplicationFactor(config)
	}
	if f.consistency == 0 {
		f.consistency = collectionconfig.WriteConsistencyFactor(config)
	}
	return f
}

func (f factors) exceedPeers(name string, peers int) []error {
	if f.replication <= peers {
		return nil
	}
	return []error{Warning(fmt.Sprintf("collections.%s.config.replication_factor: %d replicas need as many peers, "+
		"and the cluster has %d; lower it, or add peers", name, f.replication, peers))}
}

func (f factors) exceedReplicas(name string) []error {
	if f.replication == 0 || f.consistency <= f.replication {
		return nil
	}
	return []error{Warning(fmt.Sprintf("collections.%s.config.write_consistency_factor: %d replicas cannot acknowledge a "+
		"write when the replication factor is %d; lower it, or raise replication_factor", name, f.consistency, f.replication))}
}

// MissingReplicas returns a sentence for each collection with fewer replicas than are declared and fit on the peers. It is
// for shepherd apply: tend creates such replicas, and has its own alert for them.
func (a *Applier) MissingReplicas(ctx context.Context) ([]string, error) {
	peers, err := a.Peers(ctx)
	if err != nil {
		return nil, err
	}
	existing, err := peers.First().Collections(ctx)
	if err != nil {
		return nil, err
	}
	var sentences []string
	for _, name := range a.File.Collections.Names() {
		wanted := min(peers.Size, collectionconfig.Number(a.File.Collections.Valid[name].Config["replication_factor"]))
		if wanted < 2 || !slices.Contains(existing, name) {
			continue
		}
		view, err := peers.First().CollectionCluster(ctx, name)
		if err != nil {
			return nil, err
		}
		if short := shardsBelow(view.Replicas, wanted); short > 0 {
			sentences = append(sentences, fmt.Sprintf("collections.%s: %d of %d shards have fewer than %d replicas, because "+
				"a higher replication factor makes none; wait for tend, or without shepherd send replicate_shard for each",
				name, short, view.ShardCount, wanted))
		}
	}
	return sentences, nil
}

// shardsBelow counts the shards that have fewer replicas than wanted.
func shardsBelow(replicas []clusterapi.Replica, wanted int) int {
	counts := map[clusterapi.ShardID]int{}
	for _, replica := range replicas {
		counts[replica.Shard]++
	}
	short := 0
	for _, count := range counts {
		if count < wanted {
			short++
		}
	}
	return short
}
