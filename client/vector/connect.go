package vector

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/qdrant/go-client/qdrant"
	"go.opentelemetry.io/contrib/instrumentation/google.golang.org/grpc/otelgrpc"
	"go.opentelemetry.io/otel/metric/noop"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/status"

	"github.com/qdrant-shepherd/shepherd/client/bounds"
	"github.com/qdrant-shepherd/shepherd/client/vector/internal/resolve"
	"github.com/qdrant-shepherd/shepherd/client/vector/internal/retry"
)

// defaultEF is the ef of a search that sets none. Twice as many candidates halve the searches a second, for a few
// thousandths of recall: `make bench` measures both.
const defaultEF = 128

// Retry configures how often and how soon the client repeats a call. The zero value uses the defaults.
type Retry struct {
	// Attempts is the maximum number of attempts of a call, including the first. 0 means 5. 1 disables retries.
	Attempts int
	// Backoff is the upper bound of the random delay before the first retry. It doubles with each retry, up to
	// MaxBackoff. 0 means 50 ms and 2 s.
	Backoff, MaxBackoff time.Duration
	// Budget is the maximum share of calls that may be retries, over the last ten seconds. It keeps retries from
	// overloading a cluster in trouble. 0 means 0.2. Reserve is the number of retries per second that are always
	// allowed. 0 means 10. Both defaults are those of Finagle's RetryBudget.
	Budget  float64
	Reserve int
}

// Config configures a connection to a cluster. Only Target is required.
type Config struct {
	// Target is the address of the gRPC API of the peers:
	//
	//	dns:///q-qdrant-clients:6334   all addresses of the name, looked up again every Refresh
	//	q-qdrant-clients:6334          the same; the port is optional
	//	static:///a:6334,b:6334        these addresses
	//	passthrough:///a:6334          this address, which the dialer resolves
	//	unix:///run/qdrant.sock        a Unix socket
	//
	// Calls go to all peers in turn.
	Target string
	// APIKey is sent with each call unless it is empty.
	APIKey string
	// APIKeyFrom returns the API key for each attempt of a call, for keys that change while the program runs. KeyFile
	// reads a file. It must be fast and safe for concurrent use. Set it instead of APIKey.
	APIKeyFrom func() (string, error)
	// TLS encrypts the connections unless it is nil. Set Certificates for mutual TLS. An empty ServerName means the
	// host of Target.
	TLS *tls.Config
	// TLSFiles encrypts the connections with certificates from files, which can change while the program runs. Set it
	// instead of TLS.
	TLSFiles *TLSFiles
	// EF is the number of candidates of a search in the graph (hnsw_ef), for searches that do not set it. A higher
	// value finds more of the true neighbors and takes longer. The client sends at most what the strict mode of the
	// collection allows. 0 means that of SaveTuning, or 128.
	EF int
	// Timeout limits a call including its retries if the context has no deadline. A context with a deadline keeps
	// it, whether shorter or longer. 0 means 30 s.
	Timeout time.Duration
	// AttemptTimeout limits the first attempt of a read, or of a write that does not wait. A peer that hangs then costs
	// one attempt instead of the whole call. The limit doubles after each attempt that reaches it, and the last one has
	// none: an answer that takes longer arrives if the call has time for the attempts before as well. 0 means 10 s. It does
	// not apply to writes that wait, because the server may need that time; for these, KeepAlive detects a peer that is
	// gone.
	AttemptTimeout time.Duration
	// Retry configures how often a call that is safe to repeat is retried.
	Retry Retry
	// Refresh is the interval at which the addresses of Target are looked up. 0 means 15 s.
	Refresh time.Duration
	// Connections is the number of connections to each peer. Any number of calls can share a connection. 0 means 1.
	Connections int
	// KeepAlive is the time without traffic after which the client sends a ping. The peer must answer within
	// KeepAliveTimeout. 0 means 10 s and 2 s. gRPC raises values below 10 s to 10 s.
	KeepAlive, KeepAliveTimeout time.Duration
	// Consistency is the default number of replicas that a read queries. Ordering is the default ordering of writes.
	// The zero values use the defaults of the server.
	Consistency ReadConsistency
	Ordering    WriteOrdering
	// Registerer receives the metrics unless it is nil. Several connections can share one.
	Registerer prometheus.Registerer
	// TracerProvider receives a span for each call, and within it one for each attempt, unless it is nil.
	TracerProvider trace.TracerProvider
	// SlowCall is the duration from which a call is logged as a warning. 0 logs none.
	SlowCall time.Duration
	// Logger receives warnings and information that are not errors. nil means slog.Default().
	Logger *slog.Logger
	// ReadOldServer also accepts a server from version 1.7 on, to move its data to a newer one. Before 1.16, only the
	// calls that describe collections, and Get, Scroll and Count without a filter, are allowed.
	ReadOldServer bool
	// DialOptions are applied last. An interceptor of WithChainUnaryInterceptor sees every attempt of a call. An
	// interceptor of WithUnaryInterceptor sees the call as a whole. Neither removes the API key from the call.
	DialOptions []grpc.DialOption
}

// DB is a pool of connections to the peers of a cluster. It is safe for concurrent use. Create one and keep it for
// the lifetime of the program.
type DB struct {
	client          *qdrant.Client
	connections     []*grpc.ClientConn      // the client's
	config          Config                  // with its defaults filled in
	consistency     *qdrant.ReadConsistency // of Config, for requests; nil leaves it to the server
	ordering        *qdrant.WriteOrdering
	resolver        *resolve.Builder
	tracer          trace.Tracer // nil without TracerProvider
	version         string       // of the peer that answered Connect
	lacksUpdateMode bool
	oldServer       bool
	hasFanOutDelay  bool
	explicitEF      bool // Config.EF overrides saved search parameters
	closing         sync.Once
	closed          chan struct{}
}

// oldest is the first version whose API this package speaks. Servers before withUpdateMode ignore the update mode, so Insert and
// Replace would overwrite and create documents.
var oldest, withUpdateMode = version{1, 16}, version{1, 17}

// Before withFanOutDelay, a read that asks one replica waits for a peer that hangs.
var withFanOutDelay = version{1, 17}

// restPort is the usual port of the REST API.
const restPort = 6333

// answerOfREST matches what gRPC makes of a REST server, or of a proxy in front of one.
var answerOfREST = regexp.MustCompile(`frame too large|no application protocol|missing selected ALPN|malformed header|unexpected content-type`)

// Connect opens connections to all peers behind c.Target and asks one of them for its version, which must be 1.16 or
// later. If it fails, it leaves no goroutine and no connection behind. ctx applies to Connect only.
func Connect(ctx context.Context, c Config) (*DB, error) { return connect(ctx, c, nil) }

// connect is Connect with a name server. nil means that of the system.
func connect(ctx context.Context, c Config, lookup resolve.Lookup) (*DB, error) {
	act := "connecting to " + cmp.Or(c.Target, "the database")
	db, err := dial(c, lookup)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", act, err)
	}
	if err := db.greet(ctx, act); err != nil {
		_ = db.Close() // the first error is the one that tells
		return nil, err
	}
	return db, nil
}

// greet asks a peer for its version.
func (db *DB) greet(ctx context.Context, act string) error {
	reply, err := db.client.HealthCheck(ctx)
	if err != nil && db.resolver.Port() == restPort {
		return fmt.Errorf("%w; port %d is usually that of the REST API, and %d that of gRPC", wrap(act, err), restPort, resolve.DefaultPort)
	}
	if err != nil && answerOfREST.MatchString(err.Error()) {
		return fmt.Errorf("%w; this address seems to offer only REST: publish or forward the server's gRPC port, usually %d", wrap(act, err), resolve.DefaultPort)
	}
	if db.config.ReadOldServer && errors.Is(wrap(act, err), ErrUnauthorized) {
		// Qdrant 1.7 and 1.8 do not tell a read-only key their version.
		db.oldServer = true
		_, err = db.client.ListCollections(ctx)
		return wrap(act, err)
	}
	if err != nil {
		return wrap(act, err)
	}
	found, err := parseVersion(reply.GetVersion())
	if err != nil {
		return fmt.Errorf("%s: %w", act, err)
	}
	least := oldest
	if db.config.ReadOldServer {
		least = oldestToRead
	}
	if found.before(least) {
		return fmt.Errorf("%s: the server has version %s, but this package needs %s or later", act, reply.GetVersion(), least)
	}
	db.version, db.oldServer = reply.GetVersion(), found.before(oldest)
	db.lacksUpdateMode, db.hasFanOutDelay = found.before(withUpdateMode), !found.before(withFanOutDelay)
	return nil
}

// supports returns an error if the server would ignore an update mode.
func (db *DB) supports(mode qdrant.UpdateMode) error {
	if db.lacksUpdateMode && mode != qdrant.UpdateMode_Upsert {
		return fmt.Errorf("%w: Insert and Replace need Qdrant %s or later; use Upsert, or upgrade the server and connect again", ErrInvalid, withUpdateMode)
	}
	return nil
}

// dial creates the pool without making a call.
func dial(c Config, lookup resolve.Lookup) (*DB, error) {
	target, err := resolve.Parse(c.Target)
	if err != nil {
		return nil, err
	}
	explicitEF := c.EF > 0
	if c, err = c.complete(); err != nil {
		return nil, err
	}
	m, err := newMetrics(c.Registerer)
	if err != nil {
		return nil, err
	}
	encrypted := c.TLS != nil || c.TLSFiles != nil
	if c.APIKeyFrom != nil && !encrypted && !target.Loopback() {
		c.Logger.Warn("the API key is sent without encryption; set TLS", "target", c.Target)
	}
	db := &DB{
		config: c, explicitEF: explicitEF, consistency: c.Consistency.proto(), ordering: c.Ordering.proto(), closed: make(chan struct{}),
		resolver: resolve.New(target, resolve.Options{Refresh: c.Refresh, Lookup: lookup, Logger: c.Logger}),
	}
	if c.TracerProvider != nil {
		db.tracer = c.TracerProvider.Tracer("github.com/qdrant-shepherd/shepherd/client/vector")
	}
	host := target.Host
	if strings.Contains(host, ":") {
		host = "[" + host + "]"
	}
	db.client, err = qdrant.NewClient(&qdrant.Config{
		// The client puts host and port into the target, which selects our resolver by its scheme.
		Host: resolve.Scheme + ":///" + host, Port: target.Port,
		UseTLS: encrypted, TLSConfig: c.TLS,
		PoolSize: uint(c.Connections), KeepAliveTime: -1, SkipCompatibilityCheck: true,
		GrpcOptions: append(db.options(m), c.DialOptions...),
	})
	if err != nil {
		return nil, err
	}
	// The client's own Close makes later calls panic, so the connections are closed here. It hands them out in turn.
	for range c.Connections {
		db.connections = append(db.connections, db.client.GetConnection())
	}
	return db, nil
}

const (
	// roundRobin sends each call to the next peer that has a connection.
	roundRobin = `{"loadBalancingConfig": [{"round_robin": {}}]}`
	// maxMessage is for answers: a page of 10,000 points with 1,536 dimensions has 62 MB. gRPC's 4 MB are for
	// nobody's vectors.
	maxMessage = 256 << 20
)

// reconnect tries a peer that went away again after 5 s at the latest; gRPC's two minutes would leave one that is
// back without calls.
var reconnect = grpc.ConnectParams{
	Backoff:           backoff.Config{BaseDelay: 100 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: 5 * time.Second},
	MinConnectTimeout: 5 * time.Second,
}

// options are those of each connection. Interceptors run in this order, after the client's own.
func (db *DB) options(m *metrics) []grpc.DialOption {
	c := db.config
	options := []grpc.DialOption{
		grpc.WithResolvers(db.resolver),
		grpc.WithDefaultServiceConfig(roundRobin),
		grpc.WithConnectParams(reconnect),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: c.KeepAlive, Timeout: c.KeepAliveTimeout, PermitWithoutStream: true}),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(maxMessage)),
		grpc.WithChainUnaryInterceptor(db.adaptToOldServer, db.begin),
		grpc.WithChainUnaryInterceptor(m.calls...),
		grpc.WithChainUnaryInterceptor(retry.Interceptor(retry.Policy{
			Attempts: c.Retry.Attempts, Backoff: c.Retry.Backoff, MaxBackoff: c.Retry.MaxBackoff,
			Timeout: c.Timeout, AttemptTimeout: c.AttemptTimeout,
		}, retry.NewBudget(c.Retry.Budget, c.Retry.Reserve), m.repeats, db.closed)),
	}
	if c.APIKeyFrom != nil {
		// Not an interceptor, because the client installs its own by WithUnaryInterceptor, of which only the last
		// counts: one more among the options, and the server would refuse all calls.
		options = append(options, grpc.WithPerRPCCredentials(apiKey(c.APIKeyFrom)))
	}
	if c.TLSFiles != nil {
		options = append(options, grpc.WithTransportCredentials(c.TLSFiles.credentials()))
	}
	if c.TracerProvider != nil {
		options = append(options, grpc.WithStatsHandler(otelgrpc.NewClientHandler(
			otelgrpc.WithTracerProvider(c.TracerProvider),
			otelgrpc.WithPropagators(propagation.TraceContext{}),
			otelgrpc.WithMeterProvider(noop.NewMeterProvider()), // Prometheus has them
		)))
	}
	return options
}

// begin refuses a call that would stop the cluster. It adds the request id to the context of any other, and attaches what is
// known about the call to its error.
func (db *DB) begin(
	ctx context.Context, method string, request, reply any, connection *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption,
) error {
	select {
	case <-db.closed:
		return ErrClosed
	default:
	}
	if err := bounds.CheckMessage(request); err != nil {
		return &invalidError{err}
	}
	ctx, done := db.observe(ctx, method, request)
	err := invoke(identify(ctx), method, request, reply, connection, options...)
	if done != nil {
		done(err)
	}
	if err == nil {
		return nil
	}
	select {
	case <-db.closed:
		return fmt.Errorf("%w: %w", ErrClosed, err)
	default:
	}
	call := &callError{
		requestID: identity(ctx, db.config.TracerProvider != nil), attempts: retry.Attempts(err),
		canceled: errors.Is(ctx.Err(), context.Canceled), err: err,
	}
	if after := retry.After(err); after >= 0 && status.Code(err) == codes.ResourceExhausted {
		// The client underneath has this error for a call that came too often. Where it makes it itself, out of a
		// status, all that is known beside that is lost; this has no status, so the client leaves it alone.
		call.err = &qdrant.QdrantResourceExhaustedError{Reason: status.Convert(err).Message(), RetryAfterS: int(after / time.Second)}
	}
	return call
}

// complete validates the configuration and sets the defaults.
func (c Config) complete() (Config, error) {
	for _, d := range []struct {
		name  string
		value time.Duration
	}{
		{"Timeout", c.Timeout}, {"AttemptTimeout", c.AttemptTimeout}, {"SlowCall", c.SlowCall}, {"Refresh", c.Refresh}, {"KeepAlive", c.KeepAlive},
		{"KeepAliveTimeout", c.KeepAliveTimeout}, {"Retry.Backoff", c.Retry.Backoff}, {"Retry.MaxBackoff", c.Retry.MaxBackoff},
	} {
		if d.value < 0 {
			return c, fmt.Errorf("config: %s is %s, which is negative", d.name, d.value)
		}
	}
	for _, n := range []struct {
		name  string
		value int
	}{{"Connections", c.Connections}, {"EF", c.EF}, {"Retry.Attempts", c.Retry.Attempts}, {"Retry.Reserve", c.Retry.Reserve}} {
		if n.value < 0 {
			return c, fmt.Errorf("config: %s is %d, which is negative", n.name, n.value)
		}
	}
	if !(c.Retry.Budget >= 0) { // NaN too
		return c, fmt.Errorf("config: Retry.Budget is %v; it must be 0 or more", c.Retry.Budget)
	}
	if err := c.Consistency.valid(); err != nil {
		return c, fmt.Errorf("config: Consistency: %w", err)
	}
	if err := c.Ordering.valid(); err != nil {
		return c, fmt.Errorf("config: Ordering: %w", err)
	}
	if err := c.completeKey(); err != nil {
		return c, fmt.Errorf("config: %w", err)
	}
	if c.TLS != nil && c.TLSFiles != nil {
		return c, errors.New("config: TLS and TLSFiles are both set")
	}
	if c.TLS != nil {
		c.TLS = c.TLS.Clone()
	}
	if c.TLSFiles != nil {
		if _, err := c.TLSFiles.config(); err != nil {
			return c, fmt.Errorf("config: TLSFiles: %w", err)
		}
	}
	c.EF = cmp.Or(c.EF, defaultEF)
	c.Timeout = cmp.Or(c.Timeout, 30*time.Second)
	c.AttemptTimeout = cmp.Or(c.AttemptTimeout, 10*time.Second)
	c.Retry.Attempts = cmp.Or(c.Retry.Attempts, 5)
	c.Retry.Backoff = cmp.Or(c.Retry.Backoff, 50*time.Millisecond)
	c.Retry.MaxBackoff = cmp.Or(c.Retry.MaxBackoff, 2*time.Second)
	c.Retry.Budget = cmp.Or(c.Retry.Budget, 0.2)
	c.Retry.Reserve = cmp.Or(c.Retry.Reserve, 10)
	c.Refresh = cmp.Or(c.Refresh, resolve.DefaultRefresh)
	c.Connections = cmp.Or(c.Connections, 1)
	// As in the client underneath: a peer that is gone without a word is found after 12 s.
	c.KeepAlive = cmp.Or(c.KeepAlive, 10*time.Second)
	c.KeepAliveTimeout = cmp.Or(c.KeepAliveTimeout, 2*time.Second)
	c.Logger = cmp.Or(c.Logger, slog.Default())
	return c, nil
}

// WithoutRetry returns a context whose calls are made once, without retries. A write that ends with ErrUnavailable or
// context.DeadlineExceeded may still be applied by the server, now or later.
func WithoutRetry(ctx context.Context) context.Context { return retry.Once(ctx) }

// Close closes all connections. Pending and later calls fail with ErrClosed.
func (db *DB) Close() error {
	var errs []error
	db.closing.Do(func() {
		close(db.closed)
		for _, connection := range db.connections {
			errs = append(errs, connection.Close())
		}
	})
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("closing the connection: %w", err)
	}
	return nil
}

// Raw returns the underlying client, for calls that this package does not offer. Its calls use the same API key,
// deadlines, retries, metrics and traces. Close the DB, not this client.
func (db *DB) Raw() *qdrant.Client { return db.client }

// peers returns the number of addresses that calls go to, at least 1.
func (db *DB) peers() int { return max(1, db.resolver.Addresses()) }
