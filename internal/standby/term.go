package standby

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

// This file writes the terms, by which an old primary knows that the other region has replaced it.

func storeTerm(ctx context.Context, peer *clusterapi.Client, key string, have, want uint64) error {
	if have == want {
		return nil
	}
	return peer.SetMetadata(ctx, key, strconv.FormatUint(want, 10))
}

// copyTerm gives a standby the term of its primary, even a lower one. So it never outranks a primary that was restored from a
// backup, or to which it has returned after a promotion.
func copyTerm(ctx context.Context, standby, primary observation) error {
	if err := storeTerm(ctx, standby.Leader, marks.TermKey, standby.terms.Own, primary.terms.Own); err != nil {
		return err
	}
	return storeTerm(ctx, standby.Leader, marks.RivalKey, standby.terms.Rival, 0)
}

// termAfter returns the term of a promotion, which is above all that the cluster has seen. The time decides between two
// regions that have not seen each other's.
func termAfter(own marks.Terms, other uint64, now time.Time) uint64 {
	return max(max(own.Own, own.Rival, other)+1, uint64(now.UnixMilli()))
}

// Reclaim makes a cluster the primary again although the other region was promoted, and returns its new term. The other
// region steps down when it sees that.
func Reclaim(ctx context.Context, c clusterclient.Cluster) (uint64, error) {
	m, err := c.Majority(ctx)
	if err != nil {
		return 0, err
	}
	phase, err := m.Leader.Metadata(ctx, phaseKey)
	if err != nil {
		return 0, err
	}
	if Phase(phase).hasCopies() {
		return 0, errors.New("this cluster is a standby: use shepherd standby promote")
	}
	terms, err := clusterclient.ReadTerms(ctx, m.Leader)
	if err != nil {
		return 0, err
	}
	term := termAfter(terms, 0, time.Now())
	if err := m.Leader.SetMetadata(ctx, phaseKey, string(Promoted)); err != nil {
		return 0, fmt.Errorf("taking the role back: %w", err)
	}
	return term, storeTerm(ctx, m.Leader, marks.TermKey, terms.Own, term)
}
