package render

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/client/vectorcommand"
	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
)

func sizedValues(t *testing.T, flags string) string {
	t.Helper()
	var out strings.Builder
	streams := commandline.Streams{Out: &out, Err: t.Output()}
	require.Zero(t, commandline.Run(t.Context(), vectorcommand.Root("test", os.Getenv, streams), strings.Fields("size --output values "+flags), streams))
	return out.String()
}

func TestTheLargeProfileIsTheOutputOfVectorSize(t *testing.T) {
	t.Parallel()
	profile, err := os.ReadFile(filepath.Join(chart.Root(), "values", "values-large.yaml"))
	require.NoError(t, err)
	assert.Equal(t, sizedValues(t, "--points 100M --dimensions 768"), string(profile))
}

func TestSizedValuesRender(t *testing.T) {
	t.Parallel()
	for _, flags := range []string{"1k --copies 1 --quantization none", "50M --copies 1", "5M --copies 3 --quantization turbo", "2B --quantization binary", "1B"} {
		values := sizedValues(t, "--dimensions 768 --points "+flags)
		server := chart.Render(t, values, chart.Scenario("values-prod.yaml")).StatefulSet(t, chart.Fullname).Spec.Template.Spec.Containers[0]
		assert.Contains(t, values, "limits: {memory: "+server.Resources.Limits.Memory().String()+"}")
	}
}
