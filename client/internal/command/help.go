package command

import (
	"github.com/spf13/cobra"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
)

var helpExamples = map[string]string{
	"load":     "vector load docs.parquet --collection docs --wait",
	"query":    "vector query docs --like 42 --limit 5",
	"export":   "vector export docs docs.parquet",
	"copy":     "vector copy docs docs_v2 --shards 6",
	"migrate":  "vector migrate --target old:6334 --to new:6334 --plan",
	"inspect":  "vector inspect docs",
	"tune":     "vector tune docs --recall 0.95 --save",
	"size":     "vector size --points 100M --dimensions 768",
	"verify":   "vector verify docs_v2 --min-points 1000",
	"promote":  "vector promote docs_v2 --alias live",
	"rollback": "vector rollback --alias live",
}

var flagGroups = map[string][]string{
	"Embedding": {
		"embed", "embed-url", "embed-model", "embed-api-key-file", "embed-batch", "embed-dimensions",
		"embed-requests", "embed-fields", "embed-query-fields", "embed-document-prefix", "embed-query-prefix", "bm25",
		"bm25-language",
	},
	"Destination": {"to", "to-api-key-file", "to-tls", "to-ca", "to-cert", "to-key", "to-server-name"},
}

var loadFlagGroups = map[string][]string{
	"New Collection": {
		"distance", "ef-construct", "m", "on-disk", "profile", "quantization", "replication-factor", "settings",
		"shards", "write-consistency-factor", "index",
	},
	"File": {
		"format", "csv-dialect", "id-column", "vector-column", "payload", "no-payload", "type", "first-id",
		"name-ids", "number", "allow-duplicates", "max-row-mib", "skip-bad-rows", "bad-rows-file",
	},
	"Transfer": {
		"batch-bytes", "streams", "max-streams", "defer-index", "continue", "restart", "progress-file",
	},
}

// described completes the help of a command.
func described(cmd *cobra.Command) *cobra.Command {
	cmd.Example = "  " + helpExamples[cmd.Name()]
	group := func(groups map[string][]string) {
		for title, names := range groups {
			commandline.Of(cmd.Flags()).Group(title, names...)
		}
	}
	group(flagGroups)
	if cmd.Name() == "load" {
		group(loadFlagGroups)
	}
	return cmd
}
