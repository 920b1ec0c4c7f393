package proxychecks

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"
)

// A server that runs out of memory maps crashes, and again at each start. All servers have about as many.
const (
	fullPercent = 90
	// readingLife is how long a reading counts. With many collections, a server takes seconds for its metrics.
	readingLife = time.Minute
)

// reading is what a server has said of its memory maps.
type reading struct {
	at         time.Time
	used, most int
}

func (r reading) full(now time.Time) bool {
	return now.Sub(r.at) <= readingLife && r.most > 0 && 100*r.used >= fullPercent*r.most
}

// memoryMaps keeps the last reading of each server, by its address.
type memoryMaps struct {
	mutex    sync.Mutex
	readings map[string]reading
	// asking has a channel for each question under way, which is closed at its end.
	asking map[string]chan struct{}
}

func newMemoryMaps() *memoryMaps {
	return &memoryMaps{readings: map[string]reading{}, asking: map[string]chan struct{}{}}
}

// requireRoom asks all servers anew. A reading that comes too late for this creation counts for the next one.
func (m *memoryMaps) requireRoom(ctx context.Context, c caller) error {
	patient, cancel := context.WithTimeout(ctx, lookPatience)
	defer cancel()
	m.once(ctx, "", func(ctx context.Context) { m.askAll(ctx, c) })
	// The first question begins the others.
	m.await(patient)
	m.await(patient)
	m.mutex.Lock()
	defer m.mutex.Unlock()
	for server, r := range m.readings {
		if r.full(time.Now()) {
			return refusal{http.StatusBadRequest, fmt.Sprintf("the proxy refuses a new collection, because the server %s uses %d of its %d memory maps, and "+
				"would crash without them: delete collections, share one among tenants, raise vm.max_map_count on the nodes, or %s", server, r.used, r.most, skip)}
		}
	}
	return nil
}

func (m *memoryMaps) askAll(ctx context.Context, c caller) {
	first, err := c.connect(ctx, c.Servers, false, peerConnectTimeout)
	if err != nil {
		return
	}
	defer first.close()
	cluster, err := first.rest().Cluster(ctx)
	if err != nil {
		return
	}
	for _, server := range c.Peers(cluster) {
		m.once(ctx, server.REST, func(ctx context.Context) { m.ask(ctx, c, server) })
	}
}

func (m *memoryMaps) ask(ctx context.Context, c caller, server Addresses) {
	to, err := c.connect(ctx, []Addresses{server}, false, peerConnectTimeout)
	if err != nil {
		return
	}
	defer to.close()
	used, most, err := to.rest().MemoryMaps(ctx)
	if err != nil {
		return
	}
	m.mutex.Lock()
	defer m.mutex.Unlock()
	m.readings[server.REST] = reading{time.Now(), used, most}
}

// once asks a question in the background, unless it is under way.
func (m *memoryMaps) once(ctx context.Context, question string, ask func(context.Context)) {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	if m.asking[question] != nil {
		return
	}
	ended := make(chan struct{})
	m.asking[question] = ended
	go func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lookTimeout)
		defer cancel()
		ask(ctx)
		m.mutex.Lock()
		defer m.mutex.Unlock()
		delete(m.asking, question)
		close(ended)
	}()
}

// await waits for the questions that are under way.
func (m *memoryMaps) await(ctx context.Context) {
	m.mutex.Lock()
	questions := slices.Collect(maps.Values(m.asking))
	m.mutex.Unlock()
	for _, ended := range questions {
		select {
		case <-ended:
		case <-ctx.Done():
		}
	}
}
