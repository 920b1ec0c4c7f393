package searchtuning

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	"al.essio.dev/pkg/shellescape"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// This file has the types of indexes. One must have the type of all values: with others, `except` loses numbers under a
// keyword index, and a match of 3 gains 3.0 under an integer index (lib/segment/src/index/field_index/utils.rs).

// longestKeyword keeps whole documents out of the servers' memory.
const longestKeyword = 1024

// schemas has the index of each type. That of integers serves matches, and leaves ranges to the payload.
var schemas = map[string]clusterapi.Object{
	"keyword":  {"type": "keyword"},
	"integer":  {"type": "integer", "lookup": true, "range": false},
	"float":    {"type": "float"},
	"bool":     {"type": "bool"},
	"datetime": {"type": "datetime"},
	"geo":      {"type": "geo"},
	"text":     {"type": "text"},
}

// IndexTypes returns the types that a new index can have.
func IndexTypes() []string { return slices.Sorted(maps.Keys(schemas)) }

// typeFor chooses among the types that a server proposes for a filter. It returns "" for a condition such as is_empty, which
// any index serves: that says nothing about the values, and gains no links.
func typeFor(proposed []string) string {
	if slices.Contains(proposed, "geo") && slices.Contains(proposed, "bool") {
		return ""
	}
	// A range of numbers gets float, because an integer index would ignore a later 9.5.
	for _, indexType := range []string{"keyword", "float", "integer", "datetime", "bool", "geo", "text"} {
		if slices.Contains(proposed, indexType) {
			return indexType
		}
	}
	return ""
}

// fits reports whether an index of a type treats a value as the payload does.
func fits(indexType string, value any) bool {
	switch value := value.(type) {
	case string:
		return fitsString(indexType, value)
	case bool:
		return indexType == "bool"
	case json.Number:
		_, err := value.Int64()
		return indexType == "float" || indexType == "integer" && err == nil
	case map[string]any:
		return indexType == "geo" && within(value["lat"], 90) && within(value["lon"], 180)
	}
	return false
}

func fitsString(indexType, value string) bool {
	switch indexType {
	case "keyword":
		return len(value) <= longestKeyword
	case "datetime":
		return isDate(value)
	}
	return indexType == "text"
}

// dateLayouts are those of the server (DateTimePayloadType in lib/segment/src/types.rs). Go takes fractions after any seconds.
var dateLayouts = []string{
	time.RFC3339, "2006-01-02T15:04:05Z0700", "2006-01-02T15:04:05Z07", "2006-01-02T15:04:05", "2006-01-02T15:04", time.DateOnly,
}

func isDate(text string) bool {
	return !strings.Contains(text, ",") && slices.ContainsFunc(dateLayouts, func(layout string) bool {
		_, err := time.Parse(layout, strings.Replace(text, " ", "T", 1))
		return err == nil
	})
}

func within(value any, bound float64) bool {
	number, _ := value.(json.Number)
	degrees, err := number.Float64()
	return err == nil && -bound <= degrees && degrees <= bound
}

// inLists reports whether a path leads through all elements of a list.
func inLists(field string) bool { return strings.Contains(field, "[]") }

const twoBounds = "A range with both gt and gte ignores gte, and one with both lt and lte ignores lte, so it can match more."

// differences says what can match differently once a field has an index.
func differences(field, indexType string) (all []string) {
	if inLists(field) {
		all = append(all, "An is_empty or is_null of this field then looks at the whole point, and no longer at each object of the list. "+
			"A nested filter misses points, and a delete can remove those that its must_not excludes.")
	}
	switch indexType {
	case "integer":
		all = append(all, "A match of 3 also finds a later 3.0.")
	case "float":
		all = append(all, "A range of dates compares the numbers as microseconds since 1970. It matched no number before.", twoBounds)
	case "datetime":
		all = append(all, "A range of numbers compares the dates as microseconds since 1970. It matched no date before.", twoBounds)
	case "text":
		all = append(all, "A match of a text finds the words of the index's tokenizer.")
	}
	return append(all, "The index ignores later values of another type, which a match with except then no longer finds.")
}

// commandLine quotes the arguments of a command that a note or an alert names, because any reader can choose a field's name.
func commandLine(arguments ...string) string { return shellescape.QuoteCommand(arguments) }
