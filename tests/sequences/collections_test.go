package sequences

import (
	"fmt"
	"maps"
	"regexp"
	"slices"

	"github.com/stretchr/testify/require"
)

func (w *world) newName(family, kind string) string {
	w.serial++
	return fmt.Sprint(family, "_", kind, w.serial)
}

// apply creates the declared collections that are missing, and moves docs back. It goes on after a declaration that it
// refuses, so its exit code does not tell what it has done.
func (w *world) apply() bool {
	r := w.target()
	_, succeeded := w.shepherd(r, "apply", "--file="+r.valuesPath)
	if r != w.primary && !succeeded {
		return false
	}
	aliases, err := w.primary.api.Aliases(w.t.Context())
	require.NoError(w.t, err)
	for _, alias := range declaredAliases {
		declared := alias + "_v1"
		if w.collections[declared] == nil {
			w.collections[declared] = points{}
		}
		// An alias that is gone may begin anew, but it must not return to the points of an outdated collection.
		beginsAnew := w.aliases[alias] == "" && aliases[alias] != "" && len(w.collections[declared]) == 0
		movesBack := alias == "docs" && w.aliases[alias] != "" && w.aliases[alias] != declared
		if beginsAnew || movesBack {
			w.aliases[alias] = declared
			w.replayIsDue(alias)
		}
	}
	return succeeded
}

// promote points chats to a new copy, or to a collection that it has left.
func (w *world) promote() bool {
	candidates := slices.DeleteFunc(w.names(), func(name string) bool { return familyOf(name) != "chats" })
	if len(candidates) == 0 {
		return false
	}
	from, to := w.aliases["chats"], oneOf(w, candidates...)
	copies := from != "" && !w.oneIn(4)
	if copies {
		to = w.newName("chats", "copy")
		require.True(w.t, w.vector("copy", from, to))
		w.collections[to] = maps.Clone(w.collections[from])
	}
	if !w.vector("promote", to, "--alias=chats", "--recall=0", "--allow-degenerate", fmt.Sprint("--allow-differences=", !copies)) {
		return false
	}
	if !copies {
		w.replayIsDue("chats")
	}
	if from != "" && from != to {
		w.aliases["chats_previous"] = from
	}
	w.aliases["chats"] = to
	return true
}

func (w *world) rollback() bool {
	if !w.vector("rollback", "--alias=chats") {
		return false
	}
	w.aliases["chats"] = w.aliases["chats_previous"]
	return true
}

// dropCollection deletes any collection, also one in use.
func (w *world) dropCollection() bool {
	if len(w.collections) == 0 {
		return false
	}
	name := oneOf(w, w.names()...)
	w.note("%s", name)
	require.NoError(w.t, w.primary.api.DeleteCollection(w.t.Context(), name))
	w.drop(name)
	return true
}

var completeBackup = regexp.MustCompile(`backup (\S+) is complete`)

func (w *world) backUp() bool {
	r, has := w.primary, w.contents
	if w.copied != nil && w.oneIn(3) {
		r, has = w.standby, *w.copied
	}
	output, succeeded := w.shepherd(r, "backup", "--encrypt=false", "--prefix="+r.name, fmt.Sprint("--incremental=", !w.oneIn(4)))
	match := completeBackup.FindStringSubmatch(output)
	if !succeeded || match == nil {
		return false
	}
	w.backups = append(w.backups, backup{id: match[1], prefix: r.name, contents: has.clone()})
	return true
}

// restore brings one collection back, under its name if that is free. It prefers one whose alias is gone.
func (w *world) restore() bool {
	if len(w.backups) == 0 {
		return false
	}
	b := oneOf(w, w.backups...)
	name := oneOf(w, b.names()...)
	for _, alias := range declaredAliases {
		if w.aliases[alias] == "" && b.aliases[alias] != "" {
			name = b.aliases[alias]
		}
	}
	as := name
	if w.collections[name] != nil || w.oneIn(4) {
		as = w.newName(familyOf(name), "restored")
	}
	switches := !w.oneIn(3)
	args := []string{"restore", "--prefix=" + b.prefix, "--backup=" + b.id, "--collections=" + name, "--as=" + as, fmt.Sprint("--switch-aliases=", switches)}
	if _, succeeded := w.shepherd(w.target(), args...); !succeeded {
		return false
	}
	w.collections[as] = maps.Clone(b.collections[name])
	for alias, collection := range b.aliases {
		if collection == name && (switches || w.aliases[alias] == "") {
			w.aliases[alias] = as
		}
	}
	w.replayIsDue(familyOf(name))
	if w.oneIn(2) {
		w.primary.settle()
		w.replay()
	}
	return true
}
