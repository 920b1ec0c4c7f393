// Package qdranttest forwards to client/qdranttest, with the defaults of the release that had it here.
//
// Deprecated: use github.com/qdrant-shepherd/shepherd/client/qdranttest.
package qdranttest

import (
	"cmp"
	"testing"

	client "github.com/qdrant-shepherd/shepherd/client/qdranttest"
)

// DefaultVersion is the version of the servers unless Options name one.
//
// Deprecated: use [client.DefaultVersion].
const DefaultVersion = "1.18.3"

// Start starts a cluster for a test.
//
// Deprecated: use [client.Start].
func Start(t testing.TB, n int, options Options) *Cluster {
	t.Helper()
	options.Version = cmp.Or(options.Version, DefaultVersion)
	return client.Start(t, n, options)
}

// Main starts a cluster for all tests of a package, and runs them.
//
// Deprecated: use [client.Main].
func Main(m *testing.M, n int, options Options, setup func(*Cluster) (teardown func())) (code int) {
	options.Version = cmp.Or(options.Version, DefaultVersion)
	return client.Main(m, n, options, setup)
}
