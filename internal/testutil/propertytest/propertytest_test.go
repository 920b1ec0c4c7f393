package propertytest

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

func TestFixedCasesDifferAndRepeat(t *testing.T) {
	t.Parallel()
	draw := func() (numbers []uint64) {
		Fixed(t, 10, func(t *rapid.T) { numbers = append(numbers, rapid.Uint64().Draw(t, "number")) })
		return numbers
	}
	first := draw()
	require.Len(t, first, 10)
	assert.NotEqual(t, first[:5], first[5:])
	assert.Equal(t, first, draw())
}

// recorder keeps the failures of a test to itself.
type recorder struct {
	testing.TB
	failures []string
}

func (r *recorder) Failed() bool { return len(r.failures) > 0 }

func (r *recorder) Errorf(format string, args ...any) {
	r.failures = append(r.failures, fmt.Sprintf(format, args...))
}

func TestAFixedCaseThatFailsNamesItsSeed(t *testing.T) {
	t.Parallel()
	r, cases := &recorder{TB: t}, 0
	Fixed(r, 10, func(t *rapid.T) {
		rapid.Bool().Draw(t, "anything")
		cases++
		require.NotEqual(t, 3, cases)
	})
	require.Len(t, r.failures, 1)
	assert.Contains(t, r.failures[0], "RAPID_SEED=3 ")
}
