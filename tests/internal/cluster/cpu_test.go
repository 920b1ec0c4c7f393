package cluster

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestStolenTimeIsNotIdle(t *testing.T) {
	t.Parallel()
	spent, err := parseCPUTime("cpu  100 1 20 300 40 0 9 530 70 0")
	require.NoError(t, err)
	assert.Equal(t, CPUTime{Idle: 340, All: 1000}, spent)

	_, err = parseCPUTime("head: cannot open")
	assert.ErrorContains(t, err, "/proc/stat")
}
