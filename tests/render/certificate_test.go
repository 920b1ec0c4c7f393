package render

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
	"github.com/qdrant-shepherd/shepherd/tests/internal/manual"
)

func certificateOf(o chart.Objects) string {
	for _, object := range o.All {
		if object.Kind == "Certificate" {
			return object.Text
		}
	}
	return ""
}

func TestTheCertificateForVault(t *testing.T) {
	t.Parallel()
	blocks := manual.Blocks(t, "operations/certificates.md")
	var examples []string
	for _, block := range blocks {
		if block.Heading == "cert-manager" {
			examples = append(examples, block.Text)
		}
	}
	usual := certificateOf(chart.Render(t, examples[0], chart.DefaultInstallation()))
	assert.Contains(t, usual, "renewBefore: 2592000s")
	assert.NotRegexp(t, "commonName|renewBeforePercentage", usual)

	vault := certificateOf(chart.Render(t, examples[1], chart.DefaultInstallation()))
	assert.Contains(t, vault, `commonName: "q-qdrant"`)
	assert.Contains(t, vault, "renewBeforePercentage: 33")
	assert.NotContains(t, vault, "renewBefore:", "cert-manager refuses both together")
}
