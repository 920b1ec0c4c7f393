package declaration

import (
	"errors"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAWrongDeclarationNamesItsKey(t *testing.T) {
	t.Parallel()
	const dated = "indexes: {at: datetime}, "
	for text, want := range map[string]string{
		"collections: {c: {confg: {}}}":                                                    "collections.c.confg: is no known key; use one of",
		"collections: {c: {config: {hnsw_config: {ef: 1}}}}":                               "collections.c.config.hnsw_config.ef: is no known key; use one of m,",
		"collections: {c: {config: {vectors: {size: 1, distanse: Dot}}}}":                  "collections.c.config.vectors.distanse:",
		"collections: {c: {config: {vectors: {text: {dim: 1}}}}}":                          "collections.c.config.vectors.text.dim:",
		"collections: {c: {config: {vectors: 4}}}":                                         "collections.c.config.vectors: is 4; set a map",
		"collections: {c: {indexes: {a: string}}}":                                         "collections.c.indexes.a: has no known type",
		"collections: {c: {indexes: {a: {type: geo, is_tenant: true}}}}":                   "collections.c.indexes.a.is_tenant:",
		"collections: {c: {allowRebuild: sure}}":                                           "allowRebuild: is a string; set a bool",
		"collections: {c: {retention: {field: at, keep: 1d}}}":                             "has no datetime index",
		"collections: {c: {" + dated + "retention: {field: at}}}":                          "would expire every point",
		"collections: {c: {" + dated + "retention: {field: at, keep: 3 days}}}":            "retention.keep:",
		"collections: {c: {" + dated + "retention: {field: at, keep: 1d, maxPercent: 0}}}": "retention.maxPercent:",
		"aliases: {a: {collection: shepherd-tokens}}":                                      "is reserved",
		"auth: {tokens: {t: {collections: {c: null}}}}":                                    "auth.tokens.t: collections: is empty",
		"auth: {tokens: {t: {collections: {c: rw}}}}":                                      "set one of read, write, manage",
		"auth: {tokens: {t: {collections: {'*': read}}}}":                                  "no wildcards",
		"auth: {tokens: {t: {collections: {shepherd-tokens: write}}}}":                     "is reserved",
		"auth: {tokens: {t: {collections: {c: read}, lifetime: 0s}}}":                      "lifetime:",
		"collections: [c]": "must each be a map",
		"collections: {c: {config: {vectors: {size: 1, distance: cosine}}}}":   "distance: is cosine; set Cosine",
		"collections: {c: {config: {replication_factor: two}}}":                "replication_factor: is two",
		"aliases: {a: {collection: c, retention: {field: at}}}":                "aliases.a: retention.keep: would expire every point",
		"aliases: {a: {collection: c, retention: {keep: 1d}}}":                 "retention.field: is missing",
		"aliases: {a: {collection: c, retention: {expiryField: a, keep: 1d}}}": "replaces field and keep",
		"collections: {c: {retention: {expiryField: at}}}":                     "has no datetime index",
		"aliases: {}\n---\naliases: {}":                                        "several YAML documents",
	} {
		f, err := Parse([]byte(text))
		assert.ErrorContains(t, errors.Join(slices.Concat(f.Collections.Errors(), f.Aliases.Errors(), f.Tokens.Errors(), []error{err})...), want, text)
		assert.Empty(t, slices.Concat(f.Collections.Names(), f.Aliases.Names(), f.Tokens.Names()), text)
	}
}
