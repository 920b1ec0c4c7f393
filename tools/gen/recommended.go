package main

import (
	"os"
	"path/filepath"

	"github.com/qdrant-shepherd/shepherd/internal/dev/gen/profiles"
)

const recommendedHeader = `# The default installation, for a new production release: three peers with three replicas, API keys, TLS and a proxy.
#   make install OCI_REGISTRY=REGISTRY NAMESPACE=NAMESPACE
# With Helm, it needs the Secret qdrant-keys, and an image in shepherd.image.repository (docs/install.md):
#   helm install q charts/qdrant -f values/values-recommended.yaml
# Backups are off until you configure a bucket: see docs/operations/backup.md.
#
# "make generate" writes this file from values-prod.yaml, values-hardened.yaml and values-low-latency.yaml, and it replaces
# exactly those three. Upgrade an existing release with the profiles that you installed it with.
# Never put values-large.yaml on top of this file: that goes on top of values-prod.yaml.
#
# Requirements, which "kubectl shepherd preflight" checks:
`

func writeRecommended(directory string, check bool) error {
	var parts [][]byte
	for _, name := range []string{"values-prod.yaml", "values-hardened.yaml", "values-low-latency.yaml"} {
		part, err := os.ReadFile(filepath.Join(directory, name))
		if err != nil {
			return err
		}
		parts = append(parts, part)
	}
	merged, err := profiles.Merge(recommendedHeader, parts...)
	if err != nil {
		return err
	}
	return update(filepath.Join(directory, "values-recommended.yaml"), merged, check)
}
