package standby

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

type (
	peerID   = clusterapi.PeerID
	position = clusterapi.LogPosition
	// ends has the end of the WAL of each replica of a shard whose sidecar has answered.
	ends = map[peerID]position
)

// logEnds remembers where the WALs of the primary have ended, so that the follower can go on with another replica.
type logEnds struct {
	mu    sync.Mutex
	peers map[peerID]*peerLogs
}

type peerLogs struct {
	revision string
	shards   map[shardName][]seenEnd
}

// seenEnd says that a WAL had reached a position by some time.
type seenEnd struct {
	position
	by time.Time
}

// The ends of ten minutes are kept.
const (
	endsApart = 5 * time.Second
	mostEnds  = 120
)

// withEnd adds the latest end. It takes the place of the last one if that is close to the one before.
func withEnd(history []seenEnd, end seenEnd) []seenEnd {
	n := len(history)
	switch {
	case n > 0 && history[n-1].position == end.position:
		return history
	case n > 1 && end.by.Sub(history[n-2].by) < endsApart:
		history = history[:n-1]
	case n == mostEnds:
		history = history[1:]
	}
	return append(history, end)
}

var errOldPrimary = errors.New("the primary's proxy has no route to its write-ahead logs: upgrade the primary's release first")

// ask returns the ends of all shards. It fails only if no sidecar answers.
func (l *logEnds) ask(ctx context.Context, primary observation) (map[shardName]ends, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, quickTimeout)
	defer cancel()
	if l.peers == nil {
		l.peers = map[peerID]*peerLogs{}
	}
	peers := slices.Sorted(maps.Keys(primary.Peers))
	failures := make([]error, len(peers))
	var asking sync.WaitGroup
	for i, id := range peers {
		if l.peers[id] == nil {
			l.peers[id] = &peerLogs{shards: map[shardName][]seenEnd{}}
		}
		known := l.peers[id]
		asking.Go(func() { failures[i] = known.update(ctx, primary.Peers[id]) })
	}
	asking.Wait()
	switch {
	case slices.Contains(failures, nil):
	case clusterapi.HasStatus(failures[0], http.StatusForbidden):
		return nil, errOldPrimary
	default:
		return nil, fmt.Errorf("no sidecar of the primary answers, as before the end of its upgrade: %w", failures[0])
	}
	all := map[shardName]ends{}
	for i, id := range peers {
		if failures[i] == nil {
			l.peers[id].addTo(all, id)
		}
	}
	return all, nil
}

func (p *peerLogs) update(ctx context.Context, peer *clusterapi.Client) error {
	answer, err := peer.LogEnds(ctx, p.revision)
	if err != nil {
		return err
	}
	before := p.shards
	if answer.All {
		p.shards = map[shardName][]seenEnd{}
	}
	for _, replica := range answer.Replicas {
		name := shardName{replica.Collection, replica.Shard}
		if replica.End == nil {
			delete(p.shards, name)
			continue
		}
		p.shards[name] = withEnd(before[name], seenEnd{*replica.End, time.Now()})
	}
	p.revision = answer.Revision
	return nil
}

func (p *peerLogs) addTo(all map[shardName]ends, id peerID) {
	for name, history := range p.shards {
		if all[name] == nil {
			all[name] = ends{}
		}
		all[name][id] = history[len(history)-1].position
	}
}

// before returns the last end that each replica of a shard is known to have reached by some time.
func (l *logEnds) before(s shardName, t time.Time) ends {
	l.mu.Lock()
	defer l.mu.Unlock()
	found := ends{}
	for id, known := range l.peers {
		for _, end := range known.shards[s] {
			if !end.by.After(t) {
				found[id] = end.position
			}
		}
	}
	return found
}

// latest returns the last known end of a replica.
func (l *logEnds) latest(s shardName, peer peerID) (end position, known bool) {
	end, known = l.before(s, time.Now())[peer]
	return end, known
}
