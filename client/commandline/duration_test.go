package commandline_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
)

func TestParseDuration(t *testing.T) {
	t.Parallel()
	for text, hours := range map[string]time.Duration{"7d": 168, "1d12h": 36, "2h": 2, "0": 0} {
		got, err := commandline.ParseDuration(text)
		require.NoError(t, err)
		assert.Equal(t, hours*time.Hour, got, text)
	}
	for _, text := range []string{"d", "1d5", "1.5d", "-1d", "9999999d"} {
		_, err := commandline.ParseDuration(text)
		assert.Error(t, err, text)
	}
}
