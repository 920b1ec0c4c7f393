package command

import (
	"encoding/json"
	"io"
	"slices"
	"strings"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
)

// checkOutput accepts text, json and the given words for --output.
func checkOutput(word string, more ...string) error {
	if words := append([]string{"text", "json"}, more...); !slices.Contains(words, word) {
		return commandline.Usage("--output: %q is not one of %s", word, strings.Join(words, ", "))
	}
	return nil
}

func writeJSON(out io.Writer, value any) error {
	encoder := json.NewEncoder(out)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", "  ")
	return encoder.Encode(value)
}
