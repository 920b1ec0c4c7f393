package main

import (
	"cmp"
	"fmt"
	"os"

	"sigs.k8s.io/yaml"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/preflight"
)

// describeServer names the version of Qdrant that the values install, and the newest patches that the chart knows.
func describeServer(chartFile string, values preflight.Values) (string, error) {
	text, err := os.ReadFile(chartFile)
	if err != nil {
		return "", fmt.Errorf("reading the chart: %w; run make install at the root of the repository", err)
	}
	var chart struct {
		AppVersion  string
		Annotations map[string]string
	}
	if err := yaml.Unmarshal(text, &chart); err != nil {
		return "", fmt.Errorf("reading %s: %w", chartFile, err)
	}
	image, _ := values["image"].(map[string]any)
	digest, _ := image["digest"].(string)
	tag, _ := image["tag"].(string)
	return fmt.Sprintf("%s; the newest patches are %s (image.tag) and %s (with image.allowUntestedMinor)",
		cmp.Or(digest, tag, chart.AppVersion),
		chart.AppVersion,
		chart.Annotations["qdrant-shepherd.io/newest-untested-patch"]), nil
}
