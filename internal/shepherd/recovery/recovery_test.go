package recovery

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdranttest"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/grpcwire"
)

// scene has three peers with three shards, whose replicas on the last peer are Dead. It answers for their port 6335.
type scene struct {
	*qdranttest.Cluster
	*recoverer
	silent string
	// ahead is how far the leader is before the own server, and backlog how far each source is.
	ahead, backlog uint64
	atClocks       func()
}

func newScene(t *testing.T) *scene {
	t.Helper()
	s := &scene{Cluster: qdranttest.Start(t, 3, qdranttest.Options{NoHealing: true}), atClocks: func() {}}
	s.CreateCollection("docs", 3, 3)
	for shard := range uint32(3) {
		s.SetState("docs", shard, 2, "Dead")
	}
	own := s.Servers()[2]
	s.recoverer = &recoverer{
		Options:  Options{Server: clusterapi.NewWithHTTP(own.URL(), "", own.Client()), CallPeer: s.answer, MaxRequest: 32 << 20, Log: slog.New(slog.DiscardHandler)},
		attempts: map[clusterapi.ShardName]attempt{},
	}
	s.QueuedUpdates = func(context.Context, string) (uint64, error) { return 0, nil }
	return s
}

func (s *scene) answer(ctx context.Context, uri, method string, _ []byte) ([]grpcwire.Field, error) {
	if uri == s.silent {
		return nil, errors.New("connection refused")
	}
	if method == healthMethod {
		return []grpcwire.Field{{Number: 2, Bytes: []byte("1.19.0")}}, nil
	}
	if method == commitMethod {
		own, err := s.cluster(ctx)
		return []grpcwire.Field{{Number: 1, Integer: own.Raft.Commit + s.ahead}}, err
	}
	s.atClocks()
	tick := uint64(1)
	if uri != s.Cluster.Server(2).URI() {
		tick += s.backlog
	}
	tag := grpcwire.Field{Number: 1, Bytes: grpcwire.Encode(grpcwire.Field{Number: 3, Integer: tick})}
	return []grpcwire.Field{{Number: 1, Bytes: grpcwire.Encode(tag)}}, nil
}

func (s *scene) pads() int {
	return len(slices.DeleteFunc(s.Requests(), func(r qdranttest.Request) bool { return !strings.Contains(r.Path, "/points/payload") }))
}

func TestAllDeltasStartInOneRound(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.backlog = stallingBacklog - 1
	require.NoError(t, s.round(t.Context()))
	assert.Len(t, s.Transfers(), 3)
	assert.Zero(t, s.pads())

	require.True(t, s.Settle())
	require.NoError(t, s.round(t.Context()))
	require.NoError(t, s.round(t.Context()))
	requests := len(s.Requests())
	require.NoError(t, s.round(t.Context()))
	assert.Len(t, s.Requests(), requests+1, "a healthy server is only asked for its consensus")
}

func TestASilentSourceIsSkipped(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.silent = s.Cluster.Server(1).URI()
	require.NoError(t, s.round(t.Context()))
	require.Len(t, s.Transfers(), 3)
	for _, transfer := range s.Transfers() {
		assert.Equal(t, s.Cluster.Server(0).ID(), transfer.From)
	}
}

func TestAFailedTransferIsRepeatedLaterFromAnotherSource(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	sources := func() map[uint32]uint64 {
		all := map[uint32]uint64{}
		for _, transfer := range s.Transfers() {
			all[transfer.Shard] = transfer.From
		}
		return all
	}
	s.FailTransfers(3)
	require.NoError(t, s.round(t.Context()))
	first := sources()
	s.Settle()
	for name, a := range s.attempts {
		assert.False(t, a.next.IsZero())
		s.attempts[name] = attempt{tries: a.tries, started: a.started}
	}
	require.NoError(t, s.round(t.Context()))
	require.Len(t, sources(), 1, "they may have failed for lack of space")
	for shard, source := range sources() {
		assert.NotEqual(t, first[shard], source)
	}
}

func TestAFailedPadCostsNoRecovery(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.backlog = stallingBacklog
	s.Cluster.Server(2).Fail(http.MethodPost, "/collections/docs/points/payload", http.StatusTooManyRequests, "the rate limit")
	require.NoError(t, s.round(t.Context()))
	assert.Equal(t, 1, s.pads())
	assert.Len(t, s.Transfers(), 3)
}

func TestNothingStarts(t *testing.T) {
	t.Parallel()
	for name, cause := range map[string]func(*scene){
		"before the server has caught up": func(s *scene) { s.ahead = 1 },
		"without the leader's answer":     func(s *scene) { s.silent = s.Cluster.Server(0).URI() },
		"over the quota": func(s *scene) {
			require.NoError(t, s.Options.Server.SetQuotas(t.Context(), clusterapi.Quotas{Enabled: true, Disk: 90}))
			s.Cluster.Server(2).SetUsage(10, 95)
		},
		"for replicas that have become Active meanwhile": func(s *scene) {
			s.atClocks = func() {
				for shard := range uint32(3) {
					s.SetState("docs", shard, 2, "Active")
				}
			}
		},
		"for replicas that were dropped meanwhile": func(s *scene) {
			s.atClocks = func() {
				for shard := range uint32(3) {
					s.Place("docs", shard, 0, 1)
				}
			}
		},
	} {
		s := newScene(t)
		cause(s)
		_ = s.round(t.Context())
		assert.Empty(t, s.Transfers(), name)
	}
}
