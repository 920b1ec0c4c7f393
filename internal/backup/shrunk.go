package backup

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
)

// This file warns of a restore that takes the backup from after an accident.

// shrinkPatience bounds the search, because a warning must not hold up a restore.
const shrinkPatience = 30 * time.Second

// warnOfShrunk returns nothing if the operator has chosen the backup.
func (j Job) warnOfShrunk(ctx context.Context, p Plan, list catalog.Backups) []string {
	if p.options.ID != "" || !p.options.At.IsZero() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, shrinkPatience)
	defer cancel()
	return p.shrunk(list, j.reader(ctx, p.options))
}

// shrunk names, for each collection that has lost half of its points, the last backup from before that.
func (p Plan) shrunk(list catalog.Backups, read contentsOf) (warnings []string) {
	left := map[string]int64{}
	for _, t := range p.Collections {
		left[t.Name], _ = t.Size()
	}
	for _, b := range slices.Backward(usableBefore(list, p.Backup)) {
		if len(left) == 0 {
			break
		}
		for _, c := range read(b).Collections {
			before, _ := Target{Collection: c}.Size()
			now, wanted := left[c.Name]
			halved := before > 0 && 2*now <= before
			if wanted && halved {
				warnings = append(warnings, fmt.Sprintf("collection %s has %d points in this backup, and had %d before: "+
					"if that was an accident, restore it with --backup %s", c.Name, now, before, b.ID))
				delete(left, c.Name)
			}
		}
	}
	return warnings
}
