package vector

import (
	"context"
	"fmt"

	"github.com/qdrant/go-client/qdrant"
)

// Alias points an alias to a collection. An alias that points to another collection is switched atomically: every
// request finds one of the two.
func (db *DB) Alias(ctx context.Context, alias, collection string) error {
	// Creating an alias that is there replaces it (lib/storage/src/content_manager/alias_mapping.rs).
	return wrap(fmt.Sprintf("pointing alias %s to collection %s", alias, collection), db.Raw().CreateAlias(ctx, alias, collection))
}

// Unalias deletes an alias. The collection remains.
func (db *DB) Unalias(ctx context.Context, alias string) error {
	return wrap("deleting alias "+alias, db.Raw().DeleteAlias(ctx, alias))
}

// AliasChange is a part of ChangeAliases: SetAlias, RenameAlias or RemoveAlias.
type AliasChange struct{ operation *qdrant.AliasOperations }

// SetAlias points an alias to a collection, as DB.Alias does.
func SetAlias(alias, collection string) AliasChange {
	return AliasChange{qdrant.NewAliasCreate(alias, collection)}
}

// RenameAlias gives an alias another name.
func RenameAlias(alias, name string) AliasChange {
	return AliasChange{qdrant.NewAliasRename(alias, name)}
}

// RemoveAlias deletes an alias.
func RemoveAlias(alias string) AliasChange { return AliasChange{qdrant.NewAliasDelete(alias)} }

// ChangeAliases changes several aliases in one request, in the given order. It is not a transaction: if a change fails,
// the earlier ones remain, and the later ones are not made. To switch an alias, use SetAlias alone: after a RemoveAlias,
// a SetAlias that fails leaves no alias.
func (db *DB) ChangeAliases(ctx context.Context, changes ...AliasChange) error {
	operations := make([]*qdrant.AliasOperations, len(changes))
	for i, change := range changes {
		operations[i] = change.operation
	}
	return wrap(fmt.Sprintf("changing %d aliases", len(changes)), db.Raw().UpdateAliases(ctx, operations))
}

// Aliases returns the collection of each alias.
func (db *DB) Aliases(ctx context.Context) (map[string]string, error) {
	list, err := db.Raw().ListAliases(ctx)
	if err != nil {
		return nil, wrap("listing aliases", err)
	}
	aliases := make(map[string]string, len(list))
	for _, a := range list {
		aliases[a.GetAliasName()] = a.GetCollectionName()
	}
	return aliases, nil
}
