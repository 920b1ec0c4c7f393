package expiry

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

// This file decides which collections an erasure covers.

// Names are the names by which the collections of a cluster are known, and were known.
type Names struct {
	// Aliases has the collection of each alias.
	Aliases map[string]string
	// Former has every collection, with the names that it had before it was restored.
	Former map[string][]string
}

// ReadNames asks a peer.
func ReadNames(ctx context.Context, peer *clusterapi.Client) (Names, error) {
	n := Names{Former: map[string][]string{}}
	collections, err := peer.Collections(ctx)
	if err != nil {
		return n, err
	}
	for _, name := range collections {
		n.Former[name] = nil
	}
	err = peer.EachConfig(ctx, func(name string, config clusterapi.Object) { n.Former[name] = marks.FormerNames(config) })
	if err != nil {
		return n, err
	}
	n.Aliases, err = peer.Aliases(ctx)
	return n, err
}

// Resolve returns the collection that a name stands for, or "".
func (n Names) Resolve(name string) string {
	if _, isCollection := n.Former[name]; isCollection {
		return name
	}
	return n.Aliases[name]
}

// Target is a collection with the erasures that cover it.
type Target struct {
	Collection string
	// Label is the name that the operator has used, or else the collection with the reason why it is covered.
	Label    string
	Erasures []Erasure
}

// synonyms returns a name, its collection, and the aliases of that. It leaves out the aliases for rollbacks, because they
// move on to other collections.
func (n Names) synonyms(name string) []string {
	collection := n.Resolve(name)
	if collection == "" {
		return []string{name}
	}
	found := []string{name, collection}
	for _, alias := range slices.Sorted(maps.Keys(n.Aliases)) {
		if n.Aliases[alias] == collection && !strings.HasSuffix(alias, marks.PreviousSuffix) {
			found = append(found, alias)
		}
	}
	return found
}

// cover returns the collections for a name: its own, those that a rollback of its aliases would return to, and what was
// restored from a backup of any of these. A collection may be in the list more than once.
func (n Names) cover(name string) (targets []Target) {
	if collection := n.Resolve(name); collection != "" {
		targets = append(targets, Target{Collection: collection, Label: name})
	}
	var known []string
	for _, synonym := range n.synonyms(name) {
		alias := synonym + marks.PreviousSuffix
		known = append(known, synonym, alias)
		if collection := n.Aliases[alias]; collection != "" {
			known = append(known, collection)
			targets = append(targets, Target{Collection: collection, Label: collection + " (alias " + alias + ")"})
		}
	}
	for _, collection := range slices.Sorted(maps.Keys(n.Former)) {
		former := n.Former[collection]
		if i := slices.IndexFunc(former, func(name string) bool { return slices.Contains(known, name) }); i >= 0 {
			targets = append(targets, Target{Collection: collection, Label: collection + " (formerly " + former[i] + ")"})
		}
	}
	return targets
}

// Related returns the other names under which a backup may hold the collections that an erasure covers. It leaves out the
// names of restored copies, which may later belong to other data. A backup of such a copy has its former names.
func (n Names) Related(e Erasure) (related []string) {
	for _, name := range e.Collections {
		for _, synonym := range n.synonyms(name) {
			related = append(related, synonym)
			if previous := n.Aliases[synonym+marks.PreviousSuffix]; previous != "" {
				related = append(related, previous)
			}
		}
	}
	slices.Sort(related)
	return slices.DeleteFunc(slices.Compact(related), func(name string) bool { return slices.Contains(e.Collections, name) })
}

// Targets returns each collection that some erasures cover, and the names in them that lead to no collection.
func (n Names) Targets(erasures []Erasure) (targets []Target, gone []string) {
	position := map[string]int{}
	for _, e := range erasures {
		for _, target := range n.coverAll(e) {
			i, listed := position[target.Collection]
			if !listed {
				i = len(targets)
				position[target.Collection] = i
				targets = append(targets, target)
			}
			targets[i].Erasures = append(targets[i].Erasures, e)
		}
		for _, name := range e.Collections {
			if len(n.cover(name)) == 0 && !slices.Contains(gone, name) {
				gone = append(gone, name)
			}
		}
	}
	return targets, gone
}

// Among returns the targets that are one of some collections or aliases.
func (n Names) Among(targets []Target, names []string) []Target {
	return slices.DeleteFunc(slices.Clone(targets), func(t Target) bool {
		return !slices.ContainsFunc(names, func(name string) bool { return n.Resolve(name) == t.Collection })
	})
}

// coverAll returns each collection of one erasure once.
func (n Names) coverAll(e Erasure) (targets []Target) {
	listed := map[string]bool{}
	for _, name := range slices.Concat(e.Collections, e.Related) {
		for _, target := range n.cover(name) {
			if !listed[target.Collection] {
				listed[target.Collection] = true
				targets = append(targets, target)
			}
		}
	}
	return targets
}

// Originals returns the collections that targets were restored from, and that are no targets themselves. An erasure does
// not cover them, so that a trial on a restored copy deletes nothing from the live collection.
func (n Names) Originals(targets []Target) (originals []string) {
	for _, target := range targets {
		for _, name := range n.Former[target.Collection] {
			_, exists := n.Former[name]
			covered := slices.ContainsFunc(targets, func(t Target) bool { return t.Collection == name })
			if exists && !covered && !slices.Contains(originals, name) {
				originals = append(originals, name)
			}
		}
	}
	return originals
}
