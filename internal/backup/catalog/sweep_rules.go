package catalog

import (
	"cmp"
	"slices"
	"time"
)

// needs decides which shared objects stay.
type needs struct {
	keys map[string]bool
	// spans keep all objects whose owners began within one of them.
	spans      []span
	unreadable []ID
}

type span struct{ from, until time.Time }

func (n *needs) addObjects(objects []Object) {
	for _, o := range objects {
		n.keys[o.Key] = true
	}
}

// addUnfinished keeps what a run may use. Until it has a pin, that is only what it writes.
func (n *needs) addUnfinished(id, pin ID) {
	n.spans = append(n.spans, span{from: cmp.Or(pin, id).Time(), until: id.Time()})
}

// addUnreadable keeps what a backup may use. If its pin is lost too, that is every earlier object.
func (n *needs) addUnreadable(id, pin ID) {
	n.spans = append(n.spans, span{from: pin.Time(), until: id.Time()})
	n.unreadable = append(n.unreadable, id)
}

// has is also true for an object that no backup has written.
func (n *needs) has(key string) bool {
	written := Owner(key).Time()
	covers := func(s span) bool { return !written.Before(s.from) && !written.After(s.until) }
	return written.IsZero() || n.keys[key] || slices.ContainsFunc(n.spans, covers)
}
