package clusterclient

import (
	"context"
	"maps"
	"slices"
	"strconv"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

// ReadTerms asks one peer for the terms of a pair of regions.
func ReadTerms(ctx context.Context, peer *clusterapi.Client) (t marks.Terms, err error) {
	if t.Own, err = ReadTerm(ctx, peer, marks.TermKey); err != nil {
		return t, err
	}
	t.Rival, err = ReadTerm(ctx, peer, marks.RivalKey)
	return t, err
}

// ReadTerm returns the value of marks.TermKey or marks.RivalKey.
func ReadTerm(ctx context.Context, peer *clusterapi.Client, key string) (uint64, error) {
	text, err := peer.Metadata(ctx, key)
	term, _ := strconv.ParseUint(text, 10, 64) // any other text is no term
	return term, err
}

// HighestTerm asks some peers at once for their own term. It fails if none answers.
func HighestTerm(ctx context.Context, peers []*clusterapi.Client) (uint64, error) {
	terms, err := ask(ctx, peers, func(peer *clusterapi.Client, ctx context.Context) (uint64, error) {
		return ReadTerm(ctx, peer, marks.TermKey)
	})
	if len(terms) == 0 {
		return 0, err
	}
	return slices.Max(slices.Collect(maps.Values(terms))), nil
}
