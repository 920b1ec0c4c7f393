package command

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/qdrant-shepherd/shepherd/client/internal/strictmode"
	"github.com/qdrant-shepherd/shepherd/client/vector"
)

// checkOwnVectors warns of points to which the graph has no way. The recall hardly shows them, because each is a hit of few
// searches. It never fails, because any approximate search misses a point now and then.
func (o *verifyOptions) checkOwnVectors(ctx context.Context, s *settings, c *vector.Collection[document], info vector.Info) (finding, error) {
	name := o.searches.Vector
	limit := vector.Limit(strictmode.Within(o.searches.Sample, strictmode.Of(info.Raw).GetMaxQueryLimit()))
	sample, err := c.Search(ctx, vector.Sample(), vector.HasVector(name), o.searches.Filter, limit, vector.WithoutPayload(), vector.WithVectors(name))
	if err != nil {
		return finding{}, err
	}
	var missed []vector.ID
	for _, point := range sample {
		is, err := o.isMissed(ctx, c, info, point.Document)
		if err != nil {
			return finding{}, err
		}
		if is {
			missed = append(missed, point.ID)
		}
	}
	f := finding{"self", true, 1 - float64(len(missed))/float64(max(1, len(sample))), fmt.Sprintf("the graph misses none of %d points in a search by their own vectors", len(sample))}
	if len(missed) > 0 {
		f.Detail = fmt.Sprintf("only an exact search finds %d of %d points by their own vectors, such as %v", len(missed), len(sample), missed[:min(5, len(missed))])
		s.note("WARNING: %s. One cause is many equal vectors, such as those of empty texts, which cut others off from the graph: "+
			"delete them, and copy the collection", f.Detail)
	}
	return f, nil
}

// isMissed reports whether only the exact search finds a point by its own vector.
func (o *verifyOptions) isMissed(ctx context.Context, c *vector.Collection[document], info vector.Info, point document) (bool, error) {
	var query vector.Query
	switch v := point.Vectors[o.searches.Vector].(type) {
	case []float32:
		query = vector.Nearest(v)
	case [][]float32:
		query = vector.NearestMulti(v)
	}
	options := []vector.Option{vector.Using(o.searches.Vector), o.searches.Filter, vector.WithoutPayload(), vector.WithoutVectors()}
	isPoint := func(hit vector.Hit[document]) bool { return hit.ID == point.ID }
	hits, err := c.Search(ctx, query, append(options, vector.Limit(o.searches.Limit))...)
	if errors.Is(err, vector.ErrInvalid) {
		return false, nil // its vector is not finite, which another check reports
	}
	if err != nil || slices.ContainsFunc(hits, isPoint) {
		return false, err
	}
	// A point that ties with the first hit beyond the limit is found by chance.
	depth := strictmode.Within(o.searches.Limit+1, strictmode.Of(info.Raw).GetMaxQueryLimit())
	hits, err = c.Search(ctx, query, append(options, vector.Exact(), vector.Limit(depth))...)
	at := slices.IndexFunc(hits, isPoint)
	return at >= 0 && (len(hits) < depth || hits[at].Score != hits[depth-1].Score), err
}
