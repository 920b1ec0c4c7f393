package sequences

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
)

// right is the access of a token to an alias.
type right int

const (
	none right = iota
	read
	write
)

func (r right) String() string { return [...]string{"none", "read", "write"}[r] }

// token is the declaration of one token. It is not declared if it has no right.
type token struct {
	// rights are in the order of declaredAliases.
	rights [2]right
	// lifeDays is forever for a token that never expires.
	lifeDays, revision int
}

const forever = 1 << 30

var tokenNames = []string{"shop", "reports"}

func (t token) declared() bool { return t.rights != [2]right{} }

// revokes reports whether this declaration ends the tokens of an earlier one.
func (t token) revokes(earlier token) bool {
	lowered := t.rights[0] < earlier.rights[0] || t.rights[1] < earlier.rights[1]
	return lowered || t.lifeDays < earlier.lifeDays || t.revision != earlier.revision
}

// values are the declarations of a release.
type values struct {
	keepDays int
	tokens   map[string]token
}

func firstValues() values {
	return values{keepDays: 90, tokens: map[string]token{"shop": {rights: [2]right{write, read}, lifeDays: forever}}}
}

func (v values) file(peers int) []byte {
	collection := object{
		"config":  object{"vectors": object{"size": 2, "distance": "Dot"}, "shard_number": peers, "replication_factor": peers},
		"indexes": object{"created": "datetime"},
	}
	retention := object{"field": "created", "keep": fmt.Sprint(v.keepDays, "d"), "maxPercent": 100}
	tokens := object{}
	for name, t := range v.tokens {
		if t.declared() {
			tokens[name] = t.declaration()
		}
	}
	text, _ := json.Marshal(object{ // all are numbers, texts and maps
		"collections": object{"chats_v1": collection, "docs_v1": collection},
		"aliases": object{
			"chats": object{"collection": "chats_v1", "movable": true, "retention": retention},
			"docs":  object{"collection": "docs_v1"},
		},
		"auth": object{"tokens": tokens},
	})
	return text
}

func (t token) declaration() object {
	rights := object{}
	for i, alias := range declaredAliases {
		if t.rights[i] != none {
			rights[alias] = t.rights[i].String()
		}
	}
	lifetime := fmt.Sprint(t.lifeDays, "d")
	if t.lifeDays == forever {
		lifetime = "never"
	}
	return object{"collections": rights, "lifetime": lifetime, "revision": t.revision}
}

// changedValues returns the values in force with one random change.
func (w *world) changedValues() values {
	changed := values{keepDays: w.values.keepDays, tokens: maps.Clone(w.values.tokens)}
	name := oneOf(w, "shop", "shop", "reports")
	t := changed.tokens[name]
	change := oneOf(w, "keep", "right", "right", "lifetime", "revision", "removal")
	switch {
	case change == "keep":
		changed.keepDays = oneOf(w, 30, 90, 150)
	case !t.declared():
		t = token{rights: [2]right{oneOf(w, read, write), oneOf(w, none, read, write)}, lifeDays: oneOf(w, 30, forever)}
	case change == "right":
		t.rights[w.IntN(len(t.rights))] = oneOf(w, none, read, write)
	case change == "lifetime":
		t.lifeDays = oneOf(w, 1, 30, forever)
	case change == "revision":
		t.revision++
	default:
		t = token{}
	}
	changed.tokens[name] = t
	return changed
}

// declare upgrades one release or both. The regions' values drift apart until alignValues.
func (w *world) declare() bool {
	changed := w.changedValues()
	regions := oneOf(w, []*region{w.primary, w.standby}, []*region{w.standby, w.primary}, []*region{w.primary}, []*region{w.standby})
	for _, r := range regions {
		w.upgrade(r, changed)
	}
	if slices.Contains(regions, w.primary) {
		w.values = changed
	}
	return true
}

func (w *world) alignValues() bool {
	w.upgrade(w.standby, w.values)
	return true
}

// upgrade gives a release other values, and lets its tend carry them out.
func (w *world) upgrade(r *region, v values) {
	w.note("%s gets the values %+v", r.name, v)
	if r == w.primary {
		w.revoke(r.values, v)
	}
	r.setValues(v)
	w.tend(r)
	if r == w.primary {
		w.redeliverTokens()
	}
}

func (m model) revoke(before, after values) {
	for signed, name := range m.delivered {
		if after.tokens[name].revokes(before.tokens[name]) {
			m.revoked[signed] = true
		}
	}
}

// redeliverTokens gives the applications what the primary's Secrets hold.
func (w *world) redeliverTokens() { w.inUse = w.primary.tokens() }
