package tend

import (
	"context"
	"net/http"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/client/qdranttest"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

func TestStuckTransfers(t *testing.T) {
	t.Parallel()
	const patience = 2 * time.Minute
	// look is what one look shows, a minute after the one before.
	type look struct {
		comment string
		points  int
		away    bool
	}
	repeat := func(times int, one look) []look {
		var looks []look
		for range times {
			looks = append(looks, one)
		}
		return looks
	}
	const never = -1
	for _, c := range []struct {
		name  string
		looks []look
		want  int // the minute at which it is stuck first
	}{
		{"both are there, and nothing shows for hours", repeat(5*60, look{comment: "recovering (3.00s)"}), never},
		{"nor does the time in the comment, which is no progress", append(repeat(180, look{comment: "recovering (3.00s)"}), repeat(240, look{comment: "recovering (9.99s)"})...), 360},
		{"points arrive", append(repeat(300, look{points: 7}), repeat(300, look{points: 8})...), never},
		{"the comment counts records", append(repeat(300, look{comment: "Transferring records (1/9)"}), repeat(300, look{comment: "Transferring records (2/9)"})...), never},
		{"a peer is away", append(repeat(2, look{}), repeat(9, look{away: true})...), 4},
		{"a peer is away for a moment, again and again", append(append(repeat(1, look{away: true}), look{}), append(repeat(1, look{away: true}), look{})...), never},
		{"a peer seems to be away, though points arrive", []look{{away: true}, {points: 1, away: true}, {points: 2, away: true}, {points: 3, away: true}, {points: 4, away: true}}, never},
		{"points that are not known are no progress", []look{
			{points: 1}, {points: -1, away: true}, {points: 1, away: true}, {points: -1, away: true}, {points: 1, away: true},
		}, 3},
		{"nor is a comment that is not known", []look{
			{comment: "recovering"}, {away: true}, {comment: "recovering", away: true}, {away: true}, {comment: "recovering", away: true},
		}, 3},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			key := transferKey{"c", 0, 101, 103}
			var w watched
			first := never
			for minute, look := range c.looks {
				p := wellScene(3).State()
				p.At = now.Add(time.Duration(minute) * time.Minute)
				shard := &p.Collections[0].Shards[0]
				shard.Transfers = []clusterapi.Transfer{{From: 101, To: 103, Comment: look.comment}}
				shard.Replicas = append(shard.Replicas, topology.Replica{Peer: 103, State: clusterapi.Recovery, Points: look.points, Bytes: int64(look.points)})
				w = w.seen(p.At, progressOf(p, key, w.progress), !look.away)
				if w.stuck(p.At, patience) != "" && first == never {
					first = minute
				}
			}
			assert.Equal(t, c.want, first)
		})
	}
}

// A peer whose server refuses the API key runs, so its transfers go on.
func TestAPeerThatRefusesTheKeyIsThere(t *testing.T) {
	t.Parallel()
	s := wellScene(3)
	s.Views[2] = topology.View{Pod: s.Views[2].Pod, Ordinal: 2, Err: &clusterapi.Error{Status: http.StatusUnauthorized}}
	assert.True(t, isThere(s.State(), 103))
	s.Views[2].Err = syscall.ECONNREFUSED
	assert.False(t, isThere(s.State(), 103))
}

// waits is a server whose report of its shards waits until the caller gives up.
type waits struct{ Peer }

func (waits) State(ctx context.Context) (clusterapi.State, error) {
	<-ctx.Done()
	return clusterapi.State{}, ctx.Err()
}

// TestATransferGoesOnWhileItsTargetReportsNothing: the target restores a snapshot, which its report waits for.
func TestATransferGoesOnWhileItsTargetReportsNothing(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, 4, qdranttest.Options{TransferSteps: 1 << 20})
		w.cluster.Place("c", 0, 3)
		w.edit(func() { // only q-0 is a target
			for ordinal := 1; ordinal <= 2; ordinal++ {
				pod := w.pods[ordinal]
				pod.Ready = false
				w.pods[ordinal] = pod
			}
		})
		options := w.options()
		options.Stuck = 2 * time.Second
		options.Interval, options.Fast = options.Stuck/10, options.Stuck/10 // a look costs more than time does here
		options.Peer = func(pod string) Peer {
			if pod == "q-0" && len(w.cluster.Transfers()) == 1 {
				return waits{w.peer(pod)}
			}
			return w.peer(pod)
		}
		w.run(options)
		w.scale(3)
		w.eventually("the move is under way", func() bool { return len(w.cluster.Transfers()) == 1 })
		time.Sleep(20 * options.Stuck)
		assert.Len(t, w.cluster.Transfers(), 1)
		for _, change := range w.cluster.Changes() {
			assert.NotContains(t, change.Body, "abort_transfer")
		}
	})
}

func TestATransferOfALostPeerEndsAfterTenSeconds(t *testing.T) {
	t.Parallel()
	began := time.Unix(0, 0)
	for lost, want := range map[string]int{"-llllllllllll": 11, "llllll-llllllllllll": 17, "-------------": -1} {
		w, first := watched{}, -1
		for second, letter := range lost {
			at := began.Add(time.Duration(second) * time.Second)
			if w = w.seen(at, progress{}, false).seenLost(at, letter == 'l'); first < 0 && w.stuck(at, 2*time.Minute) != "" {
				first = second
			}
		}
		assert.Equal(t, want, first, lost)
	}
}
