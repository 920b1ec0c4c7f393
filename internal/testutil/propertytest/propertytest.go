// Package propertytest lets a property test assert what it has drawn, whatever the seed of the run is.
package propertytest

import (
	"testing"

	"pgregory.net/rapid"
)

// Fixed runs a property on so many cases, which are the same with any RAPID_SEED. Assert the floors on what was drawn
// after it and before rapid.Check: among the cases of a new seed, a rare one can be missing.
func Fixed(t testing.TB, cases int, property func(*rapid.T)) {
	t.Helper()
	for seed := 1; seed <= cases && !t.Failed(); seed++ {
		rapid.Custom(func(drawn *rapid.T) bool {
			// Example recovers from a failure, and loses its message.
			defer func() {
				if drawn.Failed() && !t.Failed() {
					t.Errorf("the property fails for a fixed case; RAPID_SEED=%d lets rapid.Check begin with it, and say why", seed)
				}
			}()
			property(drawn)
			return true
		}).Example(seed)
	}
}
