package lostpeers

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/hosts"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
)

// pastAllTimers is longer than any period or timeout of a Watch.
const pastAllTimers = resolveEvery + 5*time.Second

// faults are those of a simulated release. All fields have ordinals.
type faults struct {
	dead, noSidecar, earlierRelease, starved, sidecarPortBlocked, moved []int
	// busy servers react only on the port of REST.
	busy []int
	// deaf receive nothing, and reach the others. DNS gives an earlier address of those in lateDNS.
	deaf, lateDNS []int
	// The servers of frozen react to nothing, those of slow after seven seconds, and those of loading do not listen.
	frozen, slow, loading []int
	// cut has the two ends of a link.
	cut   []int
	noDNS bool
}

type release struct {
	t       *testing.T
	watches []*Watch
	// reactions are those of the servers.
	reactions sync.WaitGroup
	mu        sync.Mutex
	faults
	// changed is closed when the faults change.
	changed chan struct{}
}

func (r *release) now() faults {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.faults
}

func (f faults) ip(ordinal int) string {
	if slices.Contains(f.moved, ordinal) {
		return fmt.Sprint("10.0.1.", ordinal)
	}
	return fmt.Sprint("10.0.0.", ordinal)
}

func (r *release) lookup(_ context.Context, host string) ([]string, error) {
	var ordinal int
	if _, err := fmt.Sscanf(host, "q-%d.h", &ordinal); err != nil || r.now().noDNS {
		return nil, errors.New("no such host")
	}
	if slices.Contains(r.now().lateDNS, ordinal) {
		return []string{fmt.Sprint("10.0.2.", ordinal)}, nil
	}
	return []string{r.now().ip(ordinal)}, nil
}

func (f faults) drops(from, to int, ip, port string) bool {
	dead := slices.Contains(f.dead, from) || slices.Contains(f.dead, to)
	cut := slices.Contains(f.cut, from) && slices.Contains(f.cut, to)
	blocked := port == sidecarPort && slices.Contains(f.sidecarPortBlocked, to)
	unreachable := slices.Contains(f.deaf, to) || ip != f.ip(to)
	return dead || cut || blocked || unreachable
}

func (r *release) dial(ctx context.Context, from int, address string) (net.Conn, error) {
	ip, port, _ := net.SplitHostPort(address)
	to := int(net.ParseIP(ip).To4()[3])
	switch f := r.now(); {
	case slices.Contains(f.starved, from):
		<-time.After(3 * time.Second)
		return nil, context.DeadlineExceeded
	case f.drops(from, to, ip, port):
		<-ctx.Done()
		return nil, ctx.Err()
	case port == sidecarPort && slices.Contains(f.noSidecar, to), port != sidecarPort && slices.Contains(f.loading, to):
		return nil, syscall.ECONNREFUSED
	}
	near, far := net.Pipe()
	if port != sidecarPort {
		r.reactions.Go(func() { r.react(far, to, port) })
		return near, nil
	}
	go r.serve(far, to)
	return near, nil
}

// react closes a connection as the server of a pod does, once that runs.
func (r *release) react(connection net.Conn, ordinal int, port string) {
	if port == serverPort && slices.Contains(r.now().busy, ordinal) {
		<-time.After(reactionTimeout)
	}
	if slices.Contains(r.now().slow, ordinal) {
		<-time.After(7 * time.Second)
	}
	r.awaitThaw(ordinal)
	_ = connection.Close()
}

// awaitThaw returns once a server is not frozen, or nobody waits for its reaction any more.
func (r *release) awaitThaw(ordinal int) {
	abandoned := time.After(reactionTimeout + 50*time.Millisecond)
	for {
		r.mu.Lock()
		frozen, changed := slices.Contains(r.frozen, ordinal), r.changed
		r.mu.Unlock()
		if !frozen {
			return
		}
		select {
		case <-changed:
		case <-abandoned:
			return
		}
	}
}

func (r *release) serve(connection net.Conn, ordinal int) {
	defer func() { _ = connection.Close() }()
	request, err := http.ReadRequest(bufio.NewReader(connection))
	if err != nil {
		return // it was a probe
	}
	var handler http.Handler = r.watches[ordinal]
	if slices.Contains(r.now().earlierRelease, ordinal) {
		handler = http.NotFoundHandler()
	}
	response := httptest.NewRecorder()
	handler.ServeHTTP(response, request)
	_ = response.Result().Write(connection) //nolint:bodyclose // it is a buffer
}

// after returns what the hosts file of pod 0 diverts after so long with the faults.
func (r *release) after(d time.Duration, f faults) (diverted []string) {
	r.mu.Lock()
	close(r.changed)
	r.faults, r.changed = f, make(chan struct{})
	r.mu.Unlock()
	<-time.After(d)
	synctest.Wait()
	text, err := os.ReadFile(filepath.Join(r.watches[0].options.Shared, hosts.File))
	require.NoError(r.t, err)
	for line := range strings.Lines(string(text)) {
		if name, is := strings.CutPrefix(line, " 224.0.0.0 "); is {
			diverted = append(diverted, strings.TrimSpace(name))
		}
	}
	return diverted
}

func withRelease(t *testing.T, name string, pods int, scene func(*testing.T, *release)) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			r := &release{t: t, changed: make(chan struct{})}
			var members []clusterapi.Peer
			var names []string
			for ordinal := range pods {
				names = append(names, fmt.Sprintf("q-%d.h", ordinal))
				members = append(members, clusterapi.Peer{URI: "http://" + names[ordinal] + ":6335/"})
				r.watches = append(r.watches, New(Options{
					Names: kube.Names{StatefulSet: "q"}, Ordinal: ordinal, Domain: "h", Lookup: r.lookup, Shared: t.TempDir(), Log: slog.New(slog.DiscardHandler),
					IPs:  []string{faults{}.ip(ordinal)},
					Dial: func(ctx context.Context, _, address string) (net.Conn, error) { return r.dial(ctx, ordinal, address) },
				}))
			}
			var running sync.WaitGroup
			t.Cleanup(func() { running.Wait(); r.reactions.Wait() })
			for _, w := range r.watches {
				require.NoError(t, hosts.Prepare(w.options.Shared, nil, names))
				w.Observe(clusterapi.Cluster{Peers: members})
				running.Go(func() { w.Run(t.Context()) })
			}
			require.Empty(t, r.after(5100*time.Millisecond, faults{}))
			scene(t, r)
		})
	})
}

func TestWhatIsDiverted(t *testing.T) {
	t.Parallel()
	last := []int{2}
	for name, c := range map[string]struct {
		pods int
		faults
		want []string
	}{
		"a dead node":                     {3, faults{dead: last}, []string{"q-2.h"}},
		"also without DNS":                {3, faults{dead: last, noDNS: true}, []string{"q-2.h"}},
		"one of five":                     {5, faults{dead: last}, []string{"q-2.h"}},
		"two of five":                     {5, faults{dead: []int{2, 3}}, []string{"q-2.h", "q-3.h"}},
		"one of two":                      {2, faults{dead: []int{1}}, nil},
		"two of four":                     {4, faults{dead: []int{2, 3}}, nil},
		"the own pod is cut off":          {3, faults{dead: []int{0}}, nil},
		"one link":                        {3, faults{cut: []int{0, 2}}, nil},
		"a killed sidecar":                {3, faults{noSidecar: last}, nil},
		"a policy closes a sidecar":       {3, faults{sidecarPortBlocked: last}, nil},
		"no DNS":                          {3, faults{noDNS: true}, nil},
		"two starved sidecars":            {3, faults{starved: []int{0, 1}}, nil},
		"the witness has no sidecar":      {3, faults{dead: last, noSidecar: []int{1}}, nil},
		"the witness is of an older kind": {3, faults{dead: last, earlierRelease: []int{1}}, nil},
	} {
		withRelease(t, name, c.pods, func(t *testing.T, r *release) {
			assert.Empty(t, r.after(2400*time.Millisecond, c.faults))
			assert.Equal(t, c.want, r.after(600*time.Millisecond, c.faults))
			assert.Equal(t, c.want, r.after(pastAllTimers, c.faults))
			assert.Empty(t, r.after(300*time.Millisecond, faults{}), "the first answer ends it")
		})
	}
}

func TestALostPeerReturns(t *testing.T) {
	t.Parallel()
	dead := faults{dead: []int{2}}
	withRelease(t, "at a new address, before its sidecar runs", 3, func(t *testing.T, r *release) {
		assert.NotEmpty(t, r.after(time.Minute, dead))
		assert.Empty(t, r.after(500*time.Millisecond, faults{moved: []int{2}, noSidecar: []int{2}}))
	})
	withRelease(t, "only to the other peer", 3, func(t *testing.T, r *release) {
		assert.NotEmpty(t, r.after(time.Minute, dead))
		assert.NotEmpty(t, r.after(time.Second, faults{cut: []int{0, 2}}))
	})
}

// failMessages lets the servers of some pods fail to send to pod 2.
func (r *release) failMessages(from ...int) {
	view := clusterapi.Cluster{MessageSendFailures: map[string]clusterapi.MessageSendFailure{"http://q-2.h:6335/": {LatestErrorTimestamp: time.Now()}}}
	for ordinal := range r.watches {
		view.Peers = append(view.Peers, clusterapi.Peer{URI: fmt.Sprintf("http://q-%d.h:6335/", ordinal)})
	}
	for _, ordinal := range from {
		r.watches[ordinal].Observe(view)
	}
}

func TestWhatAPodHearsOfItself(t *testing.T) {
	t.Parallel()
	last := []int{2}
	for name, c := range map[string]struct {
		faults
		failing []int
		want    Reception
	}{
		"it receives nothing":       {faults{deaf: last}, []int{0, 1}, Reception{Silent: true, Failing: true}},
		"open connections work":     {faults{deaf: last}, nil, Reception{Silent: true}},
		"one server's messages":     {faults{deaf: last}, []int{0}, Reception{Silent: true}},
		"its server restarts":       {faults{}, []int{0, 1}, Reception{}},
		"DNS gives its old address": {faults{lateDNS: last}, []int{0, 1}, Reception{}},
		"one link":                  {faults{cut: []int{0, 2}}, []int{0, 1}, Reception{}},
	} {
		withRelease(t, name, 3, func(t *testing.T, r *release) {
			r.after(time.Minute, c.faults)
			r.failMessages(c.failing...)
			r.after(time.Second, c.faults)
			assert.Equal(t, c.want, r.watches[2].Reception())
			for range 40 {
				r.after(50*time.Millisecond, faults{})
				assert.True(t, c.want.Silent || !r.watches[2].Reception().Silent, "not while DNS changes either")
			}
			assert.Zero(t, r.watches[2].Reception())
		})
	}
}
