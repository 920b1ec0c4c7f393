package searchtuning

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

// Index is a payload index that a user has asked for. tend creates none.
type Index struct {
	Changer
	Collection, Field string
	// Type is one of IndexTypes.
	Type string
}

// Schema returns the field_schema of the index.
func (x Index) Schema() clusterapi.Object { return schemas[x.Type] }

// InLists reports whether the field lies in the objects of a list, where an index changes most.
func (x Index) InLists() bool { return inLists(x.Field) }

// Differences says in sentences what can match differently with the index.
func (x Index) Differences() []string { return differences(x.Field, x.Type) }

// Checked is what Check has found.
type Checked struct {
	// Points have the field, and Largest is the number of all points in the largest replica.
	Points, Largest int
}

// Check returns an error if the index would replace another, would not fit into the servers, or would not fit all values.
func (x Index) Check(ctx context.Context) (checked Checked, err error) {
	s, _, err := x.checkCollection(ctx)
	if err != nil {
		return checked, err
	}
	checked.Largest = s.collections[x.Collection].largest
	checked.Points, err = x.checkValues(ctx, s)
	return checked, err
}

func (x Index) checkCollection(ctx context.Context) (s survey, described clusterapi.Description, err error) {
	if s, err = takeSurvey(ctx, x.Peers); err != nil {
		return s, described, err
	}
	if unsettled := s.collections[x.Collection].unsettled; unsettled != "" {
		return s, described, fmt.Errorf("%s; try again when all shards are whole", unsettled)
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	if described, err = s.First().Describe(ctx, x.Collection); err != nil {
		return s, described, err
	}
	if err := checkIndexable(described, x.Field); err != nil {
		return s, described, err
	}
	return s, described, s.checkRoom(ctx, described.Segments)
}

// checkIndexable decides by the description alone. A new index of a field replaces the old one without a word.
func checkIndexable(described clusterapi.Description, field string) error {
	if existing := described.Schema[field]; existing != nil {
		return fmt.Errorf("it has an index of the type %v, which this one would replace; if that does not fit the filter, "+
			"delete it first, and if it came after the points, run shepherd rebuild-graphs", existing["data_type"])
	}
	if most := collectionconfig.StrictMode(described.Config)["max_payload_index_count"]; most != nil && len(described.Schema) >= collectionconfig.Number(most) {
		return errors.New("strict mode allows no further index; raise max_payload_index_count")
	}
	return marks.CheckWritable(described.Config)
}

// Create creates the index, and returns when all graphs have its links. waits receives each new reason to wait.
func (x Index) Create(ctx context.Context, waits func(error)) error {
	before, late, err := x.start(ctx, waits)
	if err != nil {
		return err
	}
	err = x.await(ctx, "the index", waits, func(_ context.Context, _ survey, described clusterapi.Description) error {
		if described.Schema[x.Field] == nil {
			return errUnindexed
		}
		return nil
	})
	if err == nil && late {
		err = x.Rebuild(ctx, x.Collection, before.Config, waits)
	}
	if err != nil {
		return fmt.Errorf("%w; the servers go on with the index, but its links need shepherd %s", err, commandLine("rebuild-graphs", x.Collection))
	}
	return x.await(ctx, "the replicas, which go on without this command", waits, func(ctx context.Context, s survey, described clusterapi.Description) error {
		if late && !allChanged(collectionconfig.LinkedGraphs(before.Config), collectionconfig.LinkedGraphs(described.Config)) {
			return errBuilding // this peer has yet to apply the change
		}
		err := s.checkRebuild(ctx, x.Collection, described)
		if errors.Is(err, errRebuilding) || errors.Is(err, errAsleep) {
			return errBuilding
		}
		return err
	})
}

var errBuilding = errors.New("the servers are rebuilding the graphs")

// start repeats the checks, because the user may have taken long to answer. late is true if a graph is older than the index.
func (x Index) start(ctx context.Context, waits func(error)) (before clusterapi.Description, late bool, err error) {
	// A description shows an index only when a segment has built it, so one may wait among the updates.
	err = x.await(ctx, "the earlier updates", waits, func(_ context.Context, _ survey, described clusterapi.Description) error {
		if described.Queue.Length > 0 {
			return errors.New("updates are queued, and one of them may be an index")
		}
		return nil
	})
	if err != nil {
		return before, false, err
	}
	s, before, err := x.checkCollection(ctx)
	if err != nil {
		return before, false, err
	}
	graphs, err := graphsOf(ctx, s.First(), x.Collection, before)
	if err != nil {
		return before, false, err
	}
	building := s.collections[x.Collection].optimizing && len(collectionconfig.LinkedGraphs(before.Config)) > 0
	if len(graphs) > 0 && collectionconfig.IndexingOff(before.Config) {
		return before, false, fmt.Errorf("%w; end the bulk load first", errIndexingOff)
	}
	late = len(graphs) > 0 || building && !collectionconfig.IndexingOff(before.Config)
	return before, late, s.First().StartIndex(ctx, x.Collection, x.Field, x.Schema())
}

func (x Index) await(ctx context.Context, what string, waits func(error), check func(context.Context, survey, clusterapi.Description) error) error {
	return waitTelling(ctx, what, waits, func(ctx context.Context) error {
		s, err := takeSurvey(ctx, x.Peers)
		if err != nil {
			return err
		}
		if _, exists := s.collections[x.Collection]; !exists {
			return wait.Permanent(errors.New("the collection was deleted"))
		}
		described, err := s.First().Describe(ctx, x.Collection)
		if err != nil {
			return err
		}
		return check(ctx, s, described)
	})
}

// Sample has filters on the field of an index, with which the recall before and after it can be compared.
type Sample struct {
	index      Index
	conditions []map[string]any
}

// Sample derives the filters from random points.
func (x Index) Sample(ctx context.Context) (sample Sample, err error) {
	m, err := x.meter(ctx)
	if err != nil {
		return sample, err
	}
	sample.index = x
	sample.conditions, err = m.sampleConditions(ctx, map[string]string{x.Field: x.Type})
	if err == nil && len(sample.conditions) == 0 {
		err = errors.New("too few points have the field")
	}
	return sample, err
}

// Recall returns that of the worst filter.
func (s Sample) Recall(ctx context.Context) (float64, error) {
	ctx, cancel := context.WithTimeout(ctx, measureTimeout)
	defer cancel()
	m, err := s.index.meter(ctx)
	if err != nil {
		return 0, err
	}
	worst, err := m.worst(ctx, s.conditions)
	return worst.filtered, err
}

func (x Index) meter(ctx context.Context) (m meter, err error) {
	peers, err := x.Peers(ctx)
	if err != nil {
		return m, err
	}
	m = meter{peer: peers.First(), name: x.Collection}
	if m.described, err = m.peer.Describe(ctx, m.name); err != nil {
		return m, err
	}
	graphs, err := graphsOf(ctx, m.peer, m.name, m.described)
	if err == nil && len(graphs) == 0 {
		err = errors.New("the collection has no graph, so its searches are exact")
	}
	m.vectors = slices.Sorted(maps.Keys(graphs))
	return m, err
}
