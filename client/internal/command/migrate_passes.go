package command

import (
	"context"

	"github.com/qdrant-shepherd/shepherd/client/vector"
)

// copyMissing is the first pass. It compares only the ids, so a run continues wherever an earlier one has stopped.
func (p *migratedPair) copyMissing(ctx context.Context) error {
	if p.plan.State == newCopy {
		if err := p.create(ctx); err != nil {
			return err
		}
	}
	if p.plan.State == emptyCollection {
		if err := p.adopt(ctx); err != nil {
			return err
		}
	}
	if err := p.to.raiseMaxTimeout(ctx); err != nil {
		return err
	}
	if err := p.completeSchema(ctx); err != nil {
		return err
	}
	found, err := p.findMissing(ctx)
	if err != nil || found.Missing == 0 {
		return err
	}
	return p.write(ctx, p.differing(ctx), found.Missing, vector.DeferAuto)
}

// survey compares both sides for the plan.
func (p *migratedPair) survey(ctx context.Context) error {
	if err := p.compare(ctx, true); err != nil {
		return err
	}
	if p.plan.Surplus > 0 {
		p.plan.Kept = p.m.keepsSurplus(p.plan)
	}
	return nil
}

// catchUp is a later pass. It leaves the differences that remain in the plan.
func (p *migratedPair) catchUp(ctx context.Context) error {
	if !p.plan.Compared {
		if err := p.survey(ctx); err != nil {
			return err
		}
	}
	if !p.m.yes || !p.plan.differs() {
		return nil
	}
	if err := p.voidOtherRecord(ctx); err != nil {
		return err
	}
	if err := p.completeSchema(ctx); err != nil {
		return err
	}
	if err := p.writeDifferences(ctx, p.differing(ctx)); err != nil {
		return err
	}
	if p.m.keepsSurplus(p.plan) == "" {
		if err := p.deleteSurplus(ctx, p.checkRecord); err != nil {
			return err
		}
	}
	if err := p.setAliases(ctx); err != nil {
		return err
	}
	return p.recheck(ctx)
}
