package deadproxy

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"net"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
)

// faults name the proxies a, b and c by their letters.
type faults struct {
	// ended are not ready.
	ended                 string
	drop, refuse, deleted string
	paused, budgetRefuses bool
}

type release struct {
	mu sync.Mutex
	faults
	state           map[string]string
	evicted, events string
}

func (r *release) now() faults {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.faults
}

func (r *release) SelectPods(context.Context, string) (pods []kube.Pod, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, name := range []string{"a", "b", "c"} {
		pods = append(pods, kube.Pod{Name: name, UID: name, IP: name, Ready: !strings.Contains(r.ended, name), Deleting: strings.Contains(r.deleted+r.evicted, name)})
	}
	return pods, nil
}

func (r *release) StatefulSet(context.Context) (kube.StatefulSet, error) {
	return kube.StatefulSet{Paused: r.now().paused}, nil
}

func (r *release) Evict(_ context.Context, pod kube.Pod) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.budgetRefuses {
		return errors.New("the budget allows no disruption")
	}
	r.evicted += pod.Name
	return nil
}

func (r *release) State(context.Context) (map[string]string, error) { return maps.Clone(r.state), nil }

func (r *release) UpdateState(_ context.Context, change func(map[string]string)) error {
	change(r.state)
	return nil
}

func (r *release) dial(ctx context.Context, _, address string) (net.Conn, error) {
	switch f := r.now(); {
	case strings.Contains(f.drop, address[:1]):
		<-ctx.Done()
		return nil, ctx.Err()
	case strings.Contains(f.refuse, address[:1]):
		return nil, syscall.ECONNREFUSED
	}
	connection, _ := net.Pipe()
	return connection, nil
}

func (r *release) startTend(t *testing.T) (stop func()) {
	event := func(_ context.Context, _ bool, _, message string) error {
		r.events += message
		return nil
	}
	evictor := &Evictor{Kubernetes: r, Dial: r.dial, Event: event, Log: slog.New(slog.DiscardHandler)}
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = evictor.Run(ctx) })
	return func() {
		cancel()
		running.Wait()
	}
}

// after returns the proxies that have been evicted after so long with the faults.
func (r *release) after(d time.Duration, f faults) string {
	r.mu.Lock()
	r.faults = f
	r.mu.Unlock()
	<-time.After(d)
	synctest.Wait()
	return r.evicted
}

func TestWhatIsEvicted(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		before, then faults
		want         string
	}{
		"a dead node":               {then: faults{drop: "b"}, want: "b"},
		"one of two at a time":      {then: faults{drop: "ab"}, want: "[ab]"},
		"a refusal":                 {then: faults{refuse: "b"}},
		"tend is cut off":           {then: faults{drop: "abc"}},
		"the others refuse":         {then: faults{drop: "b", refuse: "ac"}},
		"a policy has always hit":   {before: faults{drop: "b"}, then: faults{drop: "b"}},
		"a rollout has deleted it":  {then: faults{drop: "b", deleted: "b"}},
		"it has ended":              {then: faults{drop: "b", ended: "b"}},
		"shepherd is paused":        {then: faults{drop: "b", paused: true}},
		"the budget allows no more": {then: faults{drop: "b", budgetRefuses: true}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := &release{faults: c.before, state: map[string]string{}}
				defer r.startTend(t)()
				r.after(10100*time.Millisecond, c.before)
				assert.Empty(t, r.after(2900*time.Millisecond, c.then))
				assert.Regexp(t, "^"+c.want+"$", r.after(600*time.Millisecond, c.then))
				assert.Regexp(t, "^"+c.want+"$", r.after(time.Minute, c.then))
				assert.Equal(t, c.want != "", strings.Contains(r.events, "evicted the proxy "+r.evicted))
			})
		})
	}
}

func TestTheEndOfTendsOwnOutageEvictsNobody(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r := &release{state: map[string]string{}}
		defer r.startTend(t)()
		r.after(10*time.Second, faults{})
		r.after(10*time.Second, faults{drop: "abc"})
		r.after(time.Second, faults{drop: "bc"})
		assert.Empty(t, r.after(time.Minute, faults{}))
	})
}

func TestOneEvictionInFiveMinutesAlsoForTheNextTend(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r := &release{state: map[string]string{}}
		stop := r.startTend(t)
		r.after(10*time.Second, faults{})
		assert.Equal(t, "a", r.after(10*time.Second, faults{drop: "a"}))
		stop()
		defer r.startTend(t)()
		r.after(10*time.Second, faults{})
		assert.Equal(t, "a", r.after(4*time.Minute, faults{drop: "b"}))
		assert.Equal(t, "ab", r.after(time.Minute, faults{drop: "b"}))
	})
}
