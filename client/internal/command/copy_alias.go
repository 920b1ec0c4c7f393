package command

import (
	"cmp"
	"context"
	"fmt"
)

// moveAlias points the alias of the flag, if any, to the copy.
func (c *copying) moveAlias(ctx context.Context, s *settings) (switched, error) {
	if c.alias == "" {
		return switched{}, nil
	}
	aliases, err := c.to.db.Aliases(ctx)
	if err != nil {
		return switched{}, err
	}
	collection := cmp.Or(aliases[c.to.name], c.to.name) // TO may be an alias itself
	inUse := aliases[c.alias]
	if inUse != "" && inUse != collection {
		if err := c.checkReplacement(ctx, s, inUse, collection); err != nil {
			return switched{}, fmt.Errorf("alias %s still points to %s: %w; the copy stays, and vector promote %s --alias %[1]s switches to it later", c.alias, inUse, err, collection)
		}
	}
	result := switched{Alias: c.alias, Collection: collection, Before: inUse}
	result.Counts = countReplacement(ctx, s, c.to.db, inUse, collection)
	if err := switchAlias(ctx, c.to.db, c.alias, inUse, collection); err != nil {
		return switched{}, err
	}
	result.warnOfCounts(s)
	return result, nil
}

// checkReplacement runs those checks of promote that need no index.
func (c *copying) checkReplacement(ctx context.Context, s *settings, inUse, collection string) error {
	o := &c.promotion
	o.alias = c.alias
	if err := o.expectHalf(ctx, s, c.to.db); err != nil {
		return err
	}
	info, err := c.to.c.Info(ctx)
	if err != nil {
		return err
	}
	points, err := o.checkCount(ctx, s, c.to.c, info)
	if err != nil {
		return err
	}
	v := verdict{Collection: collection, Checks: []finding{points}}
	if err := o.compare(ctx, s, c.to.db, inUse, &v); err != nil {
		return err
	}
	return v.err()
}
