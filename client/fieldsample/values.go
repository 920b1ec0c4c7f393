package fieldsample

import "github.com/qdrant-shepherd/shepherd/client/payloadpath"

// Root returns the first name of a path, as a selector of the payload takes it.
func Root(path string) string { return payloadpath.FirstKey(path) }

// Values returns what an index has of a payload at a path: an array there gives its elements, and a null gives nothing.
func Values(payload map[string]any, path string) (values []any) {
	return Elements(payloadpath.Parse(path).Values(payload))
}

// Elements replaces each array by its elements, as indexes and filters do.
func Elements(values []any) (elements []any) {
	for _, value := range values {
		if array, is := value.([]any); is {
			elements = append(elements, array...)
		} else {
			elements = append(elements, value)
		}
	}
	return elements
}
