package project

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var logCall = regexp.MustCompile(`(?i)\blog\.(Debug|Info|Warn|Error|Log)(Context)?$|reporter\.say$`)

// logFields has what a call must name if its arguments mention something.
var logFields = map[*regexp.Regexp]*regexp.Regexp{
	regexp.MustCompile(`\b(err|\w+Err)\b`):                             regexp.MustCompile(`"error"|logfield\.Error`),
	regexp.MustCompile(`\b(task|at|m|f\.move)\.String\(\)`):            regexp.MustCompile(`logfield\.Shard|fieldsOf`),
	regexp.MustCompile(`(collection|shard) " \+|(collection|shard) %`): regexp.MustCompile(`logfield\.(Collection|Shard)`),
}

func TestLogLinesHaveTheirFields(t *testing.T) {
	t.Parallel()
	files, calls := token.NewFileSet(), 0
	check := func(node ast.Node) bool {
		call, isCall := node.(*ast.CallExpr)
		if !isCall || !logCall.MatchString(types.ExprString(call.Fun)) {
			return true
		}
		calls++
		for mention, field := range logFields {
			if text := types.ExprString(call); mention.MatchString(text) {
				assert.Regexp(t, field, text, files.Position(call.Pos()).String())
			}
		}
		return true
	}
	for _, directory := range []string{"shepherd", "backup", "standby"} {
		require.NoError(t, filepath.WalkDir(filepath.Join(root, "internal", directory), func(path string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}
			file, err := parser.ParseFile(files, path, nil, 0)
			ast.Inspect(file, check)
			return err
		}))
	}
	assert.Greater(t, calls, 100)
}
