package chart

import (
	"bytes"
	"sync"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/stretchr/testify/require"
)

var compileSchema = sync.OnceValues(func() (*jsonschema.Schema, error) {
	loaded, err := load()
	if err != nil {
		return nil, err
	}
	document, err := jsonschema.UnmarshalJSON(bytes.NewReader(loaded.Schema))
	if err != nil {
		return nil, err
	}
	const url = "file:///values.schema.json"
	compiler := jsonschema.NewCompiler()
	if err := compiler.AddResource(url, document); err != nil {
		return nil, err
	}
	return compiler.Compile(url)
})

// Validated returns the render values that compose makes with Helm 3 or 4. Helm compiles the schema for each
// validation, which is half of the time of a render. So the same library validates against a schema that is compiled
// once, and Helm validates only values that fail, for its own message.
func Validated[Values ~map[string]any](t testing.TB, r Input, compose func(skipSchema bool) (Values, error)) (Values, error) {
	t.Helper()
	if r.schema != nil {
		return compose(false)
	}
	schema, err := compileSchema()
	require.NoError(t, err, "compiling values.schema.json")
	given, err := compose(true)
	if err == nil && schema.Validate(map[string]any(given["Values"].(Values))) != nil {
		return compose(false)
	}
	return given, err
}
