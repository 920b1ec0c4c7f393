// Package strictmode tells what the strict mode of a collection refuses.
package strictmode

import "github.com/qdrant/go-client/qdrant"

// RefusesExact reports whether search_allow_exact is off, which refuses exact counts as well as exact searches.
func RefusesExact(info *qdrant.CollectionInfo) bool {
	strict := info.GetConfig().GetStrictModeConfig()
	return strict.GetEnabled() && strict.SearchAllowExact != nil && !strict.GetSearchAllowExact()
}
