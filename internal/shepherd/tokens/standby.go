package tokens

import (
	"context"
	"maps"
	"net/http"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/declaration"
)

// issued returns the claims that the collection records for a token; zero if it has none.
func (s ids) issued(name string) claims {
	for _, id := range slices.Sorted(maps.Keys(s.claims)) {
		if s.claims[id].Name == name {
			return s.claims[id]
		}
	}
	return claims{}
}

// Mismatches says which tokens do not work in both regions, or would be revoked by a promotion.
func Mismatches(ctx context.Context, standby *clusterapi.Client, declared declaration.Section[declaration.Token]) (found []string) {
	all, err := readIDs(ctx, standby)
	if err != nil && !clusterapi.HasStatus(err, http.StatusNotFound) {
		return []string{"the tokens could not be compared: " + err.Error()}
	}
	names := declared.Names()
	for _, c := range all.claims {
		names = append(names, c.Name)
	}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		if have, want := all.issued(name), declared.Valid[name]; have.Revision != want.Revision || !slices.Equal(have.Access, accessOf(want)) {
			found = append(found, "token "+name+" differs from the primary's, or one region lacks it: give both releases the same auth.tokens and slo.collections")
		}
	}
	return found
}
