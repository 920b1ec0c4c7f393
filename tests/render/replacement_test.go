package render

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"

	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
)

func TestThePageNamesAllThatAReplacementEmpties(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile(filepath.Join(chart.Root(), "docs", "operations", "helm.md"))
	require.NoError(t, err)
	described := strings.NewReplacer(
		"q-qdrant-token-shop", "Secrets of the tokens", "q-qdrant-backup", "ConfigMaps of backups", "q-qdrant-volumes", "and volume snapshots")
	const features = "\nbackup: {enabled: true, suspend: true, store: {bucket: b}}\nauth: {tokens: {shop: {collections: {c: read}}}}"
	each(t, map[string]string{
		"shepherd":     "tls: {issuer: shepherd}",
		"cert-manager": "tls: {issuer: certManager, certManager: {issuerName: a}}",
		"a Secret":     "tls: {issuer: secret, existingSecret: own}",
	}, func(t *testing.T, issuer string) {
		var empty []string
		for _, object := range chart.Render(t, issuer+features, chart.DefaultInstallation()).All {
			configMap, isConfigMap := object.Typed.(*corev1.ConfigMap)
			_, isSecret := object.Typed.(*corev1.Secret)
			if isSecret || isConfigMap && len(configMap.Data) == 0 {
				empty = append(empty, object.Typed.GetName())
			}
		}
		require.Contains(t, empty, "q-shepherd")
		for _, name := range empty {
			assert.Contains(t, string(page), described.Replace(name))
		}
	})
}
