// Package jsonvalue converts payload values to nil, bool, int64, float64, string, []any and map[string]any. Integers and
// floating-point numbers stay apart, because filters tell them apart.
package jsonvalue

import "github.com/qdrant/go-client/qdrant"

// Of returns a value of the gRPC API.
func Of(v *qdrant.Value) any {
	switch k := v.GetKind().(type) {
	case *qdrant.Value_BoolValue:
		return k.BoolValue
	case *qdrant.Value_IntegerValue:
		return k.IntegerValue
	case *qdrant.Value_DoubleValue:
		return k.DoubleValue
	case *qdrant.Value_StringValue:
		return k.StringValue
	case *qdrant.Value_ListValue:
		values := k.ListValue.GetValues()
		elements := make([]any, len(values))
		for i, value := range values {
			elements[i] = Of(value)
		}
		return elements
	case *qdrant.Value_StructValue:
		return Map(k.StructValue.GetFields())
	default:
		return nil
	}
}

// Map returns a payload of the gRPC API.
func Map(fields map[string]*qdrant.Value) map[string]any {
	m := make(map[string]any, len(fields))
	for key, value := range fields {
		m[key] = Of(value)
	}
	return m
}
