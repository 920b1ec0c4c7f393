//go:build controlplane

package controlplane

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
)

// withProfiles returns the arguments for the chart with some profiles. No kubelet would run its hooks.
func withProfiles(t *testing.T, profiles ...string) []string {
	t.Helper()
	return append(chartWith(t, profiles, "volumeSnapshots: {enabled: false}"), "--no-hooks")
}

func TestTheRecommendedFileUpgradesItsThreeProfiles(t *testing.T) {
	t.Parallel()
	c := newCommanded(t)
	c.three.run(t, "install", withProfiles(t, chart.PartsOfTheDefault...)...)
	before, err := c.three.try(t, "get", "manifest", c.name)
	require.NoError(t, err)
	for _, flag := range []string{"--reset-then-reuse-values", "--reset-values"} {
		c.three.run(t, "upgrade", append(withProfiles(t, chart.DefaultProfiles...), flag)...)
		after, err := c.three.try(t, "get", "manifest", c.name)
		require.NoError(t, err)
		assert.Equal(t, before, after, flag)
	}
}

func TestTheRecommendedFileIsRefusedOverTheProductionProfile(t *testing.T) {
	t.Parallel()
	c := newCommanded(t)
	c.three.run(t, "install", withProfiles(t, "values-prod.yaml")...)
	_, err := c.three.try(t, append([]string{"upgrade", c.name}, withProfiles(t, chart.DefaultProfiles...)...)...)
	require.ErrorContains(t, err, "tls.p2p: ")
	assert.ErrorContains(t, err, "upgrade with the profiles that you installed with")
}
