package command

import (
	"context"
	"errors"
	"fmt"

	"github.com/qdrant-shepherd/shepherd/client/internal/metadata"
	"github.com/qdrant-shepherd/shepherd/client/internal/strictmode"
	"github.com/qdrant-shepherd/shepherd/client/vector"
)

// considerAdoption lets an empty collection, such as a declared one, become a copy.
func (p *migratedPair) considerAdoption(ctx context.Context) error {
	if !p.m.mayAdopt(p.plan.State) || p.peers == samePeers { // it may be the source, which is only read
		return nil
	}
	empty, err := p.to.isEmpty(ctx)
	if empty {
		p.plan.State = emptyCollection
	}
	return err
}

// adopt counts again, because other collections may have been copied for hours since the plan.
func (p *migratedPair) adopt(ctx context.Context) error {
	empty, err := p.to.isEmpty(ctx)
	if err != nil {
		return err
	}
	if !empty {
		return errors.New("another client has written to it at the destination meanwhile")
	}
	p.plan.State = unfinishedCopy
	return metadata.Write(ctx, p.to.db.Raw(), p.to.name, metadata.Migration, p.record)
}

// voidOtherRecord keeps the next pass of another source from deleting the points of this one as its surplus.
func (p *migratedPair) voidOtherRecord(ctx context.Context) error {
	if !p.ofAnotherSource || p.plan.State != foreignCollection {
		return nil
	}
	return metadata.Write(ctx, p.to.db.Raw(), p.to.name, metadata.Migration, migrationRecord{})
}

// checkRecord reads the record again, because the run of another source may have voided it since the plan.
func (p *migratedPair) checkRecord(ctx context.Context) error {
	info, err := p.to.c.Info(ctx)
	if err != nil {
		return fmt.Errorf("at the destination: %w", err)
	}
	stored, err := metadata.Read[migrationRecord](info.Raw, metadata.Migration)
	if err != nil {
		return fmt.Errorf("collection %s at the destination: %w", p.to.name, err)
	}
	if p.m.stateOf(stored, p.record) == foreignCollection {
		return fmt.Errorf("another source was migrated into collection %s meanwhile, so writing to it needs --into-existing --yes", p.to.name)
	}
	return nil
}

// isEmpty is false where no exact count can show it.
func (d *destination) isEmpty(ctx context.Context) (bool, error) {
	info, err := d.c.Info(ctx)
	if err != nil {
		return false, fmt.Errorf("at the destination: %w", err)
	}
	if strictmode.RefusesExact(info.Raw) || doubtOf(info.Raw) != "" {
		return false, nil
	}
	points, err := d.c.Count(ctx, vector.Filter{})
	if err != nil {
		return false, fmt.Errorf("at the destination: %w", err)
	}
	return points == 0, nil
}
