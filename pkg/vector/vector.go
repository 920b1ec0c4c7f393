// Package vector forwards to client/vector, with the API and the defaults of the release that had the client here.
//
// Deprecated: use github.com/qdrant-shepherd/shepherd/client/vector, whose default ef is 128 instead of 512.
package vector

import (
	"cmp"
	"context"
	"crypto/tls"
	"log/slog"
	"math"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/qdrant/go-client/qdrant"
	"go.opentelemetry.io/otel/trace"
	"google.golang.org/grpc"

	client "github.com/qdrant-shepherd/shepherd/client/vector"
)

// Profile has the defaults of searches.
//
// Deprecated: use EF of [client.Config].
type Profile struct{ EF uint64 }

// The profiles. The zero Config means Production.
//
// Deprecated: use EF of [client.Config].
var (
	Development = Profile{EF: 256}
	Production  = Profile{EF: 512}
)

// Config configures Connect.
//
// Deprecated: use [client.Config].
type Config struct {
	Target                      string
	APIKey                      string
	TLS                         *tls.Config
	Profile                     Profile
	Timeout                     time.Duration
	AttemptTimeout              time.Duration
	Retry                       Retry
	Refresh                     time.Duration
	Connections                 int
	KeepAlive, KeepAliveTimeout time.Duration
	Consistency                 ReadConsistency
	Ordering                    WriteOrdering
	Registerer                  prometheus.Registerer
	TracerProvider              trace.TracerProvider
	Logger                      *slog.Logger
	DialOptions                 []grpc.DialOption
}

// Connect connects to a cluster.
//
// Deprecated: use [client.Connect].
func Connect(ctx context.Context, c Config) (*DB, error) {
	return client.Connect(ctx, client.Config{
		EF: int(min(cmp.Or(c.Profile.EF, Production.EF), math.MaxInt32)),

		Target: c.Target, APIKey: c.APIKey, TLS: c.TLS, Timeout: c.Timeout, AttemptTimeout: c.AttemptTimeout, Retry: c.Retry,
		Refresh: c.Refresh, Connections: c.Connections, KeepAlive: c.KeepAlive, KeepAliveTimeout: c.KeepAliveTimeout,
		Consistency: c.Consistency, Ordering: c.Ordering, Registerer: c.Registerer, TracerProvider: c.TracerProvider,
		Logger: c.Logger, DialOptions: c.DialOptions,
	})
}

// Hit is a result of a search.
//
// Deprecated: use [client.Hit].
type Hit[T any] = client.Hit[T]

// Group is a result of a search.
//
// Deprecated: use [client.Group].
type Group[T any] = client.Group[T]

// Nearest has no type parameter, so it can be used as a value.
//
// Deprecated: use [client.Nearest].
func Nearest(vector []float32) Query { return client.Nearest(vector) }

// ByVector has no type parameter, so it can be used as a value.
//
// Deprecated: use [client.ByVector].
func ByVector(vector []float32) Example { return client.ByVector(vector) }

// Int8 has no type parameter, so it can be used as a value.
//
// Deprecated: use [client.Int8].
func Int8(quantile float32, alwaysRAM bool) Quantization { return client.Int8(quantile, alwaysRAM) }

// Binary has no type parameter, so it can be used as a value.
//
// Deprecated: use [client.Binary].
func Binary(alwaysRAM bool) Quantization { return client.Binary(alwaysRAM) }

// Product has no type parameter, so it can be used as a value.
//
// Deprecated: use [client.Product].
func Product(ratio qdrant.CompressionRatio, alwaysRAM bool) Quantization {
	return client.Product(ratio, alwaysRAM)
}

// Turbo has no type parameter, so it can be used as a value.
//
// Deprecated: use [client.Turbo].
func Turbo(bits qdrant.TurboQuantBitSize, alwaysRAM bool) Quantization {
	return client.Turbo(bits, alwaysRAM)
}
