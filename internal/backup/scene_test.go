package backup

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/backup/archive"
	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
	"github.com/qdrant-shepherd/shepherd/internal/backup/store/storetest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/clusterstub"
)

// scene is a job between a stub of a cluster, with the peers 1, 2 and 3, and a bucket in memory.
type scene struct {
	Job
	t       *testing.T
	cluster *clusterstub.Cluster
	bucket  *storetest.Bucket
	options RestoreOptions
}

func newScene(t *testing.T) *scene {
	t.Helper()
	s := &scene{t: t, cluster: clusterstub.New(1, 2, 3), bucket: storetest.New(t)}
	s.Job = Job{
		Cluster: s.cluster.Client(), Catalog: catalog.Catalog{Store: s.bucket.Store},
		Parallel: 1, Progress: NewProgress(0), Log: slog.New(slog.DiscardHandler),
	}
	return s
}

// backUp takes a backup, and then empties the cluster.
func (s *scene) backUp() catalog.ID {
	s.t.Helper()
	taken, err := s.Take(s.t.Context(), TakeOptions{})
	require.NoError(s.t, err)
	clear(s.cluster.Collections)
	clear(s.cluster.Aliases)
	s.cluster.Before = nil
	s.cluster.ForgetChanges()
	return taken.ID
}

func (s *scene) restore(ctx context.Context) error {
	plan, err := s.Plan(ctx, s.options)
	if err != nil {
		return err
	}
	return s.Restore(ctx, plan)
}

// changed returns the number of changes in the cluster that match a pattern.
func (s *scene) changed(pattern string) int { return len(s.cluster.Changes(pattern)) }

// commit stores a backup without collections of an age.
func (s *scene) commit(age time.Duration, change func(*catalog.Summary)) catalog.ID {
	s.t.Helper()
	id := catalog.NewID(time.Now().Add(-age))
	summary := catalog.Summary{ID: id, Cluster: "a", Started: id.Time(), Ended: id.Time(), Points: 100}
	if change != nil {
		change(&summary)
	}
	require.NoError(s.t, s.Catalog.Commit(s.t.Context(), catalog.Contents{Summary: summary}, archive.Format{}))
	return id
}

// abandon stores a run without a manifest.
func (s *scene) abandon(age time.Duration, cluster string) catalog.ID {
	s.t.Helper()
	id := catalog.NewID(time.Now().Add(-age))
	require.NoError(s.t, s.Catalog.Begin(s.t.Context(), id, cluster))
	return id
}
