package preflight

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"github.com/qdrant-shepherd/shepherd/internal/helmvalues"
)

func TestWhichTokensAndRightsAreRemoved(t *testing.T) {
	t.Parallel()
	parse := func(text string) (values Values) {
		require.NoError(t, yaml.Unmarshal([]byte(text), &values))
		return values
	}
	const shop, both = `shop: {collections: {docs: read}}`, `support: {revision: 2, collections: {docs: read, "a.b,c": write}}`
	const ofRelease = `auth: {existingSecret: keys, tokens: {gone: null, ` + shop + `, ` + both + `}}`
	for name, c := range map[string]struct {
		files, left string
		sets        []string
	}{
		"files without tokens": {files: `auth: {revision: 1}`, left: `gone: null, ` + shop + `, ` + both},
		"all of them":          {files: `auth: {tokens: {` + shop + `, ` + both + `}}`, left: `gone: null, ` + shop + `, ` + both},
		"a token":              {files: `auth: {tokens: {` + both + `}}`, left: both, sets: []string{"auth.tokens.shop=null"}},
		"one that is null":     {files: `auth: {tokens: {shop: null, ` + both + `}}`, left: both, sets: []string{"auth.tokens.shop=null"}},
		"an empty map":         {files: `auth: {tokens: {}}`, sets: []string{"auth.tokens.shop=null", "auth.tokens.support=null"}},
		"only the line":        {files: "auth:\n  tokens:\n", sets: []string{"auth.tokens.shop=null", "auth.tokens.support=null"}},
		"a right, but not the revision": {
			files: `auth: {tokens: {` + shop + `, support: {collections: {docs: read}}}}`, left: shop + `, support: {revision: 2, collections: {docs: read}}`,
			sets: []string{`auth.tokens.support.collections.a\.b\,c=null`},
		},
	} {
		release, files := parse(ofRelease), parse(c.files)
		removed := release.TokensNotIn(files)
		var sets []string
		for _, r := range removed {
			sets = append(sets, r.Set())
		}
		assert.Equal(t, c.sets, sets, name)
		after := Values(helmvalues.Merge(release, files)).Without(removed)
		assert.Equal(t, map[string]any(parse("{"+c.left+"}")), section(after, "auth", "tokens"), name)
		assert.Equal(t, "keys", section(after, "auth")["existingSecret"], name)
		assert.Equal(t, parse(ofRelease), release, "%s: the plan compares with the release's values", name)
	}
}
