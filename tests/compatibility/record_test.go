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

// deprecated matches the names and packages that docs/compatibility.md calls deprecated. A record leaves them out, so that
// it does not bind later releases to them. `vector load` still has --profile and QDRANT_PROFILE.
var deprecated = regexp.MustCompile(`^(` + strings.Join([]string{
	`value (pdb|autoscaling\.scale(Up|Down)|persistence\.scratch)(\..+)?`,
	`value (collection\.(vectors|payload)OnDisk|hnsw\.onDisk|tls\.enabled)`,
	`value strictMode\.max(ResidentMemory|DiskUsage)Percent`,
	`command cmd/vector( .+)?`,
	`command client/cmd/vector query (--profile|QDRANT_PROFILE)`,
	`json vector (payload_)?on_disk`,
	`pkg-(vector|qdranttest)\.gz`,
}, "|") + `)$`)

// TestRecord writes the record of the release RELEASE from its source tree in TREE.
func TestRecord(t *testing.T) {
	tree, record := os.Getenv("TREE"), filepath.Join(releases, os.Getenv("RELEASE"))
	require.NoDirExists(t, record, "the record of a release never changes")
	client := filepath.Dir(existing(tree, "client/vector", "pkg/vector")[0])
	names := slices.DeleteFunc(surface(t, tree), deprecated.MatchString)
	files := map[string][]byte{
		"names.txt":                []byte(strings.Join(names, "\n") + "\n"),
		"defaults.yaml":            regexp.MustCompile(`(?m)^ *(#.*)?\n`).ReplaceAll(read(t, tree, "charts/qdrant/values.yaml"), nil),
		"examples/example_test.go": read(t, tree, client, "vector/example_test.go"),
		"examples/main_test.go":    bytes.ReplaceAll(read(t, "testdata/main_test.go"), []byte(module+"client"), []byte(module+client)),
	}
	for _, page := range existing(tree, "README.md", "docs/client/README.md") {
		for _, line := range regexp.MustCompile(`(?m)^ *(vector( \S+)+)`).FindAllSubmatch(read(t, tree, page), -1) {
			files["commands.txt"] = fmt.Appendf(files["commands.txt"], "%s\n", line[1])
		}
	}
	for _, file := range glob(t, tree, "values", "*.yaml") {
		files["values/"+filepath.Base(file)] = read(t, file)
	}
	for name, p := range public(t, tree) {
		if deprecated.MatchString(name) {
			continue
		}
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
}
