package collections

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

func (a *Applier) rememberCollections(ctx context.Context, existing ...string) ([]string, error) {
	return a.remember(ctx, protocol.KeyCollections, existing, a.File.Collections.Has)
}

func (a *Applier) rememberAliases(ctx context.Context, live map[string]string) ([]string, error) {
	var pairs []string
	for name, collection := range live {
		pairs = append(pairs, name+"/"+collection)
	}
	return a.remember(ctx, protocol.KeyAliases, pairs, func(pair string) bool {
		name, collection, _ := strings.Cut(pair, "/")
		// A mistake in the declaration must not make tend forget the alias.
		return a.File.Aliases.Valid[name].Collection == collection || a.File.Aliases.Invalid[name] != nil
	})
}

// adopt takes over a cluster after its promotion. The other region has carried out the declarations, and its memory is not
// here. So all of them count as carried out once, and what is missing or was moved is reported and left as it is.
func (a *Applier) adopt(ctx context.Context, peer *clusterapi.Client) error {
	if a.Store == nil || a.DryRun {
		return nil
	}
	promoted, err := awaitsAdoption(ctx, peer)
	if err != nil || !promoted {
		return err
	}
	names := slices.AppendSeq(a.File.Collections.Names(), maps.Keys(a.File.Collections.Invalid))
	if _, err := a.rememberCollections(ctx, names...); err != nil {
		return err
	}
	declared := map[string]string{}
	for name, alias := range a.File.Aliases.Valid {
		declared[name] = alias.Collection
	}
	if _, err := a.rememberAliases(ctx, declared); err != nil {
		return err
	}
	return a.do("adopt the collections and aliases of the promoted cluster", func() error {
		return peer.DeleteMetadata(ctx, marks.AdoptDeclarations)
	})
}

func awaitsAdoption(ctx context.Context, peer *clusterapi.Client) (bool, error) {
	cluster, err := peer.Cluster(ctx)
	if err != nil || !cluster.Enabled { // a single server has no metadata
		return false, err
	}
	mark, err := peer.Metadata(ctx, marks.AdoptDeclarations)
	return mark != "", err
}

// forgetAll empties the memory when nothing is declared, so that a later declaration starts anew.
func (a *Applier) forgetAll(ctx context.Context) error {
	_, collectionsErr := a.rememberCollections(ctx)
	_, aliasesErr := a.rememberAliases(ctx, nil)
	if collectionsErr != nil {
		return collectionsErr
	}
	return aliasesErr
}

// remember adds to what has existed, forgets what is not declared, and returns the rest.
func (a *Applier) remember(ctx context.Context, key string, existing []string, declared func(string) bool) ([]string, error) {
	if a.Store == nil {
		return nil, nil
	}
	var seen []string
	var unreadable error
	err := a.Store.UpdateState(ctx, func(data map[string]string) {
		seen, unreadable = protocol.List[string](data, key)
		if unreadable != nil {
			return
		}
		seen = slices.DeleteFunc(append(seen, existing...), func(name string) bool { return !declared(name) })
		slices.Sort(seen)
		seen = slices.Compact(seen)
		protocol.SetList(data, key, seen)
	})
	if err != nil {
		return nil, err
	}
	return seen, unreadable
}
