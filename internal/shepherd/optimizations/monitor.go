// Package optimizations records the optimizations that were cancelled or have failed while their replica took writes.
// Qdrant 1.19.0 then forgets which points were deleted or replaced meanwhile (qdrant#10364), often on all replicas
// alike, so that no comparison shows it.
//
// The op_num of each replica comes from the observations that tend makes anyway. The logs of optimizations cost more,
// so a server is asked for them only after a sign that it may have given one up.
package optimizations

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

// requestTimeout bounds a reading, because a peer that recovers a snapshot may not answer for minutes.
const requestTimeout = 30 * time.Second

// Store is the state ConfigMap.
type Store interface {
	UpdateState(ctx context.Context, change func(data map[string]string)) error
}

// Monitor writes protocol.CancelledOptimizations, and changes nothing else.
type Monitor struct {
	read  func(ctx context.Context, pod string) (Logs, error)
	store Store
	log   *slog.Logger

	mu      sync.Mutex
	servers map[string]*server

	// unstored are kept by pod until the ConfigMap has them, because the server may forget them.
	unstored   map[string][]finding
	storeFails bool
}

// NewMonitor takes a function that reads the logs of a pod's server.
func NewMonitor(read func(ctx context.Context, pod string) (Logs, error), store Store, log *slog.Logger) *Monitor {
	return &Monitor{read: read, store: store, log: log, servers: map[string]*server{}, unstored: map[string][]finding{}}
}

// Notice takes an observation of a pod's server. It waits for no request, and keeps no part of the state.
func (m *Monitor) Notice(pod string, o Observation) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.servers[pod] == nil {
		m.servers[pod] = &server{}
	}
	m.servers[pod].observe(o)
}

// Run reads the logs that are due, one server at a time, until the context ends.
func (m *Monitor) Run(ctx context.Context) error {
	for wait.Sleep(ctx, time.Second) == nil {
		for pod, observed := range m.due() {
			m.examine(ctx, pod, observed)
		}
		m.storeFindings(ctx)
	}
	return ctx.Err()
}

// due returns the pods to ask, each with the time of its last observation.
func (m *Monitor) due() map[string]time.Time {
	m.mu.Lock()
	defer m.mu.Unlock()
	due := map[string]time.Time{}
	for pod, s := range m.servers {
		if s.due() {
			due[pod] = s.asked
		}
	}
	return due
}

func (m *Monitor) examine(ctx context.Context, pod string, observed time.Time) {
	request, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	logs, err := m.read(request, pod)
	if err != nil && ctx.Err() == nil {
		m.log.InfoContext(ctx, "postponing the check for cancelled optimizations", "pod", pod, logfield.Error(err))
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.servers[pod].pause(time.Now())
	if err != nil {
		return
	}
	if found := m.servers[pod].judge(logs, observed); len(found) > 0 {
		m.unstored[pod] = append(m.unstored[pod], found...)
	}
}

func (m *Monitor) storeFindings(ctx context.Context) {
	if len(m.unstored) == 0 {
		return
	}
	var unread error
	err := m.store.UpdateState(ctx, func(data map[string]string) {
		var record protocol.CancelledOptimizations
		record, unread = protocol.ReadCancelledOptimizations(data)
		if unread != nil {
			return
		}
		for pod, found := range m.unstored {
			record = withFindings(record, pod, found)
		}
		record.Write(data)
	})
	err = errors.Join(err, unread)
	switch {
	case err == nil:
		clear(m.unstored)
	case !m.storeFails && ctx.Err() == nil:
		m.log.WarnContext(ctx, "storing cancelled optimizations: "+err.Error(), logfield.Error(err))
	}
	m.storeFails = err != nil
}
