package project

import (
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/dev/repository"
)

func TestProgramsCompileWithTheFlagsOfTheMakefile(t *testing.T) {
	t.Parallel()
	assert.Contains(t, strings.Split(read(t, "Makefile"), "\n"), "COMPILER_FLAGS := "+repository.CompilerFlags)
}

// A test that is renamed would otherwise leave the gate unnoticed.
func TestTheEssentialTestsExist(t *testing.T) {
	t.Parallel()
	essential := regexp.MustCompile(`\./(\S+):(Test\w+)`).FindAllStringSubmatch(read(t, "Makefile"), -1)
	require.NotEmpty(t, essential)
	for _, match := range essential {
		files, err := fs.Glob(os.DirFS(root), match[1]+"/*_test.go")
		require.NoError(t, err)
		declares := func(file string) bool { return strings.Contains(read(t, file), "\nfunc "+match[2]+"(") }
		assert.True(t, slices.ContainsFunc(files, declares), "ESSENTIAL names %s, which does not exist", match[0])
	}
}
