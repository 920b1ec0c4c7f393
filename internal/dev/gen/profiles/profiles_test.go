package profiles

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestACommentGoesWithItsValue(t *testing.T) {
	t.Parallel()
	const first = `# The first. It needs:
# - a driver
collection:
  # Two are enough.
  replicas: 2
  # Few.
  shards: 3
names: [a, b]
`
	const second = `# The second.
# - a controller
collection:
  # Three survive more.
  replicas: 3
names: [c]
# For clients.
tls: {mode: "on"}
`
	merged, err := Merge("# Both.\n", []byte(first), []byte(second))
	require.NoError(t, err)
	assert.Equal(t, `# Both.
# - a driver
# - a controller

collection:
  # Three survive more.
  replicas: 3
  # Few.
  shards: 3

names: [c]

# For clients.
tls: {mode: "on"}
`, string(merged))

	_, err = Merge("", []byte("- a list"))
	assert.ErrorContains(t, err, "no map")
}
