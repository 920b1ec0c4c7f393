package sequences

import (
	"encoding/json"
	"net/http"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// check compares the primary with the model.
func (w *world) check() {
	w.primary.settle()
	w.checkAliases(w.primary)
	for signed, name := range w.delivered {
		w.checkToken(signed, name)
	}
	for name, signed := range w.inUse {
		declared := w.observable(w.values.tokens[name].rights)
		require.Equal(w.t, declared, w.rightsOf(w.primary, signed), "the rights of the token that %s holds", name)
	}
}

// checkAliases asks each peer of a region, and so reads each replica.
func (w *world) checkAliases(r *region) {
	require.ElementsMatch(w.t, w.names(), w.collectionsOf(r), "the collections of %s", r.name)
	aliases, err := r.api.Aliases(w.t.Context())
	require.NoError(w.t, err)
	require.Equal(w.t, w.aliases, aliases, "the aliases of %s", r.name)
	for _, peer := range r.cluster.Seeds {
		for alias := range aliases {
			served := w.served(peer, alias)
			require.Equal(w.t, w.expected(alias, served), served, "the versions of the points that %s serves in %s", alias, r.name)
		}
	}
}

func (w *world) served(peer *clusterapi.Client, alias string) map[uint64]int {
	page, err := peer.Scroll(w.t.Context(), alias, clusterapi.ScrollRequest{Limit: ids, WithPayload: true})
	require.NoError(w.t, err)
	versions := map[uint64]int{}
	for _, p := range page.Points {
		var version int
		require.NoError(w.t, json.Unmarshal(p.Payload["version"], &version))
		versions[p.ID.Num] = version
	}
	return versions
}

// checkToken requires that a token allows no more than is declared now, for no longer, and nothing once it is revoked.
func (w *world) checkToken(signed, name string) {
	has := token{rights: w.rightsOf(w.primary, signed), lifeDays: w.lifeDaysOf(signed)}
	if !has.declared() {
		return
	}
	require.False(w.t, w.revoked[signed], "a revoked token of %s has the rights %v", name, has.rights)
	declared := w.values.tokens[name]
	has.revision = declared.revision
	require.False(w.t, declared.revokes(has), "a token of %s has %+v, which is more than the declared %+v", name, has, declared)
}

func (w *world) rightsOf(r *region, signed string) (rights [2]right) {
	api := clusterapi.New(r.Servers[0].URL(), signed)
	for i, alias := range declaredAliases {
		_, err := api.Scroll(w.t.Context(), alias, clusterapi.ScrollRequest{Limit: 1})
		if !w.allowed(err) {
			continue
		}
		rights[i] = read
		// No point has this id.
		if w.allowed(api.DeletePoints(w.t.Context(), alias, nil, []clusterapi.PointID{clusterapi.NumID(ids)})) {
			rights[i] = write
		}
	}
	return w.observable(rights)
}

// observable leaves out the right to write to an alias that is gone. The server first checks that a token names the
// alias, then looks for the collection, and only then checks that right.
func (m model) observable(rights [2]right) [2]right {
	for i, alias := range declaredAliases {
		if m.aliases[alias] == "" {
			rights[i] = min(rights[i], read)
		}
	}
	return rights
}

func (w *world) allowed(err error) bool {
	if clusterapi.HasStatus(err, http.StatusUnauthorized) || clusterapi.HasStatus(err, http.StatusForbidden) {
		return false
	}
	if !clusterapi.HasStatus(err, http.StatusNotFound) {
		require.NoError(w.t, err)
	}
	return true
}

func (w *world) lifeDaysOf(signed string) int {
	var claims jwt.RegisteredClaims
	_, _, err := jwt.NewParser().ParseUnverified(signed, &claims)
	require.NoError(w.t, err)
	if claims.ExpiresAt == nil {
		return forever
	}
	return int(claims.ExpiresAt.Sub(claims.IssuedAt.Time) / (24 * time.Hour))
}
