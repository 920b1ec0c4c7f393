package standby

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

// Lookout runs beside the proxy of a primary, and makes it refuse writes while the other region is promoted with a higher
// term. It records that in its own cluster, so that it holds for a new proxy, and when the other region is unreachable again.
type Lookout struct {
	Own, Other clusterclient.Cluster
	// File exists while nginx is to refuse writes.
	File string
	// AskedFile is written whenever the other region has answered, unless it is empty. Its age tells whether this works.
	AskedFile string
	Log       *slog.Logger

	// terms are the last ones that are known, and unrecorded is true if the cluster lacks their rival.
	terms             marks.Terms
	known, unrecorded bool
	lastFailure       string
	// distinct is true once Other has proven to be another cluster.
	distinct bool
}

// A primary steps down within lookEvery and three times lookTimeout. It takes that long only if peers of both regions hang.
const (
	lookEvery   = 2 * time.Second
	lookTimeout = 2 * time.Second
)

// Run looks until the context ends.
func (l *Lookout) Run(ctx context.Context) error {
	for {
		if err := l.Look(ctx); err != nil && ctx.Err() == nil {
			l.Log.WarnContext(ctx, err.Error(), logfield.Error(err))
		}
		if err := wait.Sleep(ctx, lookEvery); err != nil {
			return err
		}
	}
}

// sighting is what a majority of the other region reports. It is zero if that is unknown, or makes no difference.
type sighting struct {
	phase Phase
	term  uint64
}

// rivalAfter returns the rival's term after a sighting. Only a region that follows again lowers it.
func rivalAfter(t marks.Terms, other sighting) uint64 {
	switch {
	case other.phase == Following:
		return 0
	case other.phase == Promoted && other.term > t.Own:
		return max(t.Rival, other.term)
	}
	return t.Rival
}

// Look brings the file up to date. That the other region is unreachable is no error.
func (l *Lookout) Look(ctx context.Context) error {
	var own *clusterapi.Client
	var ownErr error
	var looking sync.WaitGroup
	looking.Go(func() { own, ownErr = l.readOwn(ctx) })
	highest, err := highestTerm(ctx, l.Other.Seeds)
	looking.Wait()
	if !l.known {
		return ownErr
	}
	var other sighting
	if err == nil && (highest > l.terms.Own || l.terms.SteppedDown()) {
		other, err = sight(ctx, l.Other)
	}
	defer l.noteReach(ctx, own, err) // a step-down does not wait for that
	if rival := rivalAfter(l.terms, other); rival != l.terms.Rival {
		l.terms.Rival, l.unrecorded = rival, true
	}
	if err := l.setFile(ctx); err != nil || !l.unrecorded || own == nil {
		return errors.Join(err, ownErr)
	}
	ctx, cancel := context.WithTimeout(ctx, lookTimeout)
	defer cancel()
	if err := own.SetMetadata(ctx, marks.RivalKey, fmt.Sprint(l.terms.Rival)); err != nil {
		return err
	}
	l.unrecorded = false
	return nil
}

// readOwn returns the peer that has answered. That is the leader if there is one, because a peer that lags has an old term.
func (l *Lookout) readOwn(ctx context.Context) (*clusterapi.Client, error) {
	peers, err := quickly(l.Own).Peers(ctx)
	if err != nil {
		return nil, fmt.Errorf("reading the term of this cluster: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, lookTimeout)
	defer cancel()
	terms, err := clusterclient.ReadTerms(ctx, peers.First())
	if err != nil {
		return nil, err
	}
	if l.unrecorded {
		terms.Rival = l.terms.Rival
	}
	l.terms, l.known = terms, true
	return peers.First(), nil
}

// quickly returns a cluster that waits only briefly for a peer that hangs.
func quickly(c clusterclient.Cluster) clusterclient.Cluster {
	c.AskTimeout = lookTimeout
	return c
}

// highestTerm waits only briefly for a peer that hangs.
func highestTerm(ctx context.Context, peers []*clusterapi.Client) (uint64, error) {
	ctx, cancel := context.WithTimeout(ctx, lookTimeout)
	defer cancel()
	return clusterclient.HighestTerm(ctx, peers)
}

// sight asks the leader, because a peer that lags can still call itself promoted after a rejoin. It reads the term first,
// which a rejoin lowers before it changes the phase, and a promotion raises before it ends.
func sight(ctx context.Context, other clusterclient.Cluster) (sighting, error) {
	m, err := quickly(other).Majority(ctx)
	if err != nil {
		return sighting{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, lookTimeout)
	defer cancel()
	term, err := clusterclient.ReadTerm(ctx, m.Leader, marks.TermKey)
	if err != nil {
		return sighting{}, err
	}
	phase, err := m.Leader.Metadata(ctx, phaseKey)
	return sighting{Phase(phase), term}, err
}

// noteReach takes the peer of this cluster that has answered, or nil, and the error of the other region.
func (l *Lookout) noteReach(ctx context.Context, own *clusterapi.Client, err error) {
	if err == nil && own != nil && !l.distinct {
		err = l.checkDistinct(ctx, own)
		l.distinct = err == nil
	}
	if err == nil && l.AskedFile != "" {
		err = os.WriteFile(l.AskedFile, []byte(time.Now().UTC().Format(time.RFC3339)), 0o600)
	}
	if message(err) != l.lastFailure && err != nil && ctx.Err() == nil {
		l.Log.WarnContext(ctx, "this primary cannot tell whether the other region was promoted: "+err.Error(), logfield.Error(err))
	}
	l.lastFailure = message(err)
}

// checkDistinct finds a source that was copied from the other region's values. It answers, and is never promoted.
func (l *Lookout) checkDistinct(ctx context.Context, own *clusterapi.Client) error {
	others, err := quickly(l.Other).Peers(ctx)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, lookTimeout)
	defer cancel()
	here, err := own.Cluster(ctx)
	if err != nil {
		return err
	}
	there, err := others.First().Cluster(ctx)
	if err == nil && slices.ContainsFunc(here.Peers, func(p clusterapi.Peer) bool { return p.ID == there.PeerID }) {
		return errOwnSource
	}
	return err
}

func (l *Lookout) setFile(ctx context.Context) error {
	_, err := os.Stat(l.File)
	exists := !errors.Is(err, fs.ErrNotExist)
	switch {
	case exists == l.terms.SteppedDown():
		return nil
	case exists:
		l.Log.InfoContext(ctx, "this cluster is the primary again, and takes writes")
		return os.Remove(l.File)
	}
	l.Log.ErrorContext(ctx, errSteppedDown.Error(), "term", l.terms.Own, "other", l.terms.Rival)
	return os.WriteFile(l.File, nil, 0o600)
}
