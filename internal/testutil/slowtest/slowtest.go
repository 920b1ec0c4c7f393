// Package slowtest marks the tests that `make test` leaves to `make test-all`: those that run the compiler or make,
// tests of load and scale, and sweeps over every key or version.
package slowtest

import "testing"

// Reason is the reason of such a skip. Unlike other skips, it does not mean that the machine lacks something.
const Reason = "slow; run: make test-all"

// Skip skips the test under `go test -short`.
func Skip(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("SKIP: " + Reason)
	}
}
