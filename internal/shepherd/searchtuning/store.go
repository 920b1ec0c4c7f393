package searchtuning

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

func (t *Tuner) load(ctx context.Context, peer *clusterapi.Client) error {
	if t.known != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	keys, err := peer.MetadataKeys(ctx)
	if err != nil {
		return err
	}
	loaded := map[string]*collection{}
	for _, key := range keys {
		name, isRecord := strings.CutPrefix(key, recordPrefix)
		if !isRecord {
			continue
		}
		c := &collection{name: name}
		if c.stored, err = peer.Metadata(ctx, key); err != nil {
			return err
		}
		if c.record, err = decodeRecord(name, c.stored); err != nil {
			return err
		}
		loaded[name] = c
	}
	t.known, t.begun, t.periodBegan = loaded, slices.Contains(keys, marks.SearchTuning), time.Now()
	t.unlinked = promauto.With(t.Registerer).NewGaugeVec(prometheus.GaugeOpts{
		Name: "shepherd_late_index_timestamp_seconds", Help: "Since when the graphs of a collection have lacked the links of a payload index.",
	}, []string{"collection"})
	t.missing = promauto.With(t.Registerer).NewGaugeVec(prometheus.GaugeOpts{
		Name: "shepherd_missing_payload_index", Help: "1 for each field by which searches keep filtering without an index, with the command that creates it.",
	}, []string{"collection", "field", "command"})
	return nil
}

// store writes the records that have changed, and deletes those of the collections that are gone.
func (r *round) store(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	for name, c := range r.known {
		_, exists := r.collections[name]
		if exists && c.Certain && r.covers(name) {
			r.unlinked.WithLabelValues(name).Set(float64(c.Since.Unix()))
		} else {
			r.unlinked.DeleteLabelValues(name)
		}
		if err := c.store(ctx, r.First(), exists); err != nil {
			return err
		}
		if !exists {
			delete(r.known, name)
		}
	}
	return nil
}

// begin follows the first reconciliation that has recorded all collections.
func (r *round) begin(ctx context.Context) error {
	if r.begun {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	err := r.First().SetMetadata(ctx, marks.SearchTuning, "true")
	r.begun = err == nil
	return err
}

func (c *collection) store(ctx context.Context, peer *clusterapi.Client, exists bool) error {
	text := c.encode()
	switch {
	case !exists && c.stored != "":
		return peer.DeleteMetadata(ctx, recordPrefix+c.name)
	case !exists || c.UUID == "" || text == c.stored:
		return nil
	}
	err := peer.SetMetadata(ctx, recordPrefix+c.name, text)
	if err == nil {
		c.stored = text
	}
	return err
}
