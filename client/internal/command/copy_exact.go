package command

import (
	"fmt"
	"maps"
	"slices"
)

const inexactAdvice = "switch to the source itself, for example with vector promote, or accept the change with --exact=false"

// checkExactSource refuses a source of which no copy can be exact.
func (c *copying) checkExactSource(source *origin) error {
	name := source.c.Name()
	if source.info.Raw.GetConfig().GetMetadata()[restoreMark] != nil {
		return fmt.Errorf("nothing is copied: the restore of collection %s has not finished; run that restore again", name)
	}
	// A copy of the missing points may run beside writers, and the next one adds what it has not seen.
	if doubt := doubtOf(source.info.Raw); doubt != "" && !c.onlyMissing {
		return fmt.Errorf("nothing is copied from collection %s: %s; stop its writers, and try again when it is green", name, doubt)
	}
	if source.losesPrecision() {
		return fmt.Errorf("nothing is copied: collection %s has the datatype turbo4, which changes vectors that are written again; %s", name, inexactAdvice)
	}
	return nil
}

// checkExactPoint refuses a point that may have been rounded on its way from the source.
func checkExactPoint(one document) error {
	for _, name := range slices.Sorted(maps.Keys(one.Payload)) {
		if mayBeRounded(one.Payload[name]) {
			return fmt.Errorf("point %s is not copied: its field %s has a number above 2^63-1, which the server rounds over gRPC; "+
				"leave such points out with --filter, %s", one.ID, name, inexactAdvice)
		}
	}
	return nil
}
