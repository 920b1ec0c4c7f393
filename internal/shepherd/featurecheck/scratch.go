package featurecheck

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

type object = clusterapi.Object

const (
	// scratchPoints have enough bytes for the lowest indexing threshold, so that the source gets a sealed segment.
	scratchPoints = 128
	// leftoverAge is far longer than an attempt, so that one check never deletes the collections of another.
	leftoverAge = 3 * attemptTimeout
)

var poll = wait.Options{Every: 100 * time.Millisecond}

// scratch is a pair of collections with one shard, of which every peer has a replica.
type scratch struct {
	peer      *clusterapi.Client
	peers     int
	clustered bool
	// source has the points, and target receives snapshots of it. keyed is a third one, which only tryRefusal creates.
	source, target, keyed string
	// points has the number in the payload and the vector of each point of the source.
	points  map[uint64]int
	changes int
}

func scratchName(now time.Time) string {
	return fmt.Sprintf("%s%d-%s", marks.ScratchPrefix, now.Unix(), strings.ToLower(rand.Text()[:8]))
}

// isLeftover reports whether a collection is the scratch collection of a check that has ended without removing it.
func isLeftover(name string, now time.Time) bool {
	rest, isScratch := strings.CutPrefix(name, marks.ScratchPrefix)
	created, _, _ := strings.Cut(rest, "-")
	seconds, err := strconv.ParseInt(created, 10, 64)
	return isScratch && err == nil && now.Sub(time.Unix(seconds, 0)) > leftoverAge
}

// removeLeftovers matters because tend ignores these collections, and the server removes no peer that has a replica.
func removeLeftovers(ctx context.Context, peer *clusterapi.Client) error {
	names, err := peer.Collections(ctx)
	if err != nil {
		return err
	}
	for _, name := range names {
		if !isLeftover(name, time.Now()) {
			continue
		}
		if err := peer.DeleteCollection(ctx, name); err != nil {
			return err
		}
	}
	return nil
}

func newScratch(peer *clusterapi.Client) *scratch {
	name := scratchName(time.Now())
	return &scratch{peer: peer, source: name, target: name + "-target", keyed: name + "-keyed", points: map[uint64]int{}}
}

// create uses only documented routes.
func (s *scratch) create(ctx context.Context) error {
	view, err := s.peer.Cluster(ctx)
	if err != nil {
		return err
	}
	s.clustered = view.Enabled
	s.peers = max(1, len(view.Peers))
	if err := s.peer.CreateCollection(ctx, s.source, s.creation(1)); err != nil {
		return err
	}
	if err := s.peer.CreateCollection(ctx, s.target, s.creation(0)); err != nil {
		return err
	}
	if err := wait.Until(ctx, "the replicas of the scratch collections", poll, s.active); err != nil {
		return err
	}
	var ids []uint64
	for id := range uint64(scratchPoints) {
		ids = append(ids, id)
	}
	return s.write(ctx, ids...)
}

// creation overrides those defaults of the server that would hide points or refuse requests.
func (s *scratch) creation(optimizerThreads int) object {
	return object{
		"vectors":                  object{"size": 4, "distance": "Dot"},
		"shard_number":             1,
		"replication_factor":       s.peers,
		"write_consistency_factor": s.peers,
		"wal_config":               object{"wal_capacity_mb": 1},
		"strict_mode_config":       object{"enabled": false},
		"metadata":                 object{"source": s.source},
		"optimizers_config": object{
			"default_segment_number":   1,
			"indexing_threshold":       1,
			"prevent_unoptimized":      false,
			"max_optimization_threads": optimizerThreads,
		},
	}
}

// active returns an error unless all replicas of both collections are Active.
func (s *scratch) active(ctx context.Context) error {
	for _, name := range []string{s.source, s.target} {
		view, err := s.peer.CollectionCluster(ctx, name)
		if err != nil {
			return err
		}
		if err := view.ActiveOn(s.peers); err != nil {
			return fmt.Errorf("collection %s: %w", name, err)
		}
	}
	return nil
}

// remove also runs after the context has ended, and after a creation that has failed, which may have worked.
func (s *scratch) remove(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), probeTimeout)
	defer cancel()
	return errors.Join(s.peer.DeleteCollection(ctx, s.source), s.peer.DeleteCollection(ctx, s.target), s.peer.DeleteCollection(ctx, s.keyed))
}

func (s *scratch) write(ctx context.Context, ids ...uint64) error {
	var points []object
	for _, id := range ids {
		n := int(id) + 1000*s.changes
		s.points[id] = n
		points = append(points, object{"id": id, "vector": []int{n, 1, 0, 0}, "payload": object{"n": n}})
	}
	return s.peer.Upsert(ctx, s.source, points...)
}

// change overwrites a point, adds one and deletes one. After an error the points are uncertain, so it forgets them.
func (s *scratch) change(ctx context.Context) error {
	if s.points == nil {
		return errUncertain
	}
	s.changes++
	overwritten, deleted := uint64(s.changes), uint64(scratchPoints-s.changes)
	err := s.write(ctx, overwritten, scratchPoints+overwritten)
	if err == nil {
		delete(s.points, deleted)
		err = s.peer.DeletePoints(ctx, s.source, nil, []clusterapi.PointID{clusterapi.NumID(deleted)})
	}
	if err != nil {
		s.points = nil
		return inconclusive{err}
	}
	return nil
}

var errUncertain = inconclusive{errors.New("a write to the scratch collection has failed")}

// awaitIndex waits for the optimizer, because a snapshot lacks the deletes that hit a segment under optimization.
func (s *scratch) awaitIndex(ctx context.Context) error {
	began := time.Now()
	err := wait.Until(ctx, "the optimizer of the scratch collection", poll, func(ctx context.Context) error {
		c, err := s.peer.Collection(ctx, s.source)
		if err != nil {
			return err
		}
		// The configuration of a server can override the indexing threshold, so an index may never come.
		expectsIndex := c.IndexedVectors == 0 && time.Since(began) < probeTimeout/4
		if expectsIndex || c.Status == "yellow" {
			return errors.New("it has not finished")
		}
		return nil
	})
	if err != nil {
		return inconclusive{err}
	}
	return nil
}

// checkReplica returns an error unless the peer's replica of a collection has exactly the points of the source.
func (s *scratch) checkReplica(ctx context.Context, collection string) error {
	request := clusterapi.ScrollRequest{Limit: scratchPoints/2 + 1, WithPayload: true, WithVector: true}
	first, err := s.peer.ScrollReplica(ctx, collection, 0, request)
	if err != nil {
		return err
	}
	request.Offset = first.Next
	second, err := s.peer.ScrollReplica(ctx, collection, 0, request)
	if err != nil {
		return err
	}
	if second.Next != nil {
		return errors.New("the last page names a next one")
	}
	return s.checkPoints(slices.Concat(first.Points, second.Points), slices.Sorted(maps.Keys(s.points)))
}

func (s *scratch) checkPoints(points []clusterapi.Point, ids []uint64) error {
	if len(points) != len(ids) {
		return fmt.Errorf("the replica returned %d points instead of %d", len(points), len(ids))
	}
	for i, point := range points {
		n := s.points[ids[i]]
		var vector []float64
		_ = json.Unmarshal(point.Vector, &vector) // A vector of another form differs below.
		sameVector := slices.Equal(vector, []float64{float64(n), 1, 0, 0})
		samePayload := string(point.Payload["n"]) == strconv.Itoa(n)
		if point.ID != clusterapi.NumID(ids[i]) || !sameVector || !samePayload {
			return fmt.Errorf("the replica did not return point %d as it was written", ids[i])
		}
	}
	return nil
}
