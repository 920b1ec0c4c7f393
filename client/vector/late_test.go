package vector_test

import (
	"context"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/qdrant-shepherd/shepherd/client/qdranttest"
	"github.com/qdrant-shepherd/shepherd/client/vector"
)

// lateNetwork loses the connection of some writes. The client sees an unavailable peer and tries again. The lost write
// arrives at the server later, after others.
type lateNetwork struct {
	calm   bool // loses nothing for now
	random *rand.Rand
	held   []func() error
}

func (n *lateNetwork) intercept(
	ctx context.Context, method string, request, reply any, connection *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption,
) error {
	if n.calm || method != "/qdrant.Points/Upsert" && method != "/qdrant.Points/UpdateBatch" {
		return invoke(ctx, method, request, reply, connection, options...)
	}
	if n.random.IntN(3) == 0 {
		request, reply := proto.Clone(request.(proto.Message)), proto.Clone(reply.(proto.Message))
		n.held = append(n.held, func() error { return invoke(context.WithoutCancel(ctx), method, request, reply, connection) })
		return status.Error(codes.Unavailable, "the connection broke")
	}
	if err := invoke(ctx, method, request, reply, connection, options...); err != nil {
		return err
	}
	if n.random.IntN(3) == 0 {
		return n.deliver()
	}
	return nil
}

// deliver lets the lost writes arrive, in any order.
func (n *lateNetwork) deliver() error {
	held := n.held
	n.held = nil
	for _, i := range n.random.Perm(len(held)) {
		if err := held[i](); err != nil {
			return err
		}
	}
	return nil
}

type draft struct {
	ID   uint64    `vector:",id"`
	Text []float32 `vector:",vector,size=1"`
	Rev  int       `vector:",version"`
}

type plainDraft struct {
	ID   uint64    `vector:",id"`
	Text []float32 `vector:",vector,size=1"`
	Rev  int
}

func (n draft) rev() int      { return n.Rev }
func (n plainDraft) rev() int { return n.Rev }

// TestLateWrites: Given writes that arrive after their repeats and after newer writes; When a sequential program writes a
// document several times; Then a type with a version keeps the newest, in 1,000 runs. Without a version some runs end
// with an older one: the network does what it should.
func TestLateWrites(t *testing.T) {
	if testing.Short() {
		t.Skip("SKIP: slow; run: make test-all")
	}
	t.Parallel()
	const runs, last = 1000, 4
	versioned := func(id uint64, rev int) draft { return draft{id, []float32{1}, rev} }
	plain := func(id uint64, rev int) plainDraft { return plainDraft{id, []float32{1}, rev} }
	assert.Zero(t, lateWrites(t, runs, last, versioned))
	assert.Positive(t, lateWrites(t, runs, last, plain))
}

// lateWrites returns in how many runs a document did not end with its last value, or came back after it was deleted.
func lateWrites[T interface{ rev() int }](t *testing.T, runs, last int, document func(id uint64, rev int) T) (wrong int) {
	t.Helper()
	cluster := qdranttest.Start(t, 1, qdranttest.Options{ForgetCalls: true})
	network := &lateNetwork{}
	db, err := vector.Connect(t.Context(), vector.Config{
		Target: cluster.Target(), Retry: vector.Retry{Attempts: 50, Backoff: 1, MaxBackoff: 1, Budget: 100, Reserve: 1000},
		DialOptions: []grpc.DialOption{grpc.WithChainUnaryInterceptor(network.intercept)},
	})
	require.NoError(t, err)
	defer func() { assert.NoError(t, db.Close()) }()
	notes, err := vector.Open[T](t.Context(), db, "notes")
	require.NoError(t, err)
	ctx := t.Context()
	for seed := range runs {
		network.random = rand.New(rand.NewPCG(uint64(seed), 0)) //nolint:gosec // seeded, to see the same again
		id := vector.Num(uint64(seed))
		switch seed % 3 {
		case 0: // one write after the other
			for rev := 1; rev <= last; rev++ {
				require.NoError(t, notes.Upsert(ctx, document(uint64(seed), rev)))
			}
		case 1: // a load with one stream
			_, err := notes.Load(ctx, func(yield func(T, error) bool) {
				for rev := 1; rev <= last; rev++ {
					if !yield(document(uint64(seed), rev), nil) {
						return
					}
				}
			}, vector.LoadOptions{Streams: 1, AllowDuplicates: true, BatchBytes: 1})
			require.NoError(t, err)
		case 2: // changes, and the end of the document
			network.calm = true // a late Upsert would create the document again, which is why the others are Replace
			require.NoError(t, notes.Upsert(ctx, document(uint64(seed), 1)))
			network.calm = false
			for rev := 2; rev <= last; rev++ {
				require.NoError(t, notes.Replace(ctx, document(uint64(seed), rev)))
			}
			require.NoError(t, notes.Delete(ctx, id))
		}
		require.NoError(t, network.deliver())
		found, err := notes.Get(ctx, id)
		require.NoError(t, err)
		if deleted := seed%3 == 2; deleted != (len(found) == 0) || !deleted && found[0].rev() != last {
			wrong++
		}
	}
	return wrong
}
