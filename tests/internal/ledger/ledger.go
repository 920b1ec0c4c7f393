// Package ledger checks every disruptive test for lost writes, and measures its outage. It has two kinds of clients,
// which write with wait=true and record what was acknowledged:
//
//   - Writers upsert points whose payload is a sequence number, change that payload and delete them, and readers query
//     all the time. Both wait for each request and retry it. The writers return to their ids, which tests the order of
//     writes, but overwrites most lost ones.
//   - The stream sends at a steady rate, and does not retry. None of its writes hides another one.
//
// At the end the ledger reads every replica of every peer and compares it with the record: no acknowledged write may be
// lost, no deleted point may be back, no value may exist that was never sent, and the replicas must agree.
//
// Start needs a collection made by Collection and leaves its points there. The ledger uses separate connections until
// Stop or Judge.
package ledger

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/qdrant/go-client/qdrant"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
)

// firstID is the first id that belongs to the ledger, so that a test may load
// other points into the same collection below it.
const firstID uint64 = 1 << 40

// firstIDs are those of Config.FirstIDs.
const firstIDs = 2

// idsOfWriter is how many ids one writer may use before it would run into the
// next writer's.
const idsOfWriter uint64 = 1 << 24

// sequenceField is the payload field that holds the sequence number.
const sequenceField = "seq"

// Config configures where to write and how much. Zero values mean the defaults.
type Config struct {
	// Targets are the gRPC addresses, host:port, that requests go to in turn. A writer or reader retries a request at
	// the next one. Without targets, only the stream runs.
	Targets []string
	// Stream carries the requests of the stream. nil means the connections to Targets.
	Stream Transport
	// StreamWrites and StreamSearches are the stream's requests a second. By default, they are as many as those of all
	// writers, and of all readers.
	StreamWrites, StreamSearches float64
	// BlockTargets are URLs of the REST API, without TLS. With them, another writer updates 500 points with each request,
	// BlockRate times a second. Without shepherd's repairs, a transfer can make the verdict bad then.
	BlockTargets []string
	BlockRate    float64 // 1
	APIKey       string
	// TLS encrypts the connections unless it is nil.
	TLS *tls.Config
	// Collection must have unnamed vectors of Dim dimensions.
	Collection string
	Dim        int // 16
	Writers    int // 4
	Readers    int // 2
	// IDs is the number of ids that each writer cycles through.
	IDs int // 64
	// Range keeps the ids of several ledgers in one collection apart.
	Range uint64
	// FirstIDs gives the stream's first two inserts the ids 0 and 1, which most applications have, and never changes them.
	// Nobody else may write those points.
	FirstIDs bool
	// UpsertsOnly leaves out deletes and changes of payloads.
	UpsertsOnly bool
	// Rate is the number of requests a second of each writer and each reader.
	Rate float64 // 5
	// RetryFor is how long a writer or reader retries a request before it counts as failed.
	RetryFor time.Duration // 30s
	// PerTry limits one of their attempts.
	PerTry time.Duration // 5s
	// Settle is how long Judge reads again after a bad verdict: a replica may lag for a moment, but a lost write
	// stays lost.
	Settle time.Duration // 20s
}

func (c Config) withDefaults() Config {
	c.Dim = cmp.Or(c.Dim, 16)
	c.Writers = cmp.Or(c.Writers, 4)
	c.Readers = cmp.Or(c.Readers, 2)
	c.IDs = cmp.Or(c.IDs, 64)
	c.Rate = cmp.Or(c.Rate, 5)
	c.StreamWrites = cmp.Or(c.StreamWrites, float64(c.Writers)*c.Rate)
	c.StreamSearches = cmp.Or(c.StreamSearches, float64(c.Readers)*c.Rate)
	c.BlockRate = cmp.Or(c.BlockRate, 1)
	c.RetryFor = cmp.Or(c.RetryFor, 30*time.Second)
	c.PerTry = cmp.Or(c.PerTry, 5*time.Second)
	c.Settle = cmp.Or(c.Settle, 20*time.Second)
	return c
}

// first returns the first id of the range, which has firstID ids.
func (c Config) first() uint64 { return firstID * (1 + c.Range) }

// Collection returns the request that creates a collection for a ledger. Its indexing threshold is 16 vectors, so the
// ledger's own writes keep the optimizers busy.
func Collection(name string, shards, replicationFactor, writeConsistency uint32) *qdrant.CreateCollection {
	return &qdrant.CreateCollection{
		CollectionName: name,
		VectorsConfig: qdrant.NewVectorsConfig(&qdrant.VectorParams{
			Size: uint64(Config{}.withDefaults().Dim), Distance: qdrant.Distance_Dot,
		}),
		OptimizersConfig:       &qdrant.OptimizersConfigDiff{IndexingThreshold: new(uint64(1)), DefaultSegmentNumber: new(uint64(1))},
		ShardNumber:            &shards,
		ReplicationFactor:      &replicationFactor,
		WriteConsistencyFactor: &writeConsistency,
	}
}

// Ledger is a running set of clients and their record.
type Ledger struct {
	config  Config
	apiKey  atomic.Pointer[string]
	targets []*qdrant.Client
	started time.Time

	stop     chan struct{}
	stopOnce sync.Once
	workers  sync.WaitGroup

	mu     sync.Mutex
	acked  []acknowledged // one for each id that has been acknowledged, until its delete is sent
	index  map[uint64]int // id to its place in acked
	errors errorSample
	stale  int

	writers []*writer
	readers []*tally
	stream  *steadyStream
	report  Report
}

type acknowledged struct{ id, seq uint64 }

// Start connects to every target and starts the clients. They run
// until Stop or Judge is called, or until ctx ends, which abandons the attempts
// that are under way.
func Start(ctx context.Context, config Config) (*Ledger, error) {
	config = config.withDefaults()
	if len(config.Targets) == 0 && config.Stream == nil {
		return nil, errors.New("starting the ledger: no targets; set Targets or Stream")
	}
	l := &Ledger{
		config:  config,
		started: time.Now(),
		stop:    make(chan struct{}),
		index:   map[uint64]int{},
		errors:  errorSample{},
	}
	l.apiKey.Store(&config.APIKey)
	for _, target := range config.Targets {
		client, err := l.connect(target)
		if err != nil {
			l.close()
			return nil, fmt.Errorf("starting the ledger: %w", err)
		}
		l.targets = append(l.targets, client)
	}
	if config.Stream == nil {
		l.config.Stream = GRPC(l.targets)
	}
	l.stream = newSteadyStream(l.config)
	l.workers.Go(func() { l.stream.run(ctx, l.stop) })
	if len(l.targets) > 0 {
		l.startWritersAndReaders(ctx)
	}
	return l, nil
}

func (l *Ledger) startWritersAndReaders(ctx context.Context) {
	config := l.config
	for n := range config.Writers {
		w := newWriter(n, config, l.started)
		l.writers = append(l.writers, w)
		l.workers.Go(func() { l.paced(ctx, config.Rate, func() { l.write(ctx, w) }) })
	}
	if len(config.BlockTargets) > 0 {
		w := newBlockWriter(config, l.started)
		l.writers = append(l.writers, w)
		l.workers.Go(func() { l.paced(ctx, config.BlockRate, func() { l.writeBlock(ctx, w) }) })
	}
	for n := range config.Readers {
		s := newTally(l.started)
		l.readers = append(l.readers, s)
		l.workers.Go(func() {
			turn := n
			l.paced(ctx, config.Rate, func() { l.read(ctx, s, turn); turn++ })
		})
	}
}

// connect opens a connection to one target. grpc waits up to two minutes before
// it dials again after failures; a peer that comes back must be seen at once, so
// that wait is cut to a second.
func (l *Ledger) connect(target string) (*qdrant.Client, error) {
	host, portText, err := net.SplitHostPort(target)
	if err != nil {
		return nil, fmt.Errorf("reading target: %w", err)
	}
	port, err := strconv.Atoi(portText)
	if err != nil {
		return nil, fmt.Errorf("reading the port of target %s: %w", target, err)
	}
	dialing := grpc.WithConnectParams(grpc.ConnectParams{
		Backoff:           backoff.Config{BaseDelay: 100 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: time.Second},
		MinConnectTimeout: 2 * time.Second,
	})
	client, err := qdrant.NewClient(&qdrant.Config{
		Host: host, Port: port, PoolSize: 1, SkipCompatibilityCheck: true, UseTLS: l.config.TLS != nil, TLSConfig: l.config.TLS,
		// The key is not given to the client but added here, because UseAPIKey
		// may change it while requests are running.
		GrpcOptions: []grpc.DialOption{dialing, grpc.WithChainUnaryInterceptor(l.withAPIKey), grpc.WithKeepaliveParams(
			keepalive.ClientParameters{Time: 10 * time.Second, Timeout: 2 * time.Second, PermitWithoutStream: true})},
	})
	if err != nil {
		return nil, fmt.Errorf("connecting to %s: %w", target, err)
	}
	return client, nil
}

func (l *Ledger) withAPIKey(
	ctx context.Context, method string, request, reply any, connection *grpc.ClientConn,
	invoke grpc.UnaryInvoker, options ...grpc.CallOption,
) error {
	if key := *l.apiKey.Load(); key != "" {
		ctx = metadata.AppendToOutgoingContext(ctx, "api-key", key)
	}
	return invoke(ctx, method, request, reply, connection, options...)
}

// UseAPIKey sets the key of all attempts from now on. A Config.Stream keeps its own.
func (l *Ledger) UseAPIKey(key string) { l.apiKey.Store(&key) }

// paced calls act so many times a second until the ledger is stopped. An act
// that is slow delays the next one, it is not made up for.
func (l *Ledger) paced(ctx context.Context, rate float64, act func()) {
	ticker := time.NewTicker(time.Duration(float64(time.Second) / rate))
	defer ticker.Stop()
	for {
		select {
		case <-l.stop:
			return
		case <-ctx.Done():
			return
		case <-ticker.C:
			act()
		}
	}
}

// write sends the next value of the writer's next id.
func (l *Ledger) write(ctx context.Context, w *writer) {
	id, seq := w.next()
	deletes := l.config.operationOf(id, seq) == deletion
	if deletes {
		l.withdraw(id)
	}
	result := l.retry(ctx, w.tally, w.number+w.turn, func(ctx context.Context, client *qdrant.Client) error {
		return l.config.writeOf(id, seq).send(ctx, client, l.config.Collection)
	})
	w.record(Write{ID: id, Seq: seq, Outcome: result.outcome, Deletes: deletes}, result.unresolved)
	if result.outcome == Acknowledged && !deletes {
		l.acknowledge(id, seq)
	}
}

// read asks for a point that was acknowledged: by its id and by its vector in turn.
func (l *Ledger) read(ctx context.Context, s *tally, turn int) {
	want, any := l.someAcknowledged()
	if !any {
		return
	}
	fresh := true
	got := l.retry(ctx, s, turn, func(ctx context.Context, client *qdrant.Client) error {
		if turn/len(l.targets)%2 == 0 {
			points, err := client.Get(ctx, &qdrant.GetPoints{
				CollectionName: l.config.Collection,
				Ids:            []*qdrant.PointId{qdrant.NewIDNum(want.id)},
				WithPayload:    qdrant.NewWithPayload(true),
			})
			fresh = len(points) == 1 && uint64(points[0].GetPayload()[sequenceField].GetIntegerValue()) >= want.seq
			return err
		}
		found, err := client.Query(ctx, &qdrant.QueryPoints{
			CollectionName: l.config.Collection,
			Query:          qdrant.NewQueryDense(vectorOf(want.id, want.seq, l.config.Dim)),
			Limit:          new(searchLimit),
		})
		fresh = len(found) > 0
		return err
	})
	if got.outcome == Acknowledged && !fresh {
		l.mu.Lock()
		if _, exists := l.index[want.id]; exists {
			l.stale++
		}
		l.mu.Unlock()
	}
}

func (l *Ledger) acknowledge(id, seq uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if place, known := l.index[id]; known {
		l.acked[place].seq = seq
		return
	}
	l.index[id] = len(l.acked)
	l.acked = append(l.acked, acknowledged{id: id, seq: seq})
}

// withdraw tells the readers that a point may be gone from now on.
func (l *Ledger) withdraw(id uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	place, last := l.index[id], l.acked[len(l.acked)-1]
	l.acked[place], l.index[last.id] = last, place
	l.acked = l.acked[:len(l.acked)-1]
	delete(l.index, id)
}

func (l *Ledger) someAcknowledged() (acknowledged, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.acked) == 0 {
		return acknowledged{}, false
	}
	return l.acked[rand.IntN(len(l.acked))], true
}

// result is what became of one request after all its attempts.
type result struct {
	outcome Outcome
	// unresolved is true if an attempt may still be carried out, even though a
	// later one was acknowledged.
	unresolved bool
}

// retry tries a request at one target after the other, with growing pauses,
// until it succeeds or its time is over. A stop of the ledger does not cut it
// short: a request that would have succeeded must not count as failed.
func (l *Ledger) retry(ctx context.Context, s *tally, first int, attempt func(context.Context, *qdrant.Client) error) result {
	outcome := result{outcome: Refused}
	deadline := time.Now().Add(l.config.RetryFor)
	pause := 50 * time.Millisecond
	s.begin()
	for n := 0; ; n++ {
		tryCtx, cancel := context.WithTimeout(ctx, l.config.PerTry)
		err := attempt(tryCtx, l.targets[(first+n)%len(l.targets)])
		cancel()
		if err == nil {
			outcome.outcome = Acknowledged
			s.success(time.Now())
			return outcome
		}
		if !refused(err) {
			outcome.outcome, outcome.unresolved = Unknown, true
		}
		if ctx.Err() != nil {
			return outcome
		}
		s.rawFailure()
		l.note(err)
		// The payload of a point that is lost cannot be changed, however long one tries.
		lost := n >= len(l.targets) && strings.Contains(err.Error(), "No point with id")
		if lost || time.Now().Add(pause).After(deadline) {
			s.failure(outcome.outcome)
			return outcome
		}
		select {
		case <-ctx.Done():
			return outcome
		case <-time.After(pause/2 + rand.N(pause)):
		}
		pause = min(2*pause, time.Second)
	}
}

// refused reports whether an attempt surely was not carried out: nobody was
// there to receive it, or the server turned its key away. All other failures
// may yet have an effect, also when the server answered with an error: one
// replica may have written what another could not.
func refused(err error) bool {
	switch status.Code(errorOf(err)) {
	case codes.Unauthenticated, codes.PermissionDenied:
		return true
	case codes.Unavailable:
		return strings.Contains(err.Error(), "Error while dialing")
	default:
		return false
	}
}

// errorOf takes the client's wrapping off, which status.Code does not look through.
func errorOf(err error) error {
	if wrapped, ok := errors.AsType[*qdrant.QdrantError](err); ok {
		return wrapped.Unwrap()
	}
	return err
}

func (l *Ledger) note(err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.errors.add(err)
}

// AwaitWrites returns once n more writes have been acknowledged, so a test knows that there are writes to disrupt,
// and that the service works again. At least half of them are the writers', if there are any: a writer waits while one
// shard is unavailable, and the stream goes on with the others.
func (l *Ledger) AwaitWrites(ctx context.Context, n int) error {
	ticker := time.NewTicker(20 * time.Millisecond)
	defer ticker.Stop()
	writersBefore, streamBefore := l.acknowledgedOfWriters(), l.stream.acknowledged.Load()
	for {
		counted := l.stream.acknowledged.Load() - streamBefore
		if len(l.writers) > 0 {
			counted = min(counted, int64(n/2)) + l.acknowledgedOfWriters() - writersBefore
		}
		if counted >= int64(n) {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("waiting for %d acknowledged writes: %d so far: %w", n, counted, ctx.Err())
		case <-ticker.C:
		}
	}
}

func (l *Ledger) acknowledgedOfWriters() int64 {
	var sum int64
	for _, w := range l.writers {
		sum += w.succeeded.Load()
	}
	return sum
}

// Stop ends the clients, after the running requests were acknowledged or given up, and returns the
// figures.
func (l *Ledger) Stop() Report {
	l.stopOnce.Do(func() {
		close(l.stop)
		l.workers.Wait()
		l.close()
		l.report = l.makeReport(time.Now())
	})
	return l.report
}

func (l *Ledger) close() {
	for _, client := range l.targets {
		_ = client.Close()
	}
}
