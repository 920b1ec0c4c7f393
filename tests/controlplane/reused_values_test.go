//go:build controlplane

package controlplane

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
)

// withEachHelm runs a test with Helm 3, and with both methods of Helm 4. Later upgrades keep the method of the installation.
func withEachHelm(t *testing.T, values string, test func(*testing.T, commanded, helmCommand)) {
	for name, flags := range map[string][]string{"Helm 3": nil, "client side": {"--server-side=false"}, "server side": {"--server-side=true"}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newCommanded(t)
			helm := c.four
			if flags == nil {
				helm = c.three
			}
			helm.run(t, "install", append(productionChart(t, values), flags...)...)
			test(t, c, helm)
		})
	}
}

// documentedUpgrade returns the arguments of the upgrade on a page that sets a value.
func documentedUpgrade(t *testing.T, page, value string) []string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(chart.Root(), "docs", page))
	require.NoError(t, err)
	command := regexp.MustCompile(`helm upgrade .* --reset-then-reuse-values --set (\S*` + regexp.QuoteMeta(value) + `\S*)`).FindSubmatch(text)
	require.NotNil(t, command, "%s has no upgrade that sets %s", page, value)
	return []string{chart.Dir(), "--reset-then-reuse-values", "--set", string(command[1])}
}

func TestAnExternalAutoscalerKeepsItsPods(t *testing.T) {
	t.Parallel()
	const fixed = "{replicas: 5, autoscaling: {enabled: false}, guard: {enabled: false}}"
	withEachHelm(t, fixed, func(t *testing.T, c commanded, helm helmCommand) {
		assert.Equal(t, []int32{5}, c.replicasDuring(t, func() {
			helm.run(t, "upgrade", documentedUpgrade(t, "operations/scale.md", "autoscaling.external")...)
		}))
		c.scale(t, 6)
		assert.Equal(t, []int32{6}, c.replicasDuring(t, func() {
			helm.run(t, "upgrade", chart.Dir(), "--reset-then-reuse-values", "--set", "rollout.maxWait=20m")
			again := productionChart(t, "{autoscaling: {enabled: false, external: true}, guard: {enabled: false}}")
			helm.run(t, "upgrade", append(again, "--reset-then-reuse-values")...)
		}))
	})
}

// TestDocumentedNullsRemoveTheirValues also upgrades once more, because Helm treats a stored null unlike a new one.
func TestDocumentedNullsRemoveTheirValues(t *testing.T) {
	slowtest.Skip(t)
	t.Parallel()
	const values = `
guard: {enabled: false}
strictMode: {maxDiskUsagePercent: 77}
quotas: {maxDiskUsagePercent: null}
collection: {vectorsOnDisk: true}
config: {storage: {recovery_mode: a-reason}}
auth: {tokens: {shop: {collections: {orders: read}}, support: {collections: {chats: read, tickets: read}}}}
`
	withEachHelm(t, values, func(t *testing.T, c commanded, helm helmCommand) {
		manifest := func() string {
			text, err := helm.try(t, "get", "manifest", c.name)
			require.NoError(t, err)
			return text
		}
		for _, step := range []struct{ page, value, gone string }{
			{"alerts/QdrantRecoveryMode.md", "recovery_mode=null", "a-reason"},
			{"applications.md", "auth.tokens.shop=null", "token-shop"},
			{"applications.md", "collections.chats=null", `"chats"`},
			{"operations/upgrade.md", "maxDiskUsagePercent=null", `max_disk_usage_percent\":77`},
		} {
			require.Contains(t, manifest(), step.gone)
			helm.run(t, "upgrade", documentedUpgrade(t, step.page, step.value)...)
			assert.NotContains(t, manifest(), step.gone, step.value)
		}
		before := manifest()
		assert.Contains(t, before, `"tickets"`)
		helm.run(t, "upgrade", chart.Dir(), "--reset-then-reuse-values")
		assert.Equal(t, before, manifest())
	})
}
