package command

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// unfencedFor allows for the start of the server, as the chart's startup probe does.
const unfencedFor = time.Hour

// unfence lifts the fence of a survivor, which cannot tell lost nodes from a cut, and observes the cluster once its server
// answers. That server knows no leader, so its pod does not become ready.
func (s *settings) unfence(ctx context.Context, seen look, pod string) (look, error) {
	ordinal := seen.names.Ordinal(pod)
	answers := func(m topology.Member) bool { return m.Answers }
	if !seen.facts.Fenced(ordinal, time.Now()) || slices.ContainsFunc(seen.picture.Members, answers) {
		return seen, nil
	}
	if len(s.lostPods) == 0 {
		return seen, fmt.Errorf("recovering with %s: its server is fenced, because the other peers may still run; if they are lost for good, name their pods with --lost", pod)
	}
	until := time.Now().Add(unfencedFor).UTC().Format(time.RFC3339)
	if err := seen.client.AnnotateClaim(ctx, ordinal, map[string]*string{protocol.AnnotationUnfencedUntil: &until}); err != nil {
		return seen, err
	}
	err := s.printf("The fence of %s is lifted until %s. Waiting for its server to start.\n", pod, until)
	ctx, cancel := context.WithTimeout(ctx, unfencedFor)
	defer cancel()
	for err == nil && !slices.ContainsFunc(seen.picture.Members, answers) {
		select {
		case <-ctx.Done():
			return seen, fmt.Errorf("waiting for the server of %s: %w; see its log", pod, ctx.Err())
		case <-time.After(time.Second):
			seen, err = s.look(ctx)
		}
	}
	return seen, err
}
