package searchtuning

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

const (
	// Any reader can lengthen the servers' lists, so all that follows from them is bounded.
	longList     = 200
	mostWishes   = 16
	longestField = 200
	// A list keeps only the first filter on a field, so it is also cleared from time to time.
	clearEvery = 10 * time.Minute
	// A field is forgotten when no search has used it for so long, and its values are read again when their verdict is that old.
	forgetAfter = 24 * time.Hour
	// Writes wait while a replica builds an index, which takes a few seconds for so many points. Larger ones wait for a quiet minute.
	mostPointsBesideWrites = 1_000_000
)

// wish is a field by which searches filter without an index.
type wish struct {
	field    string
	proposed []string
	listed   time.Time
	// indexType is that for which the values are read. read is when that has ended, and misfit why it has declined the index.
	indexType any
	read      time.Time
	misfit    error
}

// readIssues adds what the servers list to the wishes of the collections.
func (t *Tuner) readIssues(ctx context.Context, s survey) error {
	ctx, cancel := context.WithTimeout(clusterapi.ShareMemory(ctx, 8), requestTimeout)
	defer cancel()
	due := time.Since(t.cleared) > clearEvery
	if due {
		t.cleared = time.Now()
	}
	for _, peer := range s.Clients {
		fields, err := peer.UnindexedFields(ctx)
		for _, f := range fields {
			if c := t.known[f.Collection]; c != nil {
				c.wishes = withWish(c.wishes, f, time.Now())
			}
		}
		long := len(fields) > longList || errors.Is(err, clusterapi.ErrTooLarge)
		if long || due && len(fields) > 0 {
			err = peer.ClearIssues(ctx)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// withWish makes room at the cost of a declined field, so that wrong filters do not keep the right ones out.
func withWish(wishes []*wish, f clusterapi.UnindexedField, now time.Time) []*wish {
	if needsAnyIndex(f.Types) || len(f.Field) > longestField {
		return wishes
	}
	for _, w := range wishes {
		if w.field == f.Field && slices.Equal(w.proposed, f.Types) {
			w.listed = now
			return wishes
		}
	}
	if len(wishes) >= mostWishes {
		declined := slices.IndexFunc(wishes, func(w *wish) bool { return w.misfit != nil || w.indexType == nil })
		if declined < 0 {
			return wishes
		}
		wishes = slices.Delete(wishes, declined, declined+1)
	}
	return append(wishes, &wish{field: f.Field, proposed: f.Types, listed: now})
}

func (r *round) candidate(c *collection, w *wish) candidate {
	most := -1
	if limit := collectionconfig.StrictMode(c.described.Config)["max_payload_index_count"]; limit != nil {
		most = collectionconfig.Number(limit)
	}
	return candidate{w.field, w.proposed, r.Declared.Has(c.name), most, addedIndexes(c.described.Config), c.record}
}

// index takes each wish of a collection a step further.
func (r *round) index(ctx context.Context, c *collection) {
	c.wishes = slices.DeleteFunc(c.wishes, func(w *wish) bool { return time.Since(w.listed) > forgetAfter })
	if len(c.Graphs) == 0 || marks.CheckWritable(c.described.Config) != nil {
		return
	}
	r.readValues(ctx, c)
	for _, w := range slices.Clone(c.wishes) {
		schema, declined := r.candidate(c, w).schema()
		if declined == nil {
			declined = w.misfit
		}
		if declined != nil {
			r.warn("collection %s is filtered by %q, which gets no index: %v", c.name, w.field, declined)
			continue
		}
		err := r.create(ctx, c, w, schema)
		if _, noRoom := errors.AsType[noRoomError](err); noRoom {
			r.warn("collection %s is filtered by %q, which gets no index: %v", c.name, w.field, err)
		} else if err != nil {
			r.notice("collection %s is filtered by %q, whose index waits: %v", c.name, w.field, err)
		}
	}
}

// readValues begins a scan of the fields that may get an index, or goes on with it.
func (r *round) readValues(ctx context.Context, c *collection) {
	if c.activity.unsettled != "" {
		return
	}
	if c.scan == nil {
		var unread []*wish
		for _, w := range c.wishes {
			if schema, err := r.candidate(c, w).schema(); err == nil && time.Since(w.read) > forgetAfter {
				w.indexType, w.read, w.misfit = schema["type"], time.Time{}, nil
				unread = append(unread, w)
			}
		}
		c.scan = newScan(unread, c.activity)
	}
	if err := c.scan.advance(ctx, r.survey, c.name, &r.pages); err != nil {
		r.notice("reading the filtered fields of collection %s is tried again: %v", c.name, err)
	} else if c.scan.done() {
		c.scan = nil
	}
}

func (r *round) create(ctx context.Context, c *collection, w *wish, schema clusterapi.Object) error {
	switch {
	case c.activity.unsettled != "":
		return errors.New(c.activity.unsettled)
	case w.read.IsZero():
		return errors.New("its values are being read")
	case c.activity.largest > mostPointsBesideWrites && !r.isQuiet(c):
		return fmt.Errorf("it would hold up the writes, which have not paused for a minute; create a %s index at a time of your choice", w.indexType)
	}
	asking, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	if err := r.checkRoom(asking, c.described.Segments); err != nil {
		return err
	}
	if err := r.confirmUnindexed(asking, c, w.field); err != nil {
		return err
	}
	if _, err := r.candidate(c, w).schema(); err != nil { // with the fields that this reconciliation has added
		return err
	}
	if err := r.markAndCreate(asking, c, w.field, schema); err != nil {
		return err
	}
	r.report(ctx, "IndexCreated", "created a %s index of the field %q of collection %s, because searches filter by it", w.indexType, w.field, c.name)
	c.wishes = slices.DeleteFunc(c.wishes, func(other *wish) bool { return other.field == w.field })
	c.still = stillness{since: time.Now()}
	return nil
}

// markAndCreate marks the field first, so that no index of tend goes uncounted. A change of the metadata recreates no optimizer.
func (r *round) markAndCreate(ctx context.Context, c *collection, field string, schema clusterapi.Object) error {
	added := addedIndexes(c.described.Config)
	mark := func() error {
		text, _ := json.Marshal(added) // it has only texts
		return r.First().UpdateCollection(ctx, c.name, collectionconfig.MetadataUpdate(clusterapi.Object{marks.AddedIndexes: string(text)}))
	}
	added[field] = fmt.Sprint(schema["type"])
	if err := mark(); err != nil {
		return err
	}
	err := r.First().StartIndex(ctx, c.name, field, schema)
	if _, refused := errors.AsType[*clusterapi.Error](err); refused {
		delete(added, field)
		return errors.Join(err, mark())
	}
	return err
}

// confirmUnindexed looks once more, because a new index would replace another. The description shows an index only when a segment
// has built it, but the lists of the servers lose its field at once.
func (r *round) confirmUnindexed(ctx context.Context, c *collection, field string) error {
	if _, err := r.Changer.Peers(ctx); err != nil {
		return err
	}
	described, err := r.First().Describe(ctx, c.name)
	if err != nil {
		return err
	}
	c.described = described
	if described.Schema[field] != nil {
		return errors.New("it has just got one")
	}
	if described.Queue.Length > 0 {
		return errors.New("updates are queued, and one of them may be an index")
	}
	for _, peer := range r.Clients {
		fields, err := peer.UnindexedFields(ctx)
		if err != nil || slices.ContainsFunc(fields, func(f clusterapi.UnindexedField) bool { return f.Collection == c.name && f.Field == field }) {
			return err
		}
	}
	return errors.New("the next search with that filter confirms that it is needed")
}
