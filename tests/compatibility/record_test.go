//go:build record

package compatibility

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/tools/go/gcexportdata"
)

// deprecated matches the names that docs/compatibility.md calls deprecated. A record leaves their names out;
// TestEarlierSpellings covers them.
var deprecated = regexp.MustCompile(`^command cmd/shepherd \S+ (--quiet-for|SHEPHERD_QUIET_FOR)$|^value (` + strings.Join([]string{
	`(pdb|autoscaling\.scale(Up|Down)|persistence\.scratch)(\..+)?`,
	`collection\.(vectors|payload)OnDisk|hnsw\.onDisk|tls\.enabled|recovery\.bySidecar|standby\.deletesRpo`,
	`strictMode\.max(ResidentMemory|DiskUsage)Percent`,
}, "|") + `)$`)

// TestRecord writes the record of the release RELEASE from its source tree in TREE, and leaves only the values of the one before.
func TestRecord(t *testing.T) {
	tree, record := os.Getenv("TREE"), filepath.Join(releases, os.Getenv("RELEASE"))
	require.NoDirExists(t, record, "the record of a release never changes")
	before := lastRelease(t)
	require.Less(t, before, record, "the last release must sort last")
	names := slices.DeleteFunc(surface(t, tree), deprecated.MatchString)
	files := map[string][]byte{
		"names.txt":                []byte(strings.Join(names, "\n") + "\n"),
		"defaults.yaml":            regexp.MustCompile(`(?m)^ *(#.*)?\n`).ReplaceAll(read(t, tree, "charts/qdrant/values.yaml"), nil),
		"examples/example_test.go": read(t, tree, "client/vector/example_test.go"),
		"examples/main_test.go":    read(t, "testdata/main_test.go"),
	}
	for _, page := range []string{"README.md", "docs/client/README.md"} {
		for _, line := range regexp.MustCompile(`(?m)^ *(vector( \S+)+)`).FindAllSubmatch(read(t, tree, page), -1) {
			files["commands.txt"] = fmt.Appendf(files["commands.txt"], "%s\n", line[1])
		}
	}
	for _, file := range glob(t, tree, "values", "*.yaml") {
		files["values/"+filepath.Base(file)] = read(t, file)
	}
	for name, p := range public(t, tree) {
		var data bytes.Buffer
		compressed := gzip.NewWriter(&data)
		// Without positions, which have paths of this machine.
		require.NoError(t, errors.Join(gcexportdata.Write(compressed, token.NewFileSet(), p.Types), compressed.Close()))
		files["api/"+name] = data.Bytes()
	}
	for name, content := range files {
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(record, name)), 0o755))
		require.NoError(t, os.WriteFile(filepath.Join(record, name), content, 0o600))
	}
	for _, name := range []string{"names.txt", "commands.txt", "api", "examples"} {
		require.NoError(t, os.RemoveAll(filepath.Join(before, name)))
	}
}
