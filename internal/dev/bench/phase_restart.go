package bench

import (
	"context"
	"fmt"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/vector"
	"github.com/qdrant-shepherd/shepherd/client/wait"
)

// Restarted is a server that was stopped with all its data and started again. Before that, its memory has what the
// upload and the building of the graph read, which says little of what searches need.
type Restarted struct {
	// Seconds is the time from the start until it answered.
	Seconds float64 `json:"seconds"`
	// EmptyMiB is the resident memory of the server without data, StartedMiB that after the start with it, and
	// SearchedMiB that after each query was asked once.
	EmptyMiB    float64 `json:"empty_memory_mib"`
	StartedMiB  float64 `json:"started_memory_mib"`
	SearchedMiB float64 `json:"searched_memory_mib"`
}

// restart measures the memory that searches need.
func (s *session) restart(ctx context.Context, c *words, profile Profile) error {
	if s.server.own == nil {
		s.note("%s: no memory after a restart: the server was not started by this run", profile.Name)
		return nil
	}
	result := &Restarted{EmptyMiB: s.emptyMiB}
	began := time.Now()
	if err := s.server.restart(ctx); err != nil {
		return err
	}
	result.Seconds = time.Since(began).Seconds()
	// The connection waits a while before it tries again.
	if err := wait.Until(ctx, "the connection to the server", wait.Options{}, func(ctx context.Context) error {
		_, err := c.Count(ctx, vector.Filter{})
		return err
	}); err != nil {
		return err
	}
	s.calm(ctx, s.server.cpu)
	result.StartedMiB = s.serverMiB()
	if _, err := s.searches(ctx, c, s.data.queries.Len(), func(int) []vector.Option { return []vector.Option{vector.EF(profile.EF)} }); err != nil {
		return err
	}
	result.SearchedMiB = s.serverMiB()
	s.report.profile(profile.Name).Restart = result
	s.say("%s: restarted in %.1f s; %.0f MiB of memory, %.0f MiB after %d searches, %.0f MiB without data", profile.Name, result.Seconds,
		result.StartedMiB, result.SearchedMiB, s.data.queries.Len(), result.EmptyMiB)
	return nil
}

// restart stops a server that was started here, and starts it again with its data.
func (s *server) restart(ctx context.Context) error {
	process := s.own.Servers[0]
	if err := process.Stop(); err != nil {
		return fmt.Errorf("restarting the server: %w", err)
	}
	if err := process.Start(ctx); err != nil {
		return fmt.Errorf("restarting the server: %w", err)
	}
	s.pid = process.PID()
	return nil
}
