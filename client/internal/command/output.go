package command

import (
	"encoding/json"
	"fmt"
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

// writeResult writes a result as --output says.
func writeResult(s *settings, output string, result fmt.Stringer) error {
	if output == "json" {
		return writeJSON(s.process.Out, result)
	}
	_, err := fmt.Fprint(s.process.Out, result)
	return err
}
