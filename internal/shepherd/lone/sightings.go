package lone

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

// This file turns refusals into the spans of the record.

const (
	// marginBefore allows for lone writes before the first sign of trouble, and for writes that had waited in the server.
	marginBefore = 30 * time.Second
	// marginAfter is also the step in which a span grows. The start script ends a fenced server within it, even if the
	// sidecar dies first.
	marginAfter = 5 * time.Second
)

// sighting is the last refusal for a collection.
type sighting struct {
	shard clusterapi.ShardID
	// activeHere is true if the shard had an Active replica on this peer, which then took the lone writes.
	activeHere bool
	// calm is the last time before the first refusal at which the server is known not to have been alone.
	calm time.Time
	at   time.Time
}

func spanOf(collection string, s sighting, until time.Time) protocol.Span {
	return protocol.Span{
		From:        s.calm.Add(-marginBefore).Truncate(time.Second).UTC(),
		Until:       until.Add(2 * marginAfter).Truncate(marginAfter).UTC(),
		Collections: []string{collection},
	}
}

func (w *Watch) sight(collection string, r refusal) {
	w.mu.Lock()
	defer w.mu.Unlock()
	s, known := w.sightings[collection]
	if !known {
		s.calm = w.calm.lastOf(collection)
		w.options.Log.Warn("the server has given up all but one of the Active replicas of a shard", logfield.ShardOf(collection, r.shard))
	}
	s.shard, s.at = r.shard, time.Now()
	s.activeHere = ownState(r.listed, r.shard) == clusterapi.Active
	w.sightings[collection] = s
}

func (w *Watch) calmed(collection string, at time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.calm.holdsFor(collection, at)
}

// noticeOverwrite records a sighting that has ended without a fence, if the others have marked this peer's replica Dead
// meanwhile. Its recovery overwrites the lone writes.
func (w *Watch) noticeOverwrite(collection string, listed clusterapi.CollectionCluster) {
	w.mu.Lock()
	defer w.mu.Unlock()
	s, sighted := w.sightings[collection]
	own := ownState(listed, s.shard)
	deactivated := own != "" && own != clusterapi.Active
	if sighted && s.activeHere && deactivated {
		w.options.Record.Add(spanOf(collection, s, time.Now()))
		delete(w.sightings, collection)
	}
}

// recordUnasked records the collections without a sighting too, because a fence ends the server before they can be asked.
func (w *Watch) recordUnasked() {
	w.mu.Lock()
	defer w.mu.Unlock()
	var spans []protocol.Span
	for _, collection := range w.collections {
		spans = append(spans, spanOf(collection, sighting{calm: w.calm.lastOf(collection)}, time.Now()))
	}
	w.options.Record.Add(spans...)
}

func (w *Watch) recordAll() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.record(time.Now())
}

func (w *Watch) record(until time.Time) {
	var spans []protocol.Span
	for _, collection := range slices.Sorted(maps.Keys(w.sightings)) {
		spans = append(spans, spanOf(collection, w.sightings[collection], until))
	}
	w.options.Record.Add(spans...)
}

// settleSightings records them under a fence of either kind, until the server has ended, and at the end of a survivor, whose
// reports end with it. Otherwise it forgets the old ones.
func (w *Watch) settleSightings(fenced bool, now time.Time) {
	w.survivor = w.survivor && len(w.sightings) > 0
	survivorHasEnded := w.survivor && !w.ended.IsZero()
	switch {
	case !fenced && !survivorHasEnded:
		maps.DeleteFunc(w.sightings, func(_ string, s sighting) bool { return now.Sub(s.at) > askFor })
	case w.ended.IsZero():
		w.record(now)
	default:
		w.record(w.ended)
		clear(w.sightings)
	}
}

const (
	// calmFile, in the shared directory, tells a sidecar that has restarted since when it has to assume lone writes.
	calmFile       = "calm"
	writeCalmEvery = 10 * time.Second
)

// calm has the last times at which the server is known not to have acknowledged writes alone.
type calm struct {
	path         string
	all, written time.Time
	collections  map[string]time.Time
}

// readCalm returns the present without a file: the first sidecar of a pod starts before the server.
func readCalm(shared string) calm {
	c := calm{path: filepath.Join(shared, calmFile), collections: map[string]time.Time{}}
	text, _ := os.ReadFile(c.path)
	if c.all.UnmarshalText(text) != nil {
		c.holdsForAll(time.Now())
	}
	return c
}

func (c *calm) holdsForAll(now time.Time) {
	c.all = now
	clear(c.collections)
	if now.Sub(c.written) >= writeCalmEvery {
		c.written = now
		_ = os.WriteFile(c.path, []byte(now.Format(time.RFC3339)), 0o644) // only a restarted sidecar would miss it
	}
}

func (c *calm) holdsFor(collection string, at time.Time) {
	if at.After(c.lastOf(collection)) {
		c.collections[collection] = at
	}
}

func (c *calm) lastOf(collection string) time.Time {
	if at, has := c.collections[collection]; has {
		return at
	}
	return c.all
}
