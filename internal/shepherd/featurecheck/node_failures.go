package featurecheck

import (
	"archive/tar"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/start"
)

// tryRefusal reads from a shard that has too few Active replicas. Asking for more than a shard has would not do, because the
// server lowers that number.
func (s *scratch) tryRefusal(ctx context.Context) error {
	if !s.clustered {
		return errNeedsCluster
	}
	creation := s.creation(0)
	creation["sharding_method"] = "custom"
	if err := s.peer.CreateCollection(ctx, s.keyed, creation); err != nil {
		return inconclusive{err}
	}
	// A server that starts with such a replica is not ready. After an error, remove tries again.
	defer func() { _ = s.peer.DeleteCollection(ctx, s.keyed) }()
	if err := s.peer.CreatePartialShardKey(ctx, s.keyed, "partial"); err != nil {
		return inconclusive{err}
	}
	err := s.peer.ReadTwoReplicas(ctx, s.keyed, []json.RawMessage{[]byte(`"partial"`)})
	if _, refused := clusterapi.ShardWithTooFewReplicas(err); refused {
		return nil
	}
	// That refusal has the status 500, which would count as a busy server.
	if answer, is := errors.AsType[*clusterapi.Error](err); is {
		return fmt.Errorf("it refuses in other words: %s", answer.Message)
	}
	if err != nil {
		return err
	}
	return errors.New("it reads from a shard without an Active replica")
}

// tryClocks takes the file from a snapshot, because only the sidecars see the volumes.
func (s *scratch) tryClocks(ctx context.Context) error {
	if !s.clustered {
		return errNeedsCluster
	}
	snapshot, err := s.goodSnapshot(ctx)
	if err != nil {
		return err
	}
	defer func() { _ = snapshot.Close() }()
	for entries := tar.NewReader(snapshot); ; {
		header, err := entries.Next()
		if errors.Is(err, io.EOF) {
			return errors.New("a replica that was written to has no clocks in " + start.ClocksFile)
		}
		if err != nil {
			return err
		}
		if path.Base(header.Name) != start.ClocksFile {
			continue
		}
		if text, err := io.ReadAll(entries); err != nil || start.HasClocks(text) {
			return err
		}
	}
}
