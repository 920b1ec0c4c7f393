package render

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"helm.sh/helm/v3/pkg/strvals"
	batchv1 "k8s.io/api/batch/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/qdrant-shepherd/shepherd/internal/helmvalues"
	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
	"github.com/qdrant-shepherd/shepherd/tests/internal/manual"
)

// valuesOfPage returns the blocks of YAML that are no Kubernetes objects.
func valuesOfPage(t *testing.T, page string) (values []string) {
	t.Helper()
	object := regexp.MustCompile(`^(apiVersion|spec):`)
	placeholders := strings.NewReplacer("NAMESPACE", chart.Namespace)
	for _, block := range manual.Blocks(t, page) {
		if block.Language == "yaml" && !object.MatchString(block.Text) {
			values = append(values, placeholders.Replace(block.Text))
		}
	}
	return values
}

// afterUpgrades renders the default installation after one upgrade for each block, with the values that it keeps.
func afterUpgrades(t *testing.T, blocks ...string) chart.Objects {
	t.Helper()
	kept := map[string]any{}
	for _, block := range blocks {
		kept = helmvalues.Merge(kept, chart.Values(t, block))
	}
	text, err := yaml.Marshal(kept)
	require.NoError(t, err)
	return chart.Render(t, string(text), chart.DefaultInstallation())
}

func TestTheValuesOfEachPageApplyInTheirOrder(t *testing.T) {
	t.Parallel()
	docs := filepath.Join(chart.Root(), "docs") + "/"
	top, err := filepath.Glob(docs + "*.md")
	require.NoError(t, err)
	below, err := filepath.Glob(docs + "*/*.md")
	require.NoError(t, err)
	pages := map[string][]string{}
	for _, path := range append(top, below...) {
		page := strings.TrimPrefix(path, docs)
		if values := valuesOfPage(t, page); values != nil {
			pages[page] = values
		}
	}
	delete(pages, "operations/adopt-official-chart.md") // It begins with another chart's release.
	applications := networkingv1.NetworkPolicyPeer{PodSelector: &metav1.LabelSelector{MatchLabels: map[string]string{"qdrant-client": "true"}}}
	setUp := pages["operations/backup.md"][0]
	each(t, pages, func(t *testing.T, blocks []string) {
		applied := []string{setUp}
		for _, block := range blocks {
			applied = append(applied, block)
			policy := afterUpgrades(t, applied...).NetworkPolicy(t, chart.Fullname+"-proxy")
			assert.Contains(t, allowedTo(t, policy, "6333"), applications, block)
		}
	})
}

func TestSeparateRolesNeedNoSharedSecret(t *testing.T) {
	t.Parallel()
	const warning = "their roles are not separate"
	blocks := valuesOfPage(t, "operations/backup.md")
	assert.NotContains(t, afterUpgrades(t, blocks[0]).Notes, warning)
	assert.Contains(t, afterUpgrades(t, blocks[1], blocks[0]).Notes, warning)
	assert.Contains(t, afterUpgrades(t, blocks[0], "backup: {prune: {existingSecret: mine}}").Notes, warning)

	separate := afterUpgrades(t, blocks...)
	assert.NotContains(t, separate.Notes, warning)
	assert.True(t, separate.Has("CronJob", chart.Fullname+"-verify"))
	for _, object := range separate.All {
		assert.NotRegexp(t, `qdrant-store\b`, object.Text, "the page ends by deleting that Secret")
	}
}

func TestBackupsGoOnAfterTheRestoreOfARelease(t *testing.T) {
	t.Parallel()
	restore := valuesOfPage(t, "operations/restore.md")
	suspended := func(blocks ...string) (names []string) {
		for _, object := range afterUpgrades(t, blocks...).All {
			if job, is := object.Typed.(*batchv1.CronJob); is && *job.Spec.Suspend {
				names = append(names, job.Name)
			}
		}
		return names
	}
	assert.Contains(t, suspended(restore[0]), chart.Fullname+"-backup")
	assert.Equal(t, []string{chart.Fullname + "-restore"}, suspended(restore[0], valuesOfPage(t, "operations/backup.md")[0], restore[1]))
}

func TestAStagingCopyRestoresAndPrunesNothing(t *testing.T) {
	t.Parallel()
	section := map[string]string{}
	for _, block := range manual.Blocks(t, "operations/staging.md") {
		section[block.Language] += block.Text
	}
	set := regexp.MustCompile(`--set (\S+)`).FindStringSubmatch(section["bash"])
	require.NotNil(t, set)
	values := chart.Values(t, section["yaml"])
	require.NoError(t, strvals.ParseInto(set[1], values))
	text, err := yaml.Marshal(values)
	require.NoError(t, err)

	objects := chart.Render(t, string(text), chart.Published(), chart.Over("values-dev.yaml"))
	assert.True(t, objects.Has("CronJob", chart.Fullname+"-restore"))
	for _, object := range objects.All {
		if job, is := object.Typed.(*batchv1.CronJob); is {
			assert.True(t, *job.Spec.Suspend, job.Name)
		}
	}
}
