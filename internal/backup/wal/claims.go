package wal

import (
	"archive/tar"
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// ErrDisagrees means that a replay of some entries may not repeat what their replica did.
var ErrDisagrees = errors.New("the replica does not confirm its log")

const (
	// chunk is how many ids the server applies together. After a chunk with a missing point, it gives up the entry.
	chunk = 32
	// mostClaims bounds the memory.
	mostClaims = 250_000
)

// Claims are what some entries say about the points of their replica. The server logs a write before it applies it, and
// does not log whether that has worked. A write that fails leaves a random part applied, and a replay another one.
type Claims struct {
	schema Schema
	points map[clusterapi.PointID]claim
	// last are the points of the last entry.
	last []pointID
	// failure says why an entry has failed, or may have.
	failure string
	// Partial is true if some entries have changed points that the claims do not name.
	Partial bool
	// Unproven is true if an update may have ended early. A replay from the same state ends at the same point, but the
	// server can replay it over a later state when it restarts.
	Unproven bool
	// Swing bounds by how much the number of points may have changed since the entries, while the replica was asked.
	Swing int
	// replaced counts the ids of upserts and deletes.
	replaced int
}

type claim struct {
	presence presence
	// need is that of the updates before any entry upserted or deleted the point.
	need need
	// changing is true if a write may have reached the point while the replica was asked.
	changing bool
}

type presence uint8

const (
	asBefore presence = iota
	upserted
	deleted
)

// need is what depends on the existence of a point.
type need uint8

const (
	// ofNothing is that of an update of one chunk.
	ofNothing need = iota
	// ofLaterIDs is that of an update that takes its ids in order, and ofRandomIDs of one that does not.
	ofLaterIDs
	ofRandomIDs
)

// NewClaims returns the claims of no entries.
func NewClaims(schema Schema) *Claims {
	return &Claims{schema: schema, points: map[clusterapi.PointID]claim{}}
}

// Read adds the entries of an archived tail.
func (c *Claims) Read(archived io.Reader) error {
	return eachFile(archived, func(header *tar.Header, file io.Reader) error { return eachEntryOfFile(file, header.Size, c.addEntry) })
}

func (c *Claims) addEntry(entry []byte) error {
	o, err := decodeOperation(entry)
	if err != nil {
		return err
	}
	c.add(o)
	return nil
}

func (c *Claims) add(o operation) {
	c.last = nil
	payload := o.payloadUpdate()
	written := cmp.Or(o.Upsert, o.UpdateVectors)
	switch {
	case written != nil && written.refusedWhole(c.schema):
		c.update(written.ids(), ofNothing) // a replay fails in the same way
	case o.Upsert != nil:
		c.fail(o.Upsert.whyRefused(c.schema))
		c.replace(o.Upsert.ids(), upserted)
	case o.Delete != nil:
		c.replace(o.Delete.IDs, deleted)
	case o.UpdateVectors != nil:
		c.fail(o.UpdateVectors.whyRefused(c.schema))
		c.update(o.UpdateVectors.ids(), ofRandomIDs)
	case o.DeleteVectors != nil:
		for _, name := range o.DeleteVectors.Names {
			c.fail(c.schema.whyRefused(name))
		}
		c.update(o.DeleteVectors.Of.Points, ofLaterIDs)
	case payload != nil:
		c.update(payload.Points, ofLaterIDs)
	case o.CreateIndex != nil, o.DeleteIndex != nil:
	case o.CreateVector != nil, o.DeleteVector != nil:
		c.fail("a vector was added to the collection, or deleted")
	default:
		c.Partial = true
		c.fail("an entry is of a shard transfer, or of an unknown kind")
	}
}

func (c *Claims) fail(why string) { c.failure = cmp.Or(c.failure, why) }

// change applies a function to the claims of the points of an entry.
func (c *Claims) change(ids []pointID, do func(clusterapi.PointID, *claim)) {
	c.last = ids
	for _, logged := range ids {
		id := clusterapi.PointID(logged)
		one, known := c.points[id]
		if !known && len(c.points) >= mostClaims {
			c.Partial = true
			continue
		}
		do(id, &one)
		c.points[id] = one
	}
}

func (c *Claims) replace(ids []pointID, now presence) {
	c.replaced += len(ids)
	c.change(ids, func(id clusterapi.PointID, one *claim) {
		c.unproven(id, one.need) // the replica can no longer tell whether it had the point
		*one = claim{presence: now}
	})
}

func (c *Claims) update(ids []pointID, n need) {
	if len(ids) <= chunk {
		n = ofNothing
	}
	c.change(ids, func(id clusterapi.PointID, one *claim) {
		switch one.presence {
		case asBefore:
			one.need = max(one.need, n)
		case deleted:
			c.unproven(id, n)
		case upserted:
		}
	})
}

// unproven notes that a point which an update needed was missing, or may have been.
func (c *Claims) unproven(id clusterapi.PointID, n need) {
	switch n {
	case ofRandomIDs:
		c.fail(fmt.Sprintf("an update of many vectors may have failed at point %s", id))
	case ofLaterIDs:
		c.Unproven = true
	case ofNothing:
	}
}

// IDs returns the points that the entries name, in order.
func (c *Claims) IDs() []clusterapi.PointID {
	return slices.SortedFunc(maps.Keys(c.points), clusterapi.PointID.Compare)
}

// Changes reports whether the entries may have changed a point.
func (c *Claims) Changes(id clusterapi.PointID) bool {
	_, named := c.points[id]
	return named || c.Partial
}

// Changing reports whether a point was excused.
func (c *Claims) Changing(id clusterapi.PointID) bool { return c.points[id].changing }

// ExcuseLast excuses the points of the last entry, which the replica may still have been applying when it was asked.
func (c *Claims) ExcuseLast() {
	c.Swing += len(c.last)
	c.change(c.last, func(_ clusterapi.PointID, one *claim) { one.changing = true })
}

// Excuse excuses the points that later entries have upserted or deleted while the replica was asked.
func (c *Claims) Excuse(later *Claims) {
	c.Swing += later.replaced
	for id, one := range c.points {
		since := later.points[id].presence
		if later.Partial || since == upserted {
			c.unproven(id, one.need)
		}
		one.changing = one.changing || later.Partial || since != asBefore
		c.points[id] = one
	}
}

// Check compares the claims with the points that the replica has shown. One that hides new points until they are indexed
// cannot confirm an upsert.
func (c *Claims) Check(shown map[clusterapi.PointID]bool, hidesPoints bool) error {
	for id, one := range c.points {
		if !shown[id] {
			c.unproven(id, one.need)
		}
		switch {
		case one.changing:
		case one.presence == upserted && !shown[id] && !hidesPoints:
			c.fail(fmt.Sprintf("point %s was upserted, and is missing", id))
		case one.presence == deleted && shown[id]:
			c.fail(fmt.Sprintf("point %s was deleted, and is there", id))
		}
	}
	switch {
	case c.failure != "":
		return fmt.Errorf("%w: %s", ErrDisagrees, c.failure)
	case c.Partial:
		return fmt.Errorf("%w: its new entries name more than %d points", ErrCut, mostClaims)
	default:
		return nil
	}
}

// Gone returns the deletes of the named points that the replica no longer has.
func (c *Claims) Gone(shown map[clusterapi.PointID]bool, hidesPoints bool) (gone Deletes) {
	for _, id := range c.IDs() {
		switch {
		case shown[id]:
		case c.points[id].presence == deleted:
			gone[1] = append(gone[1], pointID(id))
		case !hidesPoints:
			gone[0] = append(gone[0], pointID(id))
		}
	}
	return gone
}
