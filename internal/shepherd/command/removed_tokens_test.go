package command_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/shepherdtest"
)

func TestRemovedTokens(t *testing.T) {
	t.Parallel()
	const ofRelease = `auth: {tokens: {shop: {collections: {docs: read}}, support: {collections: {docs: read, a.b: write}}}}`
	for name, c := range map[string]struct {
		release, file, out, said string
		code                     int
	}{
		"a token and a right": {
			release: ofRelease, file: `auth: {tokens: {support: {collections: {docs: read}}}}`,
			out: "--set auth.tokens.shop=null\n--set 'auth.tokens.support.collections.a\\.b=null'\n",
		},
		"a file without tokens":    {release: ofRelease, file: `replicas: 3`, said: "the token shop stays valid"},
		"a release without values": {release: "null\n", file: ofRelease},
		"a failed helm":            {file: ofRelease, code: 1, said: "the standard input is empty"},
	} {
		file := filepath.Join(t.TempDir(), "values.yaml")
		require.NoError(t, os.WriteFile(file, []byte(c.file), 0o600))
		code, out, said := (&shepherdtest.Release{In: c.release}).Run(t.Context(), "removed-tokens", "-f", file)
		assert.Equal(t, c.code, code, name)
		assert.Equal(t, c.out, out, name)
		assert.Contains(t, said, c.said, name)
	}
}
