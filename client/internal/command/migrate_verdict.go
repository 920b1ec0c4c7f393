package command

import (
	"context"
	"fmt"
	"slices"
)

// verdict reads all sources once more before it calls both sides equal.
func (m *migration) verdict(ctx context.Context) (migrationReport, error) {
	if !m.report().accepted {
		return m.report(), nil
	}
	for _, p := range m.pairs {
		change, err := p.changeOfSource(ctx, p.compared)
		if err == nil && change.String() == "" {
			// The pass may have copied a state that the source has had only for a moment.
			err = p.recheck(ctx)
		}
		if err != nil {
			return migrationReport{}, fmt.Errorf("reading collection %s once more: %w; run the command again", p.plan.Collection, err)
		}
		p.plan.Doubt = change.String()
	}
	names, err := m.source.Collections(ctx)
	if err != nil {
		return migrationReport{}, fmt.Errorf("listing the collections of the source: %w; run the command again", err)
	}
	for _, p := range m.pairs {
		names = slices.DeleteFunc(names, func(name string) bool { return name == p.plan.Collection || belongsToShepherd(name) })
	}
	if first := m.pairs[0]; len(names) > 0 && !first.plan.named {
		first.plan.Doubt = fmt.Sprintf("the source has the new collections %v, so a writer is still running", names)
	}
	return m.report(), nil
}
