package standby

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/marks"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/clusterstub"
)

// Patterns of the requests that lose points.
const (
	overwrites = "partial/recover"
	destroys   = "partial/recover|^DELETE|shards/delete|drop_replica"
)

// scene is a follower between two stubs. The primary has the peers 1 and 2, and the standby 11, 12 and 13.
type scene struct {
	*Follower
	t        *testing.T
	from, to *clusterstub.Cluster
	said     string
}

// play runs a test with a virtual clock. The standby has a current copy of the collection c, from peer 1.
func play(t *testing.T, name string, test func(*scene)) {
	t.Helper()
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s := &scene{t: t, from: clusterstub.New(1, 2), to: clusterstub.New(11, 12, 13)}
			s.Follower = New(Options{
				Primary: s.from.Client(), Standby: s.to.Client(), Peers: 3, Patience: time.Hour, Interval: time.Minute,
				Log: slog.New(slog.DiscardHandler),
			})
			s.from.Add("c")
			s.catchUp()
			test(s)
		})
	})
}

func (s *scene) catchUp() {
	s.t.Helper()
	require.NoError(s.t, s.Cycle(s.t.Context()))
	s.to.ForgetChanges()
}

func (s *scene) original() *clusterstub.Collection { return s.from.Collections["c"] }

func (s *scene) copied() *clusterstub.Collection { return s.to.Collections["c"] }

func (s *scene) stored() record { return marks.RecordOf(s.copied().Config, 0) }

func (s *scene) changeRecord(change func(*record)) {
	rec := s.stored()
	change(&rec)
	s.copied().Metadata()[marks.RecordKey(0)] = encode(rec)
}

// fill gives all replicas of a collection a version and points.
func fill(c *clusterstub.Collection, version uint64, ids ...int) {
	for _, replica := range c.Shards[0].Replicas {
		replica.Content = clusterstub.Content{Version: version, IDs: ids}
	}
}

// write adds a point on the primary.
func (s *scene) write() { fill(s.original(), 8, 1, 2, 3, 4, 5) }

// replace gives the primary's shard another history, which takes its consensus.
func (s *scene) replace(version uint64, ids ...int) {
	s.from.Commit++
	fill(s.original(), version, ids...)
}

// addShard adds the shard 1 in both clusters. It has not been copied yet.
func (s *scene) addShard() {
	s.original().Shards = append(s.original().Shards, s.from.NewShard(1, nil))
	s.copied().Shards = append(s.copied().Shards, s.to.NewShard(1, nil))
}

func (s *scene) say(text string) { s.said += text + "\n" }

// patiently returns a context for a command that may wait in vain.
func (s *scene) patiently() context.Context {
	ctx, cancel := context.WithTimeout(s.t.Context(), 7500*time.Millisecond)
	s.t.Cleanup(cancel)
	return ctx
}

// requireNone fails if the standby has received a change that matches a pattern.
func (s *scene) requireNone(pattern string) {
	s.t.Helper()
	for _, change := range s.to.Changes(pattern) {
		require.Failf(s.t, "a forbidden change", "%s at peer %s", change.Line, change.Peer)
	}
}

// refusal is a situation in which the follower must stop, with a part of its reason.
type refusal struct {
	why     string
	arrange func(*scene)
}
