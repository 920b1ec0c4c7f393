package searchtuning

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

// This file finds the fields by which searches keep filtering without an index. A server lists a field once, until its list is
// cleared. So the lists are read and cleared once in each period, and a field counts when it comes back.

const (
	// periodIntervals makes a period of three minutes. A burst that is shorter falls into at most two.
	periodIntervals = 18
	leastPeriods    = 3
	// forgetPeriods is an hour without a search by the field.
	forgetPeriods = 20

	// Any reader can lengthen the servers' lists, so all that follows from them is bounded.
	mostListed       = 2000
	mostOfCollection = 16
	longestField     = 200
)

// unindexed is a field by which searches have filtered without an index that fits.
type unindexed struct {
	collection, field string
	// indexType fits the latest filter.
	indexType string
	// periods counts those in which it was listed, and last is the number of the latest.
	periods, last int
	// state is that of the collection and of the field's index at the first listing. A change ends the record.
	state string
}

// withPeriod returns the fields after the lists of one more period, the most frequent first.
func withPeriod(before, listed []unindexed, period int) []unindexed {
	all := slices.DeleteFunc(slices.Clone(before), func(u unindexed) bool { return period-u.last > forgetPeriods })
	places := map[[2]string]int{}
	for i, u := range all {
		places[[2]string{u.collection, u.field}] = i
	}
	for _, u := range listed {
		place, known := places[[2]string{u.collection, u.field}]
		if !known {
			place, all = len(all), append(all, u)
			places[[2]string{u.collection, u.field}] = place
		}
		if found := &all[place]; found.last != period { // several peers list it
			found.indexType, found.periods, found.last = u.indexType, found.periods+1, period
		}
	}
	slices.SortStableFunc(all, func(a, b unindexed) int { return cmp.Or(b.periods-a.periods, b.last-a.last) })
	return all[:min(len(all), mostListed)]
}

// indexState changes when the field gets another index, or the name another collection.
func (c *collection) indexState(field string) string {
	return fmt.Sprint(c.activity.uuid, c.described.Indexes()[field])
}

// readLists ends a period if that is due.
func (r *round) readLists(ctx context.Context) (failed error) {
	if time.Since(r.periodBegan) < periodIntervals*r.Interval {
		return nil
	}
	ctx, cancel := context.WithTimeout(clusterapi.ShareMemory(ctx, 8), requestTimeout)
	defer cancel()
	var listed []unindexed
	for _, peer := range r.Clients {
		fields, err := takeList(ctx, peer)
		failed = errors.Join(failed, err)
		for _, f := range fields {
			c, indexType := r.known[f.Collection], typeFor(f.Types)
			if c != nil && indexType != "" && len(f.Field) <= longestField {
				listed = append(listed, unindexed{collection: c.name, field: f.Field, indexType: indexType, state: c.indexState(f.Field)})
			}
		}
	}
	r.period++
	r.periodBegan, r.listed = time.Now(), withPeriod(r.listed, listed, r.period)
	return failed
}

// takeList returns nothing of a list that it could not clear, because one search would then count in each period.
func takeList(ctx context.Context, peer *clusterapi.Client) ([]clusterapi.UnindexedField, error) {
	fields, err := peer.UnindexedFields(ctx)
	if len(fields) > 0 || errors.Is(err, clusterapi.ErrTooLarge) {
		err = peer.ClearIssues(ctx)
	}
	if err != nil {
		return nil, err
	}
	return fields, nil
}

// advise names each field that searches keep filtering by. It creates no index, because that can change what a filter matches.
func (r *round) advise() {
	r.listed = slices.DeleteFunc(r.listed, func(u unindexed) bool {
		c := r.known[u.collection]
		return c == nil || !r.covers(c.name) || c.indexState(u.field) != u.state
	})
	series, counts := map[[3]string]bool{}, map[string]int{}
	for _, u := range r.listed {
		c := r.known[u.collection]
		hasOwnGraphs := len(c.Graphs) > 0 && marks.CheckWritable(c.described.Config) == nil
		if u.periods < leastPeriods || !hasOwnGraphs || counts[c.name] >= mostOfCollection {
			continue
		}
		counts[c.name]++
		command := commandLine("create-index", c.name, "--field="+u.field, "--type="+u.indexType)
		series[[3]string{c.name, u.field, command}] = true
		r.warn("searches in collection %s keep filtering by %q, which has no index that fits, so they can miss hits: run shepherd %s", c.name, u.field, command)
	}
	// The gauge is not reset, because a scrape in between would start the alert's waiting time again.
	for labels := range r.advised {
		if !series[labels] {
			r.missing.DeleteLabelValues(labels[:]...)
		}
	}
	for labels := range series {
		r.missing.WithLabelValues(labels[:]...).Set(1)
	}
	r.advised = series
}
