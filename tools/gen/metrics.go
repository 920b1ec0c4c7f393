package main

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
)

const metricsHead = `# Metrics

These are the metrics of shepherd and of the Go client, as their sources declare them.
[Monitoring](../monitoring.md) says where they are served, and links those of Qdrant itself.
The client also has the usual metrics of a gRPC client, whose names begin with vector_grpc_client.

| metric | meaning |
| --- | --- |
`

// metricDeclaration matches a name, and then its help.
var metricDeclaration = regexp.MustCompile(`"(?:shepherd_)?([a-z_]+)",\s*(?:Help:\s*)?"([A-Z0-9]\w* (?:[^"\\]|\\.)*)"`)

// writeMetrics reads the sources, because no process registers all metrics, and most appear only with a sample.
func writeMetrics(root, page string, check bool) error {
	help := map[string]string{}
	for directory, prefix := range map[string]string{"internal": "shepherd_", "client": "vector_"} {
		if err := findMetrics(os.DirFS(root), directory, func(name, text string) { help[prefix+name] = text }); err != nil {
			return fmt.Errorf("looking for metrics in %s: %w", directory, err)
		}
	}
	text := []byte(metricsHead)
	for _, name := range slices.Sorted(maps.Keys(help)) {
		text = fmt.Appendf(text, "| `%s` | %s |\n", name, help[name])
	}
	return update(page, text, check)
}

func findMetrics(tree fs.FS, directory string, found func(name, help string)) error {
	return fs.WalkDir(tree, directory, func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		source, err := fs.ReadFile(tree, path)
		if strings.Contains(string(source), "client_golang/prometheus") {
			for _, match := range metricDeclaration.FindAllStringSubmatch(string(source), -1) {
				found(match[1], match[2])
			}
		}
		return err
	})
}
