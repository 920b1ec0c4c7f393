package preflight

import (
	"fmt"
	"regexp"

	"github.com/qdrant-shepherd/shepherd/internal/helmvalues"
)

// Removal is a token of auth.tokens, or its right to one collection.
type Removal struct {
	// Collection is empty for the whole token.
	Token, Collection string
}

func (r Removal) String() string {
	if r.Collection == "" {
		return "the token " + r.Token
	}
	return fmt.Sprintf("the right of the token %s to the collection %s", r.Token, r.Collection)
}

// syntaxOfSet has the characters that Helm's --set reads as syntax in a key.
var syntaxOfSet = regexp.MustCompile(`[\\.,=\[]`)

// Set returns the argument of Helm's --set that removes it.
func (r Removal) Set() string {
	key := "auth.tokens." + r.Token
	if r.Collection != "" {
		key += ".collections." + syntaxOfSet.ReplaceAllString(r.Collection, `\$0`)
	}
	return key + "=null"
}

func section(values map[string]any, path ...string) map[string]any {
	for _, key := range path {
		values, _ = values[key].(map[string]any)
	}
	return values
}

// NamesTokens reports whether the values have auth.tokens. Files without it say nothing about the tokens of a release.
func (v Values) NamesTokens() bool {
	_, named := section(v, "auth")["tokens"]
	return named
}

// TokensNotIn returns the tokens and rights of a release that its files lack. Helm keeps them valid when it reuses the values.
func (v Values) TokensNotIn(files Values) (removed []Removal) {
	if !files.NamesTokens() {
		return nil
	}
	valid, wanted := withoutNulls(section(v, "auth", "tokens")), withoutNulls(section(files, "auth", "tokens"))
	for _, token := range sortedKeys(valid) {
		if wanted[token] == nil {
			removed = append(removed, Removal{Token: token})
			continue
		}
		for _, collection := range sortedKeys(section(valid, token, "collections")) {
			if section(wanted, token, "collections")[collection] == nil {
				removed = append(removed, Removal{token, collection})
			}
		}
	}
	return removed
}

// Without returns the values without some tokens and rights.
func (v Values) Without(removed []Removal) Values {
	if len(removed) == 0 {
		return v
	}
	tokens := withoutNulls(section(v, "auth", "tokens")) // a deep copy
	for _, r := range removed {
		if r.Collection == "" {
			delete(tokens, r.Token)
		} else {
			delete(section(tokens, r.Token, "collections"), r.Collection)
		}
	}
	return helmvalues.Merge(helmvalues.Merge(v, nested("auth.tokens", nil)), nested("auth.tokens", tokens))
}
