package declaration

import (
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

// Digests returns a digest for each key of the declarations that both regions of a pair must share, by section. They
// are of the values as they were written, so releases with other types or defaults calculate the same ones.
func (f File) Digests() map[string]map[string]string {
	return map[string]map[string]string{
		"collections": digests(f.Collections.written),
		"aliases":     digests(f.Aliases.written),
		// The application may run in another namespace in each region.
		"auth.tokens": digests(f.Tokens.written, "namespace"),
	}
}

// digests has a member NAME.KEY for each key of a declaration, and NAME for a declaration without keys.
func digests(declarations map[string]any, ignored ...string) map[string]string {
	all := map[string]string{}
	for name, declared := range declarations {
		members, _ := declared.(map[string]any)
		if len(members) == 0 {
			all[name] = marks.Digest(declared)
		}
		for key, value := range members {
			if !slices.Contains(ignored, key) {
				all[name+"."+key] = marks.Digest(value)
			}
		}
	}
	return all
}
