package vectorfile

import (
	"fmt"
	"regexp"
	"slices"
)

var mapOfLists = regexp.MustCompile(`^\{\s*"[^"]*"\s*:\s*\[\s*[-\d]`)

// explainMap returns how to load an object whose keys are IDs, or nil if the members are not those of such a map. A row
// may look the same, so this is only asked of a file that cannot be read.
func explainMap(members []member, o Options) error {
	lists := len(slices.DeleteFunc(slices.Clone(members), func(m member) bool { return !listOfNumbers.Match(m.start) }))
	// Among many words, some are the names of columns.
	isRow := len(members) < manyDimensions && slices.ContainsFunc(members, func(m member) bool { return isWanted(m.name, o) })
	inner := slices.IndexFunc(members, func(m member) bool { return mapOfLists.Match(m.start) })
	var form, program string
	switch {
	case isRow:
		return nil
	case lists > 1 && 2*lists > len(members):
		form, program = "it is a map from IDs to vectors", "to_entries[]|{id:.key,vector:.value}"
	case len(members) > 1 && shareFirstKey(members):
		form, program = "it is a map from IDs to rows", "to_entries[]|{id:.key}+.value"
	case inner >= 0 && lists == 0:
		form = fmt.Sprintf("its member %s is a map from IDs to vectors", members[inner].name)
		program = fmt.Sprintf(".%q|to_entries[]|{id:.key,vector:.value}", members[inner].name)
	default:
		return nil
	}
	return fmt.Errorf("%s; pipe it through jq -c '%s' into vector load -, with --name-ids if the IDs are names", form, program)
}
