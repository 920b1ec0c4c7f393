package schema

import (
	"encoding/json"
)

// declarations returns the schemas of maps from which a null removes an entry: plain strings, and what package declaration
// reads. That package checks the keys inside a collection's config and indexes.
// No key is required, because several values files may each set a part.
func declarations() map[string]*node {
	of := func(kind string) *node { return &node{Type: types{kind, "null"}} }
	pattern := func(expression string) *node { return &node{Type: types{"string", "null"}, Pattern: expression} }
	closed := func(fields map[string]*node) *node {
		return &node{Type: types{"object", "null"}, Properties: fields, AdditionalProperties: false}
	}
	named := func(each *node) *node { return &node{Type: types{"object"}, AdditionalProperties: each} }
	const label = `^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$`
	tokens := named(closed(map[string]*node{
		"collections": named(oneOf("read write manage")), "lifetime": pattern("^never$|" + durationPattern), "revision": of("integer"), "namespace": pattern(label),
	}))
	between := func(kind string, least, most json.Number) *node {
		return &node{Type: types{kind, "null"}, Minimum: least, Maximum: most}
	}
	percentage := between("number", "50", "99.9999")
	retention := closed(map[string]*node{
		"field": of("string"), "keep": pattern(durationPattern), "expiryField": of("string"), "maxPercent": of("number"),
	})
	return map[string]*node{
		"objectives": named(closed(map[string]*node{
			"availability": percentage, "latency": closed(map[string]*node{"under": pattern(`^[1-9][0-9]{0,5}(\.[0-9]+)?m?s$`), "percent": percentage}),
			"recall": between("number", "0.01", "1"), "ef": between("integer", "1", "100000"), "vector": of("string"), "filter": of("object"),
		})),
		"strings": named(of("string")),
		"tokens":  tokens,
		"aliases": named(closed(map[string]*node{"collection": of("string"), "movable": of("boolean"), "retention": retention})),
		"collections": named(closed(map[string]*node{
			"config": of("object"), "indexes": of("object"), "allowRebuild": of("boolean"),
			"retention": retention,
		})),
	}
}
