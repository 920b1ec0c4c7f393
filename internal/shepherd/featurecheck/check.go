// Package featurecheck tries the undocumented routes and behaviour of a server on scratch collections, and says which
// of shepherd's features work with it.
package featurecheck

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
	"github.com/qdrant-shepherd/shepherd/internal/features"
)

const (
	probeTimeout   = time.Minute
	attemptTimeout = 5 * time.Minute
)

// inconclusive marks an error that says nothing about the route that was to be tried.
type inconclusive struct{ error }

// errNeedsCluster is the outcome of a probe that a server without cluster mode cannot pass, and need not.
var errNeedsCluster = errors.New("not tried without cluster mode")

// resultOf tells a server that answers wrongly from one that cannot answer now.
func resultOf(err error) features.Result {
	if err == nil || errors.Is(err, errNeedsCluster) {
		return features.Works
	}
	_, marked := errors.AsType[inconclusive](err)
	_, network := errors.AsType[net.Error](err)
	interrupted := errors.Is(err, context.Canceled) || errors.Is(err, io.ErrUnexpectedEOF)
	if marked || network || interrupted {
		return features.Unknown
	}
	if answer, is := errors.AsType[*clusterapi.Error](err); is && !slices.Contains(definiteStatuses, answer.Status) {
		return features.Unknown
	}
	return features.Failed
}

// definiteStatuses say that the server does not take a request. Qdrant answers 500 also while it has no consensus.
var definiteStatuses = []int{
	http.StatusNotModified, http.StatusBadRequest, http.StatusNotFound, http.StatusMethodNotAllowed, http.StatusGone,
	http.StatusUnsupportedMediaType, http.StatusUnprocessableEntity, http.StatusNotImplemented,
}

// outcomes has the error of each probe, in their order.
type outcomes []error

func (o outcomes) failed() bool {
	return slices.ContainsFunc(o, func(err error) bool { return resultOf(err) == features.Failed })
}

// confirmedBy returns the outcomes of a second attempt, in which only a probe that has failed twice counts as failed.
func (o outcomes) confirmedBy(second outcomes) outcomes {
	confirmed := slices.Clone(second)
	for i, err := range second {
		if resultOf(err) == features.Failed && resultOf(o[i]) != features.Failed {
			confirmed[i] = inconclusive{err}
		}
	}
	return confirmed
}

// finding returns the worst outcome among the probes that a feature needs.
func (o outcomes) finding(f features.Feature) features.Finding {
	for _, result := range []features.Result{features.Failed, features.Unknown, features.Works} {
		for i, err := range o {
			if err != nil && probes[i].isNeededBy(f) && resultOf(err) == result {
				return features.Finding{Result: result, Reason: fmt.Sprintf("%s: %.400s", probes[i].name, err)}
			}
		}
	}
	return features.Finding{Result: features.Works}
}

// Run checks some features with the version that all peers run. The error says why the check could not run or clean
// up; the report has what is known nevertheless.
func Run(ctx context.Context, peers clusterclient.Peers, used []features.Feature) (features.Report, error) {
	versions, err := versionsOf(ctx, peers)
	if err != nil {
		return features.Report{}, err
	}
	if len(versions) > 1 {
		return features.Report{}, fmt.Errorf("the servers run Qdrant %v, and the check needs the end of the upgrade", versions)
	}
	report := features.Report{Version: versions[0], Findings: map[string]features.Finding{}}
	if err := removeLeftovers(ctx, peers.First()); err != nil {
		return report, err
	}
	found, err := attempt(ctx, peers.First(), used)
	if found.failed() {
		second, secondErr := attempt(ctx, peers.First(), used)
		found = found.confirmedBy(second)
		err = errors.Join(err, secondErr)
	}
	if found == nil {
		return report, err
	}
	for _, f := range used {
		report.Findings[f.Name] = found.finding(f)
	}
	return report, err
}

// versionsOf returns each version that a peer runs once.
func versionsOf(ctx context.Context, peers clusterclient.Peers) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	var versions []string
	for _, peer := range peers.Clients {
		version, err := peer.Version(ctx)
		if err != nil {
			return nil, err
		}
		versions = append(versions, version)
	}
	slices.Sort(versions)
	return slices.Compact(versions), nil
}

// attempt runs the probes of some features on new scratch collections. It has no outcomes if those were not healthy
// before and after.
func attempt(ctx context.Context, peer *clusterapi.Client, used []features.Feature) (found outcomes, err error) {
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	s := newScratch(peer)
	defer func() { err = errors.Join(err, s.remove(ctx)) }()
	if err := s.create(ctx); err != nil {
		return nil, err
	}
	for _, p := range probes {
		if !slices.ContainsFunc(used, p.isNeededBy) {
			found = append(found, nil)
			continue
		}
		probing, stop := context.WithTimeout(ctx, probeTimeout)
		found = append(found, p.try(s, probing))
		stop()
	}
	if err := s.active(ctx); err != nil {
		return nil, err
	}
	return found, nil
}
