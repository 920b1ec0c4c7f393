// Package manual reads the fenced blocks of the documentation, so that tests run what a reader would copy.
package manual

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/text"

	"github.com/qdrant-shepherd/shepherd/internal/dev/repository"
)

// Block is a fenced block, with the last heading above it.
type Block struct{ Heading, Language, Text string }

// Blocks returns those of a page below docs/, in their order.
func Blocks(t testing.TB, page string) (blocks []Block) {
	t.Helper()
	root, err := repository.Root()
	require.NoError(t, err)
	source, err := os.ReadFile(filepath.Join(root, "docs", page))
	require.NoError(t, err)
	heading := ""
	err = ast.Walk(goldmark.DefaultParser().Parse(text.NewReader(source)), func(node ast.Node, entering bool) (ast.WalkStatus, error) {
		if node.Kind() == ast.KindHeading {
			heading = string(node.Lines().Value(source))
		}
		if block, fenced := node.(*ast.FencedCodeBlock); fenced && entering {
			blocks = append(blocks, Block{heading, string(block.Language(source)), string(block.Lines().Value(source))})
		}
		return ast.WalkContinue, nil
	})
	require.NoError(t, err)
	return blocks
}

// Under returns the first block under a heading.
func Under(t testing.TB, page, heading string) Block {
	t.Helper()
	blocks := Blocks(t, page)
	i := slices.IndexFunc(blocks, func(b Block) bool { return b.Heading == heading })
	require.GreaterOrEqual(t, i, 0, "%s has no block under the heading %q", page, heading)
	return blocks[i]
}
