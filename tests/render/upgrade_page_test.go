package render

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
)

// With --reset-then-reuse-values, Helm merges the files of the command over the values of the release.
func TestTheDocumentedUpgradeKeepsTheDefaultInstallation(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile(filepath.Join(chart.Root(), "docs", "operations", "upgrade.md"))
	require.NoError(t, err)
	named := regexp.MustCompile(`-f qdrant/(values-\S+\.yaml)`).FindAllStringSubmatch(string(page), -1)
	require.NotEmpty(t, named)

	layers := slices.Clone(chart.PartsOfTheDefault)
	installed := chart.Render(t, "", chart.Published(), chart.Over(layers...))
	for _, file := range named {
		layers = append(layers, file[1])
	}
	upgraded := chart.Render(t, "", chart.Published(), chart.Over(layers...))
	assert.Equal(t, installed.All, upgraded.All)
}
