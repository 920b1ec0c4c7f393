// Package strictmode tells what the strict mode of a collection refuses.
package strictmode

import "github.com/qdrant/go-client/qdrant"

// RefusesExact reports whether search_allow_exact is off, which refuses exact counts as well as exact searches.
func RefusesExact(info *qdrant.CollectionInfo) bool {
	strict := info.GetConfig().GetStrictModeConfig()
	return strict.GetEnabled() && strict.SearchAllowExact != nil && !strict.GetSearchAllowExact()
}

// Of returns the limits that a collection enforces; nil, whose limits are all 0, if its strict mode is off.
func Of(info *qdrant.CollectionInfo) *qdrant.StrictModeConfig {
	if strict := info.GetConfig().GetStrictModeConfig(); strict.GetEnabled() {
		return strict
	}
	return nil
}

// Within returns n, or a lower limit. A limit of 0 is none.
func Within[L uint32 | uint64](n int, limit L) int {
	if limit > 0 && uint64(limit) < uint64(n) {
		return int(limit)
	}
	return n
}

// PeerTimeout is the timeout in seconds with which Qdrant forwards a write by default. No call reports another one.
const PeerTimeout = 60

// RefusesPeers reports whether a collection would refuse the writes that other peers forward.
func RefusesPeers(info *qdrant.CollectionInfo) bool {
	most := Of(info).GetMaxTimeout()
	return most > 0 && most < PeerTimeout
}
