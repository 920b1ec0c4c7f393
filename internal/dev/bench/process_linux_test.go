package bench

import (
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestThisProcessIsMeasured(t *testing.T) {
	t.Parallel()
	before := ownCPU()
	x := 1.0
	for ownCPU()-before < 30*time.Millisecond { // ends because it computes
		for range 1 << 16 {
			x += 1 / x
		}
	}
	require.Positive(t, x)
	used, err := processCPU(os.Getpid())
	require.NoError(t, err)
	assert.GreaterOrEqual(t, used, 20*time.Millisecond)
	now, peak, err := processMemory(os.Getpid())
	require.NoError(t, err)
	assert.Positive(t, now)
	assert.GreaterOrEqual(t, peak, now)
	_, err = processCPU(1 << 30)
	require.ErrorContains(t, err, "process 1073741824")
}
