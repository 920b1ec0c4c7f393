package codec

import (
	"strconv"
	"strings"

	"github.com/qdrant/go-client/qdrant"
)

// Path is the path of a payload field.
type Path []step

// ParsePath reads what CheckPath takes.
func ParsePath(path string) (Path, error) { return steps(path) }

// Selector returns the path to request so that a payload has the values of p. The server selects no single elements of
// a list.
func (p Path) Selector() string {
	var path strings.Builder
	for _, part := range p {
		if part.element {
			path.WriteString("[]")
		} else {
			path.WriteString("." + quoted(part.key))
		}
	}
	return path.String()[1:]
}

// AppendValues appends the values that the server finds at the path (lib/segment/src/json_path/mod.rs, value_get). A
// list at its end counts as its elements.
func (p Path) AppendValues(values []*qdrant.Value, payload map[string]*qdrant.Value) []*qdrant.Value {
	return p[1:].appendBelow(values, payload[p[0].key])
}

func (p Path) appendBelow(values []*qdrant.Value, at *qdrant.Value) []*qdrant.Value {
	list := at.GetListValue()
	switch {
	case at == nil:
		return values
	case len(p) == 0 && list == nil:
		return append(values, at)
	case len(p) == 0:
		return append(values, list.GetValues()...)
	case !p[0].element:
		return p[1:].appendBelow(values, at.GetStructValue().GetFields()[p[0].key])
	}
	only, err := strconv.ParseUint(p[0].index, 10, 64)
	for i, element := range list.GetValues() {
		if err != nil || only == uint64(i) {
			values = p[1:].appendBelow(values, element)
		}
	}
	return values
}
