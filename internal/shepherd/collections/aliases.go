package collections

import (
	"context"
	"fmt"
	"net/http"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

// aliases sends one request for each alias: the server stops a list at its first error.
func (a *Applier) aliases(ctx context.Context, peer *clusterapi.Client, existing []string) (problems []error, err error) {
	live, err := peer.Aliases(ctx)
	if err != nil {
		return nil, err
	}
	seen, err := a.rememberAliases(ctx, live)
	if err != nil {
		return nil, err
	}
	for _, name := range a.File.Aliases.Names() {
		want := a.File.Aliases.Valid[name]
		err := a.alias(ctx, peer, aliasFacts{
			name:          name,
			want:          want,
			current:       live[name],
			wasAsDeclared: slices.Contains(seen, name+"/"+want.Collection),
			// vector promote leaves this alias on the collection that it replaces.
			hasExisted:   want.Movable && live[name+marks.PreviousSuffix] != "",
			targetExists: slices.Contains(existing, want.Collection),
			recreate:     slices.Contains(a.Recreate, name),
		})
		if err != nil {
			problems = append(problems, fmt.Errorf("aliases.%s: %w", name, err))
		}
	}
	return problems, nil
}

// alias carries out one declaration. It marks the declared collection once the alias exists, because shepherd apply has no
// other memory.
func (a *Applier) alias(ctx context.Context, peer *clusterapi.Client, facts aliasFacts) error {
	target := facts.want.Collection
	mark, err := a.readMark(ctx, peer, facts)
	if err != nil {
		return err
	}
	facts.hasExisted = facts.hasExisted || mark.present
	point, err := facts.mustPoint()
	if err != nil {
		return err
	}
	if point {
		if err := a.point(ctx, peer, facts.name, target); err != nil {
			return err
		}
	}
	if mark.present || !mark.writable || a.DryRun {
		return nil
	}
	return peer.UpdateCollection(ctx, target, collectionconfig.MetadataUpdate(clusterapi.Object{marks.AliasKey(facts.name): target}))
}

func (a *Applier) point(ctx context.Context, peer *clusterapi.Client, name, collection string) error {
	pair := map[string]string{name: collection}
	err := a.do("alias "+name+": point to "+collection, func() error { return peer.SetAliases(ctx, pair) })
	if err != nil || a.DryRun {
		return err
	}
	// A restore may move it before the next pass.
	_, err = a.rememberAliases(ctx, pair)
	return err
}

// aliasMark is the state of marks.AliasKey in the declared collection of an alias.
type aliasMark struct{ present, writable bool }

func (a *Applier) readMark(ctx context.Context, peer *clusterapi.Client, facts aliasFacts) (aliasMark, error) {
	if !facts.targetExists {
		return aliasMark{}, nil
	}
	live, err := peer.Definition(ctx, facts.want.Collection)
	if a.DryRun && clusterapi.HasStatus(err, http.StatusNotFound) { // a dry run has only pretended to create it
		return aliasMark{}, nil
	}
	if err != nil {
		return aliasMark{}, err
	}
	return aliasMark{
		present:  collectionconfig.Metadata(live.Config)[marks.AliasKey(facts.name)] == facts.want.Collection,
		writable: marks.CheckWritable(live.Config) == nil,
	}, nil
}
